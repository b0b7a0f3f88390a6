package races

import (
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
)

// A use is what a statement does with an expression. The names are those of race.Mode.
type use string

const (
	read    use = "Read"
	write   use = "Write"
	address use = "" // only the address is needed
)

func readUnlessArray(t types.Type) use {
	if is[*types.Array](t) {
		return address
	}
	return read
}

// An operandList is the operands of a statement or a call. Go makes their calls and receives first, and accesses the
// other operands afterwards. Each call may synchronize, so the accesses before the last one are postponed.
type operandList struct {
	lastCall  ast.Expr
	postponed int
}

// beginOperands starts to rewrite a list of operands, and returns the function that ends it.
func (f *file) beginOperands(list []ast.Expr) (end func()) {
	outer := f.operands
	f.operands = operandList{}
	for _, e := range list {
		if e == nil {
			continue
		}
		ast.Inspect(e, func(n ast.Node) bool {
			if f.isCall(n) {
				f.operands.lastCall = n.(ast.Expr)
				return false
			}
			_, isLiteral := n.(*ast.FuncLit)
			return !isLiteral
		})
	}
	return func() { f.operands = outer }
}

// isCall reports whether Go evaluates a node before the plain operands beside it, with operands of its own.
func (f *file) isCall(n ast.Node) bool {
	if e, ok := n.(ast.Expr); !ok || f.Types[e].Value != nil {
		return false
	}
	switch e := n.(type) {
	case *ast.CallExpr:
		return !f.Types[e.Fun].IsType() && !f.Types[e.Fun].IsBuiltin()
	case *ast.UnaryExpr:
		return e.Op == token.ARROW
	case *ast.BinaryExpr:
		return e.Op == token.LAND || e.Op == token.LOR
	}
	return false
}

// isOrdered reports whether Go evaluates an expression in the order of the calls beside it, although it cannot
// synchronize. In `len(rf.log), rf.unlock()`, the log is read while the lock is still held.
func (f *file) isOrdered(e ast.Expr) bool {
	switch e := e.(type) {
	case *ast.CallExpr:
		isToSlice := f.Types[e.Fun].IsType() && is[*types.Slice](f.TypeOf(e))
		return f.Types[e.Fun].IsBuiltin() || isToSlice && is[*types.Basic](f.TypeOf(e.Args[0])) // as in []byte(text)
	case *ast.SliceExpr, *ast.TypeAssertExpr:
		return true
	}
	return false
}

// evaluate rewrites a list of operands that are read.
func (f *file) evaluate(list ...ast.Expr) {
	defer f.beginOperands(list)()
	f.read(list...)
}

func (f *file) read(list ...ast.Expr) {
	for _, e := range list {
		f.expression(e, read)
	}
}

// modeOf returns the race.Mode for a use of e, or "" if the access cannot be noted at the right time.
func (f *file) modeOf(e ast.Expr, u use) string {
	call := f.operands.lastCall
	if call == nil || e.End() > call.Pos() {
		return "_race." + string(u)
	}
	if t := f.TypeOf(call); t == nil || t == types.Typ[types.Invalid] || is[*types.Tuple](t) {
		return "" // race.After can wrap only a single value
	}
	f.operands.postponed++
	return fmt.Sprintf("_race.%s|_race.Postponed", u)
}

// noteVariable notes an access to an addressable expression.
func (f *file) noteVariable(e ast.Expr, u use) (end func()) {
	if mode := f.modeOf(e, u); mode != "" {
		return f.wrap(e, "))", "(*_race.At(%s, %s, &", mode, f.site(e))
	}
	return func() {}
}

// noteMap notes an access to the contents of a map.
func (f *file) noteMap(e ast.Expr, u use) (end func()) {
	if mode := f.modeOf(e, u); mode != "" {
		return f.wrap(e, ")", "_race.At(%s, %s, ", mode, f.site(e))
	}
	return func() {}
}

// isShared reports whether another goroutine may reach the memory of an addressable expression.
func (f *file) isShared(e ast.Expr) bool {
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		v, ok := f.Uses[e].(*types.Var)
		return ok && !v.IsField() && (f.escapes[v] || v.Parent() == v.Pkg().Scope())
	case *ast.SelectorExpr:
		return f.Selections[e] != nil && (f.Selections[e].Indirect() || f.isShared(e.X))
	case *ast.IndexExpr:
		return !is[*types.Array](f.TypeOf(e.X)) || f.isShared(e.X)
	case *ast.StarExpr:
		return true
	}
	return false
}

