// The linker tells the garbage collector which words of a module's global variables are pointers. When it links a
// module, the linker cannot read the type descriptors of the base program. So the base program's symbol table includes
// a summary of each type.

package ld

import (
	"cmd/link/internal/loader"
	"cmd/link/internal/sym"
	"internal/abi"
)

const (
	// typeHeaderSize is the length of the prefix of abi.Type that the linker reads for a global variable.
	typeHeaderSize = 24
	// maxPtrBytes is the largest abi.Type.PtrBytes of a type that gets a summary.
	maxPtrBytes = 1 << 16
)

// typeSummary returns the header of a type's descriptor, followed by its pointer mask, which has one bit per word. It
// returns "" if the type is too large.
func (ctxt *Link) typeSummary(typ loader.Sym) string {
	data := ctxt.loader.Data(typ)
	ptrBytes := decodetypePtrdata(ctxt.Arch, data)
	if ptrBytes > maxPtrBytes {
		return ""
	}
	summary := make([]byte, typeHeaderSize+(ptrBytes/8+7)/8)
	copy(summary, data[:typeHeaderSize])
	ctxt.markPointers(summary[typeHeaderSize:], typ, 0)
	return string(summary)
}

// markPointers sets the bits in mask for the pointers of a value of type typ at byte offset off. It traverses the type
// as GCProg.AddType does.
func (ctxt *Link) markPointers(mask []byte, typ loader.Sym, off int64) {
	ldr := ctxt.loader
	data := ldr.Data(typ)
	ptrBytes := decodetypePtrdata(ctxt.Arch, data)
	if ptrBytes == 0 {
		return
	}
	switch decodetypeKind(ctxt.Arch, data) {
	case abi.Array:
		elem := decodetypeArrayElem(ctxt, ctxt.Arch, typ)
		for i := range decodetypeArrayLen(ldr, ctxt.Arch, typ) {
			ctxt.markPointers(mask, elem, off+i*decodetypeSize(ctxt.Arch, ldr.Data(elem)))
		}
	case abi.Struct:
		for i := range decodetypeStructFieldCount(ldr, ctxt.Arch, typ) {
			field := decodetypeStructFieldType(ctxt, ctxt.Arch, typ, i)
			ctxt.markPointers(mask, field, off+decodetypeStructFieldOffset(ldr, ctxt.Arch, typ, i))
		}
	default:
		typeMask := decodetypeGcmask(ctxt, typ)
		for i := range ptrBytes / 8 {
			if typeMask[i/8]>>(i%8)&1 != 0 {
				word := off/8 + i
				mask[word/8] |= 1 << (word % 8)
			}
		}
	}
}

// addBaseType implements AddType for a type of the base program. It returns false for any other type.
func (p *GCProg) addBaseType(off int64, typ loader.Sym) bool {
	ldr := p.ctxt.loader
	if ldr.SymType(typ) != sym.SDYNIMPORT {
		return false
	}
	summary := ldr.Data(typ)
	if len(summary) == 0 {
		Exitf("the type %s is too large for a package-level variable", ldr.SymName(typ))
	}
	for i, bits := range summary[typeHeaderSize:] {
		for j := range 8 {
			if bits>>j&1 != 0 {
				p.w.Ptr(off/8 + int64(8*i+j))
			}
		}
	}
	return true
}
