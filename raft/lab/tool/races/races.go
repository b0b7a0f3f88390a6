// Package races inserts the calls to package race into a copy of a student's source. Line numbers do not change.
//
// It needs types, because only they tell what is addressable, a channel or a lock. It reads imported packages from
// source, without function bodies, so the page can use the outlines of its editor. Package overlay supplies the files
// for a build with the go command.
//
//	races.go        type-checks the packages
//	file.go         edits the text of a file
//	statements.go   go, select, range and the other statements
//	expressions.go  reads and writes, and when they take place
//	calls.go        locks, and functions that were not rewritten
//
// This package is no API for other modules.
package races

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"strings"
)

// A File is a source file of a package.
type File struct {
	// Name is the name by which a report calls the file. The names of a student's files must be unique.
	Name, Text string
	// IsStudents is set for the files to rewrite, as opposed to those of a tester or a library.
	IsStudents bool
}

// An Unchecked error says why the detector cannot check a program. Its text completes "not checked, because".
type Unchecked struct{ Why string }

func (u *Unchecked) Error() string { return u.Why }

// Rewrite returns the rewritten text of the student's files in some packages and their imports, by name. filesOf
// returns the files of the package with an import path, or none if it is not available. The error is an *Unchecked.
func Rewrite(packages []string, filesOf func(importPath string) []File) (map[string]string, error) {
	p := &program{
		filesOf: filesOf, positions: token.NewFileSet(), packages: map[string]*types.Package{},
		isStudents: map[*token.File]bool{}, rewritten: map[string]string{},
	}
	for _, importPath := range packages {
		if _, err := p.Import(importPath); err != nil {
			return nil, &Unchecked{err.Error()}
		}
	}
	if p.unchecked != nil {
		return nil, p.unchecked
	}
	return p.rewritten, nil
}

// A program is the student's packages and their imports.
type program struct {
	filesOf    func(importPath string) []File
	positions  *token.FileSet
	packages   map[string]*types.Package // an entry is nil while its package is being checked
	isStudents map[*token.File]bool
	rewritten  map[string]string
	unchecked  *Unchecked // the first reason
}

// decline records that the detector cannot follow the code at a position.
func (p *program) decline(at token.Pos, format string, args ...any) {
	place := p.positions.PositionFor(at, false)
	why := fmt.Sprintf("%s:%d ", place.Filename, place.Line) + fmt.Sprintf(format, args...)
	p.unchecked = cmp.Or(p.unchecked, &Unchecked{why})
}

// isRewritten reports whether a position is in one of the student's files.
func (p *program) isRewritten(at token.Pos) bool { return p.isStudents[p.positions.File(at)] }

// Import implements types.Importer. It also rewrites the student's files in the package.
func (p *program) Import(importPath string) (*types.Package, error) {
	if importPath == "unsafe" {
		return types.Unsafe, nil
	}
	if pkg, isKnown := p.packages[importPath]; isKnown {
		if pkg == nil {
			return nil, fmt.Errorf("%s imports itself", importPath)
		}
		return pkg, nil
	}
	files := p.filesOf(importPath)
	if len(files) == 0 {
		return nil, fmt.Errorf("package %s is not available", importPath)
	}
	p.packages[importPath] = nil
	p.packages[importPath] = p.check(importPath, files)
	return p.packages[importPath], nil
}

func (p *program) check(importPath string, files []File) *types.Package {
	var trees []*ast.File
	var info *types.Info
	for _, f := range files {
		tree, err := parser.ParseFile(p.positions, f.Name, f.Text, parser.SkipObjectResolution)
		trees = append(trees, tree)
		if !f.IsStudents {
			continue // a library may be of a newer Go, and its declarations are useful even so
		}
		if err != nil {
			p.decline(tree.FileStart, "has syntax that the detector does not know")
		}
		p.isStudents[p.positions.File(tree.FileStart)] = true
		info = &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{}, Defs: map[*ast.Ident]types.Object{},
			Uses: map[*ast.Ident]types.Object{}, Selections: map[*ast.SelectorExpr]*types.Selection{},
		}
	}
	config := types.Config{Importer: p, IgnoreFuncBodies: info == nil, Error: p.typeError}
	pkg, _ := config.Check(importPath, p.positions, trees, info) // typeError has seen the errors
	for i, f := range files {
		if f.IsStudents && p.unchecked == nil {
			p.rewritten[f.Name] = rewriteFile(p, info, trees[i], f.Text)
		}
	}
	return pkg
}

// typeError handles an error of go/types. The compiler has accepted the code, so the cause is an incomplete import.
func (p *program) typeError(err error) {
	var e types.Error
	if !errors.As(err, &e) || e.Soft || !p.isRewritten(e.Pos) {
		return
	}
	rest, isImport := strings.CutPrefix(e.Msg, "could not import ")
	importPath, _, _ := strings.Cut(rest, " ")
	switch {
	case !isImport:
		first, _, _ := strings.Cut(e.Msg, "\n")
		p.decline(e.Pos, "has code that the detector cannot follow (%s)", first)
	case !quietPackages[path.Base(importPath)]:
		p.decline(e.Pos, "imports %s, which the detector does not know", importPath)
	}
}
