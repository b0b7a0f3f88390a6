// Package unexported finds the declaration of a field that gob left out, if the code that receives the value needs it.
// The page, `lab run` and `lab grade` all call Find, and pass its result on as engine.Evidence.Field.
//
// An unexported field can be harmless although it has a value: a timestamp that only the sender reads, or a note that
// is only printed. So a field counts only if it is read on the receiving side, outside a call that prints.
//
// This package is no API for other modules.
package unexported

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/unsent"
)

// Find returns the declaration of the first field that its receiver reads, or nil. sources has the student's Go files
// by their paths, and may have several packages.
func Find(sources map[string]string, fields []unsent.Field) *unsent.Declaration {
	if len(fields) == 0 {
		return nil
	}
	packages := parse(sources)
	for _, field := range fields {
		for _, p := range packages {
			if at, ok := p.needs(field); ok {
				return &unsent.Declaration{Field: field, File: at.Filename, Line: at.Line}
			}
		}
	}
	return nil
}

// A pkg is one of the student's packages. Its types are checked only when a field is looked up in it.
type pkg struct {
	name      string
	positions *token.FileSet
	files     []*ast.File
	info      *types.Info
}

func parse(sources map[string]string) (all []*pkg) {
	positions, byFolder := token.NewFileSet(), map[string]*pkg{}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(positions, name, sources[name], parser.SkipObjectResolution)
		if err != nil {
			continue // the program has run, so this file is no part of it
		}
		key := path.Join(path.Dir(name), file.Name.Name)
		if byFolder[key] == nil {
			byFolder[key] = &pkg{name: file.Name.Name, positions: positions}
			all = append(all, byFolder[key])
		}
		byFolder[key].files = append(byFolder[key].files, file)
	}
	return all
}

// check resolves the package's own names. Imports stay unresolved, because an unexported field cannot be used elsewhere.
func (p *pkg) check() {
	if p.info != nil {
		return
	}
	p.info = &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	config := types.Config{Error: func(error) {}}
	_, _ = config.Check(p.name, p.positions, p.files, p.info) // every use of an import is an error
}

// needs returns the position of a field's declaration, and reports whether this package declares it and reads it on the
// receiving side.
func (p *pkg) needs(field unsent.Field) (token.Position, bool) {
	packageName, typeName, _ := strings.Cut(field.Type, ".")
	if isAnonymous := strings.HasPrefix(field.Type, "struct {"); isAnonymous {
		typeName = ""
	} else if packageName != p.name {
		return token.Position{}, false
	}
	p.check()
	declared := p.declarationsOf(typeName, field.Name)
	if len(declared) == 0 || p.encodesItself(typeName) {
		return token.Position{}, false
	}
	for _, function := range p.receivers(typeName) {
		if p.reads(function, declared) {
			return p.positions.Position(declared[0].Pos()), true
		}
	}
	return token.Position{}, false
}

// declarationsOf returns the fields with a name in the struct types with a name, or in anonymous ones for "". There can
// be several, because the functions that save and restore a struct may each declare it.
func (p *pkg) declarationsOf(typeName, fieldName string) (found []types.Object) {
	for _, file := range p.files {
		names := map[ast.Expr]string{}
		for node := range ast.Preorder(file) {
			if spec, ok := node.(*ast.TypeSpec); ok {
				names[spec.Type] = spec.Name.Name
			}
			if s, ok := node.(*ast.StructType); ok && names[s] == typeName {
				found = append(found, p.fieldsNamed(s, fieldName)...)
			}
		}
	}
	return found
}

func (p *pkg) fieldsNamed(s *ast.StructType, name string) (found []types.Object) {
	for _, field := range s.Fields.List {
		identifiers := field.Names
		if embedded := typeIdent(field.Type); len(identifiers) == 0 && embedded != nil {
			identifiers = []*ast.Ident{embedded}
		}
		for _, id := range identifiers {
			if id.Name == name && p.info.Defs[id] != nil {
				found = append(found, p.info.Defs[id])
			}
		}
	}
	return found
}

// typeIdent returns the name in the type expression T or *T, or nil.
func typeIdent(t ast.Expr) *ast.Ident {
	if pointer, ok := t.(*ast.StarExpr); ok {
		t = pointer.X
	}
	id, _ := t.(*ast.Ident)
	return id
}

func isNamed(t ast.Expr, name string) bool {
	id := typeIdent(t)
	return id != nil && id.Name == name
}

func (p *pkg) functions() (all []*ast.FuncDecl) {
	for _, file := range p.files {
		for _, declaration := range file.Decls {
			if function, ok := declaration.(*ast.FuncDecl); ok && function.Body != nil {
				all = append(all, function)
			}
		}
	}
	return all
}

// encodesItself reports whether a type has a method that gob calls instead of looking at its fields.
func (p *pkg) encodesItself(typeName string) bool {
	return slices.ContainsFunc(p.functions(), func(f *ast.FuncDecl) bool {
		isEncoder := f.Name.Name == "GobEncode" || f.Name.Name == "MarshalBinary"
		return isEncoder && f.Recv != nil && isNamed(f.Recv.List[0].Type, typeName)
	})
}

