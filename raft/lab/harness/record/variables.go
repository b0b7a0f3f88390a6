package record

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
)

// maxNesting is how many levels of structs within structs are split into separate variables.
const maxNesting = 4

// A Variable is a field of a server, or of a struct within it.
type Variable struct {
	// Name is the path from the server, such as "state.votedFor".
	Name string
	// Type is the name of the server's type, such as "kvraft.KVServer". OfRaft is set if that type is a Raft.
	Type   string
	OfRaft bool
	Last   *Write
	// GoType is the type of the variable itself, or nil if it is split into further variables.
	GoType reflect.Type
}

// A Write is a change of a variable's value.
type Write struct {
	Line
	Variable *Variable
	// Value is the new value as text. It is empty if the variable no longer exists, for example behind a nil pointer.
	Value string
	// Int is the new value if the variable is an integer, and Len the new length if it is a slice or a map.
	Int, Len int
	// Log is set if the variable is a slice of log entries.
	Log *Log
	At  time.Duration
	Seq int
	// Initial is set for the value that the variable had when its server was allocated.
	Initial  bool
	Previous *Write // the previous write of the same variable, or nil
}

// Before returns the variable's last write up to a sequence number, or nil. v may be nil.
func (v *Variable) Before(seq int) *Write {
	if v == nil {
		return nil
	}
	w := v.Last
	for w != nil && w.Seq > seq {
		w = w.Previous
	}
	return w
}

// A root is a Raft or a service in one incarnation of a server.
type root struct {
	value    reflect.Value
	isRaft   bool
	server   *Server // nil until a goroutine with a server's label has called a method of the root
	replaced bool    // the server has since restarted with a new root
	tree     node
}

// A node is a variable or a struct with variables.
type node struct {
	name     string
	variable *Variable
	fieldsOf reflect.Type // the struct or array that children describes, or nil
	children []node
}

func isRaft(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[interface{ GetState() (int, bool) }]())
}

// isLayer reports whether a type is a Raft, or the state machine between a Raft and its service.
func isLayer(t reflect.Type) bool {
	return isRaft(t) || t.Elem().Name() == "RSM"
}

// workOn notes that the goroutine's innermost function works on a Raft or a service. It ignores other values.
func (r *Recording) workOn(g *goroutine, pointer any) {
	v := reflect.ValueOf(pointer)
	if v.Kind() != reflect.Pointer || v.Elem().Kind() != reflect.Struct {
		return
	}
	o, outer := r.roots[pointer], g.top().owner
	if o == nil && outer != nil && !outer.isRaft && !isLayer(v.Type()) {
		return // the value is a part of the calling service, such as the store of one shard
	}
	isClerk := v.Type().Elem().Name() == "Clerk"
	if o == nil && isClerk && r.labeled(true) == nil {
		return // the Clerk belongs to a server or to the tester
	}
	if o == nil {
		o = &root{value: v, isRaft: isRaft(v.Type())}
		r.roots[pointer] = o
	}
	g.frames[len(g.frames)-1].owner = o
	if o.server != nil {
		return
	}
	o.server = r.labeled(isClerk)
	if o.server == nil {
		return
	}
	// A course's tester labels a goroutine only while it is in the Raft's Make, so an rsm takes the server of its Raft.
	if outer != nil && outer.server == nil && !outer.isRaft && isLayer(outer.value.Type()) {
		outer.server = o.server
		r.addRoot(g, outer)
	}
	if isClerk {
		r.values.nameClient(o.server.Name, v)
	}
	r.addRoot(g, o)
}

// addRoot adds a root to its server, in place of the root of the same type from before a restart.
func (r *Recording) addRoot(g *goroutine, o *root) {
	for _, old := range o.server.roots {
		old.replaced = old.value.Type() == o.value.Type()
	}
	o.server.roots = append(slices.DeleteFunc(o.server.roots, func(old *root) bool { return old.replaced }), o)
	(&comparison{Recording: r, root: o, g: g, initial: true}).visit(&o.tree, o.value, 0)
}

// findWrites records the changes that the goroutine's current statement has made.
func (r *Recording) findWrites(g *goroutine) {
	top := g.top()
	if o := top.owner; top.Stack != nil && top.writes && o != nil && o.server != nil && !o.replaced {
		(&comparison{Recording: r, root: o, g: g}).visit(&o.tree, o.value, 0)
	}
}

// A comparison finds the variables of a root that differ from their last recorded values.
type comparison struct {
	*Recording
	root    *root
	g       *goroutine
	initial bool
}

