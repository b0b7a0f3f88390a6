package record

import (
	"iter"
	"reflect"
	"slices"
	"time"
)

const (
	// maxKept is the number of executions that a recording keeps, and also the number of values. Each takes 64 bytes.
	maxKept = 1 << 18
	// maxLookBack limits a search through the earlier statements of a call.
	maxLookBack = 2000
	chunkSize   = 1 << 12
)

// A ring keeps the last maxKept items, which are numbered from 1. It reuses their memory, because a replay must not
// need the garbage collector.
type ring[T any] struct {
	chunks [maxKept / chunkSize]*[chunkSize]T
	last   int32
}

func (r *ring[T]) add() (*T, int32) {
	r.last++
	if chunk := &r.chunks[r.last%maxKept/chunkSize]; *chunk == nil {
		*chunk = new([chunkSize]T)
	}
	return r.at(r.last), r.last
}

func (r *ring[T]) at(n int32) *T {
	if n <= 0 || n <= r.last-maxKept {
		return nil
	}
	return &r.chunks[n%maxKept/chunkSize][n%chunkSize]
}

// A process makes one recording at a time, whose lock guards these rings.
var (
	executions ring[Execution]
	values     ring[Value]
)

// An ID numbers the executions in the order in which they began. 0 means none.
type ID int32

// Execution returns the execution, or nil if it is no longer kept.
func (id ID) Execution() *Execution { return executions.at(int32(id)) }

// An Execution is a Line with its details.
type Execution struct {
	Line
	At  time.Duration
	Seq int
	// CalledBy is the call, go statement or RPC that led to this line's function.
	CalledBy ID

	inCall, inStep ID    // the previous execution in the same call, and in the same step
	lastValue      int32 // the head of a list that Value.previous links
	branch         int32 // the branch that a condition or a select took, or -1
}

// A Ref identifies a value or, if there is none, the statement that stands for it, such as "return false".
type Ref struct {
	ID
	value int32
}

// Value returns the value, or nil.
func (r Ref) Value() *Value { return values.at(r.value) }

// A Value is what an operand evaluated to, or was assigned, in one execution.
type Value struct {
	*Operand
	Ref  Ref
	Data any // a shallow copy, unless isShortList
	// Variable is the server's variable of which the operand is a part, or nil.
	Variable *Variable

	// source is the write that a read saw, the right side of a write, or the result that a call returned.
	source   Ref
	fields   *[]Ref // the sources of a struct's fields
	previous int32
	index    int32 // if source wrote a whole slice: 1 + the index that was read
}

// Executions yields the kept executions up to a sequence number, the latest first.
func Executions(until int) iter.Seq[*Execution] {
	return func(yield func(*Execution) bool) {
		for id := ID(executions.last); id.Execution() != nil; id-- {
			if e := id.Execution(); e.Seq <= until && !yield(e) {
				return
			}
		}
	}
}

// Executions returns the step's executions that are still kept, in order.
func (s *Step) Executions() (all []*Execution) {
	for e := s.Last.Execution(); e != nil; e = e.inStep.Execution() {
		all = append(all, e)
	}
	slices.Reverse(all)
	return all
}

// Values returns the execution's values in the order of their evaluation. e may be nil.
func (e *Execution) Values() (all []*Value) {
	if e == nil {
		return nil
	}
	for v := values.at(e.lastValue); v != nil; v = values.at(v.previous) {
		all = append(all, v)
	}
	slices.Reverse(all)
	return all
}

// IsComplete reports whether all values of e and of the later executions are still kept.
func (e *Execution) IsComplete() bool {
	oldest := values.at(values.last - maxKept + 1)
	return oldest == nil || oldest.Ref.ID < e.ID
}

// find returns the last value whose operand matches, or nil. e may be nil.
func (e *Execution) find(matches func(*Operand) bool) *Value {
	if e == nil {
		return nil
	}
	v := values.at(e.lastValue)
	for v != nil && !matches(v.Operand) {
		v = values.at(v.previous)
	}
	return v
}

// ValueOf returns the value of an operand, or nil if it is a constant or was not evaluated.
func (e *Execution) ValueOf(o *Operand) *Value {
	return e.find(func(other *Operand) bool { return other == o })
}

