package language

import (
	"cmp"
	"go/ast"
	"go/token"
	"go/types"
	"strings"
)

// builtin is the package that documents the predeclared functions.
const builtin = "builtin"

// A Description tells what a name denotes.
type Description struct {
	Declaration string
	Doc         string
	// File and Offset locate the declared name. File is "" if the name is not declared in the student's files.
	File   string
	Offset int
}

// Describe describes the name at an offset of a file. It returns nil if there is none, or if it is undefined.
func (w *Workspace) Describe(name string, offset int) *Description {
	start, end := w.wordAt(name, offset)
	if start == end {
		return nil
	}
	upToName := func(before, after string) string { return closeDeclaration(before + after[:end-start]) }
	if d := w.describe(name, start, noEdit); d != nil {
		return d
	}
	return w.describe(name, start, upToName) // a syntax error may have hidden the name
}

func (w *Workspace) describe(name string, offset int, edit func(before, after string) string) *Description {
	f := w.focusOn(name, offset, edit)
	if f == nil {
		return nil
	}
	defer f.close()
	if f.name() == nil {
		return nil
	}
	var named ast.Expr = f.name()
	if selector, ok := f.path[1].(*ast.SelectorExpr); ok && selector.Sel == named {
		named = selector
	}
	object := f.objectOf(named)
	if object == nil {
		return nil
	}
	object = f.documented(object)
	d := &Description{Declaration: f.declarationOf(object), Doc: f.doc(object)}
	if _, isImport := object.(*types.PkgName); isImport {
		return d
	}
	t := f.treeOf(object)
	if t == f.tree {
		d.File, d.Offset = name, offset+int(object.Pos()-f.pos)
	}
	for name, file := range w.files {
		for _, declaration := range file.declarations {
			if declaration.tree == t {
				d.File, d.Offset = name, declaration.start+int(object.Pos()-t.FileStart)-len(file.header)
			}
		}
	}
	return d
}

// objectOf returns the object that a name or a selector denotes, or nil. The object's package need not be imported yet.
func (f *focus) objectOf(e ast.Expr) types.Object {
	switch e := e.(type) {
	case *ast.Ident:
		// The name of an embedded field also refers to its type, which is more useful to describe.
		return cmp.Or(f.info.Uses[e], f.info.Defs[e])
	case *ast.SelectorExpr:
		if pkg, _ := f.packageNamed(e.X); pkg != nil {
			return pkg.Scope().Lookup(e.Sel.Name)
		}
		return f.objectOf(e.Sel)
	}
	return nil
}

// treeOf returns the tree that declares an object, or nil if the object is predeclared.
func (w *Workspace) treeOf(object types.Object) *tree { return w.trees[w.positions.File(object.Pos())] }

// documented replaces a predeclared function, which has no type, by its declaration in package builtin.
func (w *Workspace) documented(object types.Object) types.Object {
	if _, ok := object.(*types.Builtin); ok {
		if pkg, err := w.Import(builtin); err == nil {
			return cmp.Or(pkg.Scope().Lookup(object.Name()), object)
		}
	}
	return object
}

// declarationOf returns the declaration of an object. For a type it returns the source text, with the comments of its
// fields.
func (f *focus) declarationOf(object types.Object) string {
	text := strings.ReplaceAll(types.ObjectString(object, f.qualifier), " invalid type", "")
	switch object := object.(type) {
	case *types.Const:
		return text + " = " + object.Val().String()
	case *types.TypeName:
		if t := f.treeOf(object); t != nil {
			if path := pathTo(t.File, object.Pos()); len(path) > 1 {
				if spec, ok := path[1].(*ast.TypeSpec); ok {
					return "type " + t.source(spec)
				}
			}
		}
	}
	return text
}

// doc returns the comment above an object's declaration, or the one at the end of its line.
func (w *Workspace) doc(object types.Object) string {
	t := w.treeOf(object)
	if t == nil {
		return ""
	}
	if t.docs == nil {
		t.docs = docsOf(t.File)
	}
	return t.docs[object.Pos()]
}

func docsOf(root *ast.File) map[token.Pos]string {
	docs := map[token.Pos]string{}
	add := func(names []*ast.Ident, comments ...*ast.CommentGroup) {
		for _, name := range names {
			docs[name.Pos()] = strings.TrimSpace(cmp.Or(comments...).Text())
		}
	}
	var group *ast.CommentGroup // the comment of the enclosing var, const or type
	for n := range ast.Preorder(root) {
		switch n := n.(type) {
		case *ast.GenDecl:
			group = n.Doc
		case *ast.FuncDecl:
			add([]*ast.Ident{n.Name}, n.Doc)
		case *ast.Field:
			add(n.Names, n.Comment, n.Doc) // prefer the trailing comment: the one above often heads a group of fields
		case *ast.TypeSpec:
			add([]*ast.Ident{n.Name}, n.Doc, n.Comment, group)
		case *ast.ValueSpec:
			add(n.Names, n.Doc, n.Comment, group)
		}
	}
	return docs
}

// A Signature describes the function of a call.
type Signature struct {
	Name       string   `json:"name"`
	Parameters []string `json:"parameters"`
	Results    string   `json:"results"`
	Doc        string   `json:"doc"`
	// Active is the index of the parameter at the cursor. It is past the last one if there are too many arguments.
	Active int `json:"active"`
}

// Signature describes the innermost call whose arguments contain an offset of a file. It returns nil if there is none.
func (w *Workspace) Signature(name string, offset int) *Signature {
	d := w.files[name].declarationAt(offset)
	if d == nil {
		return nil
	}
	levels := openLevels(w.files[name].text[d.start:offset])
	// A brace ends the search, because inside the body of a function literal, the enclosing call is irrelevant.
	for i := len(levels) - 1; i > 0 && levels[i].bracket.token != token.LBRACE; i-- {
		if l := levels[i]; l.bracket.token == token.LPAREN {
			if s := w.signature(name, d.start+l.bracket.offset, l.commas); s != nil {
				return s
			}
		}
	}
	return nil
}

// signature describes the call whose opening parenthesis is at an offset, if there is one.
func (w *Workspace) signature(name string, offset, argument int) *Signature {
	f := w.focusOn(name, offset, func(before, _ string) string { return closeDeclaration(before + "(") })
	defer f.close()
	if len(f.path) == 0 {
		return nil
	}
	call, ok := f.path[0].(*ast.CallExpr)
	if !ok {
		return nil
	}
	s, t := &Signature{Name: "func", Parameters: []string{}, Active: argument}, f.typeOf(call.Fun)
	if object := f.documented(f.objectOf(call.Fun)); object != nil {
		s.Name, s.Doc, t = object.Name(), f.doc(object), object.Type()
	}
	if t == nil {
		return nil
	}
	signature, ok := t.Underlying().(*types.Signature)
	if !ok {
		return nil
	}
	for parameter := range signature.Params().Variables() {
		s.Parameters = append(s.Parameters, strings.TrimSpace(parameter.Name()+" "+f.typeString(parameter.Type())))
	}
	if last := len(s.Parameters) - 1; signature.Variadic() {
		s.Parameters[last], s.Active = strings.Replace(s.Parameters[last], "[]", "...", 1), min(argument, last)
	}
	results := types.NewSignatureType(nil, nil, nil, nil, signature.Results(), false)
	s.Results = strings.TrimSpace(strings.TrimPrefix(f.typeString(results), "func()"))
	return s
}
