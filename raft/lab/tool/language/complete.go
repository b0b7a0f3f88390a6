package language

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
)

// A Completion is a name that can be inserted at the cursor.
type Completion struct {
	Name string `json:"name"`
	// Kind is one of CodeMirror's: property, method, function, variable, constant, type, namespace or keyword.
	Kind string `json:"kind"`
	Type string `json:"type,omitempty"`
	Doc  string `json:"doc,omitempty"`
	// Rank is higher for the names that are more likely to be wanted.
	Rank int `json:"rank"`
	// Key is true for a field name in a struct literal, which must be followed by a colon.
	Key bool `json:"key,omitempty"`
	// Import is the path of a package that the file must import in order to use the name.
	Import string `json:"import,omitempty"`
}

const (
	rankUnimported = iota
	rankPredeclared
	rankPackage
	rankLocal
	rankField
)

// placeholder replaces the name at the cursor, which may be empty or a keyword.
const placeholder = "tabraftCursor"

var keywords = strings.Fields(`break case chan const continue default defer else fallthrough for func go goto if
	interface map range return select struct switch type var`)

// typeKeywords are the keywords with which a type can begin.
var typeKeywords = strings.Fields("chan func interface map struct")

// Complete returns all names that can replace the word at an offset of a file. The editor filters them.
func (w *Workspace) Complete(name string, offset int) []Completion {
	f := w.focusOnWord(name, offset)
	if f == nil {
		return nil
	}
	defer f.close()
	all := f.completions()
	if f.wantsType() {
		all = slices.DeleteFunc(all, func(c Completion) bool {
			return c.Kind != "type" && c.Kind != "namespace" && !slices.Contains(typeKeywords, c.Name)
		})
	}
	return all
}

// wantsType reports whether only a type is valid at the cursor.
func (f *focus) wantsType() bool {
	for i := 1; i < len(f.path); i++ {
		switch child := f.path[i-1]; parent := f.path[i].(type) {
		case *ast.SelectorExpr, *ast.StarExpr:
			continue
		case *ast.Field, *ast.MapType, *ast.ChanType, *ast.TypeSpec:
			return true
		case *ast.ArrayType:
			return parent.Elt == child
		case *ast.ValueSpec:
			return parent.Type == child
		}
		break
	}
	return false
}

// focusOnWord type-checks the declaration that contains an offset, after cutting it at the word at that offset and
// replacing the word by the placeholder.
func (w *Workspace) focusOnWord(name string, offset int) *focus {
	start, _ := w.wordAt(name, offset)
	f := w.focusOn(name, start, func(before, _ string) string { return closeDeclaration(before + placeholder) })
	if f == nil || f.name() != nil {
		return f
	}
	f.close()
	// The parser drops b from the statement "a, b", so complete that statement to an assignment.
	return w.focusOn(name, start, func(before, _ string) string {
		return closeDeclaration(before + placeholder + " = 0")
	})
}

func (f *focus) completions() []Completion {
	name := f.name()
	if name == nil {
		return nil // in a comment, in a string, or between declarations
	}
	switch parent := f.path[1].(type) {
	case *ast.SelectorExpr:
		if parent.Sel == name {
			return f.selections(parent.X)
		}
	case *ast.CompositeLit:
		if keys, keyed := f.keys(parent); keyed {
			return keys
		} else if len(keys) > 0 {
			return append(keys, f.inScope()...)
		}
	case *ast.BranchStmt:
		return nil
	case *ast.Field:
		// A single name in a struct or among parameters parses as a type, but is usually a new name.
		signature, _ := f.path[3].(*ast.FuncType)
		if len(parent.Names) == 0 && (signature == nil || signature.Results != f.path[2]) {
			return nil
		}
	}
	if _, declares := f.info.Defs[name]; declares {
		return nil
	}
	return f.inScope()
}

// selections returns the names that can follow x and a dot.
func (f *focus) selections(x ast.Expr) (all []Completion) {
	if pkg, isImported := f.packageNamed(x); pkg != nil {
		for _, name := range pkg.Scope().Names() {
			if token.IsExported(name) {
				c := f.completion(pkg.Scope().Lookup(name), rankPackage)
				if !isImported {
					c.Import = pkg.Path()
				}
				all = append(all, c)
			}
		}
		return all
	}
	return f.members(f.typeOf(x))
}

// packageNamed returns the package that an expression names, even if the file does not import it yet.
func (f *focus) packageNamed(x ast.Expr) (pkg *types.Package, isImported bool) {
	name, ok := x.(*ast.Ident)
	if !ok {
		return nil, false
	}
	switch found := f.lookup(name.Name).(type) {
	case *types.PkgName:
		return found.Imported(), true
	case nil:
		pkg, _ = f.Import(f.byName[name.Name]) // nil if there is no such package
	}
	return pkg, false
}

