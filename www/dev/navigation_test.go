package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"testing"

	"tabraft/raft/testkit/must"
)

// navigation matches JavaScript that can load another document. It cannot tell where a script's click leads, so follow
// a link with the mouse.
var navigation = regexp.MustCompile(`\b(history\.(back|forward|go)|navigation\.(back|forward|navigate|reload)|` +
	`location\.(assign|reload|replace)|window\.close|submit|requestSubmit)\(|` +
	`\blocation(\.(href|pathname|search))? ?= ?[^=]`)

// On a busy machine, the answer to such a script is sometimes lost with its document, and eval then fails the test.
func TestBrowserTestsNavigateOnlyThroughLeaveBy(t *testing.T) {
	files := token.NewFileSet()
	for _, name := range browserTestFiles(t) {
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		must.Succeed(t, err)
		ast.Inspect(file, func(n ast.Node) bool {
			if script, ok := n.(*ast.BasicLit); ok && navigation.MatchString(script.Value) {
				t.Errorf("%v: pass a script that navigates to leaveBy", files.Position(script.Pos()))
			}
			return !isCallOfMethod(n, "leaveBy")
		})
	}
}

func isCallOfMethod(n ast.Node, name string) bool {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	return ok && method.Sel.Name == name
}
