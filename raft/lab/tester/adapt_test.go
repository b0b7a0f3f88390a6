package tester

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/testkit/must"
)

// Raft has the methods that are common to all years. Start applies its command immediately.
type Raft struct {
	index int
	send  func(command any, index int)
}

func (rf *Raft) Start(command any) (int, int, bool) {
	rf.index++
	go rf.send(command, rf.index)
	return rf.index, 1, true
}

func (rf *Raft) GetState() (int, bool)          { return 1, true }
func (rf *Raft) RequestVote(args, reply *int)   {}
func (rf *Raft) AppendEntries(args, reply *int) {}

type with2021 struct {
	Raft
	killed bool
}

func (rf *with2021) Kill()                                              { rf.killed = true }
func (rf *with2021) Snapshot(index int, snapshot []byte)                { rf.index = index }
func (rf *with2021) CondInstallSnapshot(term, index int, _ []byte) bool { return index > rf.index }

type with2025 struct{ with2021 }

func (rf *with2025) PersistBytes() int { return 77 }

type (
	msg2016 struct {
		Index       int
		Command     any
		UseSnapshot bool
		Snapshot    []byte
	}
	msg2020 struct {
		CommandValid bool
		Command      any
		CommandIndex int
	}
	// msg2023 differs from raftapi.ApplyMsg only in its name.
	msg2023 struct {
		CommandValid  bool
		Command       any
		CommandIndex  int
		SnapshotValid bool
		Snapshot      []byte
		SnapshotTerm  int
		SnapshotIndex int
	}
	// msgOwn has an additional field, and a different field order.
	msgOwn struct {
		CommandTerm   int
		CommandIndex  int
		Command       any
		CommandValid  bool
		SnapshotIndex int
		Snapshot      []byte
		SnapshotValid bool
	}
	// msgPlain has custom snapshot fields, as students defined them in 2020.
	msgPlain struct {
		CommandValid bool
		Command      any
		CommandIndex int
		Snapshot     map[string]string
	}
)

func make2016(_ []*labrpc.ClientEnd, _ int, _ *Persister, ch chan msg2016) *Raft {
	return &Raft{send: func(c any, i int) { ch <- msg2016{Index: i, Command: c} }}
}

func make2020(_ []*labrpc.ClientEnd, _ int, _ *Persister, ch chan msg2020) *Raft {
	return &Raft{send: func(c any, i int) { ch <- msg2020{true, c, i} }}
}

func make2023(_ []*labrpc.ClientEnd, _ int, _ *Persister, ch chan msg2023) *with2021 {
	return &with2021{Raft: Raft{send: func(c any, i int) { ch <- msg2023{CommandValid: true, Command: c, CommandIndex: i} }}}
}

func makeOwn(_ []*labrpc.ClientEnd, _ int, _ *Persister, ch chan<- msgOwn) *with2021 {
	return &with2021{Raft: Raft{send: func(c any, i int) { ch <- msgOwn{CommandTerm: 9, CommandIndex: i, Command: c, CommandValid: true} }}}
}

func makePlain(_ []*labrpc.ClientEnd, _ int, _ *Persister, ch chan msgPlain) *with2021 {
	return &with2021{Raft: Raft{send: func(c any, i int) { ch <- msgPlain{CommandValid: true, Command: c, CommandIndex: i} }}}
}

func makeOption(peers []*labrpc.ClientEnd, me int, p *Persister, ch chan msg2023, options ...string) *with2021 {
	if len(options) > 0 {
		panic(options)
	}
	return make2023(peers, me, p, ch)
}

func make2025(_ []*labrpc.ClientEnd, _ int, _ *Persister, ch chan raftapi.ApplyMsg) raftapi.Raft {
	return &with2025{with2021{Raft: Raft{send: func(c any, i int) {
		ch <- raftapi.ApplyMsg{CommandValid: true, Command: c, CommandIndex: i}
	}}}}
}

