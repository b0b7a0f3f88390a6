package room

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/course"
	kv "tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/service/kvraft"
	kvraft1 "tabraft/raft/lab/service/kvraft1"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/textbook"
	"tabraft/raft/testkit/must"
)

func TestFrames(t *testing.T) {
	for _, f := range []Frame{
		{Kind: Request, Call: 7, Method: "Raft.AppendEntries", Term: 3, Entries: 2, Body: []byte("args")},
		{Kind: Reply, Call: 1<<64 - 1, Body: []byte{}},
		{Kind: Refused, Call: 8, Body: []byte{}},
	} {
		b, err := f.Encode()
		must.Succeed(t, err)
		got, err := Decode(b)
		if err != nil || got.Kind != f.Kind || got.Call != f.Call || got.Method != f.Method || got.Term != f.Term || got.Entries != f.Entries || !bytes.Equal(got.Body, f.Body) {
			t.Errorf("%v came back as %v, %v", f, got, err)
		}
		for cut := range headSize + len(f.Method) {
			if _, err := Decode(b[:cut]); err == nil {
				t.Errorf("%d bytes of a frame of kind %d are taken", cut, f.Kind)
			}
		}
	}
	for _, bad := range [][]byte{nil, {0}, make([]byte, headSize), append([]byte{9}, make([]byte, headSize)...), append([]byte{Reply}, make([]byte, MaxFrame)...)} {
		if _, err := Decode(bad); err == nil {
			t.Errorf("a frame of %d bytes is taken", len(bad))
		}
	}
	if _, err := (Frame{Kind: Reply, Body: make([]byte, MaxFrame)}).Encode(); err == nil {
		t.Error("a frame above the limit is made")
	}
}

func FuzzDecode(f *testing.F) {
	f.Add(append([]byte{Request}, "12345678termE\x01x-body"...))
	f.Fuzz(func(t *testing.T, b []byte) {
		if got, err := Decode(b); err == nil {
			if again, err := got.Encode(); err != nil || !bytes.Equal(again, b) {
				t.Errorf("%x came back as %x, %v", b, again, err)
			}
		}
	})
}

// disk is an in-memory Store.
type disk struct {
	mu              sync.Mutex
	state, snapshot []byte
}

func (d *disk) Save(state, snapshot []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.state, d.snapshot = bytes.Clone(state), bytes.Clone(snapshot)
}

// cluster connects servers in one process.
type cluster struct {
	t       *testing.T
	service kv.Lab // nil if Raft runs without a service
	mu      sync.Mutex
	seats   []*seat
	// drops, if not nil, reports whether to drop a frame.
	drops func(from, to int, f Frame) bool
}

// seat is a server and its disk.
type seat struct {
	disk
	*Server
	now Digest
	end func()
}

// inRoom runs a test in virtual time, in a room with the given number of servers.
func inRoom(t *testing.T, seats int, service kv.Lab, test func(*testing.T, *cluster)) {
	// A service's goroutine never ends, since its Raft does not close applyCh. So ignore the deadlock that synctest
	// reports at the end.
	defer func() {
		if v := recover(); v != nil && (service == nil || !strings.HasPrefix(fmt.Sprint(v), "deadlock: ")) {
			panic(v)
		}
	}()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, service: service}
		for range seats {
			c.seats = append(c.seats, &seat{})
		}
		for n := range seats {
			c.open(n)
		}
		test(t, c)
		for n := range seats {
			if c.running(n) != nil {
				c.close(n)
			}
		}
		time.Sleep(10 * time.Second)
	})
}

// running returns the server on a seat, or nil if it is stopped.
func (c *cluster) running(n int) *Server {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seats[n].Server
}

// setDropFilter sets the filter that drops frames.
func (c *cluster) setDropFilter(drops func(from, to int, f Frame) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drops = drops
}

