package grade

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/gofiles"
)

// leftout.go: detects compile errors caused by a submitted file that was not compiled, such as log_darwin.go,
// log.go.txt, or a file of an earlier attempt. In that case 0 points might be wrong, so the grade is left empty.

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// leftOut returns the files of the Raft's package that are not compiled with it, apart from tests.
func (ch *chooser) leftOut(chosen candidate, s *staged) map[string]string {
	var clause string
	compiled := map[string]bool{}
	for name, text := range s.files {
		if !strings.Contains(name, "/") && gofiles.Sandbox.Matches(name, text) {
			name = path.Join(chosen.Folder, name)
			compiled[path.Join(chosen.prefix, cmp.Or(s.renamed[name], name))] = true
			clause = packageClause.FindString(text)
		}
	}
	found := map[string]string{}
	for _, t := range ch.trees {
		for _, files := range []fstest.MapFS{t.files, t.small} {
			for name, file := range files {
				name = path.Join(t.prefix, name)
				if compiled[name] || strings.HasSuffix(name, "_test.go") {
					continue
				}
				if text, _ := textfile.Read(file.Data); packageClause.FindString(text) == clause {
					found[name] = text
				}
			}
		}
	}
	return found
}

// undefined matches the compiler's errors about a missing name.
var undefined = regexp.MustCompile(`(?m)undefined: (\w+)$|no field or method (\w+)`)

// explainLeftOut leaves the grade empty if a left-out file would fix one of the compiler's errors, and reports whether
// there is such a file.
func (s *Selection) explainLeftOut(source *staged, errors string) bool {
	file, name := source.findMissingDeclaration(errors)
	if file != "" {
		s.Problem = fmt.Sprintf("it needs %s from %s, which is not compiled\n%s", name, file, errors)
		s.setFix("if that file counts, put it beside the Raft as a .go file without build constraints")
	}
	return file != ""
}

// findMissingDeclaration looks for an identifier that the compiler reports as undefined and that a left-out file
// declares. It returns that file and the identifier, or empty strings.
func (s *staged) findMissingDeclaration(errors string) (file, name string) {
	missing := map[string]bool{}
	for _, m := range undefined.FindAllStringSubmatch(errors, -1) {
		missing[m[1]+m[2]] = true
	}
	for _, file := range slices.Sorted(maps.Keys(s.leftOut)) {
		// ParseFile returns a partial tree even on errors.
		tree, _ := parser.ParseFile(token.NewFileSet(), "", s.leftOut[file], parser.SkipObjectResolution)
		for _, id := range declared(tree) {
			if missing[id.Name] {
				return file, id.Name
			}
		}
	}
	return "", ""
}

// declared returns the names at the top level of a file, including those of methods.
func declared(tree *ast.File) (names []*ast.Ident) {
	ast.Inspect(tree, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			names = append(names, n.Name)
		case *ast.TypeSpec:
			names = append(names, n.Name)
		case *ast.ValueSpec:
			names = append(names, n.Names...)
		}
		return false
	})
	return names
}