// The type named is a Raft that declares its own names for the course's types. Those names follow it.
type (
	named struct{ rf *with2021 }

	anything  interface{}
	state     []byte
	yes       bool
	storage   interface{ ReadRaftState() []byte }
	neighbors []*labrpc.ClientEnd
	msgNamed  struct {
		CommandValid  yes
		Command       anything
		CommandIndex  int
		SnapshotValid yes
		Snapshot      state
		SnapshotTerm  int
		SnapshotIndex int
	}
	channel chan msgNamed
)

func (n *named) Start(command anything) (int, int, bool) { return n.rf.Start(command) }
func (n *named) GetState() (int, bool)                   { return n.rf.GetState() }
func (n *named) Snapshot(index int, snapshot state)      { n.rf.Snapshot(index, snapshot) }
func (n *named) RequestVote(args, reply *int)            {}
func (n *named) AppendEntries(args, reply *int)          {}
func (n *named) Kill() error                             { n.rf.Kill(); return nil }

func (n *named) CondInstallSnapshot(term, index int, snapshot state) bool {
	return n.rf.CondInstallSnapshot(term, index, snapshot)
}

func makeNamed(_ neighbors, _ int, _ storage, ch channel) *named {
	return &named{&with2021{Raft: Raft{send: func(c any, i int) {
		ch <- msgNamed{CommandValid: true, Command: c, CommandIndex: i}
	}}}}
}

func TestAdapt(t *testing.T) {
	for _, c := range []struct {
		name  string
		mk    any
		lacks string
		kills bool
		bytes int
	}{
		{"2016", make2016, "Snapshot", false, 3},
		{"2020", make2020, "Snapshot", false, 3},
		{"its own snapshots", makePlain, "SnapshotValid, Snapshot, SnapshotIndex in its ApplyMsg", true, 3},
		{"2023", make2023, "", true, 3},
		{"own", makeOwn, "", true, 3},
		{"with an option", makeOption, "", true, 3},
		{"types that can be assigned", makeNamed, "", true, 3},
		{"2025", make2025, "", true, 77},
		{"MakeFunc", MakeFunc(make2025), "", true, 77},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				form, err := Adapt(c.mk)
				must.Succeed(t, err)
				if form.Lacks != c.lacks || form.Kills != c.kills {
					t.Errorf("Lacks %q, Kills %v", form.Lacks, form.Kills)
				}
				ps := MakePersister()
				ps.SaveRaftState([]byte("abc"))
				ch := make(chan raftapi.ApplyMsg)
				rf := form.Make(nil, 0, ps, ch)
				for i := 1; i <= 3; i++ {
					rf.Start(fmt.Sprint(i))
					msg := <-ch
					if !msg.CommandValid || msg.Command != fmt.Sprint(i) || msg.CommandIndex != i || msg.SnapshotValid {
						t.Errorf("received %+v, want command %d", msg, i)
					}
				}
				if n := rf.PersistBytes(); n != c.bytes {
					t.Errorf("PersistBytes is %d, want %d", n, c.bytes)
				}
				rf.Snapshot(7, nil)
				if cond := rf.(raftapi.CondInstaller); cond.CondInstallSnapshot(1, 5, nil) == c.kills {
					t.Error("CondInstallSnapshot does not reach the Raft")
				}
				if got := strings.Join(labrpc.MakeService(rf).Methods(), " "); got != "AppendEntries RequestVote" {
					t.Errorf("RPC methods %q", got)
				}
				killer := rf.(raftapi.Killer)
				killer.Kill()
				killer.Kill()
				if inner, ok := Inner(rf).(*with2021); ok && !inner.killed {
					t.Error("Kill does not reach the Raft")
				}
				time.Sleep(DrainTime + time.Millisecond)
				// synctest fails the test if a goroutine has leaked.
			})
		})
	}
}

