package instrument

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// maxText is the maximum number of characters of source code in a table's row.
const maxText = 80

// A branch is the code that one outcome of a condition selects. If it ends in a jump, it also skips the code from the
// end of the last branch to the position skipsTo.
type branch struct{ from, to, skipsTo token.Pos }

func (f *file) branchOf(n ast.Node, body []ast.Stmt) branch {
	b := branch{from: n.Pos(), to: n.End()}
	if len(body) == 0 {
		return b
	}
	switch last := body[len(body)-1].(type) {
	case *ast.ReturnStmt:
		b.skipsTo = f.returns
	case *ast.BranchStmt:
		if last.Tok == token.BREAK {
			b.skipsTo = f.breaks
		} else if last.Tok == token.CONTINUE {
			b.skipsTo = f.continues
		} else if last.Tok == token.GOTO && last.Label.Obj != nil {
			b.skipsTo = last.Label.Obj.Pos()
		}
	}
	return b
}

// site adds a statement or a condition to the table and returns its number. record.NewFile describes the format.
func (f *file) site(n ast.Node, branches ...branch) int {
	s, flags := f.summarize(n), ""
	_, isExpression := n.(ast.Expr)
	for i, set := range []bool{s.writes, s.starts, s.sends, f.getter, isExpression && branches != nil} {
		if set {
			flags += "wgsac"[i : i+1]
		}
	}
	numbers := fmt.Sprint(f.Line(n.Pos()), f.Line(s.end), n.Pos())
	for _, b := range branches {
		numbers += " " + fmt.Sprint(b.from, b.to, b.skipsTo)
	}
	f.current, f.lent = len(f.table), s.lent
	f.table = append(f.table, strings.Join([]string{numbers, f.function, flags, f.textBetween(n.Pos(), s.end)}, "\t"))
	return f.current
}

func (f *file) text(n ast.Node) string { return f.textBetween(n.Pos(), n.End()) }

// textBetween returns a part of the source as one short line.
func (f *file) textBetween(from, to token.Pos) string {
	text := []rune(strings.Join(strings.Fields(f.source[f.Offset(from):f.Offset(to)]), " "))
	if len(text) > maxText {
		return string(text[:maxText]) + "…"
	}
	return string(text)
}

// A summary describes a statement without the blocks in it.
type summary struct {
	end    token.Pos
	writes bool // it may change something other than a local variable
	starts bool // it may start a goroutine
	sends  bool // it sends on a channel
	// lent has the last position at which the statement takes each variable's address. Go reads a variable after the
	// statement's calls, which may change it, so recording an earlier mention would change the result.
	lent map[string]token.Pos
}

var (
	// atomicWrite matches the functions and methods of sync/atomic that change a value.
	atomicWrite = regexp.MustCompile(`^(Store|Add|Swap|CompareAndSwap)`)
	// synchronization matches the methods of locks and condition variables.
	synchronization = regexp.MustCompile(`^(R?Lock|R?Unlock|Wait|Signal|Broadcast)$`)
)

func (f *file) summarize(statement ast.Node) summary {
	s := summary{end: statement.End(), lent: map[string]token.Pos{}}
	isLocal := func(e ast.Expr) bool { _, ok := e.(*ast.Ident); return ok }
	ast.Inspect(statement, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt:
			s.end = min(s.end, n.Lbrace)
			return false
		case *ast.FuncType:
			return false
		case *ast.SelectorExpr:
			s.writes = s.writes || atomicWrite.MatchString(n.Sel.Name)
			s.starts = s.starts || n.Sel.Name == "Go"
		case *ast.AssignStmt:
			s.writes = s.writes || slices.ContainsFunc(n.Lhs, func(e ast.Expr) bool { return !isLocal(e) })
		case *ast.IncDecStmt:
			s.writes = s.writes || !isLocal(n.X)
		case *ast.UnaryExpr:
			s.lent[nameOf(pointee(n))] = n.Pos()
			_, isField := n.X.(*ast.SelectorExpr)
			s.writes = s.writes || n.Op == token.AND && isField
		case *ast.ExprStmt: // a call whose result is unused is made for its effect
			s.writes = s.writes || !f.changesNothing(n.X)
		case *ast.GoStmt:
			s.starts = true
		case *ast.SendStmt:
			s.sends = true
		}
		return true
	})
	return s
}

// changesNothing reports whether a call leaves the server's variables alone, or reports its changes itself because it
// is instrumented. Comparing the variables after such calls would take most of a replay's time.
func (f *file) changesNothing(e ast.Expr) bool {
	call, ok := e.(*ast.CallExpr)
	if !ok {
		return false
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return f.functions[nameOf(call.Fun)]
	}
	receiver := nameOf(method.X)
	return synchronization.MatchString(method.Sel.Name) || receiver == f.server && f.methods[method.Sel.Name] ||
		receiver == "time" || receiver == "fmt" || receiver == "log" && strings.HasPrefix(method.Sel.Name, "Print")
}

// isGetter reports whether a function only returns a value and compares nothing. A report names the caller of a getter,
// not the getter itself.
func isGetter(body *ast.BlockStmt) bool {
	if len(body.List) != 1 {
		return false
	}
	_, getter := body.List[0].(*ast.ReturnStmt)
	ast.Inspect(body, func(n ast.Node) bool {
		if binary, ok := n.(*ast.BinaryExpr); ok && binary.Op.Precedence() <= token.EQL.Precedence() {
			getter = false
		}
		return getter
	})
	return getter
}
