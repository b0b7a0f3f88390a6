// The WebAssembly encoding of a module that is linked against a base program. The base program exports its memory
// (mem), its function table (table) and its globals (g0 to g7), and the module imports them.

package wasm

import (
	"bytes"
	"cmd/link/internal/ld"
	"cmd/link/internal/loader"
	"maps"
	"slices"
)

const (
	// reservedFuncs and reservedMemory are the table slots and the bytes that a base program reserves for a module.
	reservedFuncs  = 1 << 14
	reservedMemory = 16 << 20
	// maxPages limits a program's memory to 1 GiB, in pages of 64 KiB. Beyond it, Go's runtime exits with "out of
	// memory" and a stack trace, before the whole machine slows down.
	maxPages = 1 << 14
)

// The kinds of imports and exports.
const (
	externTable  = 0x01
	externMemory = 0x02
	externGlobal = 0x03
)

// globals lists the types of the globals, as in writeGlobalSec.
var globals = [...]byte{I32, I64, I64, I64, I64, I64, I64, I32}

func globalName(i int) string { return "g" + string(rune('0'+i)) }

// sharedTypes returns the function types that have the same index in the base program and in every module. The first is
// the type of ordinary Go functions.
func sharedTypes() []*wasmFuncType {
	types := []*wasmFuncType{{Params: []byte{I32}, Results: []byte{I32}}}
	for _, name := range slices.Sorted(maps.Keys(wasmFuncTypes)) {
		lookupType(wasmFuncTypes[name], &types)
	}
	return types
}

// sharedExports is the number of exports that writeSharedExports writes.
const sharedExports = 1 + len(globals)

// writeSharedExports exports the table and the globals. Go's linker already exports the memory.
func writeSharedExports(ctxt *ld.Link) {
	writeName(ctxt.Out, "table")
	ctxt.Out.Write([]byte{externTable, 0})
	for i := range globals {
		writeName(ctxt.Out, globalName(i))
		ctxt.Out.Write([]byte{externGlobal, byte(i)})
	}
}

// baseFuncCount returns the number of functions in the base program, or 0 unless a module is being linked.
func baseFuncCount() uint64 {
	if loader.Base == nil {
		return 0
	}
	return uint64(loader.Base.Header(loader.BaseFuncCount))
}

// writeIndirectCall replaces the call opcode at the end of body with a call of fn through the table, which contains the
// functions of both the base program and the module.
func writeIndirectCall(body *bytes.Buffer, ldr *loader.Loader, fn loader.Sym, types *[]*wasmFuncType) {
	typ := uint32(0)
	if sig, ok := wasmFuncTypes[ldr.SymName(fn)]; ok {
		typ = lookupType(sig, types)
	}
	if ldr.SymValue(fn) == 0 {
		ldr.Errorf(fn, "%s is defined neither in the base program nor in the module", ldr.SymName(fn))
	}
	body.Truncate(body.Len() - 1)
	writeI32Const(body, int32(ldr.SymValue(fn)>>16))
	body.WriteByte(0x11) // call_indirect
	writeUleb128(body, uint64(typ))
	body.WriteByte(0) // table index
}

// writeModule writes a module that is linked against a base program.
func writeModule(ctxt *ld.Link, types []*wasmFuncType, fns []*wasmFunc) {
	out := ctxt.Out
	out.Write([]byte("\x00asm\x01\x00\x00\x00")) // magic number and version
	writeTypeSec(ctxt, types)

	sizeOffset := writeSecHeader(ctxt, sectionImport)
	writeImport := func(name string, descriptor ...byte) {
		writeName(out, "base")
		writeName(out, name)
		out.Write(descriptor)
	}
	writeUleb128(out, uint64(2+len(globals)))
	writeImport("table", externTable, 0x70, 0, 0) // funcref, without size limits
	writeImport("mem", externMemory, 0, 0)        // without size limits
	for i, typ := range globals {
		writeImport(globalName(i), externGlobal, typ, 1) // mutable
	}
	writeSecSize(ctxt, sizeOffset)

	writeFunctionSec(ctxt, fns)

	// One element segment puts the module's functions into the table, after those of the base program.
	sizeOffset = writeSecHeader(ctxt, sectionElement)
	writeUleb128(out, 1) // number of segments
	writeUleb128(out, 0) // table index
	writeI32Const(out, int32(funcValueOffset+baseFuncCount()))
	out.WriteByte(0x0b) // end
	writeUleb128(out, uint64(len(fns)))
	for i := range fns {
		writeUleb128(out, uint64(i))
	}
	writeSecSize(ctxt, sizeOffset)

	writeCodeSec(ctxt, fns)
	writeDataSec(ctxt)
}
