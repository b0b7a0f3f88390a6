package submission

import (
	"cmp"
	"go/ast"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Some students add code to the course's files, such as persister.go. The lab replaces these files, as graders do, so
// it moves the additions that the Raft needs into files of their own.

// persisterMethods are the methods that the course's Persister has had over the years.
var persisterMethods = strings.Fields(`Checkpoint Copy RaftLogSize RaftStateSize ReadRaftLog ReadRaftState ReadSnapshot
	Save SaveRaftLog SaveRaftState SaveSnapshot SaveStateAndSnapshot SnapshotSize`)

// A declaration is a top-level declaration in one of the course's files.
type declaration struct {
	file        *file
	node        ast.Decl
	doc         *ast.CommentGroup
	names       []string
	receiver    string          // the receiver type of a method
	uses        map[string]bool // the package-level names and imports that it uses
	identifiers map[string]bool // all identifiers in it
	selected    bool
}

// additions returns new files with the declarations of omitted files that the student's code needs: methods of the
// student's types, and anything that the student's files use. Declarations that depend on the course's tester are not
// included.
func (t *importer) additions(own, left []*file) []*file {
	has := map[string]bool{"Persister": true, "MakePersister": true, "Gid": true} // provided by the lab
	wants, words := map[string]bool{}, map[string]bool{}
	for _, f := range own {
		maps.Copy(has, f.declared())
		maps.Copy(wants, f.uses)
		maps.Copy(words, f.names)
	}
	var parts []*declaration
	for _, f := range left {
		parts = append(parts, f.declarations()...)
	}
	for again := true; again; {
		again = false
		for _, p := range parts {
			wanted := p.receiver == "" && slices.ContainsFunc(p.names, func(name string) bool {
				return wants[name] &&
					!has[name]
			})
			switch {
			case p.receiver == "Persister":
				wanted = !slices.Contains(persisterMethods, p.names[0]) && words[p.names[0]]
			case p.receiver != "":
				wanted = has[p.receiver]
			}
			if p.selected || !wanted {
				continue
			}
			if slices.ContainsFunc(testerNames, func(name string) bool { return p.uses[name] }) {
				t.advise("Your Raft uses %s of %s, which needs the course's tests, and was left out.", p.names[0], p.file.name)
				continue
			}
			p.selected, again = true, true
			maps.Copy(wants, p.uses)
			maps.Copy(words, p.identifiers)
			for _, name := range p.names {
				has[name] = has[name] || p.receiver == ""
			}
		}
	}
	var all []*file
	for _, f := range left {
		if text := f.textWithOnly(parts); text != "" {
			// "own" is a suffix because, as a prefix, it would turn test.go into the test file own_test.go.
			name := strings.TrimSuffix(f.name, ".go") + "_own.go"
			all = append(all, parse(name, text))
			t.advise("Graders put the course's own %s in place of yours. What your Raft uses of it is in %s here: "+
				"move it to a file of yours.", f.name, name)
		}
	}
	return all
}

// declarations returns the declarations of a file, without its imports.
func (f *file) declarations() (all []*declaration) {
	outside := map[*ast.Ident]bool{}
	for _, id := range f.tree.Unresolved {
		outside[id] = true
	}
	for _, d := range f.tree.Decls {
		p := &declaration{file: f, node: d, uses: map[string]bool{}, identifiers: map[string]bool{}}
		switch d := d.(type) {
		case *ast.FuncDecl:
			p.names, p.receiver, p.doc = []string{d.Name.Name}, Receiver(d), d.Doc
		case *ast.GenDecl:
			if d.Tok == token.IMPORT {
				continue
			}
			p.doc = d.Doc
			p.names = slices.Collect(maps.Keys((&file{tree: &ast.File{Decls: []ast.Decl{d}}}).declared()))
		}
		for n := range ast.Preorder(d) {
			if id, ok := n.(*ast.Ident); ok {
				p.identifiers[id.Name] = true
				if outside[id] || id.Obj != nil && f.tree.Scope.Lookup(id.Name) == id.Obj {
					p.uses[id.Name] = true
				}
			}
		}
		all = append(all, p)
	}
	return all
}

// Receiver returns the name of a method's receiver type, "?" for a generic type, or "" for a function.
func Receiver(d *ast.FuncDecl) string {
	if d.Recv == nil || len(d.Recv.List) != 1 {
		return ""
	}
	return cmp.Or(typeName(d.Recv.List[0].Type), "?")
}

// typeName returns the name of an unqualified type, or of the type that it points to, or "".
func typeName(of ast.Expr) string {
	if star, ok := of.(*ast.StarExpr); ok {
		of = star.X
	}
	if id, ok := of.(*ast.Ident); ok {
		return id.Name
	}
	return ""
}

// majorVersion matches the major version suffix of an import path.
var majorVersion = regexp.MustCompile(`^v\d+$`)

// textWithOnly returns the text of the file with everything blanked out except the selected declarations, which
// preserves line numbers. It returns "" if nothing was selected.
func (f *file) textWithOnly(parts []*declaration) string {
	text, uses := slices.Clone(f.text), map[string]bool{}
	clear := func(from, to token.Pos) {
		for i := f.fset.Position(from).Offset; i < f.fset.Position(to).Offset; i++ {
			if text[i] != '\n' {
				text[i] = ' '
			}
		}
	}
	for _, p := range parts {
		if p.file != f {
			continue
		}
		if p.selected {
			maps.Copy(uses, p.uses)
			continue
		}
		clear(p.node.Pos(), p.node.End())
		if p.doc != nil {
			clear(p.doc.Pos(), p.doc.End())
		}
	}
	if len(uses) == 0 {
		return ""
	}
	for _, d := range f.tree.Decls {
		imports, ok := d.(*ast.GenDecl)
		if !ok || imports.Tok != token.IMPORT {
			continue
		}
		unused := func(s ast.Spec) bool {
			at := pathOf(s.(*ast.ImportSpec))
			name := path.Base(at)
			if majorVersion.MatchString(name) {
				name = path.Base(path.Dir(at))
			}
			if as := s.(*ast.ImportSpec).Name; as != nil {
				name = as.Name
			}
			return !uses[name]
		}
		for _, s := range imports.Specs {
			if unused(s) {
				clear(s.Pos(), s.End())
			}
		}
		if !slices.ContainsFunc(imports.Specs, func(s ast.Spec) bool { return !unused(s) }) {
			clear(imports.Pos(), imports.End())
		}
	}
	return strings.TrimRight(string(text), " \n") + "\n"
}
