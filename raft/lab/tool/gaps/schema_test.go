package gaps

// Compiling a package for each of thousands of answers would take hours. So one package contains them all, which is
// known as a mutant schema: the function with the gap begins with a switch that runs one of many copies of its body.

import (
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/testkit/must"
)

const (
	schemaName = "schema"
	// chosenAnswer is the environment variable that selects an answer of a schema, by its index.
	chosenAnswer = "TABRAFT_TEST_ANSWER"
	// schemaImports are those of the code that a schema adds.
	schemaImports = `import ("os"; "tabraft/raft/lab/harness/loopcheck")` + "\n"
)

var loopHead = regexp.MustCompile(`(?m)^\s*for .*\{$`)

// A site is the place of a gap in its parsed file.
type site struct {
	gap      int
	source   string
	file     *ast.File
	function *ast.FuncDecl
	start    token.Pos
}

func siteOf(t *testing.T, files map[string]string, gap int) site {
	s := site{gap: gap, source: files[gapOf(gap).File]}
	var err error
	s.file, err = parser.ParseFile(token.NewFileSet(), "", s.source, parser.SkipObjectResolution)
	must.Succeed(t, err)
	s.start = s.file.FileStart + token.Pos(strings.Index(s.source, gapOf(gap).Text))
	i := slices.IndexFunc(s.file.Decls, func(d ast.Decl) bool { return s.start < d.End() })
	s.function = s.file.Decls[i].(*ast.FuncDecl)
	return s
}

func (s site) between(from, to token.Pos) string {
	return s.source[from-s.file.FileStart : to-s.file.FileStart]
}

func (s site) text(n ast.Node) string { return s.between(n.Pos(), n.End()) }

func (s site) inGap(from, to token.Pos) bool {
	return s.start <= from && int(to-s.start) <= len(gapOf(s.gap).Text)
}

// header returns the function's text up to its opening brace.
func (s site) header() string { return s.between(s.function.Pos(), s.function.Body.Lbrace+1) }

// bodyWith returns the function's body with another answer in the gap.
func (s site) bodyWith(answer string) string {
	return strings.Replace(s.text(s.function.Body), gapOf(s.gap).Text, answer, 1)
}

// callWith returns statements that run such a body, and return. As in the page, an endless loop fails a case.
func (s site) callWith(answer string) string {
	answer = loopHead.ReplaceAllString(answer, "$0 loopcheck.Tick()")
	call := "func()" + s.between(s.function.Type.Params.End(), s.function.Body.Lbrace) + s.bodyWith(answer) + "()\n"
	if s.function.Type.Results == nil {
		return call + "return\n"
	}
	return "return " + call
}

// schema returns the textbook or service that contains all the answers.
func schema(sites map[int]site, answers []mutation) mutants.Mutant {
	type function struct{ file, header string }
	cases, imported := map[function]string{}, map[string]bool{}
	var order []function
	all := mutants.Mutant{Name: schemaName}
	for i, m := range answers {
		s := sites[m.gap]
		f := function{gapOf(m.gap).File, s.header()}
		if cases[f] == "" {
			order = append(order, f)
		}
		cases[f] += fmt.Sprintf("case \"%d\":\n%s", i, s.callWith(m.answer))
		if clause := "package " + s.file.Name.Name + "\n"; !imported[f.file] {
			imported[f.file] = true
			all.Patches = append(all.Patches, mutants.Patch{File: f.file, Old: clause, New: clause + schemaImports})
		}
	}
	for _, f := range order {
		all.Patches = append(all.Patches, mutants.Patch{File: f.file, Old: f.header,
			New: fmt.Sprintf("%s\n_ = loopcheck.Tick\nswitch os.Getenv(%q) {\n%s}\n", f.header, chosenAnswer, cases[f])})
	}
	return all
}

// compiling returns the answers to a gap that compile. files are those of the folder.
func compiling(t *testing.T, folder string, files map[string]string, s site, answers []mutation) []mutation {
	t.Helper()
	g, set := gapOf(s.gap), token.NewFileSet()
	config := types.Config{Importer: importsOf(t, set, folder, path.Dir(g.File))}
	var parsed []*ast.File
	for name, text := range files {
		if path.Dir(name) == path.Dir(g.File) {
			f, err := parser.ParseFile(set, name, text, parser.SkipObjectResolution)
			must.Succeed(t, err)
			parsed = append(parsed, f)
		}
	}
	checked, err := config.Check("checked", set, parsed, nil)
	must.Succeed(t, err)
	// Eval takes an expression, so the method becomes two function literals: one for the receiver, one for the rest.
	file := parsed[slices.IndexFunc(parsed, func(f *ast.File) bool { return set.File(f.Pos()).Name() == g.File })]
	head := "func" + s.text(s.function.Recv) + "{ _ = func" + s.between(s.function.Name.End(), s.function.Body.Lbrace)
	return slices.DeleteFunc(answers, func(m mutation) bool {
		_, err := types.Eval(set, checked, file.Name.End(), head+s.bodyWith(m.answer)+"}")
		return err != nil
	})
}

// importsOf returns an importer for the dependencies of a package of the textbook or a service.
func importsOf(t *testing.T, set *token.FileSet, folder, in string) types.Importer {
	t.Helper()
	at := "./raft/lab/textbook"
	if folder != "" {
		at = "./" + path.Join("raft/lab/service", folder, in)
	}
	list := exec.Command("go", "list", "-trimpath", "-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}", at)
	list.Dir = "../../../.."
	said, err := list.Output()
	must.Succeed(t, err)
	archives := map[string]string{}
	for line := range strings.Lines(string(said)) {
		name, archive, _ := strings.Cut(strings.TrimSpace(line), " ")
		archives[name] = archive
	}
	return importer.ForCompiler(set, "gc", func(path string) (io.ReadCloser, error) { return os.Open(archives[path]) })
}
