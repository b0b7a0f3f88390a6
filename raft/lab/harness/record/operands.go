package record

import (
	"reflect"
	"strconv"
	"strings"
)

// The kinds of operands, other than Go's operators.
const (
	Const   = "const" // has no recorded value
	Var     = "var"   // a variable or a part of one, such as rf.log[i].Term
	Call    = "call"
	Literal = "literal"
	Send    = "send" // its children are the channel and the value
	Param   = "param"
	Set     = "set"    // the left side of an assignment
	Update  = "update" // like Set, if the new value depends on the old one
	key     = "key"    // the first variable of a range clause
	element = "element"
	prefix  = "prefix" // s[:n]
	receive = "<-"
)

// An Operand is an expression in a Site, or a variable that the site assigns.
type Operand struct {
	Site *Site
	Kind string
	Text string
	Line int
	// Name is the last name in a variable's path, or the name of the called function.
	Name     string
	Parent   *Operand
	Children []*Operand
	// From is the right side of an assignment, or nil.
	From *Operand

	// arg is the position among the arguments, parameters, results, or clauses of a select.
	arg   int
	field string // the key in a composite literal
	path  []access
}

// An access is a step from a variable to one of its parts: a field's name, "*", or "[" for an index.
type access struct {
	name string
	// in and index cache the position of the field.
	in    reflect.Type
	index []int
}

// IsWrite reports whether the operand receives a value.
func (o *Operand) IsWrite() bool {
	return o.Kind == Set || o.Kind == Update || o.Kind == Param || o.Kind == key || o.Kind == element
}

// IsLocal reports whether the operand is a plain name, as opposed to a field or an element.
func (o *Operand) IsLocal() bool { return len(o.path) == 0 }

// readsElements reports whether a slice is used for its contents, as opposed to being measured, extended or cut.
func (o *Operand) readsElements() bool {
	p := o.Parent
	return o.Kind == Var && (p == nil || p.Kind != prefix && p.Name != "len" && (p.Name != "append" || o.arg > 0))
}

// readOperands parses a table with one line for each operand. Operands are numbered from 1, and | stands for a tab.
//
//	SITE LINE PARENT FROM ARG|KIND|NAME|FIELD|PATH...|TEXT
func (f *File) readOperands(table string) {
	f.operands = []*Operand{nil}
	for row := range strings.Lines(table) {
		cells := strings.Split(strings.TrimSuffix(row, "\n"), "\t")
		n := numbers(cells[0])
		o := &Operand{Site: &f.sites[n[0]], Line: n[1], Parent: f.operands[n[2]], From: f.operands[n[3]], arg: n[4],
			Kind: cells[1], Name: cells[2], field: cells[3], Text: cells[5]}
		for _, name := range strings.Fields(cells[4]) {
			o.path = append(o.path, access{name: name})
		}
		if o.Parent != nil {
			o.Parent.Children = append(o.Parent.Children, o)
		} else {
			o.Site.roots = append(o.Site.roots, o)
		}
		f.operands, o.Site.Operands = append(f.operands, o), append(o.Site.Operands, o)
	}
}

func numbers(text string) (all []int) {
	for _, field := range strings.Fields(text) {
		n, _ := strconv.Atoi(field)
		all = append(all, n)
	}
	return all
}
