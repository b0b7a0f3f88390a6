package record

import (
	"reflect"
	"slices"

	"tabraft/raft/lab/labrpc"
)

// maxOffers is the number of sends per channel that are remembered until they are received.
const maxOffers = 64

// V records the value of an operand, and returns it. root points to the variable at which the operand's path starts,
// or is nil.
func V[T any](f *File, operand int, root any, value T) T {
	f.Read(operand, root, value)
	return value
}

// within calls f with the calling goroutine's current execution. Unlike hook, it does not look for that goroutine's
// writes, because its statement is not over.
func within(f func(*Recording, *goroutine, *Execution)) {
	inspect(active.Load(), func(r *Recording, c caller) {
		if g := r.goroutineOf(c); g != nil && len(g.frames) > 0 {
			if g.top().line.Execution() == nil { // the statement has been blocked for long
				r.ran(g)
			}
			f(r, g, g.top().line.Execution())
		}
	})
}

func (r *Recording) addValue(e *Execution, o *Operand, data any) *Value {
	if list := reflect.ValueOf(data); isShortList(list) && list.Len() > 0 {
		data = reflect.AppendSlice(reflect.Zero(list.Type()), list).Interface()
	}
	v, n := values.add()
	*v = Value{Operand: o, Ref: Ref{e.ID, n}, Data: data, previous: e.lastValue}
	e.lastValue = n
	if n > maxKept && n%(maxKept/4) == 0 {
		r.forget()
	}
	return v
}

// copyFrom notes that v is a copy of another value.
func (v *Value) copyFrom(source Ref) {
	v.source = source
	if source.Value() != nil {
		v.fields = source.Value().fields
	}
}

// Read is the part of V that is not generic.
func (f *File) Read(operand int, root, data any) {
	within(func(r *Recording, g *goroutine, e *Execution) {
		o := f.operands[operand]
		if e.Site != o.Site { // a goto has bypassed At
			e = r.reach(g, o.Site)
		}
		v := r.addValue(e, o, data)
		switch {
		case root != nil:
			l := r.locate(e, o, root)
			if l.value.Kind() == reflect.Slice && o.readsElements() {
				r.includeElements(&l)
			}
			v.source, v.index, v.Variable, v.fields = l.source, l.index, l.variable, r.fieldsAt(l)
			if s := v.source.Value(); o.Kind == Var && s != nil && differ(s.Data, data) {
				v.source = Ref{} // a library has written the variable since
			}
		case o.Kind == Literal:
			v.fields = fieldsOfLiteral(e, v)
			r.storeBehind(data, v)
		case o.Kind == receive:
			v.copyFrom(r.received(e.ValueOf(o.Children[0]), data))
		case o.Kind == Call:
			v.copyFrom(g.resultOf(e, o, 0))
			if target := e.argument(o.Name, 0); o.Name == "Decode" && target != nil {
				r.storeBehind(target.Data, v)
			}
		}
		if o.Parent != nil && o.Parent.Kind == Send && o.arg == 0 {
			channel := reflect.ValueOf(data).UnsafePointer()
			offers := r.offers[channel]
			r.offers[channel] = append(offers[max(0, len(offers)-maxOffers):], v.Ref)
		}
		if outcome, ok := data.(bool); ok && o.Parent == nil && e.isCondition {
			e.branch = 1
			if outcome {
				e.branch = 0
			}
		}
	})
}

// differ reports whether two values are different numbers, strings or booleans of the same type.
func differ(a, b any) bool {
	t := reflect.TypeOf(a)
	return t != nil && t == reflect.TypeOf(b) && (t.Kind() <= reflect.Uint64 || t.Kind() == reflect.String) && a != b
}

