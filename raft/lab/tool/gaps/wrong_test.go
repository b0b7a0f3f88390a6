package gaps

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// An edit replaces a part of a gap's text.
type edit struct {
	from, to int
	text     string
}

// wrongAnswersTo generates wrong answers to a gap, and returns those that compile.
func wrongAnswersTo(t *testing.T, folder string, g Gap) []string {
	t.Helper()
	at := "./raft/lab/textbook"
	if folder != "" {
		at = "./raft/lab/service/" + folder
	}
	in := path.Dir(g.File)
	files, accepts := filesOf(t, folder), checker(t, "../../../..", at+"/"+in)
	maps.DeleteFunc(files, func(name, _ string) bool { return path.Dir(name) != in })
	return wrongAnswers(t, g, files[g.File], func(file string) bool {
		files := maps.Clone(files)
		files[g.File] = file
		return accepts(files)
	})
}

// wrongAnswers mutates the textbook's answer to a gap: a condition is removed, negated or off by one, or a statement is
// removed or moved. check reports whether the file compiles with an answer.
func wrongAnswers(t *testing.T, g Gap, file string, check func(file string) bool) []string {
	t.Helper()
	start := strings.Index(file, g.Text)
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, "", file, parser.SkipObjectResolution)
	if err != nil || start < 0 {
		t.Fatalf("gap %q: %v", g.Title, err)
	}
	var edits []edit
	at := func(p token.Pos) int { return files.Position(p).Offset - start }
	inside := func(n ast.Node) bool { return at(n.Pos()) >= 0 && at(n.End()) <= len(g.Text) }
	text := func(n ast.Node) string { return g.Text[at(n.Pos()):at(n.End())] }
	replace := func(n ast.Node, by string) { edits = append(edits, edit{at(n.Pos()), at(n.End()), by}) }
	offByOne := func(n ast.Expr) {
		replace(n, "("+text(n)+")+1")
		replace(n, "("+text(n)+")-1")
	}
	// list adds edits that each remove one of the nodes, or swap two adjacent nodes.
	list := func(between string, nodes []ast.Node) {
		nodes = slices.DeleteFunc(nodes, func(n ast.Node) bool { return !inside(n) })
		for i, n := range nodes {
			if i == 0 {
				replace(n, "")
				continue
			}
			before := nodes[i-1]
			edits = append(edits, edit{at(before.End()), at(n.End()), ""},
				edit{at(before.Pos()), at(n.End()), text(n) + between + text(before)})
		}
	}
	ast.Inspect(parsed, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt:
			list("\n", nodesOf(n.List))
		case *ast.CompositeLit:
			list(", ", nodesOf(n.Elts))
		}
		if n == nil || !inside(n) {
			return true
		}
		switch n := n.(type) {
		case *ast.BinaryExpr:
			switch n.Op {
			case token.LAND, token.LOR:
				replace(n, text(n.X))
				replace(n, text(n.Y))
				other := map[token.Token]string{token.LAND: "||", token.LOR: "&&"}[n.Op]
				replace(n, "("+text(n.X)+other+text(n.Y)+")")
			case token.EQL, token.NEQ, token.LSS, token.LEQ, token.GTR, token.GEQ:
				for _, op := range []token.Token{token.EQL, token.NEQ, token.LSS, token.LEQ, token.GTR, token.GEQ} {
					if op != n.Op {
						replace(n, text(n.X)+op.String()+text(n.Y))
					}
				}
				offByOne(n.Y)
			}
		case *ast.IndexExpr:
			offByOne(n.Index)
		case *ast.SliceExpr:
			if n.Low != nil {
				offByOne(n.Low)
			}
		case *ast.CallExpr:
			for _, arg := range n.Args {
				offByOne(arg)
			}
		case *ast.AssignStmt:
			offByOne(n.Rhs[0])
		case *ast.Ident:
			if other := map[string]string{"true": "false", "false": "true", "continue": "break"}[n.Name]; other != "" {
				replace(n, other)
			}
		}
		return true
	})
	var all []string
	for _, e := range edits {
		if e.from < 0 || e.to > len(g.Text) {
			continue
		}
		answer := g.Text[:e.from] + e.text + g.Text[e.to:]
		if !slices.Contains(all, answer) && check(strings.Replace(file, g.Text, answer, 1)) {
			all = append(all, answer)
		}
	}
	return all
}

func nodesOf[N ast.Node](list []N) []ast.Node {
	var all []ast.Node
	for _, n := range list {
		all = append(all, n)
	}
	return all
}

// checker returns a function that reports whether a package type-checks.
func checker(t *testing.T, root, path string) func(files map[string]string) bool {
	t.Helper()
	list := exec.Command("go", "list", "-trimpath", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}", path)
	list.Dir = root
	said, err := list.Output()
	must.Succeed(t, err)
	archives := map[string]string{}
	for line := range strings.Lines(string(said)) {
		name, archive, _ := strings.Cut(strings.TrimSpace(line), " ")
		archives[name] = archive
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if archives[path] == "" {
			return nil, fmt.Errorf("no package %s", path)
		}
		return os.Open(archives[path])
	})
	return func(files map[string]string) bool {
		set := token.NewFileSet()
		var parsed []*ast.File
		for name, text := range files {
			f, err := parser.ParseFile(set, name, text, parser.SkipObjectResolution)
			if err != nil {
				return false
			}
			parsed = append(parsed, f)
		}
		_, err := (&types.Config{Importer: imports, Error: nil}).Check("checked", set, parsed, nil)
		return err == nil
	}
}
