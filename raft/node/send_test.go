package node

import (
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/raft/wire"
)

// sentFrames is a Transport that records all frames.
type sentFrames struct {
	to     []raft.ID
	frames [][]byte
}

func (s *sentFrames) Send(to raft.ID, frame []byte) bool {
	s.to, s.frames = append(s.to, to), append(s.frames, frame)
	return true
}

// An accidental heap allocation on this path would slow down every message, especially in a browser tab.
func TestReceivingAFrameAllocatesNothing(t *testing.T) {
	core, err := raft.New(raft.Config{ID: 2, Rand: rand.New(rand.NewPCG(1, 1))},
		raft.Stored{HardState: raft.HardState{Term: 1}}, 0)
	must.Succeed(t, err)
	n := &Node{cfg: Config{ID: 2, Observer: func(Event) {}}, cluster: testCluster, core: core}
	heartbeat := wire.AppendRaft(nil, testCluster, []raft.Message{{Type: raft.AppendEntries, From: 1, Term: 1}})
	allocations := testing.AllocsPerRun(100, func() {
		n.handleFrame(0, 1, heartbeat)
		if rd, _ := core.Ready(); len(rd.Messages) != 1 {
			t.Fatalf("the answer is %v, with the events %v", rd.Messages, n.events)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations per frame; `go build -gcflags=-m` shows what escapes", allocations)
	}
}

// Followers share one encoded frame only if their messages differ in nothing but the receiver.
func TestFollowersShareAFrame(t *testing.T) {
	entries := []raft.Entry{{Index: 5, Term: 3, Data: []byte("a")}, {Index: 6, Term: 3, Data: []byte("b")}}
	first := raft.Message{Type: raft.AppendEntries, From: 1, To: 2, Term: 3, LogIndex: 4, LogTerm: 3, Commit: 4, Round: 7, Entries: entries}
	for what, c := range map[string]struct {
		change func(*raft.Message)
		shared bool
	}{
		"nothing": {func(*raft.Message) {}, true},
		"entries": {func(m *raft.Message) { m.Entries = entries[:1] }, false},
		"index":   {func(m *raft.Message) { m.LogIndex, m.Entries = 5, entries[1:] }, false},
		"commit":  {func(m *raft.Message) { m.Commit = 3 }, false},
		"round":   {func(m *raft.Message) { m.Round = 8 }, false},
		"term":    {func(m *raft.Message) { m.Term = 4 }, false},
		"type":    {func(m *raft.Message) { m.Type, m.Entries = raft.TimeoutNow, nil }, false},
	} {
		second := first
		second.To = 3
		c.change(&second)
		sent := &sentFrames{}
		n := &Node{cfg: Config{ID: 1, Transport: sent}, cluster: testCluster}
		n.send([]raft.Message{first, second})
		if !reflect.DeepEqual(sent.to, []raft.ID{2, 3}) {
			t.Fatalf("%s differs: frames went to %v", what, sent.to)
		}
		if shared := &sent.frames[0][0] == &sent.frames[1][0]; shared != c.shared {
			t.Errorf("%s differs: the frame is shared: %v", what, shared)
		}
		for i, want := range []raft.Message{first, second} {
			want.To = raft.None // a frame does not name its receiver
			if f, err := wire.Decode(sent.frames[i]); err != nil || !reflect.DeepEqual(f.Messages, []raft.Message{want}) {
				t.Errorf("%s differs: server %d received %+v, %v", what, i+2, f.Messages, err)
			}
		}
	}
}

// Followers also share entries that need several frames.
func TestFollowersShareMultiFrameEntries(t *testing.T) {
	var messages []raft.Message
	for _, to := range []raft.ID{2, 3} {
		for i := range uint64(3) {
			e := raft.Entry{Index: i + 1, Term: 1, Data: make([]byte, wire.MaxCommand)}
			messages = append(messages, raft.Message{Type: raft.AppendEntries, From: 1, To: to, Term: 1, LogIndex: i, Entries: []raft.Entry{e}})
		}
	}
	sent := &sentFrames{}
	n := &Node{cfg: Config{ID: 1, Transport: sent}}
	n.send(messages)
	if !reflect.DeepEqual(sent.to, []raft.ID{2, 2, 2, 3, 3, 3}) {
		t.Fatalf("frames went to %v", sent.to)
	}
	for i := range 3 {
		if &sent.frames[i][0] != &sent.frames[i+3][0] {
			t.Errorf("frame %d is not shared", i)
		}
	}
}

// On a fast network, a follower that has missed messages catches up immediately, even under continuous writes.
func TestFollowerCatchesUpWhileOthersWrite(t *testing.T) {
	withCluster(t, func(t *testing.T, c *cluster) {
		c.formWithin(3, 10*time.Second)
		time.Sleep(2 * time.Second) // lets the leader measure the round-trip times
		leader := c.awaitLeader()
		follower := c.servers[leader.id%3+1]
		write := func() {
			leader.ProposeFunc([]byte("x"), 0, func(Result, error) {})
			time.Sleep(5 * time.Millisecond)
		}
		c.net.Cut(leader.id, follower.id, true)
		for range 5 {
			write()
		}
		c.net.Cut(leader.id, follower.id, false)
		for range 5 {
			write()
		}
		if last, has := leader.Status().LastIndex, follower.Status().LastIndex; has+2 < last {
			t.Errorf("the follower has %d of %d entries", has, last)
		}
	})
}
