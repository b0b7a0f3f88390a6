package instrument

import (
	"fmt"
	"go/ast"
	"go/token"
	"strings"
)

// body instruments a function. Insertions at one position keep their order, so whatever opens must be inserted before
// its contents, and whatever closes after them.
func (f *file) body(signature *ast.FuncType, body *ast.BlockStmt) {
	outer := f.scope
	f.scope = scope{signature: signature, returns: body.End()}
	site, params, position := f.site(signature), "", 0
	for _, field := range signature.Params.List {
		for _, name := range field.Names {
			if name.Name != "_" {
				f.add(name, operand{kind: "param", name: name.Name, arg: position})
				params += ", &" + name.Name
			}
			position++
		}
	}
	f.insert(body.Lbrace+1, "$.Enter(%d, %s%s); defer $.Exit();", site, f.server, params)
	f.statements(body.List)
	f.scope = outer
}

// A scope has the enclosing function, and the positions up to which return, break and continue skip statements.
type scope struct {
	signature                  *ast.FuncType
	returns, breaks, continues token.Pos
}

func (f *file) statements(list []ast.Stmt) {
	for _, s := range list {
		// Package checkout has inserted the calls to _probe, so they are not the student's.
		if !strings.HasPrefix(strings.TrimPrefix(f.text(s), "defer "), "_probe.") {
			f.statement(s, s.Pos())
		}
	}
}

// statement instruments a statement. start is its position, including any labels.
func (f *file) statement(s ast.Stmt, start token.Pos) {
	outer := f.scope
	switch s := s.(type) {
	case *ast.EmptyStmt:
	case *ast.LabeledStmt:
		f.statement(s.Stmt, start)
	case *ast.BlockStmt:
		f.statements(s.List)
	case *ast.IfStmt:
		f.ifStatement(s, start)
	case *ast.ForStmt:
		f.forStatement(s, start)
	case *ast.RangeStmt:
		site := f.begin(s, start)
		over := f.expression(s.X, operand{})
		hooks := append(f.target(s.Key, "key", over, 0), f.target(s.Value, "element", over, 0)...)
		f.insert(s.Body.Lbrace+1, "$.Next(%d)%s;", site, after(hooks))
		f.breaks, f.continues = s.End(), s.End()
		f.statements(s.Body.List)
	case *ast.SwitchStmt:
		f.switchStatement(s, start)
	case *ast.TypeSwitchStmt:
		f.begin(s, start)
		f.breaks = s.End()
		for _, clause := range s.Body.List {
			f.statements(clause.(*ast.CaseClause).Body)
		}
	case *ast.SelectStmt:
		f.selectStatement(s, start)
	default:
		f.begin(s, start)
		hooks := f.locksAndServers(s)
		f.insert(s.End(), "%s", after(append(hooks, f.simple(s)...)))
	}
	f.scope = outer
}

// begin adds a site, and the call that announces it.
func (f *file) begin(n ast.Node, start token.Pos, branches ...branch) int {
	site := f.site(n, branches...)
	f.insert(start, "$.At(%d); ", site)
	return site
}

// after formats calls that follow a statement.
func after(hooks []string) string { return strings.Join(append([]string{""}, hooks...), "; ") }

// initialize instruments the statement in the head of an if, for or switch, which may be nil.
func (f *file) initialize(s ast.Stmt, start token.Pos) (hooks []string) {
	if s == nil {
		return nil
	}
	f.begin(s, start)
	return f.simple(s)
}

// condition instruments an expression that selects the first branch if it is true. The hooks run before it.
func (f *file) condition(e ast.Expr, hooks []string, branches ...branch) {
	hooks = append(hooks, fmt.Sprintf("$.At(%d)", f.site(e, branches...)))
	f.insert(e.Pos(), "%s && (", strings.Join(hooks, " && "))
	f.expression(e, operand{})
	f.insert(e.End(), ")")
}

func (f *file) ifStatement(s *ast.IfStmt, start token.Pos) {
	otherwise := branch{from: s.Body.End(), to: s.End()}
	if block, ok := s.Else.(*ast.BlockStmt); ok {
		otherwise = f.branchOf(block, block.List)
	}
	f.condition(s.Cond, f.initialize(s.Init, start), f.branchOf(s.Body, s.Body.List), otherwise)
	f.statements(s.Body.List)
	if s.Else != nil {
		f.insert(s.Else.Pos(), "{")
		f.statement(s.Else, s.Else.Pos())
		f.insert(s.Else.End(), "}")
	}
}

func (f *file) forStatement(s *ast.ForStmt, start token.Pos) {
	if hooks := f.initialize(s.Init, start); s.Cond != nil {
		f.condition(s.Cond, hooks, branch{from: s.Body.Pos(), to: s.End()}, branch{from: s.End(), to: s.End()})
	}
	if s.Post != nil {
		f.insert(s.Post.Pos(), "func() { ")
		f.statement(s.Post, s.Post.Pos())
		f.insert(s.Post.End(), " }()")
	}
	f.breaks, f.continues = s.End(), s.End()
	f.statements(s.Body.List)
}

