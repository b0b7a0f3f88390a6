// Package language answers an editor's questions about a student's Go files: completions, descriptions of names,
// signatures of calls, corrections of misspelled names, references, renaming and formatting. It runs in the lab's
// page (wasm/cmd/labfiles).
//
// Code that is being typed rarely parses, and an answer must arrive between two keystrokes. So every top-level
// declaration is parsed as a file of its own, preceded by a copy of the imports (split.go). A syntax error then damages
// only its declaration, and an edit parses only that declaration again. For each question, go/types checks the package
// with a single function body, the one at the cursor. If necessary, that body is cut at the cursor and its brackets are
// closed (cut.go).
//
// Imported packages are read from outlines, which have no function bodies: see package outline.
//
// Offsets count bytes, except in request.go, which is the interface to the page.
//
// This package is no API for other modules.
package language

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"
)

// module is the import path of the student's top folder.
const module = "myraft"

// A Workspace holds a student's files. It is not safe for concurrent use.
type Workspace struct {
	outlines  map[string][]string // the source files of each importable package, by import path
	byName    map[string]string   // the import path that a package name stands for if a file lacks the import
	files     map[string]*file
	texts     map[string]string // all files that requests have sent, including those that are not compiled
	positions *token.FileSet
	trees     map[*token.File]*tree
	imported  map[string]*types.Package // by import path; an entry is nil while its package is being checked
}

// A tree is a parsed piece of source text.
type tree struct {
	*ast.File
	text   string
	errors scanner.ErrorList
	docs   map[token.Pos]string // by the position of the declared name; nil until needed
}

// New returns an empty workspace, whose files can import the packages that outline.Packages has returned.
func New(outlines map[string][]string) *Workspace {
	w := &Workspace{
		outlines: outlines, byName: map[string]string{}, files: map[string]*file{}, texts: map[string]string{},
		positions: token.NewFileSet(), trees: map[*token.File]*tree{}, imported: map[string]*types.Package{},
	}
	for _, importPath := range slices.Sorted(maps.Keys(outlines)) {
		// The shorter path wins: math/rand, not crypto/rand.
		name := path.Base(importPath)
		if other := w.byName[name]; name != builtin && name != "v2" && (other == "" || len(importPath) < len(other)) {
			w.byName[name] = importPath
		}
	}
	return w
}

// SetFile adds or replaces a file, such as "kvraft/server.go". An empty text removes it.
func (w *Workspace) SetFile(name, text string) {
	old := map[string]*tree{}
	if f := w.files[name]; f != nil {
		old = f.trees
	}
	f := split(text)
	for _, d := range f.declarations {
		source := f.header + text[d.start:d.end]
		if f.trees[source] == nil {
			f.trees[source] = old[source]
			if old[source] == nil {
				f.trees[source] = w.parse(source)
			}
			delete(old, source)
		}
		d.tree = f.trees[source]
	}
	for _, t := range old {
		w.forget(t)
	}
	w.files[name] = f
	if text == "" {
		delete(w.files, name)
	}
	if _, isImported := w.imported[packageOf(name)]; isImported {
		// Any of the student's packages may import the changed package, so all must be checked again.
		maps.DeleteFunc(w.imported, func(p string, _ *types.Package) bool { return w.outlines[p] == nil })
	}
}

// packageOf returns the import path of the package that contains a student's file.
func packageOf(name string) string { return path.Join(module, path.Dir(name)) }

func (w *Workspace) parse(text string) *tree {
	// With AllErrors, the parser returns a partial tree however many errors there are.
	parsed, err := parser.ParseFile(w.positions, "", text,
		parser.ParseComments|parser.AllErrors|parser.SkipObjectResolution)
	t := &tree{File: parsed, text: text}
	t.errors, _ = err.(scanner.ErrorList)
	w.trees[w.positions.File(parsed.FileStart)] = t
	return t
}

// maxBlankedLines limits the number of times that parseTo starts again.
const maxBlankedLines = 5

// parseTo parses a text so that the tree includes the name at an offset. After a syntax error, the parser skips to the
// next keyword, and may skip that name. In that case parseTo blanks the last line of code up to the error, except for
// its braces, and parses again.
func (w *Workspace) parseTo(text string, offset int) *tree {
	t := w.parse(text)
	for range maxBlankedLines {
		if len(t.errors) == 0 || t.errors[0].Pos.Offset >= lineStart(text, offset) ||
			pathTo(t.File, t.FileStart+token.Pos(offset)) != nil {
			break
		}
		blanked, at := []byte(t.text), t.errors[0].Pos.Offset
		end := len(strings.TrimRight(t.text[:at+strings.IndexByte(text[at:], '\n')], " \t\n{}"))
		for i := lineStart(text, end); blanked[i] != '\n'; i++ {
			if blanked[i] != '{' && blanked[i] != '}' {
				blanked[i] = ' '
			}
		}
		w.forget(t)
		t = w.parse(string(blanked))
	}
	return t
}

// forget frees a tree that is no longer needed.
func (w *Workspace) forget(t *tree) {
	f := w.positions.File(t.FileStart)
	delete(w.trees, f)
	w.positions.RemoveFile(f)
}

