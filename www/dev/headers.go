package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"strings"
)

// checkHeaders rejects statements that hide in the header of an if, such as the call in "if mu.Unlock(); done".
func checkHeaders(*shell) error {
	var problems []error
	files := token.NewFileSet()
	check := func(name string, entry fs.DirEntry, err error) error {
		if entry != nil && entry.IsDir() && (entry.Name() == "testdata" || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") {
			return err
		}
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		for _, s := range hiddenStatements(file) {
			problems = append(problems, fmt.Errorf("%v: give this statement its own line, because the condition "+
				"does not use its result", files.Position(s.Pos())))
		}
		return err
	}
	for _, root := range goSources() {
		problems = append(problems, filepath.WalkDir(root, check))
	}
	return errors.Join(problems...)
}

// hiddenStatements returns the statements in headers of an if whose results the condition does not use. A declaration
// is never among them, because the if limits its scope.
func hiddenStatements(file *ast.File) (hidden []ast.Stmt) {
	ast.Inspect(file, func(n ast.Node) bool {
		if s, ok := n.(*ast.IfStmt); ok && s.Init != nil && !usesResult(s.Cond, s.Init) {
			hidden = append(hidden, s.Init)
		}
		return true
	})
	return hidden
}

func usesResult(condition ast.Expr, s ast.Stmt) (uses bool) {
	results := map[string]bool{}
	switch s := s.(type) {
	case *ast.IncDecStmt:
		results[types.ExprString(s.X)] = true
	case *ast.AssignStmt:
		if s.Tok == token.DEFINE {
			return true
		}
		for _, target := range s.Lhs {
			results[types.ExprString(target)] = true
		}
	}
	ast.Inspect(condition, func(n ast.Node) bool {
		if e, ok := n.(ast.Expr); ok && results[types.ExprString(e)] {
			uses = true
		}
		return !uses
	})
	return uses
}
