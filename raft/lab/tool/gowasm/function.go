package gowasm

import "slices"

// A goFunction is a parsed WebAssembly function, in the form of a dispatch loop that Go's linker writes: see jumps.go.
type goFunction struct {
	types    []byte    // the value types of the parameter and the locals
	head     []byte    // the code before the loop
	table    []uint64  // the segment of each resume point
	segments []segment // the code between the ends of the table's blocks
	tail     []byte    // the code from the end of the loop on
}

// A segment is the code from one resume point to the next. Sets of locals are bit masks.
type segment struct {
	code  []byte
	exits []exit
	reads uint64 // the locals that the segment reads before it sets them
	sets  uint64 // the locals that are certainly set at the segment's end
}

// An exit is a jump to a resume point, or a branch to a block outside the dispatch loop.
type exit struct {
	from, to int    // the range of its bytes in the segment
	op       byte   // opI32Const for a jump, otherwise opBr or opBrIf
	number   int    // the resume point's number, or the block's relative depth
	open     int    // how many of the segment's own blocks are open at this exit
	sets     uint64 // the locals that the segment has set before this exit
}

// parseGoFunction splits a function into segments. It returns nil if the function does not have the form that Go's
// linker writes.
func parseGoFunction(function []byte) *goFunction {
	f, in := goFunction{types: []byte{typeI32}}, reader{bytes: function}
	for groups := in.number(); groups > 0 && !in.truncated; groups-- {
		n, kind := in.number(), in.next()
		if n+uint64(len(f.types)) > 64 {
			return nil
		}
		f.types = append(f.types, slices.Repeat([]byte{kind}, int(n))...)
	}
	for f.head == nil {
		switch op := in.next(); op {
		case opBlock, opGlobalGet, opLocalSet:
			in.next()
		case opLoop:
			f.head = function[:in.at-1]
			in.next()
		default:
			return nil
		}
	}
	var blocks int
	f.table, blocks = in.peekJumpTable()
	if blocks == 0 || !inOrder(f.table, blocks) {
		return nil
	}
	in.at += 2*blocks + 2
	if in.skip(in.next()) != nil || in.next() != opEnd {
		return nil
	}
	for left := blocks - 1; left >= 0; left-- {
		s, ok := f.segment(&in, left)
		if !ok {
			return nil
		}
		f.segments = append(f.segments, s)
	}
	f.tail = function[in.at-1:]
	return &f
}

// inOrder reports whether a br_table targets every block, in ascending order.
func inOrder(table []uint64, blocks int) bool {
	last := uint64(0)
	for _, block := range table {
		if block != last && block != last+1 {
			return false
		}
		last = block
	}
	return len(table) > 0 && table[0] == 0 && last == uint64(blocks-1)
}

// segment parses the next segment, including its end instruction. The parameter left is the number of the br_table's
// blocks that are still open.
func (f *goFunction) segment(in *reader, left int) (s segment, ok bool) {
	begin := in.at
	var before []uint64 // the locals that were set before each open block
	for !in.truncated {
		at := in.at - begin
		switch op := in.next(); op {
		case opBlock, opLoop, opIf:
			in.next()
			before = append(before, s.sets)
		case opElse:
			s.sets = before[len(before)-1]
		case opEnd:
			if len(before) == 0 {
				s.code = in.bytes[begin : in.at-1]
				return s, s.reads&1 == 0 // local 0 has the resume point, which is renumbered in a part
			}
			s.sets, before = before[len(before)-1], before[:len(before)-1]
		case opLocalGet:
			s.reads |= 1 << in.number() &^ s.sets
		case opLocalSet, opLocalTee:
			s.sets |= 1 << in.number()
		case opI32Const:
			place, after := in.signed(), *in
			if after.next() != opLocalSet || after.next() != 0 {
				continue
			}
			known := place >= 0 && place < int64(len(f.table))
			if after.next() != opBr || int(after.number()) != len(before)+left || !known {
				return s, false
			}
			*in = after
			s.exits = append(s.exits, exit{at, in.at - begin, op, int(place), len(before), s.sets})
		case opBr, opBrIf:
			block := int(in.number()) - len(before) - left - 1
			if block >= 0 {
				s.exits = append(s.exits, exit{at, in.at - begin, op, block, len(before), s.sets})
			} else if block >= -left-1 {
				return s, false
			}
		default:
			if op == opBrTable || in.skip(op) != nil {
				return s, false
			}
		}
	}
	return s, false
}

// liveLocals returns, for each segment, the locals that are live at its start.
func (f *goFunction) liveLocals() []uint64 {
	needs := make([]uint64, len(f.segments)+1) // the extra element is for the end of the loop
	for changed := true; changed; {
		changed = false
		for i := len(f.segments) - 1; i >= 0; i-- {
			s := f.segments[i]
			now := s.reads | needs[i+1]&^s.sets
			for _, e := range s.exits {
				if e.op == opI32Const {
					now |= needs[f.table[e.number]] &^ e.sets
				}
			}
			changed = changed || now != needs[i]
			needs[i] = now
		}
	}
	return needs
}

// resumePoint returns the first resume point of a segment.
func (f *goFunction) resumePoint(segment int) int {
	place, _ := slices.BinarySearch(f.table, uint64(segment))
	return place
}
