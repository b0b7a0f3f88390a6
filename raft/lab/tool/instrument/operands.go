package instrument

import (
	"fmt"
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

// An operand is a row of the table of operands: see record.Operand. Operands are numbered from 1.
type operand struct {
	kind, name, field, path, text string
	site, line, parent, from, arg int

	// bare is set if the expression cannot be an argument, for example because it has two values.
	bare bool
	// root is the variable at which path starts.
	root string
}

func (o *operand) String() string {
	return fmt.Sprintf("%d %d %d %d %d\t%s", o.site, o.line, o.parent, o.from, o.arg,
		strings.Join([]string{o.kind, o.name, o.field, o.path, o.text}, "\t"))
}

// add adds an operand to the current site, and returns its number.
func (f *file) add(n ast.Node, o operand) int {
	o.site, o.line, o.text = f.current, f.Line(n.Pos()), f.text(n)
	f.operands = append(f.operands, &o)
	return len(f.operands)
}

// expression adds an expression and its parts to the table, and passes their values through record.V. It leaves
// constants alone, which would lose their untyped nature.
func (f *file) expression(e ast.Expr, given operand) int {
	e = ast.Unparen(e)
	id, opening := f.add(e, given), len(f.insertions)
	f.insert(e.Pos(), "")
	o := f.operands[id-1]
	if o.kind = f.parts(e, id); o.kind == "const" || o.bare || o.kind == "var" && f.lent[o.root] > e.Pos() {
		return id
	}
	root := "nil"
	if o.root != "" {
		root = "&" + o.root
	}
	f.insertions[opening].text = fmt.Sprintf(" _record.V($, %d, %s, ", id, root)
	f.insert(e.End(), ")")
	return id
}

// children adds the parts of an operand, and reports whether any of them is not a constant.
func (f *file) children(parent int, list ...ast.Expr) (varies bool) {
	for i, e := range list {
		if e != nil {
			id := f.expression(e, operand{parent: parent, arg: i})
			varies = varies || f.operands[id-1].kind != "const"
		}
	}
	return varies
}

// parts instruments the parts of an expression, and returns its kind.
func (f *file) parts(e ast.Expr, id int) string {
	if f.place(e, id) {
		return "var"
	}
	kind, varies := "other", false
	switch e := e.(type) {
	case *ast.BinaryExpr:
		kind, varies = e.Op.String(), f.children(id, e.X, e.Y)
		if e.Op == token.SHL || e.Op == token.SHR { // 1 << n takes its type from the context
			varies = f.operands[id].kind != "const"
		}
	case *ast.UnaryExpr:
		if literal, ok := e.X.(*ast.CompositeLit); ok {
			return f.literal(literal, id)
		} else if e.Op == token.AND {
			f.addressable(e.X, id)
			return "address"
		}
		kind, varies = e.Op.String(), f.children(id, e.X)
	case *ast.CompositeLit:
		return f.literal(e, id)
	case *ast.CallExpr:
		return f.call(e, id)
	case *ast.SliceExpr:
		if !f.place(e.X, id) {
			f.addressable(e.X, id)
		}
		f.children(id, e.Low, e.High, e.Max)
		if e.Low == nil {
			return "prefix"
		}
		return "slice"
	case *ast.TypeAssertExpr:
		varies = f.children(id, e.X)
	case *ast.SelectorExpr, *ast.IndexExpr, *ast.StarExpr:
		varies = f.addressable(e, id)
	case *ast.FuncLit:
		site, lent := f.current, f.lent
		f.body(e.Type, e.Body)
		f.current, f.lent = site, lent
	}
	if !varies {
		return "const"
	}
	return kind
}

// addressable instruments only the indexes and calls in an expression, so that it keeps its address.
func (f *file) addressable(e ast.Expr, parent int) (varies bool) {
	inner := func(e ast.Expr) bool {
		id := f.expression(e, operand{parent: parent, arg: -1})
		return f.operands[id-1].kind != "const"
	}
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		return false
	case *ast.SelectorExpr:
		return f.addressable(e.X, parent)
	case *ast.StarExpr:
		return f.addressable(e.X, parent)
	case *ast.IndexExpr:
		varies = f.addressable(e.X, parent)
		return inner(e.Index) || varies
	}
	return inner(e)
}