func (f *file) switchStatement(s *ast.SwitchStmt, start token.Pos) {
	f.breaks = s.End()
	var branches []branch
	for _, clause := range s.Body.List {
		branches = append(branches, f.branchOf(clause, clause.(*ast.CaseClause).Body))
	}
	var hooks []string
	if s.Tag == nil {
		hooks = f.initialize(s.Init, start)
	} else {
		f.begin(s, start, branches...)
		f.expression(s.Tag, operand{})
	}
	for i, clause := range s.Body.List {
		clause := clause.(*ast.CaseClause)
		if s.Tag != nil {
			f.insert(clause.Colon+1, "$.Case(%d);", i)
		} else {
			for _, e := range clause.List {
				f.condition(e, hooks, branches[i], branch{from: clause.End(), to: s.End()})
			}
		}
		f.statements(clause.Body)
	}
}

// selectStatement assigns all channels and sent values to the site of the select, which evaluates them.
func (f *file) selectStatement(s *ast.SelectStmt, start token.Pos) {
	f.begin(s, start)
	f.breaks = s.End()
	receives := make([]int, len(s.Body.List))
	for i, clause := range s.Body.List {
		switch comm := clause.(*ast.CommClause).Comm.(type) {
		case *ast.SendStmt:
			f.send(comm, i)
		case *ast.ExprStmt:
			receives[i] = f.expression(comm.X, operand{bare: true})
		case *ast.AssignStmt:
			receives[i] = f.expression(comm.Rhs[0], operand{bare: true})
		}
	}
	for i, clause := range s.Body.List {
		clause := clause.(*ast.CommClause)
		var hooks []string
		if clause.Comm != nil {
			hooks = append(hooks, fmt.Sprintf("$.At(%d)", f.site(clause.Comm)))
		}
		if assign, ok := clause.Comm.(*ast.AssignStmt); ok {
			hooks = append(hooks, f.target(assign.Lhs[0], "set", receives[i], 0)...)
		} else if receives[i] != 0 {
			hooks = append(hooks, fmt.Sprintf("$.Received(%d)", receives[i]))
		}
		f.insert(clause.Colon+1, "$.Case(%d)%s;", i, after(hooks))
		f.statements(clause.Body)
	}
}

func (f *file) send(s *ast.SendStmt, clause int) {
	f.children(f.add(s, operand{kind: "send", arg: clause}), s.Chan, s.Value)
}

// simple instruments the operands of a statement without blocks. It returns the calls that must follow the statement.
func (f *file) simple(s ast.Stmt) (hooks []string) {
	switch s := s.(type) {
	case *ast.AssignStmt:
		if s.Tok == token.ASSIGN || s.Tok == token.DEFINE {
			return f.assignment(s.Lhs, s.Rhs)
		}
		return f.target(s.Lhs[0], "update", f.expression(s.Rhs[0], operand{}), 0)
	case *ast.IncDecStmt:
		return f.target(s.X, "update", 0, 0)
	case *ast.DeclStmt:
		for _, spec := range variableSpecs(s.Decl) {
			var names []ast.Expr
			for _, name := range spec.Names {
				names = append(names, name)
			}
			hooks = append(hooks, f.assignment(names, spec.Values)...)
		}
	case *ast.SendStmt:
		f.send(s, 0)
	case *ast.GoStmt:
		f.expression(s.Call, operand{bare: true})
	case *ast.DeferStmt:
		f.expression(s.Call, operand{bare: true})
	case *ast.ReturnStmt:
		f.results(s)
	case *ast.ExprStmt:
		id := f.expression(s.X, operand{bare: true})
		if call, ok := ast.Unparen(s.X).(*ast.CallExpr); ok {
			return f.target(f.changedBy(call), "update", id, 0)
		}
		return []string{fmt.Sprintf("$.Received(%d)", id)}
	}
	return hooks
}

func (f *file) assignment(left, right []ast.Expr) (hooks []string) {
	from := 0
	for i, target := range left {
		result := i
		if i < len(right) {
			from, result = f.expression(right[i], operand{bare: len(right) < len(left)}), 0
		}
		hooks = append(hooks, f.target(target, "set", from, result)...)
	}
	return hooks
}

func (f *file) results(s *ast.ReturnStmt) {
	declared := f.signature.Results
	for _, e := range s.Results {
		f.expression(e, operand{bare: len(s.Results) < declared.NumFields()})
	}
	if len(s.Results) > 0 || declared == nil {
		return
	}
	for _, field := range declared.List {
		for _, name := range field.Names {
			if id := f.add(name, operand{kind: "var", name: name.Name}); name.Name != "_" {
				f.operands[id-1].line = f.Line(s.Pos())
				f.insert(s.Pos(), "$.Read(%d, &%s, %[2]s); ", id, name.Name)
			}
		}
	}
}

// locksAndServers instruments a statement that uses a lock or allocates a server. The result is as for simple.
func (f *file) locksAndServers(s ast.Stmt) []string {
	switch s := s.(type) {
	case *ast.ExprStmt:
		switch method, lock := f.lockCall(s.X); method {
		case "Lock", "RLock", "Wait":
			f.insert(s.Pos(), "$.%s(&%s); ", method, lock)
			return []string{"$.Locked()"}
		case "Unlock", "RUnlock":
			f.insert(s.Pos(), "$.Unlock(&%s); ", lock)
		}
	case *ast.DeferStmt:
		if method, lock := f.lockCall(s.Call); strings.HasSuffix(method, "Unlock") {
			return []string{fmt.Sprintf("defer $.Unlock(&%s)", lock)}
		}
	case *ast.AssignStmt:
		if name, ok := s.Lhs[0].(*ast.Ident); ok && name.Name != "_" && f.servers[allocatedType(s.Rhs[0])] {
			return []string{fmt.Sprintf("$.Made(%s)", name.Name)}
		}
	}
	return nil
}