// source returns the text of a node of the tree.
func (t *tree) source(n ast.Node) string {
	from, to := int(n.Pos()-t.FileStart), int(n.End()-t.FileStart)
	return t.text[from:max(from, min(to, len(t.text)))] // a node with a syntax error can have any end
}

// Import implements types.Importer.
func (w *Workspace) Import(importPath string) (*types.Package, error) {
	if pkg, known := w.imported[importPath]; known {
		if pkg == nil {
			return nil, fmt.Errorf("%s imports itself", importPath)
		}
		return pkg, nil
	}
	files := w.withoutBodies(importPath, nil)
	for _, text := range w.outlines[importPath] {
		files = append(files, w.parse(text).File)
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("there is no package %s", importPath)
	}
	w.imported[importPath] = nil
	w.imported[importPath] = w.check(importPath, files, nil)
	return w.imported[importPath], nil
}

// withoutBodies returns the declarations of a student's package, except one, without the bodies of functions.
func (w *Workspace) withoutBodies(importPath string, except *declaration) []*ast.File {
	var files []*ast.File
	for _, name := range slices.Sorted(maps.Keys(w.files)) {
		if packageOf(name) != importPath {
			continue
		}
		for _, d := range w.files[name].declarations {
			if d == except {
				continue
			}
			copied := *d.tree.File
			copied.Name, copied.Decls = ast.NewIdent(w.files[name].packageName), slices.Clone(copied.Decls)
			for i, decl := range copied.Decls {
				if f, ok := decl.(*ast.FuncDecl); ok {
					copied.Decls[i] = &ast.FuncDecl{Recv: f.Recv, Name: f.Name, Type: f.Type}
				}
			}
			files = append(files, &copied)
		}
	}
	return files
}

// check type-checks a package as far as its errors allow. It ignores the errors, because the compiler reports them.
func (w *Workspace) check(importPath string, files []*ast.File, info *types.Info) *types.Package {
	for _, f := range files {
		f.Name.Name = files[0].Name.Name // go/types would skip a file with another package name
	}
	config := types.Config{Importer: w, DisableUnusedImportCheck: true, Error: func(error) {}}
	pkg, _ := config.Check(importPath, w.positions, files, info)
	return pkg
}

// A focus is the type-checked declaration at the cursor.
type focus struct {
	*Workspace
	tree *tree
	pkg  *types.Package
	info *types.Info
	pos  token.Pos  // the cursor
	path []ast.Node // the nodes that contain the cursor, the innermost first
}

// focusOn checks the declaration that contains an offset of a file. edit receives the declaration's text before and
// after the offset, and returns the text to check. The caller must call close, unless the result is nil, which means
// that the offset is in no declaration.
func (w *Workspace) focusOn(name string, offset int, edit func(before, after string) string) *focus {
	f := w.files[name]
	d := f.declarationAt(offset)
	if d == nil {
		return nil
	}
	cursor := len(f.header) + offset - d.start
	t := w.parseTo(f.header+edit(f.text[d.start:offset], f.text[offset:d.end]), cursor)
	info := &types.Info{
		Types: map[ast.Expr]types.TypeAndValue{},
		Defs:  map[*ast.Ident]types.Object{},
		Uses:  map[*ast.Ident]types.Object{},
	}
	pos := t.FileStart + token.Pos(cursor)
	pkg := w.check(packageOf(name), append(w.withoutBodies(packageOf(name), d), t.File), info)
	return &focus{w, t, pkg, info, pos, pathTo(t.File, pos)}
}

// noEdit is the edit that leaves a declaration as it is.
func noEdit(before, after string) string { return before + after }

func (f *focus) close() { f.forget(f.tree) }

// pathTo returns the name or the opening parenthesis of a call at pos, followed by the nodes that contain it. It does
// not rely on the ends of nodes, which syntax errors make unreliable.
func pathTo(root ast.Node, pos token.Pos) (path []ast.Node) {
	ast.PreorderStack(root, nil, func(n ast.Node, stack []ast.Node) bool {
		name, isName := n.(*ast.Ident)
		call, isCall := n.(*ast.CallExpr)
		if isName && name.Pos() == pos || isCall && call.Lparen == pos {
			path = append(slices.Clone(stack), n)
			slices.Reverse(path)
		}
		return path == nil
	})
	return path
}

// name returns the name at the cursor, or nil.
func (f *focus) name() *ast.Ident {
	if len(f.path) == 0 {
		return nil
	}
	name, _ := f.path[0].(*ast.Ident)
	return name
}

// typeOf returns the type of an expression, or nil. It also works where go/types has skipped a faulty statement.
func (f *focus) typeOf(e ast.Expr) types.Type {
	if f.info.TypeOf(e) == nil {
		_ = types.CheckExpr(f.positions, f.pkg, e.Pos(), e, f.info) // after an error, the type stays unknown
	}
	return f.info.TypeOf(e)
}

// qualifier is a types.Qualifier that names packages as the student's code does.
func (f *focus) qualifier(pkg *types.Package) string {
	if pkg.Path() == f.pkg.Path() || pkg.Path() == builtin {
		return ""
	}
	return pkg.Name()
}

// typeString returns a type as the student would write it, or "" if an error has made it unknown.
func (f *focus) typeString(t types.Type) string {
	if text := types.TypeString(t, f.qualifier); !strings.Contains(text, "invalid type") {
		return text
	}
	return ""
}