// Result returns the value of a condition (i is 0), or the i'th value of a return statement. It may be nil.
func (e *Execution) Result(i int) *Value {
	if i >= len(e.roots) {
		return nil
	}
	return e.ValueOf(e.roots[i])
}

// earlier returns the last matching execution before e in the same call, or nil.
func (e *Execution) earlier(matches func(*Execution) bool) *Execution {
	for range maxLookBack {
		e = e.inCall.Execution()
		if e == nil || matches(e) {
			return e
		}
	}
	return nil
}

// LocalGuard returns the last condition in the same call whose other outcome would have skipped e, or nil.
func (e *Execution) LocalGuard() *Execution {
	return e.earlier(func(c *Execution) bool {
		for other := range c.branches {
			if c.IsDecision() && (Decision{c.Site, other}).Skips(e.Site) && !c.Decision().Skips(e.Site) {
				return true
			}
		}
		return false
	})
}

// Guard is like LocalGuard, but continues in the callers on the same server. e may be nil.
func (e *Execution) Guard() *Execution {
	for call := e; call != nil && call.Step.Server == e.Step.Server; call = call.CalledBy.Execution() {
		if guard := call.LocalGuard(); guard != nil {
			return guard
		}
	}
	return nil
}

// IsDecision reports whether e is a condition or a switch whose outcome is known.
func (e *Execution) IsDecision() bool { return len(e.branches) > 0 && e.Result(0) != nil }

// Decision returns the outcome of an execution for which IsDecision is true.
func (e *Execution) Decision() Decision { return Decision{e.Site, int(e.branch)} }

// Parts returns the values of the outermost recorded expressions within v's operand.
func (v *Value) Parts() []*Value { return v.Ref.Execution().within(v.Operand) }

func (e *Execution) within(o *Operand) (all []*Value) {
	for _, child := range o.Children {
		if v := e.ValueOf(child); v != nil {
			all = append(all, v)
		} else {
			all = append(all, e.within(child)...)
		}
	}
	return all
}

// Inputs returns the values from which v was copied or computed.
func (v *Value) Inputs() (all []*Value) {
	if source := v.Source().Value(); source != nil {
		all = append(all, source)
	}
	switch e := v.Ref.Execution(); {
	case !v.IsWrite():
		return append(all, v.Parts()...)
	case v.From == nil:
	case e.ValueOf(v.From) == nil:
		return append(all, e.within(v.From)...)
	case v.Kind == Update:
		return append(all, e.ValueOf(v.From))
	}
	return all
}

// Source returns the write that a read saw, the right side of a write, or the result that a call returned. For an
// element of a slice, it passes over the appends and truncations that kept the element.
func (v *Value) Source() Ref {
	source := v.source
	for v.index > 0 && source.Value() != nil {
		kept := source.Value().source.Value()
		if kept != nil && kept.Kind == Call && kept.Name == "append" && len(kept.Children) > 0 {
			kept = kept.Ref.Execution().ValueOf(kept.Children[0])
		}
		if kept == nil || kept.Kind != Var && kept.Kind != prefix || lenOf(reflect.ValueOf(kept.Data)) < int(v.index) {
			break
		}
		source = kept.source
	}
	return source
}

// Origin is like Source, but passes over the heads of functions, and over getters that only return a variable.
func (v *Value) Origin() Ref {
	origin := v.Source()
	for s := origin.Value(); s != nil && s.source.ID != 0; s = origin.Value() {
		if s.Kind != Param && !(s.Site.InGetter && s.Kind == Var && s.Parent == nil && len(s.Children) == 0) {
			break
		}
		origin = s.Source()
	}
	return origin
}

// Field returns the source of a struct's field. v may be nil.
func (v *Value) Field(name string) Ref {
	if v == nil || v.fields == nil {
		return Ref{}
	}
	if s := reflect.Indirect(reflect.ValueOf(v.Data)); s.Kind() == reflect.Struct && s.NumField() == len(*v.fields) {
		if field, ok := s.Type().FieldByName(name); ok {
			return (*v.fields)[field.Index[0]]
		}
	}
	return Ref{}
}