func (c *cluster) isDropped(from, to int, frame []byte) bool {
	f, err := Decode(frame)
	if err != nil {
		c.t.Error(err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.drops != nil && c.drops(from, to, f)
}

func (c *cluster) open(n int) {
	at := c.seats[n]
	ctx, cancel := context.WithCancel(context.Background())
	cfg := Config{
		Seats: len(c.seats), Me: n, Make: textbook.Make, State: at.state, Snapshot: at.snapshot, Store: &at.disk,
		Report: func(d Digest) {
			c.mu.Lock()
			defer c.mu.Unlock()
			at.now = d
		},
		Send: func(to int, frame []byte) {
			go func() {
				time.Sleep(time.Millisecond)
				if c.isDropped(n, to, frame) {
					return
				}
				if s := c.running(to); s != nil {
					s.Receive(n, frame)
				} else if f, err := Decode(frame); err == nil && f.Kind == Request {
					refusal, _ := f.Refusal().Encode()
					if s := c.running(n); s != nil {
						s.Receive(to, refusal)
					}
				}
			}()
		},
	}
	if c.service != nil {
		cfg.Database = c.service.Run
	}
	s, err := NewServer(ctx, cfg)
	must.Succeed(c.t, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	at.Server = s
	at.end = func() {
		s.program.raft().(*textbook.Raft).Kill()
		time.Sleep(time.Second) // the server may still be sending on applyCh
		cancel()
	}
}

func (c *cluster) close(n int) {
	c.mu.Lock()
	c.seats[n].Server, c.seats[n].now = nil, Digest{}
	c.mu.Unlock()
	c.seats[n].end()
	for other := range c.seats {
		if s := c.running(other); s != nil {
			s.Down(n)
		}
	}
}

func (c *cluster) digest(n int) Digest {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.seats[n].now
}

// leader waits until a leader has been elected, and returns it.
func (c *cluster) leader() int {
	for range 100 {
		time.Sleep(100 * time.Millisecond)
		for n := range c.seats {
			if c.digest(n).Leader {
				return n
			}
		}
	}
	c.t.Fatal("no leader within 10 s")
	return -1
}

// After the leader is closed, the other two servers keep applying commands, and the old leader can restart.
func TestServersAcrossSeats(t *testing.T) {
	inRoom(t, 3, nil, func(t *testing.T, c *cluster) {
		put := func(command string) {
			t.Helper()
			if _, _, leader, err := c.running(c.leader()).Start(command); err != nil || !leader {
				t.Fatalf("%s: %v, %v", command, leader, err)
			}
			time.Sleep(time.Second)
		}
		put("a")
		put("b")
		first := c.leader()
		if _, err := c.running(first).Snapshot(); err != nil {
			t.Fatal(err)
		}
		if _, err := c.running(first).Snapshot(); err != ErrNothing {
			t.Errorf("a second snapshot of the same: %v", err)
		}
		c.close(first)
		time.Sleep(2 * time.Second)
		put("c")
		if c.leader() == first {
			t.Fatal("the closed server leads")
		}
		c.open(first)
		time.Sleep(3 * time.Second)
		want := c.digest(c.leader())
		for n := range c.seats {
			if d := c.digest(n); d.Index != 3 || d.Hash != want.Hash || d.Problem != "" || len(d.Complaints) > 0 {
				t.Errorf("server %d: %+v", n, d)
			}
		}
		if c := want.RPCs["AppendEntries"]; c.Sent == 0 || c.Answered == 0 {
			t.Errorf("AppendEntries: %+v", c)
		}
		if recent := c.digest(first).Recent; len(recent) != 3 || recent[2].Text != "c" {
			t.Errorf("the reopened server applied %v", recent)
		}
	})
}

// databases lists the reference services.
var databases = map[string]kv.Lab{
	"2023": {{Kind: course.KVRaft, Year: 2023, Start: kvraft.StartKVServer, Clerk: kvraft.MakeClerk}},
	"2025": {{Kind: course.KVRaft1, Year: 2025, Start: kvraft1.StartKVServer, Clerk: kvraft1.MakeClerk}},
}

// A key/value service survives the loss of its leader and a restart of all servers. A write whose reply was lost takes
// effect exactly once.
func TestDatabaseAcrossSeats(t *testing.T) {
	for year, service := range databases {
		t.Run(year, func(t *testing.T) { inRoom(t, 3, service, testDatabase) })
	}
}

func testDatabase(t *testing.T, c *cluster) {
	ask := func(seat int, operation, value, want string) {
		t.Helper()
		if got, err := c.running(seat).Ask(operation, "x", value); err != nil || got.Value != want {
			t.Errorf("%s x %s at server %d: %+v, %v, want %q", operation, value, seat, got, err, want)
		}
	}
	first := c.leader()
	other, third := (first+1)%3, (first+2)%3
	ask(other, "put", "1", "1")
	ask(first, "append", "2", "2")
	ask(third, "get", "", "12")

	// The leader executes a write, and fails before it can reply.
	c.setDropFilter(func(from, _ int, f Frame) bool {
		return from == first && f.Kind == Reply && (f.Method == "KVServer.PutAppend" || f.Method == "KVServer.Put")
	})
	wrote := make(chan error)
	go func() {
		_, err := c.running(other).Ask("append", "x", "3")
		wrote <- err
	}()
	time.Sleep(time.Second)
	waits := c.digest(other).Database.Operations
	if last := waits[len(waits)-1]; last.Done || last.WaitedMs < 800 {
		t.Errorf("the write that waits is shown as %+v", last)
	}
	c.close(first)
	if err := <-wrote; err != nil {
		t.Error(err)
	}
	ask(third, "get", "", "123")
	time.Sleep(time.Second)
	if last := c.digest(third).Database.Operations; last[len(last)-1].By != c.leader() || last[len(last)-1].Value != "123" {
		t.Errorf("the operations are shown as %+v", last)
	}
	if _, _, _, err := c.running(other).Start("a"); err != ErrDatabase {
		t.Errorf("Start: %v", err)
	}

	for _, n := range []int{other, third} {
		c.close(n)
	}
	for n := range c.seats {
		c.open(n)
	}
	ask(first, "get", "", "123")
	synctest.Wait()
	if got := c.running(c.leader()).program.(*database).Contents(); len(got) != 1 || got["x"] != "123" {
		t.Errorf("the leader's service has %v", got)
	}
}

func TestLatestKeys(t *testing.T) {
	var d database
	for _, c := range []struct {
		now  map[string]string
		want string
	}{
		{map[string]string{"a": "1", "b": "2"}, "[{a 1} {b 2}]"},
		{map[string]string{"a": "1", "b": "3"}, "[{b 3} {a 1}]"},
		{map[string]string{"a": "1", "b": "3", "c": "4"}, "[{c 4} {b 3} {a 1}]"},
		{map[string]string{"a": "1", "c": "5"}, "[{c 5} {a 1}]"},
	} {
		if keys, latest := d.trackChanges(c.now); keys != len(c.now) || fmt.Sprint(latest) != c.want {
			t.Errorf("after %v the latest are %v, want %s", c.now, latest, c.want)
		}
	}
}

type echo struct{ hang chan struct{} }

func (e *echo) Say(args *string, reply *string) { *reply = "you said " + *args }
func (e *echo) Hang(_ *string, _ *string)       { <-e.hang }

// A call returns when its reply arrives, when it is rejected, when the connection closes, or after 7 s.
func TestCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pair [2]*peers
		var complaints []string
		for me := range pair {
			pair[me] = newPeers(2, me, func(to int, b []byte) {
				f, err := Decode(b)
				if err != nil {
					t.Error(err)
				}
				go pair[to].receive(me, f)
			}, func(c string) { complaints = append(complaints, c) })
		}
		end := pair[0].ends(nil)[1]
		reply, word := "", "hello"
		begun := time.Now()
		if end.Call("echo.Say", &word, &reply) || time.Since(begun) != failDelay {
			t.Errorf("a call of a server that is not made yet took %v", time.Since(begun))
		}
		e := &echo{hang: make(chan struct{})}
		server := labrpc.MakeServer()
		server.AddService(labrpc.MakeService(e))
		pair[1].server = server
		if !end.Call("echo.Say", &word, &reply) || reply != "you said hello" {
			t.Errorf("the reply is %q", reply)
		}
		if end.Call("echo.None", &word, &reply) || len(complaints) != 1 || !strings.Contains(complaints[0], "None") {
			t.Errorf("a method that is not there: %q", complaints)
		}
		begun = time.Now()
		if end.Call("echo.Hang", &word, &reply) || time.Since(begun) != callLimit {
			t.Errorf("a call that is never answered took %v", time.Since(begun))
		}
		begun = time.Now()
		go func() {
			time.Sleep(time.Second)
			pair[0].failCallsTo(1)
		}()
		if end.Call("echo.Hang", &word, &reply) || time.Since(begun) != time.Second+failDelay {
			t.Errorf("a call whose connection ended after 1 s took %v", time.Since(begun))
		}
		close(e.hang)
		large := strings.Repeat("x", MaxFrame)
		if end.Call("echo.Say", &large, &reply) || len(complaints) != 2 {
			t.Errorf("a call above the limit: %q", complaints)
		}
		if len(pair[0].calls) != 0 {
			t.Errorf("%d calls still wait", len(pair[0].calls))
		}
		pair[0].receive(1, Frame{Kind: Reply, Call: 1}) // a reply to a call of an earlier incarnation must be harmless
	})
}

