package gowasm

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// V8 optimizes a function once 13 MB of its machine code have run. Each time that the function returns, V8 counts all
// code before the return, whether it ran or not. So the functions of Go's compiler, of up to 180 KB, were optimized
// after some 70 calls, which took longer than compiling a student's Raft. This file splits large functions:
//
//	function  finds the part with the resume point, and calls it, until the function returns
//	part      returns 0 or 1 as the function did. To continue in another part, it returns the resume point plus 2
//
// A part starts with the locals of the previous part. The locals are passed in global variables, which is safe because
// nothing else runs between two parts.

// partSize is the minimum size in bytes of a part of a split function. At half this size, parts call one another too
// often. At four times this size, V8 spends three times as long optimizing.
const partSize = 1 << 10

// splitter collects the parts of a program's large functions.
type splitter struct {
	size    int // the smallest size of a part
	first   int // the function index of the first part
	parts   [][]byte
	global  int    // the index of the first added global variable
	globals []byte // the types of the added global variables
}

// split splits a function into parts if it is large, and returns the dispatcher that replaces it.
func (a *splitter) split(function []byte) []byte {
	if len(function) < 2*a.size {
		return function
	}
	f := parseGoFunction(function)
	if f == nil {
		return function
	}
	cuts := f.chooseCuts(a.size)
	if len(cuts) == 2 {
		return function
	}
	// Each segment that another part jumps to gets an extra resume point, numbered after those of the function.
	p := splitFunction{goFunction: f, needs: f.liveLocals(), entry: make(map[int]int)}
	led := f.entrySegments(cuts)
	var places, entries []span
	for i, segments := range led {
		number := a.first + len(a.parts) + i
		first := f.resumePoint(cuts[i])
		places = append(places, span{first: first, part: number})
		if len(segments) > 0 {
			entries = append(entries, span{len(f.table) + len(p.entry), number, f.resumePoint(cuts[i+1]) - first})
		}
		for _, segment := range segments {
			p.entry[segment] = len(f.table) + len(p.entry)
		}
	}
	for i, segments := range led {
		a.parts = append(a.parts, a.buildPart(p, cuts[i], cuts[i+1], segments))
	}
	code := appendPartCall([]byte{0, opLoop, noResult}, append(places, entries...))
	return append(code, opLocalGet, 0, opI32Const, 2, opI32GeU, opIf, noResult,
		opLocalGet, 0, opI32Const, 2, opI32Sub, opLocalSet, 0, opBr, 1, opEnd, opEnd, opLocalGet, 0, opEnd)
}

// chooseCuts chooses where to split a function, preferring places that few jumps cross. It returns the first segment of
// each part, followed by the number of segments.
func (f *goFunction) chooseCuts(smallest int) []int {
	crossing := make([]int, len(f.segments)+1)
	for i, s := range f.segments {
		for _, e := range s.exits {
			if e.op == opI32Const {
				to := int(f.table[e.number])
				crossing[min(i, to)+1]++
				crossing[max(i, to)+1]--
			}
		}
	}
	for i := range f.segments {
		crossing[i+1] += crossing[i]
	}
	cuts, best, size := []int{0}, 0, 0
	for i, s := range f.segments {
		if size >= smallest && (best == 0 || crossing[i] < crossing[best]) {
			best = i
		}
		size += len(s.code)
		if best > 0 && size >= 2*smallest {
			cuts, size = append(cuts, best), 0
			for _, s := range f.segments[best : i+1] {
				size += len(s.code)
			}
			best = 0
		}
	}
	return append(cuts, len(f.segments))
}

// entrySegments returns, for each part, the segments that other parts jump to.
func (f *goFunction) entrySegments(cuts []int) [][]int {
	part := make([]int, len(f.segments))
	for i := range part {
		part[i], _ = slices.BinarySearch(cuts, i+1)
	}
	led := make([][]int, len(cuts)-1)
	lead := func(from, to int) {
		if to < len(part) && part[from] != part[to] {
			led[part[to]-1] = append(led[part[to]-1], to)
		}
	}
	for i, s := range f.segments {
		lead(i, i+1)
		for _, e := range s.exits {
			if e.op == opI32Const {
				lead(i, int(f.table[e.number]))
			}
		}
	}
	for i, segments := range led {
		slices.Sort(segments)
		led[i] = slices.Compact(segments)
	}
	return led
}

// A span is a range of resume points that belong to one part of a split function. The field first is the range's first
// resume point, and the field firstInPart is that point's number within the part.
type span struct{ first, part, firstInPart int }