// place reports whether an expression is a variable or a part of one, such as rf.log[i].Term. If so, it describes the
// way there in an operand, and adds the indexes as that operand's first children.
func (f *file) place(e ast.Expr, id int) bool {
	o := f.operands[id-1]
	switch e := ast.Unparen(e).(type) {
	case *ast.Ident:
		if e.Name != "_" && (e.Obj != nil && e.Obj.Kind == ast.Var || e.Obj == nil && f.variables[e.Name]) {
			o.root, o.name = e.Name, e.Name
		}
	case *ast.SelectorExpr:
		if f.place(e.X, id) {
			o.path, o.name = o.path+" "+e.Sel.Name, e.Sel.Name
		}
	case *ast.StarExpr:
		if f.place(e.X, id) {
			o.path += " *"
		}
	case *ast.IndexExpr:
		if f.place(e.X, id) {
			o.path += " ["
			f.children(id, e.Index)
		}
	}
	return o.root != ""
}

// target adds the left side of an assignment, which receives a result of the operand from. It returns the call that
// records the write, or nothing if e is not a place.
func (f *file) target(e ast.Expr, kind string, from, result int) []string {
	if e == nil {
		return nil
	}
	id := f.add(e, operand{kind: kind, from: from, arg: result})
	if !f.place(e, id) {
		f.operands = f.operands[:id-1]
		return nil
	}
	return []string{fmt.Sprintf("$.Wrote(%d, &%s)", id, f.operands[id-1].root)}
}

func (f *file) literal(e *ast.CompositeLit, id int) string {
	for i, element := range e.Elts {
		o := operand{parent: id, arg: i}
		if pair, ok := element.(*ast.KeyValueExpr); ok {
			element, o.field = pair.Value, nameOf(pair.Key)
		}
		f.expression(element, o)
	}
	f.operands[id-1].bare = e.Type == nil
	return "literal"
}

func (f *file) call(e *ast.CallExpr, id int) string {
	name := calledName(e)
	method, isMethod := e.Fun.(*ast.SelectorExpr)
	isOwn := f.methods[name] && isMethod || f.functions[name] && !isMethod
	switch {
	case isOwn:
	case name == "len" && len(e.Args) == 1 && f.place(e.Args[0], id):
		return "len"
	case name == "Load" && isMethod && len(e.Args) == 0 && f.place(method.X, id),
		strings.HasPrefix(nameOf(e.Fun), "atomic.Load") && f.place(pointee(e.Args[0]), id):
		return "var"
	}
	f.operands[id-1].name = name
	if isMethod && !isOwn && (name == "Before" || name == "After") { // the receiver is a time
		f.expression(method.X, operand{parent: id, arg: -1})
	} else {
		f.addressable(e.Fun, id)
	}
	if slices.ContainsFunc(e.Args, isFormat) { // logging would fill the recording
		return "call"
	}
	if len(e.Args) == 1 {
		if inner, ok := ast.Unparen(e.Args[0]).(*ast.CallExpr); ok && !f.hasOneResult(inner) {
			f.expression(inner, operand{parent: id, bare: true})
			return "call"
		}
	}
	if !f.children(id, e.Args...) && !isOwn && slices.Contains([]string{"min", "max", "len"}, name) {
		return "const"
	}
	return "call"
}

// hasOneResult reports whether a call is known to have exactly one result.
func (f *file) hasOneResult(call *ast.CallExpr) bool {
	name := calledName(call)
	isOwn := f.functions[nameOf(call.Fun)] || nameOf(call.Fun) == f.server+"."+name && f.methods[name]
	return isOwn && !f.tuples[name] || slices.Contains([]string{"len", "min", "max", "int"}, nameOf(call.Fun))
}

func calledName(call *ast.CallExpr) string {
	name := nameOf(call.Fun)
	return name[strings.LastIndexByte(name, '.')+1:]
}

func isFormat(e ast.Expr) bool {
	literal, ok := e.(*ast.BasicLit)
	return ok && strings.Contains(literal.Value, "%")
}

// pointee returns x for &x, and otherwise nil.
func pointee(e ast.Expr) ast.Expr {
	if address, ok := e.(*ast.UnaryExpr); ok && address.Op == token.AND {
		return address.X
	}
	return nil
}

// changedBy returns the variable that a call of a well-known library function changes, or nil.
func (f *file) changedBy(call *ast.CallExpr) (changed ast.Expr) {
	name, full := calledName(call), nameOf(call.Fun)
	switch method, isMethod := call.Fun.(*ast.SelectorExpr); {
	case len(call.Args) == 0 || f.methods[name] || f.functions[name]:
	case name == "Decode" || strings.HasPrefix(full, "atomic.") && atomicWrite.MatchString(name):
		changed = pointee(call.Args[0])
	case full == "copy" || full == "delete" || strings.HasPrefix(full, "sort.") ||
		strings.HasPrefix(full, "slices.Sort"):
		changed = call.Args[0]
	case isMethod && atomicWrite.MatchString(name):
		changed = method.X
	}
	if strings.Contains(nameOf(changed), "?") { // its indexes have been instrumented as parts of the call
		return nil
	}
	return changed
}