func TestService(t *testing.T) {
	var s stateMachine
	for i := 1; i <= 60; i++ {
		s.apply(raftapi.ApplyMsg{CommandValid: true, CommandIndex: i, Command: i * 10})
	}
	index, data := s.snapshot()
	var other stateMachine
	if err := other.restore(data); err != nil || index != 60 || other.Hash != s.Hash || len(other.Recent) != recentKept || other.Recent[recentKept-1].Text != "600" {
		t.Errorf("restored %+v, %v", other.serviceState, err)
	}
	other.apply(raftapi.ApplyMsg{SnapshotValid: true, Snapshot: data, SnapshotIndex: 60})
	other.apply(raftapi.ApplyMsg{})
	if _, problem := other.view(); problem != "" {
		t.Error(problem)
	}
	other.apply(raftapi.ApplyMsg{CommandValid: true, CommandIndex: 63, Command: strings.Repeat("y", 1000)})
	if _, problem := other.view(); problem != "index 63 was applied after index 60" {
		t.Errorf("problem %q", problem)
	}
	if err := other.restore([]byte("{")); err == nil {
		t.Error("a snapshot that is none is taken")
	}
}

func TestCommandWithoutCommandValidIsAProblem(t *testing.T) {
	var s stateMachine
	s.apply(raftapi.ApplyMsg{CommandIndex: 1, Command: "hello"})
	if _, problem := s.view(); !strings.Contains(problem, "without CommandValid") {
		t.Errorf("problem %q", problem)
	}
}

