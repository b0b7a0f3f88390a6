package gowasm

import (
	"bytes"
	"testing"
)

// The data segments are merged into one.
func TestJoinData(t *testing.T) {
	const memory, data = "\x05\x03\x01\x00\x01", "\x0b\x14\x03" + // three segments
		"\x00\x41\x02\x0b\x01x" + "\x00\x41\x06\x0b\x02yz" + "\x00\x41\x00\x0b\x01w"
	program := Magic + memory + data
	want := Magic + memory + "\x0b\x0e\x01" + "\x00\x41\x00\x0b\x08w\x00x\x00\x00\x00yz"
	for _, from := range []string{program, want} { // data that is already merged stays as it is
		got, err := ForBrowser([]byte(from), false)
		if err != nil || string(got) != want {
			t.Errorf("%q became %q, %v", from, got, err)
		}
	}
	// A program without its own memory shares another program's, so merging must not zero the gaps between its
	// segments.
	if got, err := ForBrowser([]byte(Magic+data), false); err != nil || string(got) != Magic+data {
		t.Errorf("%q without a memory became %q, %v", data, got, err)
	}
	for n := len(Magic) + len(memory) + 1; n < len(program); n++ {
		if _, err := ForBrowser([]byte(program[:n]), false); err == nil {
			t.Errorf("a program cut after %d bytes was joined", n)
		}
	}
}

// Jumps to the end of an open block become branches. An "if" that contains only a jump becomes a single br_if.
func TestBranch(t *testing.T) {
	begin := []byte{0, opLoop, noResult, opBlock, noResult, opBlock, noResult, opBlock, noResult, opLocalGet, 0, opBrTable, 2, 0, 1, 2}
	back := []byte{opI32Const, 1, opLocalSet, 0, opBr, 1}
	function := bytes.Join([][]byte{begin,
		{opEnd, opI32Const, 2, opLocalSet, 0, opBr, 2},                                             // target 0
		{opEnd, opLocalGet, 1, opIf, noResult, opI32Const, 2, opLocalSet, 0, opBr, 2, opEnd}, back, // target 1
		{opEnd, opEnd, opEnd}, // target 2
	}, nil)
	want := bytes.Join([][]byte{begin, {opEnd, opBr, 1}, {opEnd, opLocalGet, 1, opBrIf, 0}, back, {opEnd, opEnd, opEnd}}, nil)
	for _, from := range [][]byte{function, want} { // code that is already rewritten stays as it is
		if got, err := rewriteJumps(from, false); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%x became %x, %v; want %x", from, got, err, want)
		}
	}
}
