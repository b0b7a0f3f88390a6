package gowasm

import (
	"encoding/binary"
	"fmt"
)

// The WebAssembly opcodes and types that this file and parts.go use.
const (
	opUnreachable = 0x00
	opBlock       = 0x02
	opLoop        = 0x03
	opIf          = 0x04
	opElse        = 0x05
	opEnd         = 0x0b
	opBr          = 0x0c
	opBrIf        = 0x0d
	opBrTable     = 0x0e
	opReturn      = 0x0f
	opCall        = 0x10
	opLocalGet    = 0x20
	opLocalSet    = 0x21
	opLocalTee    = 0x22
	opGlobalGet   = 0x23
	opGlobalSet   = 0x24
	opI32Const    = 0x41
	opI32Eqz      = 0x45
	opI32LtU      = 0x49
	opI32GeU      = 0x4f
	opI32Sub      = 0x6b
	noResult      = 0x40 // the type of a block that has no result
	typeI32       = 0x7f
	typeI64       = 0x7e
	typeF32       = 0x7d
	typeF64       = 0x7c
)

// Go compiles a function to a dispatch loop around nested blocks. Each block ends at a resume point, a target of jumps:
//
//	loop
//	  block block block ... local.get 0, br_table ... end
//	  ... end ... end ... end
//	end
//
// A jump stores the number of a resume point in local 0 and repeats the loop, where br_table dispatches it. All these
// passes through the loop make V8 treat cold functions as hot, and optimizing a large one takes a second. But seven in
// eight jumps go forward, to the end of a block that is still open. This file turns those jumps into plain branches,
// which are also shorter.

// rewriteAllJumps returns a code section in which the forward jumps of all functions are plain branches.
func rewriteAllJumps(section []byte, directEntry bool) ([]byte, error) {
	functions := reader{bytes: section}
	count := functions.number()
	rewritten := binary.AppendUvarint(nil, count)
	for range count {
		function := functions.lengthPrefixed()
		if functions.truncated {
			return nil, errProgram
		}
		function, err := rewriteJumps(function, directEntry)
		if err != nil {
			return nil, err
		}
		rewritten = appendSized(rewritten, function)
	}
	return rewritten, nil
}

// rewriteJumps turns the forward jumps of one function into plain branches. If directEntry is set, it also puts a
// branch for resume point 0, where every call begins, before the br_table.
func rewriteJumps(function []byte, directEntry bool) (rewritten []byte, err error) {
	in := reader{bytes: function}
	for locals := in.number(); locals > 0 && !in.truncated; locals-- { // skip the declarations of locals
		in.number()
		in.next()
	}
	copied := 0  // how much of the function was copied to the output
	depth := 0   // the number of open blocks
	loop := 0    // the depth of Go's loop
	first := 0   // the depth of the br_table's innermost block, which is its target 0
	open := 0    // the depth of the table's innermost block that is still open
	onlyIf := -1 // where the body of the latest if instruction begins
	var table []uint64
	for in.at < len(function) {
		at := in.at
		switch op := in.next(); op {
		case opBlock, opLoop, opIf:
			in.next()
			depth++
			if op == opIf {
				onlyIf = in.at
			}
			if op == opLoop && table == nil {
				var blocks int
				if table, blocks = in.peekJumpTable(); table != nil {
					loop, first, open = depth, depth+blocks, depth+blocks
				}
				if table != nil && directEntry {
					end := in.at + 2*blocks
					rewritten = append(append(rewritten, function[copied:end]...), opLocalGet, 0, opI32Eqz, opBrIf)
					rewritten, copied = binary.AppendUvarint(rewritten, table[0]), end
				}
			}
		case opEnd:
			depth--
			open = min(open, depth)
		case opI32Const:
			place := in.signed()
			after := in
			if place < 0 || place >= int64(len(table)) || after.next() != opLocalSet || after.next() != 0 ||
				after.next() != opBr || depth-int(after.number()) != loop {
				continue
			}
			to := first - int(table[place])
			if to > open {
				continue // a backward jump needs the loop
			}
			jump, outer := byte(opBr), depth-to
			if end := after; onlyIf == at && end.next() == opEnd { // an "if" with only this jump becomes a br_if
				jump, outer, at = opBrIf, outer-1, at-2
				after = end
				depth--
			}
			rewritten = append(append(rewritten, function[copied:at]...), jump)
			rewritten = binary.AppendUvarint(rewritten, uint64(outer))
			in, copied = after, after.at
		default:
			if err := in.skip(op); err != nil {
				return nil, err
			}
		}
	}
	if in.truncated {
		return nil, errProgram
	}
	return append(rewritten, function[copied:]...), nil
}

// peekJumpTable returns the br_table of Go's dispatch loop and the number of blocks before it, without advancing the
// reader.
func (r reader) peekJumpTable() (places []uint64, blocks int) {
	for block := r; block.next() == opBlock && block.next() == noResult; blocks++ {
		r = block
	}
	if r.next() != opLocalGet || r.next() != 0 || r.next() != opBrTable {
		return nil, 0
	}
	for more := r.number() + 1; more > 0 && !r.truncated; more-- {
		places = append(places, r.number())
	}
	return places, blocks
}

// skip skips the operands of an instruction.
func (r *reader) skip(op byte) error {
	switch {
	case op == opBrTable:
		for more := r.number() + 1; more > 0 && !r.truncated; more-- {
			r.number()
		}
	case op == opBr, op == opBrIf, op == 0x10, op >= opLocalGet && op <= 0x24: // call, variables
		r.number()
	case op == 0x11, op >= 0x28 && op <= 0x3e: // call_indirect, loads and stores
		r.number()
		r.number()
	case op == 0x3f, op == 0x40: // memory.size, memory.grow
		r.at++
	case op == 0x42:
		r.signed()
	case op == 0x43:
		r.at += 4
	case op == 0x44:
		r.at += 8
	case op == 0xfc:
		switch more := r.number(); more {
		case 10: // memory.copy
			r.at += 2
		case 11: // memory.fill
			r.at++
		default:
			if more > 7 {
				return fmt.Errorf("%w: it has the unknown instruction fc %x", errProgram, more)
			}
		}
	case op <= 0x01, op == 0x05, op == 0x0f, op == 0x1a, op == 0x1b, op >= 0x45 && op <= 0xc4: // without operands
	default:
		return fmt.Errorf("%w: it has the unknown instruction %x", errProgram, op)
	}
	return nil
}