// appendPartCall appends code that calls the part which has the resume point in local 0, and stores the result in local
// 0.
func appendPartCall(code []byte, spans []span) []byte {
	if len(spans) == 1 {
		code = appendInt(append(code, opLocalGet, 0), spans[0].first-spans[0].firstInPart)
		code = appendOp(append(code, opI32Sub), opCall, spans[0].part)
		return append(code, opLocalSet, 0)
	}
	middle := len(spans) / 2
	code = appendInt(append(code, opLocalGet, 0), spans[middle].first)
	code = appendPartCall(append(code, opI32LtU, opIf, noResult), spans[:middle])
	return append(appendPartCall(append(code, opElse), spans[middle:]), opEnd)
}

// splitFunction is a function that is being split.
type splitFunction struct {
	*goFunction
	needs []uint64    // by segment: the locals that are live at its start
	entry map[int]int // by segment: the resume point at which other parts enter that segment
}

// buildPart returns the code of a new function that contains the segments from begin to end. led lists the segments
// among them that other parts jump to.
func (a *splitter) buildPart(f splitFunction, begin, end int, led []int) []byte {
	code, blocks := append(slices.Clone(f.head), opLoop, noResult), len(led)+end-begin
	code = append(code, slices.Repeat([]byte{opBlock, noResult}, blocks)...)
	first := f.resumePoint(begin)
	places := f.table[first:f.resumePoint(end)]
	code = appendOp(append(code, opLocalGet, 0), opBrTable, len(places)+len(led)-1)
	for _, segment := range places {
		code = binary.AppendUvarint(code, uint64(len(led)-begin)+segment)
	}
	for i := range led {
		code = binary.AppendUvarint(code, uint64(i))
	}
	// leave emits a jump to a segment, from inside the given number of open blocks.
	leave := func(segment, open int) {
		if begin <= segment && segment < end {
			code = appendOp(append(appendInt(code, f.resumePoint(segment)-first), opLocalSet, 0), opBr, open)
			return
		}
		code = a.appendLocalsCopy(code, f, segment, false)
		code = append(appendInt(code, 2+f.entry[segment]), opReturn)
	}
	for i, segment := range led {
		code = a.appendLocalsCopy(append(code, opEnd), f, segment, true)
		leave(segment, blocks-1-i)
	}
	for i, s := range f.segments[begin:end] {
		code = append(code, opEnd)
		copied, left := 0, end-begin-1-i
		for _, e := range s.exits {
			code, copied = append(code, s.code[copied:e.from]...), e.to
			if e.op == opI32Const {
				leave(int(f.table[e.number]), e.open+left)
			} else {
				code = appendOp(code, e.op, e.open+left+1+e.number)
			}
		}
		code = append(code, s.code[copied:]...)
	}
	if end < len(f.segments) {
		leave(end, 0)
	}
	return append(code, f.tail...)
}

// appendLocalsCopy appends instructions that carry local variables between the parts of a split function. They copy the
// locals that are live at the start of a code segment into global variables or, if back is set, from those globals into
// the locals.
func (a *splitter) appendLocalsCopy(code []byte, f splitFunction, segment int, back bool) []byte {
	for local := range f.types {
		if f.needs[segment]>>local&1 == 0 {
			continue
		}
		global := a.globalForLocal(f.types, local)
		if back {
			code = appendOp(appendOp(code, opGlobalGet, global), opLocalSet, local)
		} else {
			code = appendOp(appendOp(code, opLocalGet, local), opGlobalSet, global)
		}
	}
	return code
}

// globalForLocal returns the number of the global variable for a local.
func (a *splitter) globalForLocal(types []byte, local int) int {
	before := bytes.Count(types[:local], types[local:local+1]) // locals of the same type
	for i, kind := range a.globals {
		if kind != types[local] {
			continue
		}
		if before == 0 {
			return a.global + i
		}
		before--
	}
	a.globals = append(a.globals, types[local])
	return a.globalForLocal(types, local)
}

func appendOp(code []byte, op byte, operand int) []byte {
	return binary.AppendUvarint(append(code, op), uint64(operand))
}

// appendInt appends an i32.const instruction.
func appendInt(code []byte, n int) []byte {
	code = append(code, opI32Const)
	for ; n < -0x40 || n >= 0x40; n >>= 7 {
		code = append(code, byte(n)|0x80)
	}
	return append(code, byte(n)&0x7f)
}
