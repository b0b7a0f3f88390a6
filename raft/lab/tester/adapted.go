package tester

import (
	"reflect"
	"sync"

	"tabraft/raft/lab/raftapi"
)

type (
	startFunc = func(command any) (index int, term int, isLeader bool)
	stateFunc = func() (term int, isLeader bool)
)

// An adapted value wraps a student's Raft of any year so that it implements raftapi.Raft. The function field for an
// optional method is nil if the Raft lacks that method.
type adapted struct {
	raft         any
	start        startFunc
	state        stateFunc
	snapshot     func(index int, snapshot []byte)
	persistBytes func() int
	install      func(term, index int, snapshot []byte) bool
	killRaft     func()

	persister *Persister
	killed    chan struct{} // closed by Kill
	killOnce  sync.Once
}

var (
	_ raftapi.Raft          = (*adapted)(nil)
	_ raftapi.Killer        = (*adapted)(nil)
	_ raftapi.CondInstaller = (*adapted)(nil)
)

func adaptRaft(raft any, persister *Persister, killed chan struct{}) *adapted {
	a := &adapted{raft: raft, persister: persister, killed: killed}
	a.start, a.state = method[startFunc](raft, "Start"), method[stateFunc](raft, "GetState")
	a.snapshot, a.persistBytes = method[func(int, []byte)](raft, "Snapshot"), method[func() int](raft, "PersistBytes")
	a.install = method[func(int, int, []byte) bool](raft, "CondInstallSnapshot")
	a.killRaft = method[func()](raft, "Kill")
	return a
}

// has reports whether type t has a method with the given name that can be called like a function of type F: F's
// arguments must be assignable to the method's parameters, and the method's results to F's. If F has no results, the
// method's results are ignored.
func has[F any](t reflect.Type, name string) bool { return hasAs(t, name, reflect.TypeFor[F]()) }

func hasAs(t reflect.Type, name string, want reflect.Type) bool {
	m, ok := t.MethodByName(name)
	if !ok {
		return false
	}
	receiver := 1
	if t.Kind() == reflect.Interface {
		receiver = 0
	}
	if m.Type.IsVariadic() || m.Type.NumIn() != want.NumIn()+receiver ||
		want.NumOut() > 0 && m.Type.NumOut() != want.NumOut() {
		return false
	}
	for i := range want.NumIn() {
		ok = ok && want.In(i).AssignableTo(m.Type.In(i+receiver))
	}
	for i := range want.NumOut() {
		ok = ok && m.Type.Out(i).AssignableTo(want.Out(i))
	}
	return ok
}

// method returns the named method of a value as a function of type F, or nil if there is no compatible method.
func method[F any](of any, name string) F {
	f, _ := methodAs(of, name, reflect.TypeFor[F]()).(F)
	return f
}

func methodAs(of any, name string, want reflect.Type) any {
	if !hasAs(reflect.TypeOf(of), name, want) {
		return nil
	}
	m := reflect.ValueOf(of).MethodByName(name)
	if m.CanConvert(want) {
		return m.Convert(want).Interface()
	}
	call := func(args []reflect.Value) []reflect.Value { return m.Call(args)[:want.NumOut()] }
	return reflect.MakeFunc(want, call).Interface()
}

// Unwrap lets labrpc.MakeService find the student's RPC methods.
func (a *adapted) Unwrap() any { return a.raft }

func (a *adapted) Start(command any) (index int, term int, isLeader bool) { return a.start(command) }
func (a *adapted) GetState() (term int, isLeader bool)                    { return a.state() }

func (a *adapted) Snapshot(index int, snapshot []byte) {
	if a.snapshot != nil {
		a.snapshot(index, snapshot)
	}
}

func (a *adapted) PersistBytes() int {
	if a.persistBytes == nil {
		return a.persister.RaftStateSize()
	}
	return a.persistBytes()
}

func (a *adapted) Kill() {
	a.killOnce.Do(func() { close(a.killed) })
	if a.killRaft != nil {
		a.killRaft()
	}
}

func (a *adapted) CondInstallSnapshot(term, index int, snapshot []byte) bool {
	return a.install == nil || a.install(term, index, snapshot)
}