func (f *file) expression(e ast.Expr, u use) {
	if e == nil { // under WebAssembly, Go 1.26 crashes on a nil interface as the key of a large map
		return
	}
	e = ast.Unparen(e)
	t := f.Types[e]
	if t.IsType() || t.Value != nil {
		return
	}
	if e == f.operands.lastCall && f.operands.postponed > 0 {
		defer f.wrap(e, ")", "_race.After(%d, ", f.operands.postponed)()
	}
	if call := f.operands.lastCall; call != nil && e.End() <= call.Pos() && f.isOrdered(e) {
		defer f.beginOperands([]ast.Expr{e})()
	}
	if u != address && t.Addressable() && f.isShared(e) {
		defer f.noteVariable(e, u)()
	}
	switch e := e.(type) {
	case *ast.SelectorExpr:
		f.selector(e)
	case *ast.IndexExpr:
		f.index(e, u)
	case *ast.SliceExpr:
		f.expression(e.X, readUnlessArray(f.TypeOf(e.X)))
		f.read(e.Low, e.High, e.Max)
	case *ast.UnaryExpr:
		f.unary(e)
	case *ast.BinaryExpr:
		if f.isCall(e) {
			f.evaluate(e.X)
			f.evaluate(e.Y)
		} else {
			f.read(e.X, e.Y)
		}
	case *ast.StarExpr:
		f.read(e.X)
	case *ast.TypeAssertExpr:
		f.read(e.X)
	case *ast.KeyValueExpr:
		f.read(e.Key, e.Value)
	case *ast.CompositeLit:
		f.read(e.Elts...)
	case *ast.CallExpr:
		f.call(e)
	case *ast.FuncLit:
		f.function(e.Body, false)
	}
}

func (f *file) index(e *ast.IndexExpr, u use) {
	t, end := f.TypeOf(e.X), func() {}
	if is[*types.Map](t) && u != address {
		end = f.noteMap(e.X, u)
	}
	f.expression(e.X, readUnlessArray(t))
	end()
	f.read(e.Index)
}

func (f *file) unary(e *ast.UnaryExpr) {
	switch e.Op {
	case token.AND:
		f.expression(e.X, address)
	case token.ARROW:
		function := "Receive"
		if is[*types.Tuple](f.TypeOf(e)) {
			function = "ReceiveOK"
		}
		f.replace(e.Pos(), e.X.Pos(), "_race.%s(", function)
		f.evaluate(e.X)
		f.insert(e.End(), ")")
	default:
		f.read(e.X)
	}
}

func (f *file) call(e *ast.CallExpr) {
	switch name, _ := ast.Unparen(e.Fun).(*ast.Ident); {
	case f.isCall(e):
		f.evaluate(append([]ast.Expr{e.Fun}, e.Args...)...)
	case name != nil && f.Types[e.Fun].IsBuiltin() && len(e.Args) > 0:
		f.builtin(name, e)
	default:
		f.read(e.Args...)
	}
}

// laterCall rewrites the call of a go or defer statement, in which only the operands are evaluated at once.
func (f *file) laterCall(e *ast.CallExpr) {
	if name, ok := ast.Unparen(e.Fun).(*ast.Ident); ok && f.Types[e.Fun].IsBuiltin() && name.Name == "close" {
		f.replace(name.Pos(), name.End(), "_race.Close")
	}
	f.evaluate(append([]ast.Expr{e.Fun}, e.Args...)...)
}

func (f *file) builtin(name *ast.Ident, e *ast.CallExpr) {
	first, last := e.Args[0], e.Args[len(e.Args)-1]
	endFirst := func() {}
	switch isMap := is[*types.Map](f.TypeOf(first)); {
	case name.Name == "close":
		f.replace(name.Pos(), name.End(), "_race.Close")
	case name.Name == "make" && is[*types.Chan](f.TypeOf(e)):
		defer f.wrap(e, ")", "_race.Made(")()
	case name.Name == "len" && isMap:
		endFirst = f.noteMap(first, read)
	case (name.Name == "delete" || name.Name == "clear") && isMap:
		endFirst = f.noteMap(first, write)
	case name.Name == "copy" && is[*types.Slice](f.TypeOf(last)):
		f.replace(e.Pos(), e.Lparen+1, "_race.Copy(%s, %s, ", f.site(first), f.site(last))
	case name.Name == "append" && e.Ellipsis.IsValid() && is[*types.Slice](f.TypeOf(last)):
		defer f.wrap(e, ")", "_race.Appended(%s, _race.AsSpread, ", f.site(first))()
		f.read(first)
		defer f.wrap(last, ")", "_race.Spread(%s, ", f.site(last))()
		f.read(last)
		return
	case name.Name == "append" && !e.Ellipsis.IsValid():
		defer f.wrap(e, ")", "_race.Appended(%s, %d, ", f.site(first), len(e.Args)-1)()
	}
	f.read(first)
	endFirst()
	f.read(e.Args[1:]...)
}
