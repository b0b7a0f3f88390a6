// Linking a base program, and modules against it. 4-incremental-link.patch has the overview and the hooks.

package ld

import (
	"cmd/link/internal/loader"
	"encoding/binary"
	"flag"
	"os"
)

var (
	flagWriteBase = flag.String("writebase", "", "link a base program, and write its symbol table to `file`")
	flagReadBase  = flag.String("readbase", "", "link a module against the base program whose symbol table is `file`")
)

// readBase loads the base program's symbol table. The linker then treats that program as a shared library.
func (ctxt *Link) readBase() {
	file, err := os.ReadFile(*flagReadBase)
	if err != nil {
		Exitf("%v", err)
	}
	loader.Base = loader.DecodeBaseTable(file)
	ctxt.linkShared = true
}

// dataStart returns the lowest address of the output's data. A module's data follows that of the base program.
func dataStart() uint64 {
	if loader.Base == nil {
		return wasmMinDataAddr
	}
	return uint64(loader.Base.Header(loader.BaseEnd)+63) &^ 63
}

// moduleDataSize returns the size of runtime.moduledata.
func (ctxt *Link) moduleDataSize() int64 {
	if loader.Base != nil {
		return int64(loader.Base.Header(loader.BaseModuleDataSize))
	}
	return decodetypeSize(ctxt.Arch, ctxt.loader.Data(ctxt.loader.Lookup("type:runtime.moduledata", 0)))
}

// The linker computes a type's offset from the start of its section. setBaseDataAddr gives the base program's data
// section the address of the module's type section, so that all offsets have one origin. It must be called after
// addresses have been assigned.
func (ctxt *Link) setBaseDataAddr() {
	if loader.Base != nil {
		loader.Base.Data.Vaddr = ctxt.loader.SymSect(ctxt.loader.Lookup("runtime.types", 0)).Vaddr
	}
}

// BaseFixups returns the pointers that a module overwrites in the base program's memory, by address. They move the
// start of the heap past the module's data, add the module to the runtime's list, and set the entry point.
func (ctxt *Link) BaseFixups() map[uint32][]byte {
	if loader.Base == nil {
		return nil
	}
	fixups := map[uint32][]byte{}
	set := func(field uint32, target loader.Sym) {
		fixups[loader.Base.Header(field)] = binary.LittleEndian.AppendUint64(nil, uint64(ctxt.loader.SymValue(target)))
	}
	set(loader.BaseModuleEnd, ctxt.loader.Lookup("runtime.end", 0))
	set(loader.BaseModuleNext, ctxt.Moduledata)
	set(loader.BaseLastModule, ctxt.Moduledata)
	set(loader.BaseEntry, ctxt.loader.Lookup("main.main", 0))
	return fixups
}

// writeBase writes the symbol table of a base program.
func (ctxt *Link) writeBase() {
	if *flagWriteBase == "" {
		return
	}
	ldr := ctxt.loader
	address := func(name string) uint32 {
		s := ldr.Lookup(name, 0)
		if s == 0 {
			Exitf("the base program has no symbol %s", name)
		}
		return uint32(ldr.SymValue(s))
	}
	moduleData := uint32(ldr.SymValue(ctxt.Moduledata))
	size := uint32(ldr.SymSize(ctxt.Moduledata))
	endField := uint32(0)
	relocs := ldr.Relocs(ctxt.Moduledata)
	for i := range relocs.Count() {
		if r := relocs.At(i); r.Sym() == ldr.Lookup("runtime.end", 0) {
			endField = moduleData + uint32(r.Off())
		}
	}
	file := ldr.EncodeBaseTable([...]uint32{
		loader.BaseFuncCount:      uint32(len(ctxt.Textp)),
		loader.BaseEnd:            address("runtime.end"),
		loader.BaseModuleDataSize: size,
		loader.BaseModuleEnd:      endField,
		loader.BaseModuleNext:     moduleData + size - 8, // next is the last field, which overlay.go checks
		loader.BaseLastModule:     address("runtime.lastmoduledatap"),
		loader.BaseEntry:          address("main.entry"),
	}, ctxt.typeSummary)
	if err := os.WriteFile(*flagWriteBase, file, 0o644); err != nil {
		Exitf("%v", err)
	}
}
