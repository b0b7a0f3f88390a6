package main

import (
	"bytes"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// tree holds the sources of package raft, tests included, as they were when this program started.
type tree struct {
	root  string            // the module's directory
	files map[string]string // the text of each file, keyed by file name
}

func (t *tree) dir() string { return filepath.Join(t.root, "raft") }

// readTree reads package raft of the module in the current directory.
func readTree() (*tree, error) {
	out, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		return nil, fmt.Errorf("go env GOMOD: %w", err)
	}
	t := &tree{root: filepath.Dir(string(bytes.TrimSpace(out))), files: map[string]string{}}
	names, err := filepath.Glob(filepath.Join(t.dir(), "*.go"))
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		t.files[filepath.Base(name)] = string(source)
	}
	if len(t.files) == 0 {
		return nil, fmt.Errorf("no package in %s", t.dir())
	}
	return t, nil
}

// mutated returns the source of the mutant's file with the patch applied.
func (t *tree) mutated(m mutant) (string, error) {
	source, ok := t.files[m.file]
	if m.test != "" {
		text, err := os.ReadFile(filepath.Join(t.dir(), m.file))
		source, ok = string(text), err == nil
	}
	switch n := strings.Count(source, m.old); {
	case !ok:
		return "", fmt.Errorf("%q: there is no file %s", m.name, m.file)
	case n != 1:
		return "", fmt.Errorf("%q: %s has its text %d times, want once:\n%s", m.name, m.file, n, m.old)
	case m.old == m.new:
		return "", fmt.Errorf("%q changes nothing", m.name)
	}
	return strings.Replace(source, m.old, m.new, 1), nil
}

// bugTests reads the table of bugs. It returns the tests of each bug, by number.
func (t *tree) bugTests() (map[int][]string, error) {
	const file = "bugs_doc_test.go"
	f, err := parser.ParseFile(token.NewFileSet(), file, t.files[file], 0)
	if err != nil {
		return nil, err
	}
	tests := map[int][]string{}
	ast.Inspect(f, func(n ast.Node) bool {
		row, ok := n.(*ast.CompositeLit)
		if !ok || row.Type != nil || len(row.Elts) != 4 {
			return true
		}
		number, err1 := literal(row.Elts[0])
		names, err2 := literal(row.Elts[2])
		if n, err := strconv.Atoi(number); err == nil && err1 == nil && err2 == nil {
			tests[n] = strings.Fields(names)
		}
		return false
	})
	if len(tests) == 0 {
		return nil, fmt.Errorf("%s has no table of bugs", file)
	}
	return tests, nil
}

// literal returns the value of a number or string in the source. A string may be a concatenation.
func literal(e ast.Expr) (string, error) {
	if sum, ok := e.(*ast.BinaryExpr); ok && sum.Op == token.ADD {
		left, err1 := literal(sum.X)
		right, err2 := literal(sum.Y)
		return left + right, errors.Join(err1, err2)
	}
	lit, ok := e.(*ast.BasicLit)
	if !ok {
		return "", fmt.Errorf("not a literal")
	}
	if lit.Kind == token.STRING {
		return strconv.Unquote(lit.Value)
	}
	return lit.Value, nil
}

// testPattern returns the value of -test.run for these tests. A name that does not begin with Test
// is a transcript.
func testPattern(names []string) string {
	var functions, transcripts []string
	for _, name := range names {
		if strings.HasPrefix(name, "Test") {
			functions = append(functions, name)
		} else {
			transcripts = append(transcripts, name)
		}
	}
	if len(transcripts) == 0 {
		return "^(" + strings.Join(functions, "|") + ")$"
	}
	functions = append(functions, "TestTranscripts")
	return "^(" + strings.Join(functions, "|") + ")$/^(" + strings.Join(transcripts, "|") + ")$"
}
