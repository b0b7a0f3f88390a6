package gapcases

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing/synctest"

	"tabraft/raft/lab/tester"
)

// nobody is the votedFor of a server that has not voted.
const nobody = -1

// The values of role.
const (
	follower = iota
	candidate
	leader
)

// A state has the variables of a student's Raft, by the names that they have in its code. Each entry of a log
// is its term. As in the code, the first one is not an entry: it has the term before the log.
type state struct {
	role, currentTerm, votedFor int
	log                         []int
	snapshotIndex               int
	commitIndex, lastApplied    int
	matchIndex                  []int

	// of is the number of servers, if it is not 3. This server is the last one.
	of int
}

// A program is the student's code.
type program struct{ make any }

// functions has the functions that the student's packages offer. It is no map, since a map uses chance, and that would
// change the runs of all tests.
var functions []function

type function struct {
	name  string
	value any
}

// Offer is called by the file that the lab adds to a student's package: see File. method has the receiver as its
// first argument.
func Offer(name string, method any) { functions = append(functions, function{name, method}) }

// A server is one of the student's servers.
type server struct {
	*sync.Mutex
	value     reflect.Value // a pointer to the student's struct
	persister *tester.Persister
}

// start calls the student's Make.
func (p *program) start(of int, persister *tester.Persister) server {
	mk := reflect.ValueOf(p.make)
	if t := mk.Type(); t.NumIn() != 4 || t.In(2) != reflect.TypeFor[*tester.Persister]() ||
		t.In(3).Kind() != reflect.Chan {
		panic(Missing("Make"))
	}
	const room = 64 // for all that a row applies
	made := mk.Call([]reflect.Value{reflect.ValueOf(ends(of, silent)), reflect.ValueOf(of - 1), reflect.ValueOf(persister),
		reflect.MakeChan(mk.Type().In(3), room)})[0]
	return serverOf(made, persister)
}

// serverOf returns a server of the student's, which can also be one of a service.
func serverOf(made reflect.Value, persister *tester.Persister) server {
	if made.Kind() == reflect.Interface {
		made = made.Elem()
	}
	if made.Kind() != reflect.Pointer || made.Elem().Kind() != reflect.Struct {
		panic(Missing("a server"))
	}
	s := server{value: made, persister: persister}
	s.Mutex = variable[sync.Mutex](s, "mu")
	return s
}

// variable returns a variable of a server, which must have this type.
func variable[T any](s server, name string) *T {
	v, ok := s.variable(name).Addr().Interface().(*T)
	if !ok {
		panic(Missing(name))
	}
	return v
}

// server starts a server that has a state.
func (p *program) server(has state) server {
	if has.of == 0 {
		has.of = 3
	}
	s := p.start(has.of, tester.MakePersister())
	s.become(has)
	return s
}

// become gives a server a state.
func (s server) become(has state) {
	s.Lock()
	defer s.Unlock()
	// What is in a snapshot is committed, and was applied.
	has.commitIndex = max(has.commitIndex, has.snapshotIndex)
	has.lastApplied = has.commitIndex
	for i := range reflect.TypeFor[state]().NumField() {
		if name := reflect.TypeFor[state]().Field(i).Name; name != "of" {
			put(s.variable(name), reflect.ValueOf(has).Field(i))
		}
	}
}

// end kills the server, and holds its lock until its goroutines know that.
func (s server) end() {
	if killer, ok := s.value.Interface().(interface{ Kill() }); ok {
		go killer.Kill()
		synctest.Wait()
	}
}

// variable returns a variable of the student's Raft, which can be set.
func (s server) variable(name string) reflect.Value {
	v := s.value.Elem().FieldByName(name)
	if !v.IsValid() {
		panic(Missing(name))
	}
	return reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem()
}

func (s server) number(name string) int { return int(s.variable(name).Int()) }

// function returns a function of the student's with this receiver. It must have n more arguments.
func (s server) function(name string, n int) reflect.Value {
	for _, f := range functions {
		if v := reflect.ValueOf(f.value); f.name == name && v.Type().NumIn() == n+1 && v.Type().In(0) == s.value.Type() {
			return v
		}
	}
	panic(Missing(name))
}

// call calls a function, with numbers and lists of terms as its arguments.
func (s server) call(name string, args ...any) []reflect.Value {
	f := s.function(name, len(args))
	all := []reflect.Value{s.value}
	for i, arg := range args {
		v := reflect.New(f.Type().In(i + 1)).Elem()
		put(v, reflect.ValueOf(arg))
		all = append(all, v)
	}
	return f.Call(all)
}

// locked calls a function whose caller holds the lock. Then it says what has become of the server.
func (s server) locked(name string, args []any, says func(result []reflect.Value) string) string {
	s.Lock()
	text := says(s.call(name, args...))
	s.end()
	s.Unlock()
	return text
}

// request calls a method for an RPC, and returns the reply. The arguments are a struct of ours, with the paper's
// names.
func (s server) request(name string, args any) reflect.Value {
	f := s.function(name, 2)
	in, out := f.Type().In(1), f.Type().In(2)
	if in.Kind() != reflect.Pointer || out.Kind() != reflect.Pointer {
		panic(Missing(name))
	}
	request, reply := reflect.New(in.Elem()), reflect.New(out.Elem())
	fill(request.Elem(), args)
	f.Call([]reflect.Value{s.value, request, reply})
	return reply.Elem()
}

// fill sets the fields of a student's struct to those of ours.
func fill(to reflect.Value, from any) {
	given := reflect.ValueOf(from)
	for i := range given.NumField() {
		put(field(to, given.Type().Field(i).Name), given.Field(i))
	}
}

// field returns a field of a student's struct.
func field(of reflect.Value, name string) reflect.Value {
	v := of.FieldByName(name)
	if !v.IsValid() {
		panic(Missing(name))
	}
	return v
}

// put sets a variable of the student's to a value of ours. A list of terms becomes a log.
func put(to, from reflect.Value) {
	switch {
	case from.Kind() == reflect.Slice && to.Kind() == reflect.Slice:
		if from.IsNil() {
			return
		}
		to.Set(reflect.MakeSlice(to.Type(), from.Len(), from.Len()))
		for i := range from.Len() {
			put(to.Index(i), from.Index(i))
		}
	case from.CanInt() && to.CanInt():
		to.SetInt(from.Int())
	case from.CanInt() && to.Kind() == reflect.Struct:
		put(field(to, "Term"), from)
	case from.Kind() == reflect.String && to.Kind() == reflect.String:
		to.SetString(from.String())
	default:
		panic(Missing(to.Type().String()))
	}
}

// terms returns the entries of the student's log as text: the term of each.
func (s server) terms() string {
	log := s.variable("log")
	var all []int
	for i := range log.Len() {
		all = append(all, int(field(log.Index(i), "Term").Int()))
	}
	return terms(all)
}

func terms(log []int) string {
	if len(log) < 2 {
		return "empty"
	}
	return strings.Trim(fmt.Sprint(log[1:]), "[]")
}