// scope returns the innermost scope at the cursor.
func (f *focus) scope() *types.Scope {
	return cmp.Or(f.pkg.Scope().Innermost(f.pos), f.pkg.Scope())
}

// lookup returns the object that a name denotes at the cursor, or nil.
func (f *focus) lookup(name string) types.Object {
	_, found := f.scope().LookupParent(name, f.pos)
	return found
}

// members returns the accessible fields and methods of a type. t may be nil.
func (f *focus) members(t types.Type) (all []Completion) {
	if t == nil {
		return nil
	}
	names := map[string]bool{}
	addMemberNames(t, names, map[types.Type]bool{})
	for _, name := range slices.Sorted(maps.Keys(names)) {
		switch found, _, _ := types.LookupFieldOrMethod(t, true, f.pkg, name); found.(type) {
		case *types.Var:
			all = append(all, f.completion(found, rankField))
		case *types.Func:
			all = append(all, f.completion(found, rankLocal))
		}
	}
	return all
}

// addMemberNames adds the names of the fields and methods of a type and of the types that it embeds.
func addMemberNames(t types.Type, names map[string]bool, seen map[types.Type]bool) {
	t = dereference(t)
	if named, ok := t.(*types.Named); ok {
		if seen[named.Origin()] {
			return
		}
		seen[named.Origin()] = true
		for method := range named.Methods() {
			names[method.Name()] = true
		}
	}
	switch u := t.Underlying().(type) {
	case *types.Interface:
		for method := range u.Methods() {
			names[method.Name()] = true
		}
	case *types.Struct:
		for field := range u.Fields() {
			names[field.Name()] = true
			if field.Embedded() {
				addMemberNames(field.Type(), names, seen)
			}
		}
	}
}

func dereference(t types.Type) types.Type {
	if pointer, ok := t.Underlying().(*types.Pointer); ok {
		t = pointer.Elem()
	}
	return types.Unalias(t)
}

// keys returns the fields that a struct literal has not set yet, and whether it has set any by name.
func (f *focus) keys(literal *ast.CompositeLit) (all []Completion, keyed bool) {
	t := f.info.TypeOf(literal)
	if t == nil && literal.Type != nil {
		t = f.typeOf(literal.Type)
	}
	if t == nil {
		return nil, false
	}
	fields, ok := dereference(t).Underlying().(*types.Struct)
	if !ok {
		return nil, false
	}
	set := map[string]bool{}
	for _, element := range literal.Elts {
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			set[f.tree.source(pair.Key)] = true
		}
	}
	if len(set) == 0 && len(literal.Elts) > 1 {
		return nil, false // the literal lists its values in order
	}
	for field := range fields.Fields() {
		if !set[field.Name()] && (field.Exported() || field.Pkg() == f.pkg) {
			c := f.completion(field, rankField)
			c.Key = true
			all = append(all, c)
		}
	}
	return all, len(set) > 0
}

// inScope returns the names that are visible at the cursor, the keywords, and the packages that could be imported.
func (f *focus) inScope() (all []Completion) {
	seen := map[string]bool{placeholder: true, "_": true}
	for scope := f.scope(); scope != nil; scope = scope.Parent() {
		rank := rankLocal
		if scope == types.Universe {
			rank = rankPredeclared
		} else if scope == f.pkg.Scope() || scope.Parent() == f.pkg.Scope() {
			rank = rankPackage
		}
		for _, name := range scope.Names() {
			if found := scope.Lookup(name); !seen[name] && found == f.lookup(name) {
				seen[name] = true
				all = append(all, f.completion(found, rank))
			}
		}
	}
	for _, name := range keywords {
		all = append(all, Completion{Name: name, Kind: "keyword", Rank: rankPackage})
	}
	for _, name := range slices.Sorted(maps.Keys(f.byName)) {
		if importPath := f.byName[name]; !seen[name] {
			all = append(all, Completion{Name: name, Kind: "namespace", Type: `import "` + importPath + `"`,
				Rank: rankUnimported, Import: importPath})
		}
	}
	return all
}

func (f *focus) completion(object types.Object, rank int) Completion {
	object = f.documented(object)
	c := Completion{Name: object.Name(), Type: f.typeString(object.Type()), Doc: f.doc(object), Rank: rank}
	switch object := object.(type) {
	case *types.Var:
		c.Kind = "variable"
		if object.IsField() {
			c.Kind = "property"
		}
	case *types.Func:
		c.Kind = "function"
		if object.Signature().Recv() != nil {
			c.Kind = "method"
		}
	case *types.TypeName:
		c.Kind, c.Type = "type", ""
	case *types.PkgName:
		c.Kind, c.Type = "namespace", `"`+object.Imported().Path()+`"`
	default:
		c.Kind, c.Type = "constant", strings.TrimPrefix(c.Type, "untyped ")
	}
	return c
}