// receivers returns the functions that can see a decoded value of a type. For an RPC's arguments, those are its handler
// and what that calls. For a reply, they are all functions except the handler, which fills it in. Entries and saved
// values can reach any function.
func (p *pkg) receivers(typeName string) []*ast.FuncDecl {
	var takeIt, fillIt []*ast.FuncDecl
	for _, f := range p.functions() {
		if args, reply, ok := handlerTypes(f); ok && isNamed(args, typeName) {
			takeIt = append(takeIt, f)
		} else if ok && isNamed(reply, typeName) {
			fillIt = append(fillIt, f)
		}
	}
	if len(takeIt) > 0 && !p.isPassedOn(takeIt) {
		return p.withCallees(takeIt)
	}
	return slices.DeleteFunc(p.functions(), func(f *ast.FuncDecl) bool { return slices.Contains(fillIt, f) })
}

// handlerTypes returns the types of the arguments and of the reply, if a function has the form of an RPC handler.
func handlerTypes(f *ast.FuncDecl) (args, reply ast.Expr, ok bool) {
	parameters := f.Type.Params.List
	if f.Recv == nil || !f.Name.IsExported() || f.Type.Results != nil || len(parameters) != 2 {
		return nil, nil, false
	}
	return parameters[0].Type, parameters[1].Type, true
}

// isPassedOn reports whether a handler hands its whole arguments to something that is not a function of this package,
// such as a channel or a Raft's log. Any function may then receive them.
func (p *pkg) isPassedOn(handlers []*ast.FuncDecl) bool {
	for _, handler := range handlers {
		names := handler.Type.Params.List[0].Names
		if len(names) == 0 {
			continue
		}
		isArgs := func(e ast.Expr) bool {
			if pair, ok := e.(*ast.KeyValueExpr); ok {
				e = pair.Value
			}
			id := typeIdent(e) // args or *args
			return id != nil && p.info.Uses[id] == p.info.Defs[names[0]]
		}
		for node := range ast.Preorder(handler.Body) {
			if slices.ContainsFunc(p.escaping(node), isArgs) {
				return true
			}
		}
	}
	return false
}

// escaping returns the values that a node sends, stores in a literal, or passes to another package.
func (p *pkg) escaping(node ast.Node) []ast.Expr {
	switch n := node.(type) {
	case *ast.SendStmt:
		return []ast.Expr{n.Value}
	case *ast.CompositeLit:
		return n.Elts
	case *ast.CallExpr:
		if p.callee(n) == nil && !prints(n) {
			return n.Args
		}
	}
	return nil
}

// withCallees returns some functions and all functions of the package that they call, directly or not.
func (p *pkg) withCallees(found []*ast.FuncDecl) []*ast.FuncDecl {
	for i := 0; i < len(found); i++ {
		for node := range ast.Preorder(found[i].Body) {
			call, _ := node.(*ast.CallExpr)
			if callee := p.callee(call); callee != nil && !slices.Contains(found, callee) {
				found = append(found, callee)
			}
		}
	}
	return found
}

// callee returns the function of this package that a call names, or nil. call may be nil.
func (p *pkg) callee(call *ast.CallExpr) *ast.FuncDecl {
	used := p.info.Uses[calledName(call)]
	for _, f := range p.functions() {
		if used != nil && p.info.Defs[f.Name] == used {
			return f
		}
	}
	return nil
}

func calledName(call *ast.CallExpr) *ast.Ident {
	if call == nil {
		return nil
	}
	if selector, ok := call.Fun.(*ast.SelectorExpr); ok {
		return selector.Sel
	}
	id, _ := call.Fun.(*ast.Ident)
	return id
}

// printer matches the names that students give to their debug output, and those of the packages fmt and log.
var printer = regexp.MustCompile(`(?i)print|debug|trace|^d?log(f|ln)?$|^(info|warn)f?$`)

func prints(call *ast.CallExpr) bool {
	name := calledName(call)
	return name != nil && printer.MatchString(name.Name)
}

// reads reports whether a function uses the value of one of the fields, other than to print it.
func (p *pkg) reads(function *ast.FuncDecl, fields []types.Object) (found bool) {
	assigned := map[ast.Expr]bool{}
	ast.Inspect(function.Body, func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.CallExpr:
			return !prints(n)
		case *ast.AssignStmt:
			for _, target := range n.Lhs {
				assigned[target] = true
			}
		case *ast.SelectorExpr:
			found = found || !assigned[n] && isPartOf(p.info.Uses[n.Sel], fields)
		}
		return !found
	})
	return found && function.Name.Name != "String" // a String method only prints, too
}

// isPartOf reports whether a used name is one of the fields, or is promoted from one that is embedded.
func isPartOf(used types.Object, fields []types.Object) bool {
	return used != nil && slices.ContainsFunc(fields, func(field types.Object) bool {
		if v, ok := field.(*types.Var); ok && v.Embedded() {
			promoted, _, _ := types.LookupFieldOrMethod(v.Type(), true, v.Pkg(), used.Name())
			return used == field || used == promoted
		}
		return used == field
	})
}
