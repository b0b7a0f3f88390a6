package submission

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/util/input"
)

// A file is a Go file. Its edits are applied last, so that the positions in tree stay valid.
type file struct {
	name  string
	text  []byte
	fset  *token.FileSet
	tree  *ast.File
	edits []edit
	names map[string]bool // all identifiers in the file
	uses  map[string]bool // names that other files of the package, or Go, must declare
	// condition says when Go uses the file; nil means always. conditions are its lines.
	condition  constraint.Expr
	conditions []*ast.Comment
	foreign    bool // Go cannot read the file as it was saved
}

// An edit replaces the text of a node.
type edit struct {
	from, to int
	text     string
}

func (f *file) replace(n ast.Node, text string) {
	f.edits = append(f.edits, edit{f.fset.Position(n.Pos()).Offset, f.fset.Position(n.End()).Offset, text})
}

// test reports whether only go test compiles the file.
func (f *file) test() bool { return strings.HasSuffix(f.name, "_test.go") }

// read parses the Go files of a folder that Go uses.
func read(files fs.FS, folder string) ([]*file, error) {
	all, _, err := readWithAside(files, folder)
	return all, err
}

// readWithAside also returns the texts of the files that Go leaves out, by name, such as an earlier
// attempt with "//go:build ignore".
func readWithAside(files fs.FS, folder string) (all []*file, aside map[string]string, err error) {
	found, err := fs.ReadDir(files, folder)
	if err != nil {
		return nil, nil, err
	}
	aside = map[string]string{}
	for _, entry := range found {
		if entry.IsDir() || path.Ext(entry.Name()) != ".go" || strings.HasPrefix(entry.Name(), ".") || strings.HasPrefix(entry.Name(), "_") {
			continue
		}
		name := path.Join(folder, entry.Name())
		if info, err := entry.Info(); err == nil && info.Size() > MaxFile {
			return nil, nil, fmt.Errorf("%s is longer than %d MiB", name, MaxFile>>20)
		}
		saved, err := fs.ReadFile(files, name)
		if err != nil {
			return nil, nil, err
		}
		text, err := input.Text(saved)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", name, err)
		}
		f := parse(entry.Name(), text)
		f.foreign = !bytes.Equal(bytes.ReplaceAll(bytes.TrimPrefix(saved, []byte("\ufeff")), []byte("\r\n"), []byte("\n")), f.text)
		if f.condition != nil && !f.condition.Eval(holds) {
			aside[f.name] = text
			continue
		}
		all = append(all, f)
	}
	return all, aside, nil
}

func parse(name, text string) *file {
	f := &file{name: name, text: []byte(text), fset: token.NewFileSet(), names: map[string]bool{}, uses: map[string]bool{}}
	// ParseFile returns a tree also with an error. It has the parts that could be parsed.
	f.tree, _ = parser.ParseFile(f.fset, "", text, parser.ParseComments)
	ast.Inspect(f.tree, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok {
			f.names[id.Name] = true
		}
		return true
	})
	for _, id := range f.tree.Unresolved {
		f.uses[id.Name] = true
	}
	f.constrain()
	return f
}

// constrain reads the lines before the package clause that say when Go uses the file. A //go:build
// line replaces all +build lines, which are the form until 2021.
func (f *file) constrain() {
	tree := f.tree
	if tree.Name.Name == "" { // there is no package clause, and the parser has left out the comments
		tree, _ = parser.ParseFile(token.NewFileSet(), "", string(f.text)+"\n\npackage raft\n", parser.ParseComments)
	}
	for _, group := range tree.Comments {
		if group.Pos() > tree.Package {
			break
		}
		for _, c := range group.List {
			expr, err := constraint.Parse(c.Text)
			if err != nil || constraint.IsPlusBuild(c.Text) && group == tree.Doc {
				continue
			}
			switch {
			case constraint.IsGoBuild(c.Text):
				f.condition = expr
				f.conditions = slices.Insert(f.conditions, 0, c)
				continue
			case f.condition == nil:
				f.condition = expr
			case !constraint.IsGoBuild(f.conditions[0].Text):
				f.condition = &constraint.AndExpr{X: f.condition, Y: expr}
			}
			f.conditions = append(f.conditions, c)
		}
	}
}

// holds reports whether a word of a constraint is true for the program that tests the Raft.
func holds(tag string) bool {
	if strings.HasPrefix(tag, "go1") {
		return true
	}
	return tag == "gc" || tag == runtime.GOOS || tag == runtime.GOARCH || tag == "unix" && runtime.GOOS != "windows" && runtime.GOOS != "js"
}

func pathOf(i *ast.ImportSpec) string {
	at, _ := strconv.Unquote(i.Path.Value)
	return at
}

// imports reports whether the file imports a package for whose path such returns true.
func (f *file) imports(such func(at string) bool) bool {
	return slices.ContainsFunc(f.tree.Imports, func(i *ast.ImportSpec) bool { return such(pathOf(i)) })
}

// declared returns the functions, types, variables and constants of a file.
func (f *file) declared() map[string]bool {
	names := map[string]bool{}
	for _, d := range f.tree.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			if d.Recv == nil && d.Name.Name != "init" {
				names[d.Name.Name] = true
			}
		case *ast.GenDecl:
			for _, s := range d.Specs {
				switch s := s.(type) {
				case *ast.TypeSpec:
					names[s.Name.Name] = true
				case *ast.ValueSpec:
					for _, id := range s.Names {
						names[id.Name] = true
					}
				}
			}
		}
	}
	delete(names, "_")
	return names
}

func (f *file) declares(name string) bool { return f.declared()[name] }
