package defect

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// newer.go: recognizes the errors that a newer Go may not report. Few submissions have a go.mod, and its version does
// not limit the standard library, so the error itself has to tell.

// newerSyntax matches what a version of Go says about the language features that later versions have added: in
// general, and about generic methods (1.27) and composite literals without a type (1.28).
var newerSyntax = regexp.MustCompile(`requires go1\.\d+ or later|requires newer Go version|` +
	`method must have no type parameters|expected operand, found '\{'`)

// IsNewerSyntax reports whether a message of go/parser or go/types may be about a feature of a newer Go.
func IsNewerSyntax(message string) bool { return newerSyntax.MatchString(message) }

// mayBeNewer reports whether an error of the type checker may be about a feature or a library of a newer Go.
func (c *checker) mayBeNewer(e types.Error, file *ast.File, info *types.Info) bool {
	for node := range ast.Preorder(file) {
		switch node := node.(type) {
		case *ast.ImportSpec:
			if node.Path.Pos() == e.Pos && strings.HasPrefix(e.Msg, "could not import") {
				return c.mayBeNewPackage(strings.Trim(node.Path.Value, "\"`"))
			}
		case *ast.SelectorExpr:
			if node.Sel.Pos() == e.Pos && node.Sel.IsExported() && strings.Contains(e.Msg, "undefined") {
				names, isStandard := c.standardNames(node.X, info)
				return isStandard && !isTypoOf(node.Sel.Name, names)
			}
		case *ast.CompositeLit:
			if setsPromotedField(node, e.Pos, info) {
				return true
			}
		}
	}
	return IsNewerSyntax(e.Msg)
}

// mayBeNewPackage reports whether an import that was not found may be a part of a newer standard library.
func (c *checker) mayBeNewPackage(importPath string) bool {
	entries, _ := os.ReadDir(filepath.Join(c.context.GOROOT, "src", filepath.FromSlash(path.Dir(importPath))))
	var siblings []string
	for _, e := range entries {
		siblings = append(siblings, e.Name())
	}
	return c.resolver.Resolve(importPath, c.Folder) == "" && !isTypoOf(path.Base(importPath), siblings)
}

// standardNames returns what can be selected from an expression that is a package or a type of the standard library.
func (c *checker) standardNames(x ast.Expr, info *types.Info) (names []string, isStandard bool) {
	left, _ := x.(*ast.Ident)
	if name, ok := info.Uses[left].(*types.PkgName); ok {
		return name.Imported().Scope().Names(), c.isStandard(name.Imported())
	}
	named, ok := withoutPointer(info.TypeOf(x)).(*types.Named)
	if !ok {
		return nil, false
	}
	for method := range named.Methods() {
		names = append(names, method.Name())
	}
	return names, c.isStandard(named.Obj().Pkg())
}

func (c *checker) isStandard(p *types.Package) bool {
	return p != nil && c.packages["standard "+p.Path()] == p
}

// setsPromotedField reports whether the key at a position in a struct literal is a field of an embedded struct, which
// Go allows since 1.27.
func setsPromotedField(literal *ast.CompositeLit, at token.Pos, info *types.Info) bool {
	return slices.ContainsFunc(literal.Elts, func(element ast.Expr) bool {
		pair, ok := element.(*ast.KeyValueExpr)
		if !ok || pair.Key.Pos() != at {
			return false
		}
		key, isName := pair.Key.(*ast.Ident)
		named, isNamed := withoutPointer(info.TypeOf(literal)).(*types.Named)
		if !isName || !isNamed {
			return false
		}
		field, index, _ := types.LookupFieldOrMethod(named, false, named.Obj().Pkg(), key.Name)
		return field != nil && len(index) > 1
	})
}

// isTypoOf reports whether a name differs from one of the known ones only in case, or in one wrong, missing or extra
// letter.
func isTypoOf(name string, known []string) bool {
	return slices.ContainsFunc(known, func(other string) bool {
		a, b := strings.ToLower(name), strings.ToLower(other)
		for a != "" && b != "" && a[0] == b[0] {
			a, b = a[1:], b[1:]
		}
		for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
			a, b = a[:len(a)-1], b[:len(b)-1]
		}
		return len(a) <= 1 && len(b) <= 1
	})
}
