package instrument

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// site adds a statement to the table and returns its number. record.NewFile describes the table's format.
func (f *file) site(n ast.Node) int {
	s, flags := f.summarize(n), "-"
	for i, set := range []bool{s.writes, s.starts, s.sends, f.getter} {
		if set {
			flags += "wgsa"[i : i+1]
		}
	}
	f.table = append(f.table, fmt.Sprint(f.Line(n.Pos()), " ", f.Line(s.end), " ", f.function, " ", flags, " ",
		strings.Join(s.names, " ")))
	return len(f.table) - 1
}

// A summary describes a statement without the blocks in it.
type summary struct {
	end    token.Pos
	names  []string // the names of the fields and methods that the statement mentions
	writes bool     // it may change something other than a local variable
	starts bool     // it may start a goroutine
	sends  bool     // it sends on a channel
}

var (
	// atomicWrite matches the functions and methods of sync/atomic that change a value.
	atomicWrite = regexp.MustCompile(`^(Store|Add|Swap|CompareAndSwap)`)
	// synchronization matches the methods of locks and condition variables.
	synchronization = regexp.MustCompile(`^(R?Lock|R?Unlock|Wait|Signal|Broadcast)$`)
)

func (f *file) summarize(statement ast.Node) summary {
	s := summary{end: statement.End()}
	isLocal := func(e ast.Expr) bool { _, ok := e.(*ast.Ident); return ok }
	ast.Inspect(statement, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt:
			s.end = min(s.end, n.Lbrace)
			return false
		case *ast.IfStmt:
			return n == statement // an else-if is a site of its own
		case *ast.FuncType:
			return false
		case *ast.SelectorExpr:
			if !slices.Contains(s.names, n.Sel.Name) {
				s.names = append(s.names, n.Sel.Name)
			}
			s.writes = s.writes || atomicWrite.MatchString(n.Sel.Name)
			s.starts = s.starts || n.Sel.Name == "Go"
		case *ast.AssignStmt:
			s.writes = s.writes || slices.ContainsFunc(n.Lhs, func(e ast.Expr) bool { return !isLocal(e) })
		case *ast.IncDecStmt:
			s.writes = s.writes || !isLocal(n.X)
		case *ast.UnaryExpr:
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
