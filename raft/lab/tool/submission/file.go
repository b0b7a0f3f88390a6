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

// A file is a parsed Go file with pending edits. The edits are applied last, so that the positions in tree stay valid.
type file struct {
	name  string
	text  []byte
	fset  *token.FileSet
	tree  *ast.File
	edits []edit
	names map[string]bool // all identifiers in the file
	uses  map[string]bool // identifiers that the file uses but does not declare
	// condition is the build constraint, or nil. conditions are the comment lines that state it.
	condition   constraint.Expr
	conditions  []*ast.Comment
	badEncoding bool // saved in an encoding that Go cannot read
}

// An edit replaces the text of a node.
type edit struct {
	from, to int
	text     string
}

func (f *file) replace(n ast.Node, text string) {
	f.edits = append(f.edits, edit{f.fset.Position(n.Pos()).Offset, f.fset.Position(n.End()).Offset, text})
}

// isTest reports whether only go test compiles the file.
func (f *file) isTest() bool { return strings.HasSuffix(f.name, "_test.go") }

// read parses the Go files of a folder, except for files that a build constraint excludes.
func read(files fs.FS, folder string) ([]*file, error) {
	all, _, err := readWithExcluded(files, folder)
	return all, err
}

// readWithExcluded is like read, but also returns the text of each file that a build constraint excludes, such as an
// earlier attempt with "//go:build ignore".
func readWithExcluded(files fs.FS, folder string) (all []*file, excluded map[string]string, err error) {
	excluded = map[string]string{}
	err = ReadSources(files, folder, func(name, text string, saved []byte) {
		f := parse(name, text)
		plain := bytes.ReplaceAll(bytes.TrimPrefix(saved, []byte("\ufeff")), []byte("\r\n"), []byte("\n"))
		f.badEncoding = !bytes.Equal(plain, f.text)
		if f.condition == nil || f.condition.Eval(isTagSatisfied) {
			all = append(all, f)
		} else {
			excluded[name] = text
		}
	})
	if err != nil {
		return nil, nil, err
	}
	return all, excluded, nil
}

// ReadSources calls a function for every Go file of a folder, passing the text converted to UTF-8 and the
// original bytes. Like the go command, it skips names that begin with a dot or an underscore.
func ReadSources(files fs.FS, folder string, each func(name, text string, saved []byte)) error {
	entries, err := fs.ReadDir(files, folder)
	for _, entry := range entries {
		name := path.Join(folder, entry.Name())
		if entry.IsDir() || path.Ext(name) != ".go" || strings.ContainsAny(entry.Name()[:1], "._") {
			continue
		}
		if info, err := entry.Info(); err == nil && info.Size() > MaxFile {
			return fmt.Errorf("%s is longer than %d MiB", name, MaxFile>>20)
		}
		saved, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		text, err := input.Text(saved)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		each(entry.Name(), text, saved)
	}
	return err
}

func parse(name, text string) *file {
	f := &file{name: name, text: []byte(text), fset: token.NewFileSet(),
		names: map[string]bool{}, uses: map[string]bool{}}
	// Even with syntax errors, ParseFile returns the parts that it could parse.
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
	f.readConstraint()
	return f
}

// readConstraint parses the build constraint. A //go:build line overrides all +build lines, the form used until 2021.
func (f *file) readConstraint() {
	tree := f.tree
	if tree.Name.Name == "" { // without a package clause, the parser drops the comments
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

// isTagSatisfied reports whether a build tag is satisfied for the test program.
func isTagSatisfied(tag string) bool {
	if strings.HasPrefix(tag, "go1") {
		return true
	}
	return tag == "gc" || tag == runtime.GOOS || tag == runtime.GOARCH ||
		tag == "unix" && runtime.GOOS != "windows" && runtime.GOOS != "js"
}

func pathOf(i *ast.ImportSpec) string {
	at, _ := strconv.Unquote(i.Path.Value)
	return at
}

// imports reports whether the file has an import path that satisfies match.
func (f *file) imports(match func(at string) bool) bool {
	return slices.ContainsFunc(f.tree.Imports, func(i *ast.ImportSpec) bool { return match(pathOf(i)) })
}

// declared returns the names that the file declares.
func (f *file) declared() map[string]bool { return Declarations(f.tree) }

// Declarations returns the names of a file's functions, types, variables and constants, and of its methods in the form
// "Type.Method".
func Declarations(tree *ast.File) map[string]bool {
	names := map[string]bool{}
	for _, d := range tree.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			names[strings.TrimPrefix(Receiver(d)+"."+d.Name.Name, ".")] = true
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
	delete(names, "init")
	return names
}

func (f *file) declares(name string) bool { return f.declared()[name] }
