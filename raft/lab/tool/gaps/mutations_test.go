package gaps

import (
	"fmt"
	"go/ast"
	"go/token"
	"regexp"
	"slices"
	"strings"
)

// A mutation is a gap's reference answer with one mechanical change.
type mutation struct {
	gap    int
	answer string
	// sameMeaning is set for a change of form only, such as b > a for a < b.
	sameMeaning bool
}

func (m mutation) String() string {
	return fmt.Sprintf("gap %d: %s", m.gap, changed(gapOf(m.gap).Text, m.answer))
}

// changed returns the lines of an answer that differ from the reference, from the first to the last one.
func changed(right, answer string) string {
	a, b := strings.Split(right, "\n"), strings.Split(answer, "\n")
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	text := func(lines []string) string { return strings.Join(strings.Fields(strings.Join(lines, " ")), " ") }
	return fmt.Sprintf("`%s` in place of `%s`", text(b), text(a))
}

// A mutator collects the mutations of one gap. It knows no types, so many of them do not compile.
type mutator struct {
	site
	// operands and conditions are those of the gap's function, which a student could write in the wrong place.
	operands, conditions []string
	all                  []mutation
}

// mutationsOf changes the operators, bounds, operands, conditions and statements of a gap's answer, one at a time.
func mutationsOf(s site) []mutation {
	m := &mutator{site: s}
	ast.Inspect(s.function.Body, m.collect)
	ast.Inspect(s.function.Body, m.mutate)
	return m.all
}

// kinds are the values of a string that the service compares.
var kinds = []string{`"Get"`, `"Put"`, `"Append"`}

var (
	comparisons = []token.Token{token.EQL, token.NEQ, token.LSS, token.LEQ, token.GTR, token.GEQ}
	// mirrored has the operator that gives the same result for swapped operands.
	mirrored = map[token.Token]token.Token{token.EQL: token.EQL, token.NEQ: token.NEQ, token.ADD: token.ADD,
		token.LSS: token.GTR, token.GTR: token.LSS, token.LEQ: token.GEQ, token.GEQ: token.LEQ}
	opposites = map[string]string{"true": "false", "false": "true", "continue": "break", "&&": "||", "||": "&&",
		"+": "-", "-": "+", "/": "%", "%": "/", "++": "--", "--": "++"}
	// operand matches a variable, a field, or a call without arguments.
	operand = regexp.MustCompile(`^[a-zA-Z][\w.]*(\(\))?$`)
)

func (m *mutator) collect(n ast.Node) bool {
	if e, ok := n.(ast.Expr); ok && operand.MatchString(m.text(e)) {
		m.operands = append(m.operands, m.text(e))
		return false
	}
	if b, ok := n.(*ast.BinaryExpr); ok && slices.Contains(comparisons, b.Op) {
		m.conditions = append(m.conditions, m.text(b), "!("+m.text(b)+")")
		if slices.Contains(kinds, m.text(b.Y)) {
			for _, kind := range kinds {
				m.conditions = append(m.conditions, m.text(b.X)+" == "+kind, m.text(b.X)+" != "+kind)
			}
		}
	}
	return true
}

func (m *mutator) mutate(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BlockStmt:
		m.omitOrSwap("\n", nodesOf(n.List))
	case *ast.CaseClause:
		m.omitOrSwap("\n", nodesOf(n.Body))
	case *ast.CompositeLit:
		m.omitOrSwap(", ", nodesOf(n.Elts))
	case *ast.IfStmt:
		m.mutateCondition(n.Cond)
	case *ast.BinaryExpr:
		m.mutateOperator(n)
	case *ast.UnaryExpr:
		m.replace(n, m.text(n.X))
	case *ast.IncDecStmt:
		m.replace(n, m.text(n.X)+opposites[n.Tok.String()])
	case *ast.BranchStmt:
		m.replace(n, "return")
	case *ast.ReturnStmt:
		m.replace(n, "break")
		m.replace(n, "continue")
	case *ast.IndexExpr:
		m.offByOne(n.Index)
	case *ast.SliceExpr:
		m.offByOne(n.Low)
	case *ast.AssignStmt:
		m.offByOne(n.Rhs[0])
	case *ast.KeyValueExpr:
		m.offByOne(n.Value)
	case *ast.CallExpr:
		if m.text(n.Fun) == "panic" { // its message is no part of the answer
			return false
		}
		for i, arg := range n.Args {
			m.offByOne(arg)
			if i > 0 {
				m.swap(n.Args[i-1], ", ", arg)
			}
		}
	}
	return n == nil || m.mutateOperand(n)
}