// If a Raft's message type differs from raftapi.ApplyMsg only in its name, the adapted channel must not buffer a
// message.
func TestAdaptedChannelHasNoBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		form, _ := Adapt(make2023)
		ch := make(chan raftapi.ApplyMsg)
		rf := form.Make(nil, 0, MakePersister(), ch)
		sent := false
		send := Inner(rf).(*with2021).send
		go func() { send("x", 1); sent = true }()
		synctest.Wait()
		if sent {
			t.Error("a message was taken that the tester has not received")
		}
		<-ch
		synctest.Wait()
		if !sent {
			t.Error("the message was received but not sent")
		}
	})
}

// In 2016 a Raft could send a snapshot on applyCh in its own format. The tests ignore such a message.
func TestOldSnapshotMessageIsNoCommand(t *testing.T) {
	f, err := adaptMsg(reflect.TypeFor[msg2016]())
	must.Succeed(t, err)
	if msg := f.convert(reflect.ValueOf(msg2016{UseSnapshot: true, Snapshot: []byte("a")})); msg.CommandValid || msg.SnapshotValid {
		t.Errorf("%+v", msg)
	}
}

// Until 2020, an empty Persister returned nil, and Rafts from those years rely on that.
func TestNothingSavedIsNilUntil2020(t *testing.T) {
	for _, c := range []struct {
		mk  any
		old bool
	}{{make2016, true}, {make2020, true}, {makePlain, true}, {make2023, false}, {makeOwn, false}, {make2025, false}} {
		form, err := Adapt(c.mk)
		must.Succeed(t, err)
		ps := MakePersister()
		rf := form.Make(nil, 0, ps, make(chan raftapi.ApplyMsg))
		rf.(raftapi.Killer).Kill()
		if form.Old != c.old || (ps.ReadRaftState() == nil) != c.old || (ps.ReadSnapshot() == nil) != c.old {
			t.Errorf("%T: Old is %v; nothing saved is %v", c.mk, form.Old, ps.ReadSnapshot())
		}
	}
}

// A Raft that is killed during a send on applyCh must not block forever.
func TestDrainAfterKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		form, _ := Adapt(make2020)
		rf := form.Make(nil, 0, MakePersister(), make(chan raftapi.ApplyMsg))
		rf.Start("nobody takes this")
		synctest.Wait()
		rf.(raftapi.Killer).Kill()
		time.Sleep(DrainTime + time.Millisecond)
	})
}

func TestNotMake(t *testing.T) {
	type persister struct{}
	type peers = []*labrpc.ClientEnd
	for _, c := range []struct {
		mk   any
		want string
	}{
		{nil, "not a function"},
		{7, "a int, not a function"},
		{MakeFunc(nil), "nil"},
		{func() {}, "want func(peers"},
		{func(peers, int, *Persister, chan msg2020, int) *Raft { return nil }, "want func(peers"},
		{func([]int, int, *Persister, chan msg2020) *Raft { return nil }, "labrpc"},
		{func(peers, string, *Persister, chan msg2020) *Raft { return nil }, "want int"},
		{func(peers, int, *persister, chan msg2020) *Raft { return nil }, "type Persister = tester.Persister"},
		{func(peers, int, *Persister, <-chan msg2020) *Raft { return nil }, "want chan ApplyMsg"},
		{func(peers, int, *Persister, chan int) *Raft { return nil }, "want a struct"},
		{func(peers, int, *Persister, chan persister) *Raft { return nil }, "no field Command"},
		{func(peers, int, *Persister, chan struct {
			Command      any
			CommandIndex string
		}) *Raft {
			return nil
		}, "CommandIndex is a string"},
		{func(peers, int, *Persister, chan msg2020) *persister { return nil }, "lacks Start"},
	} {
		_, err := Adapt(c.mk)
		if !errors.Is(err, ErrNotMake) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%T: %v, want %q", c.mk, err, c.want)
		}
	}
}
