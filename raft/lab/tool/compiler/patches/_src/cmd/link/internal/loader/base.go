// The symbol table of a base program. When a module is linked, the linker reads this table instead of the base
// program's object files.

package loader

import (
	"cmd/internal/goobj"
	"cmd/link/internal/sym"
	"cmp"
	"encoding/binary"
	"slices"
	"sort"
	"strings"
)

// A BaseTable is the symbol table of a base program. Its file consists of little-endian uint32s, followed by strings:
//
//	header      the fields BaseFuncCount to baseSymCount
//	packages    for each object file: the package's path, and the index of its first symbol
//	symbols     for each symbol: its name, its address, and for a type the result of ld's typeSummary
//	name index  the indexes of all symbols, sorted by name
//	strings
//
// A string is stored as its offset in the file and its length. The symbols of the object files come first, in their
// original order, because other object files refer to them by index. The symbols that are referred to by name follow.
type BaseTable struct {
	file     []byte
	packages map[string]uint32 // the index of each package's first symbol
	syms     []Sym             // the loader's symbol for each index, or 0 if it has not been needed yet
	resolved bool              // ResolveBaseSyms has been called

	// Text and Data are placeholder sections for the base program's symbols.
	Text, Data *sym.Section
}

// Base is the symbol table of the base program while a module is linked, and otherwise nil.
var Base *BaseTable

// The fields of a BaseTable's header.
const (
	BaseFuncCount      = iota // the number of functions
	BaseEnd                   // the address of runtime.end, where the data ends
	BaseModuleDataSize        // the size of runtime.moduledata
	BaseModuleEnd             // the address of runtime.firstmoduledata.end
	BaseModuleNext            // the address of runtime.firstmoduledata.next
	BaseLastModule            // the address of runtime.lastmoduledatap
	BaseEntry                 // the address of main.entry
	basePackageCount
	baseSymCount
	baseHeaderFields
)

// Sizes and offsets in a BaseTable's file, in bytes.
const (
	headerSize = baseHeaderFields * 4

	packageFirstSym = 8
	packageSize     = 12

	symNameLength = 4
	symAddress    = 8
	symSummary    = 12
	symSize       = 20
)

const (
	// isText is a flag in the length field of a symbol's name. It marks the symbol as a function.
	isText = 1 << 31
	// inBase is set in an element of oReader.pkg that holds a symbol index of Base instead of an object index.
	inBase = 1 << 31
)

// hasAddress reports whether a symbol is part of the linked program.
func (l *Loader) hasAddress(s Sym) bool { return l.AttrReachable(s) && l.SymSect(s) != nil }

// exportedSyms returns the symbols for a BaseTable, and the index of each object file's first symbol.
func (l *Loader) exportedSyms() (syms []Sym, starts []uint32) {
	for _, r := range l.objs[goObjStart:] {
		starts = append(starts, uint32(len(syms)))
		syms = append(syms, r.syms[:r.ndef]...)
	}
	for s := Sym(l.npkgsyms); int(s) < l.NSym(); s++ {
		name := l.SymName(s)
		isNamed := l.Lookup(name, 0) == s || l.IsItab(s) // itabs are content-addressed, so Lookup does not find them
		mayBeDuplicated := strings.HasPrefix(name, "go:string.") || strings.HasPrefix(name, "type:.") ||
			strings.HasPrefix(name, "runtime.gcbits.")
		if l.hasAddress(s) && isNamed && !mayBeDuplicated {
			syms = append(syms, s)
		}
	}
	return syms, starts
}

// EncodeBaseTable returns the file of the linked program's BaseTable.
func (l *Loader) EncodeBaseTable(fields [basePackageCount]uint32, typeSummary func(Sym) string) []byte {
	var header, packages, symbols, nameIndex, stringData []byte
	appendUint32 := binary.LittleEndian.AppendUint32
	objects := l.objs[goObjStart:]
	syms, starts := l.exportedSyms()
	stringsStart := uint32(headerSize + len(objects)*packageSize + len(syms)*(symSize+4))
	offsets := map[string]uint32{}
	appendString := func(to []byte, s string, flag uint32) []byte {
		offset, ok := offsets[s]
		if !ok {
			offset = stringsStart + uint32(len(stringData))
			offsets[s], stringData = offset, append(stringData, s...)
		}
		return appendUint32(appendUint32(to, offset), uint32(len(s))|flag)
	}

	for _, field := range append(fields[:], uint32(len(objects)), uint32(len(syms))) {
		header = appendUint32(header, field)
	}
	for i, r := range objects {
		packages = appendUint32(appendString(packages, r.unit.Lib.Pkg, 0), starts[i])
	}
	names := make([]string, len(syms))
	order := make([]uint32, len(syms))
	for i, s := range syms {
		order[i] = uint32(i)
		if !l.hasAddress(s) {
			symbols = append(symbols, make([]byte, symSize)...)
			continue
		}
		names[i] = l.SymName(s)
		flag, summary := uint32(0), ""
		if l.SymType(s).IsText() {
			flag = isText
		} else if l.IsGoType(s) {
			summary = typeSummary(s)
		}
		symbols = appendUint32(appendString(symbols, names[i], flag), uint32(l.SymValue(s)))
		symbols = appendString(symbols, summary, 0)
	}
	slices.SortStableFunc(order, func(a, b uint32) int { return cmp.Compare(names[a], names[b]) })
	for _, i := range order {
		nameIndex = appendUint32(nameIndex, i)
	}
	return slices.Concat(header, packages, symbols, nameIndex, stringData)
}