func fieldsOfLiteral(e *Execution, literal *Value) *[]Ref {
	s := reflect.Indirect(reflect.ValueOf(literal.Data))
	if s.Kind() != reflect.Struct {
		return nil
	}
	fields := slices.Repeat([]Ref{{ID: e.ID}}, s.NumField())
	for _, child := range literal.Children {
		if child.field != "" { // look the name up only once
			field, _ := s.Type().FieldByName(child.field)
			child.arg, child.field = field.Index[0], ""
		}
		if v := e.ValueOf(child); v != nil {
			fields[child.arg] = v.Ref
		}
	}
	return &fields
}

// Wrote is called after an assignment. root is as for V. The result is true, so that the call can be part of a
// condition.
func (f *File) Wrote(operand int, root any) bool {
	within(func(r *Recording, g *goroutine, e *Execution) {
		o := f.operands[operand]
		if e.Site != o.Site { // a loop's initialization is reported before each evaluation of its condition
			return
		}
		l := r.locate(e, o, root)
		v := r.addValue(e, o, copyOf(l.value))
		v.Variable = l.variable
		switch from := e.ValueOf(o.From); {
		case o.Kind == Update:
			v.source = l.source
		case from != nil && o.Kind == key && reflect.ValueOf(from.Data).Kind() == reflect.Chan:
			v.copyFrom(r.received(from, v.Data))
		case from != nil:
			v.copyFrom(from.Ref)
		case o.From == nil:
		case o.From.Kind == Call:
			v.copyFrom(g.resultOf(e, o.From, o.arg))
		case o.From.Kind == receive && o.arg == 0:
			v.copyFrom(r.received(e.channelOf(o.From), v.Data))
		}
		r.store(l.cell, v)
	})
	return true
}

// Next is called at the beginning of each iteration of a range loop.
func (f *File) Next(site int) {
	f.At(site)
	within(func(r *Recording, _ *goroutine, e *Execution) {
		previous := e.earlier(func(other *Execution) bool { return other.Site == e.Site })
		if over := previous.ValueOf(e.roots[0]); over != nil {
			v := r.addValue(e, over.Operand, over.Data)
			v.source, v.Variable = over.source, over.Variable
		}
	})
}

// Case is called at the beginning of a clause of a switch or a select.
func (f *File) Case(clause int) {
	within(func(_ *Recording, _ *goroutine, e *Execution) {
		if e.branch < 0 { // otherwise the previous clause has fallen through
			e.branch = int32(clause)
		}
	})
}

// Received is called after a receive operation whose value is discarded. The result is as for Wrote.
func (f *File) Received(operand int) bool {
	within(func(r *Recording, _ *goroutine, e *Execution) {
		r.received(e.channelOf(f.operands[operand]), unknown{})
	})
	return true
}

// channelOf returns the channel of a receive operation in e, or in the select that led to e.
func (e *Execution) channelOf(o *Operand) *Value {
	if e.Site != o.Site {
		e = e.inCall.Execution()
	}
	return e.ValueOf(o.Children[0])
}

// received returns the oldest send that can have put data into a channel, and forgets it.
func (r *Recording) received(channel *Value, data any) Ref {
	if channel == nil {
		return Ref{}
	}
	address := reflect.ValueOf(channel.Data).UnsafePointer()
	for i, offer := range r.offers[address] {
		e, to := offer.Execution(), offer.Value()
		if e == nil || to == nil || e.branch >= 0 && int(e.branch) != to.Parent.arg { // a select chose another clause
			continue
		}
		source := Ref{ID: e.ID}
		if sent := e.ValueOf(to.Parent.Children[1]); sent != nil {
			source = sent.Ref
			if data != (unknown{}) && !reflect.DeepEqual(sent.Data, data) {
				continue
			}
		}
		r.offers[address] = slices.Delete(r.offers[address], i, i+1)
		return source
	}
	return Ref{}
}

// argument returns the value of an argument in e's last call of a function, or nil.
func (e *Execution) argument(function string, i int) *Value {
	return e.find(func(o *Operand) bool {
		return o.arg == i && o.Parent != nil && o.Parent.Kind == Call && o.Parent.Name == function &&
			(function == "Decode" || e.ValueOf(o.Parent) == nil)
	})
}

