package language

import (
	"errors"
	"fmt"
	"go/ast"
	"go/format"
	"go/parser"
	"go/scanner"
	"go/token"
	"slices"
	"strings"
)

// formatted is the answer to a request of kind format: the new text, or the first syntax error.
type formatted struct {
	Text string `json:"text"`
	// Missing has the paths of the packages that the text uses without importing them. The editor adds them.
	Missing []string `json:"missing,omitempty"`
	Error   string   `json:"error,omitempty"`
}

// format runs gofmt on a file and organizes its imports, as editors do when they save a Go file.
func (w *Workspace) format(name string) formatted {
	result, err := format.Source([]byte(w.files[name].text))
	if err == nil {
		result, err = format.Source([]byte(w.withoutUnusedImports(string(result))))
	}
	if list, ok := errors.AsType[scanner.ErrorList](err); ok {
		err = fmt.Errorf("line %d: %s", list[0].Pos.Line, list[0].Msg)
	}
	if err != nil {
		return formatted{Error: err.Error()}
	}
	return formatted{Text: string(result), Missing: w.missingImports(name)}
}

// qualifiers parses a text, and returns each selector whose operand is a name, such as time.Now or rf.me.
func qualifiers(text string) (*ast.File, []*ast.SelectorExpr) {
	parsed, _ := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	var all []*ast.SelectorExpr
	for n := range ast.Preorder(parsed) {
		if selector, ok := n.(*ast.SelectorExpr); ok && operand(selector) != "" {
			all = append(all, selector)
		}
	}
	return parsed, all
}

// operand returns the name before the dot of a selector, or "" if that is another kind of expression.
func operand(selector *ast.SelectorExpr) string {
	if name, ok := selector.X.(*ast.Ident); ok {
		return name.Name
	}
	return ""
}

// importedAs returns the name that an import declares, or "" if it is not known.
func (w *Workspace) importedAs(spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	if pkg, err := w.Import(strings.Trim(spec.Path.Value, "\"`")); err == nil {
		return pkg.Name()
	}
	return ""
}

// withoutUnusedImports removes the imports whose names a formatted text never uses.
func (w *Workspace) withoutUnusedImports(text string) string {
	parsed, selectors := qualifiers(text)
	keep := map[string]bool{"": true, "_": true, ".": true}
	for _, selector := range selectors {
		keep[operand(selector)] = true
	}
	removeLines := func(n ast.Node) {
		_, after, _ := strings.Cut(text[n.End()-parsed.FileStart:], "\n")
		text = text[:lineStart(text, int(n.Pos()-parsed.FileStart))] + after
	}
	for _, decl := range slices.Backward(parsed.Decls) {
		group, ok := decl.(*ast.GenDecl)
		if !ok || group.Tok != token.IMPORT {
			continue
		}
		unused := slices.DeleteFunc(slices.Clone(group.Specs), func(spec ast.Spec) bool {
			return keep[w.importedAs(spec.(*ast.ImportSpec))]
		})
		if len(unused) == len(group.Specs) {
			removeLines(group)
			continue
		}
		for _, spec := range slices.Backward(unused) {
			removeLines(spec)
		}
	}
	return text
}

// missingImports returns the sorted paths of the packages that a file uses without importing them.
func (w *Workspace) missingImports(name string) (paths []string) {
	parsed, selectors := qualifiers(w.files[name].text)
	settled := map[string]bool{}
	for _, spec := range parsed.Imports {
		settled[w.importedAs(spec)] = true
	}
	for _, selector := range selectors {
		x := operand(selector)
		if settled[x] || w.byName[x] == "" {
			continue
		}
		// The name may be that of a variable, such as log.
		if f := w.focusOn(name, int(selector.Pos()-parsed.FileStart), noEdit); f != nil {
			if pkg, _ := f.packageNamed(selector.X); pkg != nil && pkg.Scope().Lookup(selector.Sel.Name) != nil {
				paths, settled[x] = append(paths, pkg.Path()), true
			}
			f.close()
		}
	}
	slices.Sort(paths)
	return paths
}
