package main

import (
	"go/parser"
	"go/token"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestStatementsThatHideInAHeaderAreFound(t *testing.T) {
	for header, hides := range map[string]bool{
		"mu.Unlock(); done":       true,
		"s.n++; s.done":           true,
		"s.err = f(); err != nil": true,
		"c <- 1; done":            true,
		"s.n++; s.n > 3":          false,
		"_, err = f(); err != x":  false,
		"v, ok := m[k]; ok":       false,
		"done":                    false,
	} {
		source := "package p\nfunc f() { if a {} else if " + header + " {} }"
		file, err := parser.ParseFile(token.NewFileSet(), "", source, 0)
		must.Succeed(t, err)
		if found := len(hiddenStatements(file)) > 0; found != hides {
			t.Errorf("%s: found is %v", header, found)
		}
	}
}
