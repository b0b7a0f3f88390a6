package tester

import (
	"errors"
	"fmt"
	"reflect"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
)

// A MakeFunc starts a Raft server. It has the signature that Make has had since 2025.
type MakeFunc func(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan raftapi.ApplyMsg) raftapi.Raft

// A Form is a student's Make function of any year, adapted to MakeFunc, together with the features that the Raft
// supports.
type Form struct {
	// Make starts a server. It returns the student's Raft or an adapter for it: labrpc.MakeService
	// accepts both, and Inner returns the student's Raft. It returns nil if the student's Make
	// returned a nil interface.
	Make MakeFunc
	// Snapshots reports whether the Raft can run the tests of part D. If not, Lacks names what is missing: the method
	// Snapshot, or the snapshot fields that ApplyMsg has had since 2021.
	Snapshots bool
	Lacks     string
	// Old reports whether ApplyMsg has the fields that it had until 2020. In the tests of those years, a service kept
	// its state when the server crashed, and a Persister returned nil if nothing was saved.
	Old bool
	// Kills reports whether the Raft has Kill. If it does not, its goroutines never end.
	Kills bool
}

// ErrNotMake means that a value is not a Make of any known form.
var ErrNotMake = errors.New("not a Make of the course")

// Adapt accepts a student's function Make:
//
//	func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft
//
// The Persister must be this package's Persister or an alias of it. ApplyMsg is raftapi.ApplyMsg or a type of the
// student's with the fields Command and CommandIndex (or Index); its other fields are matched by name. The result is
// any type with at least Start and GetState. A variadic parameter after these four is left empty. As in a direct call,
// parameter types may differ if the course's values are assignable to them.
//
// An error wraps ErrNotMake. It says what is wrong and how to correct it.
func Adapt(mk any) (Form, error) {
	switch mk := mk.(type) {
	case MakeFunc:
		return direct(mk)
	case func([]*labrpc.ClientEnd, int, *Persister, chan raftapi.ApplyMsg) raftapi.Raft:
		return direct(mk)
	}
	fn := reflect.ValueOf(mk)
	if fn.Kind() != reflect.Func || fn.IsNil() {
		return Form{}, fmt.Errorf("%w: a %T, not a function", ErrNotMake, mk)
	}
	t := fn.Type()
	if err := checkMake(t); err != nil {
		return Form{}, fmt.Errorf("%w: %w", ErrNotMake, err)
	}
	msg, err := adaptMsg(t.In(3).Elem())
	if err != nil {
		return Form{}, fmt.Errorf("%w: %w", ErrNotMake, err)
	}
	chanType := t.In(3)
	out := t.Out(0)
	lacks := msg.lacks
	if !has[func(int, []byte)](out, "Snapshot") {
		lacks = "Snapshot"
	}
	return Form{
		Snapshots: lacks == "", Lacks: lacks, Old: msg.old,
		// An interface type does not show all methods of the value, so assume that it has Kill.
		Kills: has[func()](out, "Kill") || out.Kind() == reflect.Interface,
		Make: func(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan raftapi.ApplyMsg) raftapi.Raft {
			persister.nilIfEmpty = msg.old
			killed := make(chan struct{})
			ch := msg.channel(applyCh, killed).Convert(chanType)
			saved, _ := persister.As(fn.Type().In(2))
			args := []reflect.Value{reflect.ValueOf(peers), reflect.ValueOf(me), saved, ch}
			made := fn.Call(args)[0].Interface()
			if made == nil {
				return nil
			}
			return adaptRaft(made, persister, killed)
		},
	}, nil
}

func direct(mk MakeFunc) (Form, error) {
	if mk == nil {
		return Form{}, fmt.Errorf("%w: nil", ErrNotMake)
	}
	return Form{Make: mk, Snapshots: true, Kills: true}, nil
}

// checkMake returns an error if a function's type is wrong. It does not check ApplyMsg.
func checkMake(t reflect.Type) error {
	in := t.NumIn()
	if t.IsVariadic() {
		in--
	}
	if in != 4 || t.NumOut() != 1 {
		return fmt.Errorf("%v: want func(peers []*labrpc.ClientEnd, me int, "+
			"persister *Persister, applyCh chan ApplyMsg) *Raft", t)
	}
	if !reflect.TypeFor[[]*labrpc.ClientEnd]().AssignableTo(t.In(0)) {
		return fmt.Errorf("its peers are %v: import %q instead of the course's labrpc",
			t.In(0), "tabraft/raft/lab/labrpc")
	}
	if !reflect.TypeFor[int]().AssignableTo(t.In(1)) {
		return fmt.Errorf("me is a %v, want int", t.In(1))
	}
	if _, ok := new(Persister).As(t.In(2)); !ok {
		return fmt.Errorf("its persister is a %v: replace the course's persister.go by one with "+
			"`type Persister = tester.Persister` (import %q)", t.In(2), "tabraft/raft/lab/tester")
	}
	if ch := t.In(3); ch.Kind() != reflect.Chan || ch.ChanDir()&reflect.SendDir == 0 {
		return fmt.Errorf("applyCh is a %v, want chan ApplyMsg", ch)
	}
	if !has[startFunc](t.Out(0), "Start") || !has[stateFunc](t.Out(0), "GetState") {
		return fmt.Errorf("its result, a %v, lacks Start(command any) (int, int, bool) or GetState() (int, bool)",
			t.Out(0))
	}
	return nil
}

// Inner returns the student's own Raft, without an adapter.
func Inner(rf raftapi.Raft) any {
	if a, ok := rf.(*adapted); ok {
		return a.raft
	}
	return rf
}
