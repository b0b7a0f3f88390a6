package submission

import (
	"go/ast"
	"go/parser"
	"go/token"
)

// LoopAt returns the line at which the innermost loop around a line begins, or 0 if there is no
// loop around it in the same function.
func LoopAt(text []byte, line int) int {
	fset := token.NewFileSet()
	tree, _ := parser.ParseFile(fset, "", text, parser.SkipObjectResolution)
	begins := 0
	ast.Inspect(tree, func(n ast.Node) bool {
		if n == nil || line < fset.Position(n.Pos()).Line || line > fset.Position(n.End()).Line {
			return false
		}
		switch n.(type) {
		case *ast.ForStmt, *ast.RangeStmt:
			begins = fset.Position(n.Pos()).Line
		case *ast.FuncLit:
			// A function literal has its own stack frame, unless it begins on this very line.
			if fset.Position(n.Pos()).Line < line {
				begins = 0
			}
		}
		return true
	})
	return begins
}
