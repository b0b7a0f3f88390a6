package grade

import (
	"go/ast"
	gobuild "go/build"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing/fstest"

	"tabraft/raft/util/input"
)

// leftout.go: finds out whether a Raft fails to compile for lack of a file that was submitted, such as log_linux.go,
// log.go.txt, or a file of an earlier attempt. A 0 might be wrong then.

var packageClause = regexp.MustCompile(`(?m)^package \w+`)

// leftOut returns the files of the Raft's package that are not compiled with it, apart from tests and backups.
func (ch *chooser) leftOut(chosen candidate, s *staged) map[string]string {
	var clause string
	compiled := map[string]bool{}
	for name, text := range s.files {
		if !strings.Contains(name, "/") && inSandbox(name, text) {
			compiled[path.Join(chosen.prefix, chosen.folder, name)], clause = true, packageClause.FindString(text)
		}
	}
	found, common := map[string]string{}, pathWords(chosen.name())
	for _, t := range ch.trees {
		for _, files := range []fstest.MapFS{t.files, t.small} {
			for name, file := range files {
				name = path.Join(t.prefix, name)
				if compiled[name] || strings.HasSuffix(name, "_test.go") || isBackup(name, common) {
					continue
				}
				if text, _ := input.Text(file.Data); packageClause.FindString(text) == clause {
					found[name] = text
				}
			}
		}
	}
	return found
}

// inSandbox reports whether the name and the build constraint of a file allow the sandbox's system.
func inSandbox(name, text string) bool {
	system := gobuild.Default
	system.GOOS, system.GOARCH, _ = strings.Cut(target, "/")
	system.OpenFile = func(string) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil }
	ok, _ := system.MatchFile(".", name) // the compiler reports a bad constraint
	return ok
}

// undefined matches the compiler's errors about a missing name.
var undefined = regexp.MustCompile(`(?m)undefined: (\w+)$|no field or method (\w+)`)

// declarer returns a file that is left out, and a name in it that the compiler's errors miss. Both may be empty.
func (s *staged) declarer(errors string) (file, name string) {
	missing := map[string]bool{}
	for _, m := range undefined.FindAllStringSubmatch(errors, -1) {
		missing[m[1]+m[2]] = true
	}
	for _, file := range slices.Sorted(maps.Keys(s.leftOut)) {
		// The tree has what could be parsed, also after an error.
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
