// Package gowasm rewrites the WebAssembly modules that Go's linker writes, so that they load and run faster.
//
//	program.go  the entry points, and the data section
//	jumps.go    plain branches in place of Go's dispatch loop
//	parts.go    splits large functions; function.go parses them, and sections.go adds the parts to the module
//	reader.go   reads WebAssembly's encodings
//
// This package is no API for other modules.
package gowasm

import (
	"encoding/binary"
	"errors"
)

// Magic begins every WebAssembly program. Sections follow. The form of each is
//
//	id | size | content
//
// The data section describes the initial memory. Its content is
//
//	number of segments | segments, each: 0 0x41 ADDRESS 0x0b | size | bytes
//
// The code section has the number of functions, and each function with its size. The numbers are LEB128.
const (
	Magic           = "\x00asm\x01\x00\x00\x00"
	importSection   = 2
	functionSection = 3
	memorySection   = 5
	globalSection   = 6
	codeSection     = 10
	dataSection     = 11
)

var errProgram = errors.New("this is not a WebAssembly program as Go's linker writes it")

// ForBrowser returns an equivalent WebAssembly module that loads and runs faster in a browser.
//
// It merges the data segments into one, from address 0. Go's linker leaves out the zeros between data. So tab.wasm has
// 70,000 segments, most of them two bytes long. Zeros compress to almost nothing, but the 70,000 addresses would be a
// fifteenth of the bytes that a tab loads. A module that imports its memory keeps its segments, because the data of the
// main module lies between them.
//
// It also makes most jumps plain branches: see jumps.go. If split is set, it splits large functions: see parts.go.
func ForBrowser(program []byte, split bool) ([]byte, error) { return rewrite(program, split, false) }

// ForWazero is like ForBrowser, but also lets calls bypass the dispatch table, because wazero compiles br_table to an
// indirect jump that is often mispredicted. That costs five bytes per function.
func ForWazero(program []byte) ([]byte, error) { return rewrite(program, false, true) }

func rewrite(program []byte, split, directEntry bool) ([]byte, error) {
	var sections []section
	in := reader{bytes: program, at: len(Magic)}
	for in.at < len(program) {
		sections = append(sections, section{in.next(), in.lengthPrefixed()})
	}
	if in.truncated {
		return nil, errProgram
	}
	if split {
		if err := splitLargeFunctions(sections, partSize); err != nil {
			return nil, err
		}
	}
	rewritten, ownMemory := []byte(Magic), false
	for _, s := range sections {
		var err error
		switch {
		case s.id == codeSection:
			s.content, err = rewriteAllJumps(s.content, directEntry)
		case s.id == memorySection:
			ownMemory = true
		case s.id == dataSection && ownMemory:
			var memory []byte
			memory, err = readData(s.content)
			s.content = appendSized([]byte{1, 0, 0x41, 0, 0x0b}, memory)
		}
		if err != nil {
			return nil, err
		}
		rewritten = appendSized(append(rewritten, s.id), s.content)
	}
	return rewritten, nil
}

// readData returns the memory that a data section describes.
func readData(section []byte) (memory []byte, err error) {
	in := reader{bytes: section}
	for range in.number() {
		form := []byte{in.next(), in.next()}
		address := int(in.number())
		form = append(form, in.next())
		piece := in.lengthPrefixed()
		if in.truncated || string(form) != "\x00\x41\x0b" {
			return nil, errProgram
		}
		if missing := address + len(piece) - len(memory); missing > 0 {
			memory = append(memory, make([]byte, missing)...)
		}
		copy(memory[address:], piece)
	}
	return memory, nil
}

func appendSized(to, content []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(content))), content...)
}
