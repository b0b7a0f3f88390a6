package submission

import (
	"fmt"
	"go/ast"
	"go/build/constraint"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/gofiles"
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
	condition  constraint.Expr
	conditions []*ast.Comment
	needsCopy  bool // see Source

	hasSyntaxError bool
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
func (f *file) isTest() bool { return gofiles.IsTest(f.name) }

// read parses the Go files of a folder, except for files that a build constraint excludes.
func read(files fs.FS, folder string) ([]*file, error) {
	all, _, err := readWithExcluded(files, folder)
	return all, err
}

// readWithExcluded is like read, but also returns the files that are not compiled on this computer, such as an earlier
// attempt with "//go:build ignore".
func readWithExcluded(files fs.FS, folder string) (all, excluded []*file, err error) {
	sources, err := ReadSources(files, folder)
	for _, s := range sources {
		f := parse(s.Name, s.Text)
		f.needsCopy = s.needsCopy
		if s.Compiled {
			all = append(all, f)
		} else {
			excluded = append(excluded, f)
		}
	}
	return all, excluded, err
}

// A Source is a Go file, converted to UTF-8.
type Source struct {
	Name, Text string
	Compiled   bool // package gofiles selects it on this computer
	needsCopy  bool // the go command cannot build it in place, because of its encoding or a Redundant file beside it
}

// ReadSources returns the Go files of a folder, except for Redundant ones.
func ReadSources(files fs.FS, folder string) (all []Source, err error) {
	saved, err := readGoFiles(files, folder)
	if err != nil {
		return nil, err
	}
	texts, redundant := map[string]string{}, Redundant(saved)
	for _, name := range redundant {
		delete(saved, name)
	}
	names := slices.Sorted(maps.Keys(saved))
	for _, name := range names {
		if texts[name], err = textfile.Read(saved[name]); err != nil {
			return nil, fmt.Errorf("%s: %w", path.Join(folder, name), err)
		}
	}
	compiled := gofiles.Host.Select(texts)
	for _, name := range names {
		plain := strings.ReplaceAll(strings.TrimPrefix(string(saved[name]), "\ufeff"), "\r\n", "\n")
		all = append(all, Source{name, texts[name], compiled[name], plain != texts[name] || len(redundant) > 0})
	}
	return all, nil
}

// readGoFiles returns the Go files of a folder by name, also after an error about one of them. Like the go command, it
// does not open those whose names begin with a dot or an underscore.
func readGoFiles(files fs.FS, folder string) (map[string][]byte, error) {
	saved := map[string][]byte{}
	entries, failed := fs.ReadDir(files, folder)
	for _, entry := range entries {
		name := path.Join(folder, entry.Name())
		if entry.IsDir() || path.Ext(name) != ".go" || strings.ContainsAny(entry.Name()[:1], "._") {
			continue
		}
		if info, err := entry.Info(); err == nil && info.Size() > MaxFile {
			failed = fmt.Errorf("%s is longer than %d MiB", name, MaxFile>>20)
		} else if saved[entry.Name()], err = fs.ReadFile(files, name); err != nil {
			failed = err
		}
	}
	return saved, failed
}

func parse(name, text string) *file {
	f := &file{name: name, text: []byte(text), fset: token.NewFileSet(),
		names: map[string]bool{}, uses: map[string]bool{}}
	// Even with syntax errors, ParseFile returns the parts that it could parse.
	tree, err := parser.ParseFile(f.fset, "", text, parser.ParseComments)
	f.tree, f.hasSyntaxError = tree, err != nil
	for n := range ast.Preorder(f.tree) {
		if id, ok := n.(*ast.Ident); ok {
			f.names[id.Name] = true
		}
	}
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