// resultOf returns a result of a call in e that has just returned, if it called the student's code.
func (g *goroutine) resultOf(e *Execution, call *Operand, i int) Ref {
	last := g.returned.Execution()
	if last == nil || last.CalledBy != e.ID || last.Name() != call.Name && last.Func != e.Func {
		return Ref{}
	}
	if g.returnedTo != nil && g.returnedTo != call {
		return Ref{}
	}
	g.returnedTo = call
	if last.Result(i) != nil {
		return last.Result(i).Ref
	}
	return Ref{ID: last.ID}
}

// bind records the parameters of the function whose head is e.
func (r *Recording) bind(g *goroutine, e *Execution, params []any) {
	caller, name := e.CalledBy.Execution(), e.Name()
	if caller != nil && caller.Func == e.Func {
		name = "?" // a function literal
	}
	for i, pointer := range params {
		variable := reflect.ValueOf(pointer).Elem()
		v := r.addValue(e, e.roots[i], variable.Interface())
		r.store(cellOf(variable), v)
		if g.request.ID != 0 && len(g.frames) == 1 {
			r.storeBehind(v.Data, v)
			if v.arg == 0 {
				v.copyFrom(g.request)
			}
		} else if argument := caller.argument(name, v.arg); argument != nil {
			v.copyFrom(argument.Ref)
		} else {
			v.source.ID = e.CalledBy
		}
	}
}

// An rpc is a call in flight.
type rpc struct {
	request, reply Ref
	handler        *goroutine // set while the handler runs
}

// message is the operand of a request or a reply as the network sees it.
var message = &Operand{Site: &Site{}}

// RPC links the fields of a request or a reply to the lines that set them on the other side. It must be called on the
// goroutine that causes the event.
func RPC(event labrpc.Event) {
	hook(func(r *Recording, g *goroutine) {
		c, e := r.calls[event.Call], g.top().line.Execution()
		switch event.Step {
		case labrpc.Sent:
			c.request = r.addMessage(g, e, event.Args, e.argument("Call", 1))
			g.step.addToServer()
		case labrpc.Delivered:
			g.request, c.handler = c.request, g
		case labrpc.Handled:
			c.reply, c.handler = r.addMessage(g, g.returned.Execution(), event.Reply, nil), nil
		case labrpc.Replied:
			if target := e.argument("Call", 2); target != nil {
				v := r.addValue(e, message, unknown{})
				v.copyFrom(c.reply)
				r.storeBehind(target.Data, v)
			}
			fallthrough
		default:
			delete(r.calls, event.Call)
			return
		}
		r.calls[event.Call] = c
	})
}

// Reply returns the reply that the call in e has received, as its handler left it, or nil.
func (e *Execution) Reply() *Value {
	if received := e.ValueOf(message); received != nil {
		return received.source.Value()
	}
	return nil
}

// addMessage records the struct that g passes to the network. argument is the same struct as an operand, or nil.
func (r *Recording) addMessage(g *goroutine, e *Execution, data any, argument *Value) Ref {
	g.message = Ref{}
	if e == nil {
		return Ref{}
	}
	l := location{value: reflect.ValueOf(data)}
	if argument != nil {
		l.source = argument.Ref
	}
	r.dereference(&l)
	v := r.addValue(e, message, copyOf(l.value))
	v.fields, g.message = r.fieldsAt(l), v.Ref
	return v.Ref
}

// OldestHandler returns the current line of the Raft's RPC handler that has made no progress for the longest time. Its
// Stack is nil if no handler is running.
func (r *Recording) OldestHandler() (oldest Line) {
	for _, c := range r.calls {
		if g := c.handler; g != nil && len(g.frames) > 0 && (oldest.Stack == nil || g.top().line < oldest.ID) {
			if o := g.top().owner; o != nil && o.isRaft && !o.replaced {
				oldest = g.line(g.step)
			}
		}
	}
	return oldest
}
