package gowasm

import (
	"encoding/binary"
	"slices"
)

// A section is a section of a WebAssembly module.
type section struct {
	id      byte
	content []byte
}

// zeros has the constant expression that initializes a global variable of each type to zero.
var zeros = map[byte]string{
	typeI32: "\x41\x00\x0b",
	typeI64: "\x42\x00\x0b",
	typeF32: "\x43\x00\x00\x00\x00\x0b",
	typeF64: "\x44\x00\x00\x00\x00\x00\x00\x00\x00\x0b",
}

// splitLargeFunctions splits the large functions of a program into parts of at least size bytes: see parts.go.
func splitLargeFunctions(sections []section, size int) error {
	in := make(map[byte]*reader)
	for _, s := range sections {
		in[s.id] = &reader{bytes: s.content}
	}
	types, globals, bodies := in[functionSection], in[globalSection], in[codeSection]
	if types == nil || globals == nil || bodies == nil {
		return nil
	}
	imported, ok := importedFunctions(in[importSection])
	if !ok {
		return nil
	}
	count, variables := types.number(), globals.number()
	if bodies.number() != count {
		return errProgram
	}
	a, code := splitter{size: size, first: imported + int(count), global: int(variables)}, []byte(nil)
	newTypes, newGlobals := slices.Clip(types.bytes[types.at:]), slices.Clip(globals.bytes[globals.at:])
	for range count {
		kind, body := types.number(), bodies.lengthPrefixed()
		if bodies.truncated || types.truncated {
			return errProgram
		}
		if kind == 0 { // Go's linker gives its functions the type with index 0
			body = a.split(body)
		}
		code = appendSized(code, body)
	}
	for _, part := range a.parts {
		newTypes, code = append(newTypes, 0), appendSized(code, part)
	}
	for _, kind := range a.globals {
		newGlobals = append(append(newGlobals, kind, 1), zeros[kind]...)
	}
	for i := range sections {
		s := &sections[i]
		switch s.id {
		case functionSection:
			s.content = appendCounted(count+uint64(len(a.parts)), newTypes)
		case globalSection:
			s.content = appendCounted(variables+uint64(len(a.globals)), newGlobals)
		case codeSection:
			s.content = appendCounted(count+uint64(len(a.parts)), code)
		}
	}
	return nil
}

func appendCounted(count uint64, content []byte) []byte {
	return append(binary.AppendUvarint(nil, count), content...)
}

// importedFunctions returns how many functions a program imports. ok is false if the program also imports anything
// other than functions.
func importedFunctions(in *reader) (count int, ok bool) {
	if in == nil {
		return 0, true
	}
	count = int(in.number())
	for range count {
		in.lengthPrefixed()
		in.lengthPrefixed()
		if in.next() != 0 || in.truncated {
			return 0, false
		}
		in.number()
	}
	return count, true
}