// DecodeBaseTable opens the result of EncodeBaseTable. Symbols are decoded only when they are needed.
func DecodeBaseTable(file []byte) *BaseTable {
	b := &BaseTable{file: file, packages: map[string]uint32{}}
	b.syms = make([]Sym, b.Header(baseSymCount))
	for i := range b.Header(basePackageCount) {
		offset := headerSize + i*packageSize
		if path := b.stringAt(offset); b.packages[path] == 0 { // a package's later objects are its assembly files
			b.packages[path] = b.uint32At(offset + packageFirstSym)
		}
	}
	return b
}

// Header returns a field of the header, such as BaseEnd.
func (b *BaseTable) Header(field uint32) uint32 { return b.uint32At(4 * field) }

func (b *BaseTable) uint32At(offset uint32) uint32 {
	return binary.LittleEndian.Uint32(b.file[offset:])
}

func (b *BaseTable) stringAt(offset uint32) string {
	start, length := b.uint32At(offset), b.uint32At(offset+4)&^isText
	return string(b.file[start : start+length])
}

// symOffset returns the file offset of the symbol with the given index.
func (b *BaseTable) symOffset(index uint32) uint32 {
	return headerSize + b.Header(basePackageCount)*packageSize + index*symSize
}

// lookup returns the index of the symbol with the given name.
func (b *BaseTable) lookup(name string) (index uint32, ok bool) {
	n := b.Header(baseSymCount)
	nameIndex := b.symOffset(n)
	sorted := func(i int) uint32 { return b.uint32At(nameIndex + 4*uint32(i)) }
	i := sort.Search(int(n), func(i int) bool { return b.stringAt(b.symOffset(sorted(i))) >= name })
	if i == int(n) {
		return 0, false
	}
	index = sorted(i)
	return index, b.stringAt(b.symOffset(index)) == name
}

// baseSym returns the loader's symbol for an index of Base, and creates it on first use.
func (l *Loader) baseSym(index uint32) Sym {
	if Base.syms[index] == 0 {
		Base.syms[index] = l.LookupOrCreateSym(Base.stringAt(Base.symOffset(index)), 0)
		if Base.resolved {
			l.bindToBase(Base.syms[index], index)
		}
	}
	return Base.syms[index]
}

// bindToBase turns s into an import of the base program's symbol with the given index, at that symbol's address.
func (l *Loader) bindToBase(s Sym, index uint32) {
	if !l.IsExternal(s) {
		l.cloneToExternal(s)
	}
	offset := Base.symOffset(index)
	p := l.getPayload(s)
	p.kind, p.size, p.relocs, p.auxs = sym.SDYNIMPORT, 0, nil, nil
	p.data = []byte(Base.stringAt(offset + symSummary))
	sect := Base.Data
	if Base.uint32At(offset+symNameLength)&isText != 0 {
		sect = Base.Text
	}
	l.SetSymSect(s, sect)
	l.SetSymValue(s, int64(Base.uint32At(offset+symAddress)))
	l.SetAttrSpecial(s, true)
}

// ResolveBaseSyms binds the module's undefined symbols to the base program. It also binds the types and itabs that both
// the module and the base program define, because the runtime compares those by address.
func (l *Loader) ResolveBaseSyms() {
	Base.resolved = true
	Base.Text, Base.Data = l.NewSection(), l.NewSection()
	Base.Text.Name, Base.Data.Name = ".text", ".base"
	for index, s := range Base.syms {
		if s != 0 {
			l.bindToBase(s, uint32(index))
		}
	}
	for i := range goobj.NBuiltin() {
		name, _ := goobj.BuiltinName(i)
		if index, ok := Base.lookup(name); ok {
			l.builtinSyms[i] = l.baseSym(index)
		}
	}
	// The linker itself refers to these symbols later.
	for _, name := range []string{"runtime.unreachableMethod", "runtime.mapinitnoop", "runtime.deferreturn"} {
		l.LookupOrCreateSym(name, 0)
	}
	for s := Sym(1); int(s) < l.NSym(); s++ {
		if name := l.SymName(s); l.prefersBase(s, name) {
			if index, ok := Base.lookup(name); ok {
				l.bindToBase(s, index)
			}
		}
	}
}

// prefersBase reports whether the base program's definition of s should be used, because s is undefined, a type or an
// itab.
func (l *Loader) prefersBase(s Sym, name string) bool {
	if l.IsExternal(s) {
		return name != "" && l.SymType(s) == sym.Sxxx
	}
	return strings.HasPrefix(name, "go:itab.") || strings.HasPrefix(name, "type:") && !strings.HasPrefix(name, "type:.")
}
