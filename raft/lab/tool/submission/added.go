package submission

import (
	"go/ast"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// added.go: what students have written into files of the course, such as persister.go. The lab has its own files in
// their place, as graders do, but the additions belong to the Raft.

// persisterMethods are the methods that the course's Persister has had over the years.
var persisterMethods = strings.Fields(`Checkpoint Copy RaftLogSize RaftStateSize ReadRaftLog ReadRaftState ReadSnapshot
	Save SaveRaftLog SaveRaftState SaveSnapshot SaveStateAndSnapshot SnapshotSize`)

// A part is a declaration in a file of the course.
type part struct {
	file  *file
	node  ast.Decl
	doc   *ast.CommentGroup
	names []string
	of    string          // the type of a method
	uses  map[string]bool // names of the package, and of imported ones
	words map[string]bool // all names in it
	taken bool
}

// added returns the additions in files that were left out, as files of their own. These are the methods of the
// student's types, and what the student's files use. What needs the course's tests stays behind.
func (t *taking) added(own, left []*file) []*file {
	has := map[string]bool{"Persister": true, "MakePersister": true, "Gid": true} // the lab has these
	wants, words := map[string]bool{}, map[string]bool{}
	for _, f := range own {
		maps.Copy(has, f.declared())
		maps.Copy(wants, f.uses)
		maps.Copy(words, f.names)
	}
	var parts []*part
	for _, f := range left {
		parts = append(parts, f.parts()...)
	}
	for again := true; again; {
		again = false
		for _, p := range parts {
			wanted := p.of == "" && slices.ContainsFunc(p.names, func(name string) bool { return wants[name] && !has[name] })
			switch {
			case p.of == "Persister":
				wanted = !slices.Contains(persisterMethods, p.names[0]) && words[p.names[0]]
			case p.of != "":
				wanted = has[p.of]
			}
			if p.taken || !wanted {
				continue
			}
			if slices.ContainsFunc(harness, func(name string) bool { return p.uses[name] }) {
				t.advise("Your Raft uses %s of %s, which needs the course's tests, and was left out.", p.names[0], p.file.name)
				continue
			}
			p.taken, again = true, true
			maps.Copy(wants, p.uses)
			maps.Copy(words, p.words)
			for _, name := range p.names {
				has[name] = has[name] || p.of == ""
			}
		}
	}
	var all []*file
	for _, f := range left {
		if text := f.only(parts); text != "" {
			name := strings.TrimSuffix(f.name, ".go") + "_own.go" // test.go must not become a test
			all = append(all, parse(name, text))
			t.advise("Graders put the course's own %s in place of yours. What your Raft uses of it is in %s here: "+
				"move it to a file of yours.", f.name, name)
		}
	}
	return all
}

// parts returns the declarations of a file, without its imports.
func (f *file) parts() (all []*part) {
	outside := map[*ast.Ident]bool{}
	for _, id := range f.tree.Unresolved {
		outside[id] = true
	}
	for _, d := range f.tree.Decls {
		p := &part{file: f, node: d, uses: map[string]bool{}, words: map[string]bool{}}
		switch d := d.(type) {
		case *ast.FuncDecl:
			p.names, p.of, p.doc = []string{d.Name.Name}, receiver(d), d.Doc
		case *ast.GenDecl:
			if d.Tok == token.IMPORT {
				continue
			}
			p.doc = d.Doc
			p.names = slices.Collect(maps.Keys((&file{tree: &ast.File{Decls: []ast.Decl{d}}}).declared()))
		}
		ast.Inspect(d, func(n ast.Node) bool {
			if id, ok := n.(*ast.Ident); ok {
				p.words[id.Name] = true
				if outside[id] || id.Obj != nil && f.tree.Scope.Lookup(id.Name) == id.Obj {
					p.uses[id.Name] = true
				}
			}
			return true
		})
		all = append(all, p)
	}
	return all
}

// receiver returns the name of the type of a method, or "".
func receiver(d *ast.FuncDecl) string {
	if d.Recv == nil || len(d.Recv.List) != 1 {
		return ""
	}
	return typeName(d.Recv.List[0].Type)
}

// typeName returns the name of a type of the package, or of a pointer to it, or "".
func typeName(of ast.Expr) string {
	if star, ok := of.(*ast.StarExpr); ok {
		of = star.X
	}
	if id, ok := of.(*ast.Ident); ok {
		return id.Name
	}
	return ""
}

// major matches the last part of an import path that does not name the package.
var major = regexp.MustCompile(`^v\d+$`)

// only returns the text of a file with nothing but the parts that were taken, at the same lines, or "".
func (f *file) only(parts []*part) string {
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
		if p.taken {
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
			if major.MatchString(name) {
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