func (c *comparison) visit(n *node, v reflect.Value, depth int) {
	inner, text := v, ""
	for (inner.Kind() == reflect.Pointer || inner.Kind() == reflect.Interface) && !inner.IsNil() {
		if depth > 0 && inner.Kind() == reflect.Pointer && c.isServer(inner) {
			c.set(n, nil, reflect.Value{})
			c.split(n, nil)
			return
		}
		inner = inner.Elem()
	}
	if inner.Kind() == reflect.Array && inner.Len() <= maxKeys && c.values.typeOf(inner.Type()).isStudents {
		c.split(n, inner.Type()) // one variable per element, for example per shard
		for i := range n.children {
			if text, ok := c.values.format(inner.Index(i)); ok {
				c.set(&n.children[i], text, reflect.Value{})
			}
		}
		return
	}
	if inner.Kind() != reflect.Struct || depth == maxNesting || !c.values.typeOf(inner.Type()).isStudents {
		c.split(n, nil)
		if text, ok := c.values.format(v); ok {
			c.set(n, text, inner)
			c.describe(n, v, inner)
		}
		return
	}
	if v.Kind() == reflect.Interface { // the dynamic type may itself be state, for example one type per role
		text = inner.Type().Name()
	}
	c.set(n, []byte(text), reflect.Value{})
	c.split(n, inner.Type())
	for i := range n.children {
		c.visit(&n.children[i], inner.Field(i), depth+1)
	}
}

// describe completes a write that set has just recorded. inner is the field's value behind any pointers.
func (c *comparison) describe(n *node, field, inner reflect.Value) {
	if v := n.variable; v != nil && v.Last.Seq == c.seq {
		v.GoType, v.Last.Log = inner.Type(), c.values.logOf(inner)
		if field.CanAddr() {
			c.variables[cellOf(field)] = v
		}
	}
}

// isServer reports whether a pointer leads to a root, whose variables are compared separately.
func (c *comparison) isServer(pointer reflect.Value) bool {
	return c.values.typeOf(pointer.Type()).isRaft ||
		slices.ContainsFunc(c.root.server.roots, func(o *root) bool { return o.value.Type() == pointer.Type() })
}

// split gives a node one child for each field of a struct or element of an array, or none if t is nil.
func (c *comparison) split(n *node, t reflect.Type) {
	if n.fieldsOf == t {
		return
	}
	for i := range n.children {
		c.set(&n.children[i], nil, reflect.Value{})
		c.split(&n.children[i], nil)
	}
	n.fieldsOf, n.children = t, nil
	if t == nil {
		return
	}
	if t.Kind() == reflect.Array {
		for i := range t.Len() {
			n.children = append(n.children, node{name: fmt.Sprintf("%s[%d]", n.name, i)})
		}
		return
	}
	for field := range t.Fields() {
		n.children = append(n.children, node{name: strings.TrimPrefix(n.name+"."+field.Name, ".")})
	}
}

// set records a write if text is not the variable's last value. value is the zero Value unless the write needs its
// number or length.
func (c *comparison) set(n *node, text []byte, value reflect.Value) {
	if n.variable == nil && len(text) == 0 {
		return
	}
	if n.variable == nil {
		n.variable = c.variableNamed(n.name)
	}
	v := n.variable
	if v.Last != nil && v.Last.Value == string(text) && !c.initial {
		return
	}
	step := c.stepOf(c.g)
	v.Last = &Write{Line: c.g.line(step), Variable: v, Value: string(text), Int: int(intOf(value)), Len: lenOf(value),
		At: c.now, Seq: c.seq, Initial: c.initial, Previous: v.Last}
	step.Writes = append(step.Writes, v.Last)
	step.addToServer()
}

// variableNamed returns a variable of the root. All incarnations of a server share their variables' histories.
func (c *comparison) variableNamed(name string) *Variable {
	t, all := c.root.value.Type(), &c.root.server.Variables
	typeName := t.Elem().String()
	i := slices.IndexFunc(*all, func(v *Variable) bool { return v.Name == name && v.Type == typeName })
	if i < 0 {
		i, *all = len(*all), append(*all, &Variable{Name: name, Type: typeName, OfRaft: c.root.isRaft})
	}
	return (*all)[i]
}

// intOf returns the value of an integer, or 0.
func intOf(v reflect.Value) int64 {
	switch {
	case v.CanInt():
		return v.Int()
	case v.CanUint():
		return int64(v.Uint())
	}
	return 0
}

// lenOf returns the length of a slice or a map, or 0.
func lenOf(v reflect.Value) int {
	if v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		return v.Len()
	}
	return 0
}