// mutateOperand replaces a constant or an operand with others. It reports whether n has parts to mutate.
func (m *mutator) mutateOperand(n ast.Node) bool {
	var others []string
	switch text := m.text(n); {
	case opposites[text] != "":
		others = []string{opposites[text]}
	case slices.Contains(kinds, text):
		others = kinds
	case operand.MatchString(text):
		others = m.operands
	default:
		return true
	}
	for _, other := range others {
		m.replace(n, other)
	}
	return false
}

func (m *mutator) mutateOperator(n *ast.BinaryExpr) {
	x, y := m.text(n.X), m.text(n.Y)
	if other := opposites[n.Op.String()]; other != "" {
		m.replace(n, "("+x+" "+other+" "+y+")")
		m.replace(n, x)
		m.replace(n, y)
	}
	if slices.Contains(comparisons, n.Op) {
		for _, op := range comparisons {
			m.replace(n, x+" "+op.String()+" "+y)
		}
	}
	m.offByOne(n.Y)
	if op, ok := mirrored[n.Op]; ok {
		m.edit(n.Pos(), n.End(), y+" "+op.String()+" "+x, true)
	} else {
		m.replace(n, "(("+y+") "+n.Op.String()+" ("+x+"))")
	}
}

// mutateCondition negates a condition, and makes it narrower or wider.
func (m *mutator) mutateCondition(n ast.Expr) {
	m.replace(n, "!("+m.text(n)+")")
	for _, other := range m.conditions {
		if !strings.Contains(m.text(n), other) {
			m.replace(n, "("+m.text(n)+") && "+other)
			m.replace(n, m.text(n)+" || "+other)
		}
	}
}

func (m *mutator) offByOne(n ast.Expr) {
	if n != nil {
		m.replace(n, "(("+m.text(n)+")+1)")
		m.replace(n, "(("+m.text(n)+")-1)")
	}
}

// omitOrSwap omits each node of a list, and swaps it with the one before it.
func (m *mutator) omitOrSwap(between string, nodes []ast.Node) {
	nodes = slices.DeleteFunc(nodes, func(n ast.Node) bool { return !m.inGap(n.Pos(), n.End()) })
	for i, n := range nodes {
		switch {
		case i > 0:
			m.edit(nodes[i-1].End(), n.End(), "", false)
			m.swap(nodes[i-1], between, n)
		case len(nodes) > 1:
			m.edit(n.Pos(), nodes[1].Pos(), "", false)
		default:
			m.replace(n, "")
		}
	}
}

func (m *mutator) swap(a ast.Node, between string, b ast.Node) {
	m.edit(a.Pos(), b.End(), m.text(b)+between+m.text(a), false)
}

func (m *mutator) replace(n ast.Node, text string) { m.edit(n.Pos(), n.End(), text, false) }

// edit adds a mutation, unless it reaches outside the gap or is not new.
func (m *mutator) edit(from, to token.Pos, text string, sameMeaning bool) {
	if !m.inGap(from, to) {
		return
	}
	right := gapOf(m.gap).Text
	answer := right[:from-m.start] + text + right[to-m.start:]
	if answer != right && !slices.ContainsFunc(m.all, func(other mutation) bool { return other.answer == answer }) {
		m.all = append(m.all, mutation{m.gap, answer, sameMeaning})
	}
}

func nodesOf[N ast.Node](list []N) []ast.Node {
	var all []ast.Node
	for _, n := range list {
		all = append(all, n)
	}
	return all
}