// withEmptySnapshot is a Raft before part D.
type withEmptySnapshot struct{ raftapi.Raft }

func (withEmptySnapshot) Snapshot(int, []byte) {}

func TestSnapshotThatIsNotSavedFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rf := &bareRaft{Raft: withEmptySnapshot{}, form: tester.Form{Snapshots: true}}
		rf.service.apply(raftapi.ApplyMsg{CommandValid: true, CommandIndex: 1, Command: "hello"})
		s := &Server{program: rf, persister: tester.NewPersister(nil, nil, nil)}
		if _, err := s.Snapshot(); err != ErrNotSaved {
			t.Errorf("the error is %v", err)
		}
	})
}

// GetState cannot tell a candidate from a follower, so the digest infers the role from the server's messages.
func TestDigestTellsCandidatesFromFollowers(t *testing.T) {
	inRoom(t, 3, nil, func(t *testing.T, c *cluster) {
		c.setDropFilter(func(from, to int, _ Frame) bool { return from == 0 || to == 0 })
		time.Sleep(20 * time.Second)
		// The timeouts are random, so every moment of several elections is checked.
		for range 300 {
			time.Sleep(10 * time.Millisecond)
			synctest.Wait()
			for n := range 3 {
				if d := c.running(n).digest(); d.Candidate != (n == 0) {
					t.Errorf("S0 is cut off, and S%d has Candidate = %v in term %d", n, d.Candidate, d.Term)
					return
				}
			}
		}
		c.setDropFilter(nil)
		time.Sleep(20 * time.Second)
		for n := range 3 {
			if c.digest(n).Candidate {
				t.Errorf("S%d is still a candidate after the partition has healed", n)
			}
		}
	})
}
