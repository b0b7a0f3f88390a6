//go:build !js

package tab

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

func TestThreeServersAnswerCommands(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		for i, s := range servers {
			key := fmt.Sprintf("key%d", i)
			first := s.must(put(key, "one"))
			if first.Value != nil || first.Index == 0 || first.Term != s.State().Term {
				t.Errorf("put answered %+v", first)
			}
			for j, other := range servers {
				if a := other.must(get(key)); a.Value == nil || *a.Value != "one" || a.Index < first.Index {
					t.Errorf("server %d got %+v", j, a)
				}
			}
			if a := s.must(kv.Command{Op: kv.CAS, Key: key, Old: "one", Value: "two"}); a.Value != nil {
				t.Errorf("cas answered %+v", a)
			}
			r := w.awaitReply(s.submit(kv.Command{Op: kv.CAS, Key: key, Old: "one", Value: "three"}))
			if r.err == nil || r.err.Code != CodeMismatch ||
				r.err.Error() != "the value is “two”, not the expected one; nothing was changed" {
				t.Errorf("cas of an old value: %+v", r.err)
			}
			if a := s.must(kv.Command{Op: kv.Delete, Key: key}); a.Value == nil || *a.Value != "two" {
				t.Errorf("delete answered %+v", a)
			}
			if a := s.must(get(key)); a.Value != nil {
				t.Errorf("a deleted key has the value %q", *a.Value)
			}
			r = w.awaitReply(s.submit(kv.Command{Op: kv.CAS, Key: key, Old: "one", Value: "three"}))
			if r.err == nil || r.err.Code != CodeMismatch ||
				!strings.HasPrefix(r.err.Message, "the key has no value, not the expected") {
				t.Errorf("cas of an absent key: %+v", r.err)
			}
			s.must(kv.Command{Op: kv.CAS, Key: key, OldAbsent: true, Value: "four"})
		}
		w.awaitSame(servers...)
		want := []kv.Entry{{Key: "key0", Value: "four"}, {Key: "key1", Value: "four"}, {Key: "key2", Value: "four"}}
		for _, s := range servers {
			if got := s.Map().Entries(); !slices.Equal(got, want) {
				t.Errorf("entries %v", got)
			}
			checkLog(t, s)
		}
	})
}

// checkLog checks how Server.Log handles index ranges. The server must have at least eight entries.
func checkLog(t *testing.T, s *testServer) {
	t.Helper()
	last := s.State().LastIndex
	all := s.Log(1, last)
	if uint64(len(all)) != last {
		t.Fatalf("%d entries of %d", len(all), last)
	}
	kinds := map[string]int{}
	for i, e := range all {
		if e.Index != uint64(i)+1 || e.Text == "" || e.Term == 0 {
			t.Errorf("entry %d is %+v", i+1, e)
		}
		kinds[e.Kind]++
	}
	if kinds["command"] < 6 || kinds["noop"] < 1 || kinds["configuration"] < 3 || len(kinds) != 3 {
		t.Errorf("kinds %v", kinds)
	}
	const most = ^uint64(0)
	isSame := func(a, b view.LogEntry) bool { return reflect.DeepEqual(a, b) }
	for _, c := range []struct {
		from, to uint64
		want     []view.LogEntry
	}{
		{0, most, all}, {0, 0, nil}, {1, 1, all[:1]}, {3, 5, all[2:5]}, {5, 3, nil}, {last, most, all[last-1:]},
		{last + 1, most, nil}, {most, most, nil}, {most - 1, most, nil},
	} {
		if got := s.Log(c.from, c.to); got == nil || !slices.EqualFunc(got, c.want, isSame) {
			t.Errorf("log from %d to %d: %d entries, want %d", c.from, c.to, len(got), len(c.want))
		}
	}
}

// Commands sent to a server that has not joined yet wait until it is admitted.
func TestCommandsWaitForTheSession(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		creator := w.startFirst()
		s := w.join()
		var replies []<-chan reply
		for i := range 100 {
			replies = append(replies, s.submit(put(fmt.Sprint(i), "x")))
		}
		for i, ch := range replies {
			if r := w.awaitReply(ch); r.err != nil {
				t.Fatalf("command %d: %v", i, r.err)
			}
		}
		w.awaitSame(creator, s)
		if n := len(creator.Map().Entries()); n != 100 {
			t.Errorf("%d keys", n)
		}
	})
}

// Commands enter the log in call order, whether they were issued before the session was requested or while it was
// opening.
func TestCommandsKeepTheirOrder(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		replies := []<-chan reply{s.submit(put("k", "x"))}
		for len(replies) < kv.MaxOutstanding/2 && len(replies[0]) == 0 {
			replies = append(replies, s.submit(put("k", "x")))
		}
		var last uint64
		for i, ch := range replies {
			r := w.awaitReply(ch)
			if r.err != nil || r.Index <= last {
				t.Fatalf("command %d: %+v %v, the previous one has index %d", i, r.Result, r.err, last)
			}
			last = r.Index
		}
	})
}

// A get sees exactly the page's earlier writes, and costs no round trip of its own between small ones.
func TestAlternatingPutsAndGetsArePipelined(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, kv.MaxValue - 10} { // the large results would not fit into a session together
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			inRoom(t, func(t *testing.T, w *world) { alternatePutsAndGets(t, w, size) })
		})
	}
}

func alternatePutsAndGets(t *testing.T, w *world, size int) {
	const pairs, roundTrip = 200, 40 * time.Millisecond
	servers := w.cluster(3)
	page := w.awaitLeader(servers...)
	page.must(put("session", "is open"))
	for _, other := range servers {
		page.Faults().Set(other.id, node.Fault{Delay: roundTrip, Way: node.WayOut})
	}
	value := func(i int) string { return fmt.Sprint(i, strings.Repeat("v", size)) }
	began := time.Now()
	var reads []<-chan reply
	for i := range pairs {
		page.submit(put("k", value(i)))
		reads = append(reads, page.submit(get("k")))
	}
	for i, ch := range reads {
		if r := w.awaitReply(ch); r.err != nil || r.Value == nil || *r.Value != value(i) {
			t.Fatalf("get %d of %d bytes has another value, or fails: %v", i, size, r.err)
		}
	}
	if trips := time.Since(began) / roundTrip; size == 1 && trips > 3 {
		t.Errorf("%d round trips", trips)
	}
}

// GetAll is a get without a key, and an End has no key either. That must not relate them.
func TestGetAllBehindEveryKindOfCommand(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		page := w.awaitLeader(w.cluster(3)...)
		page.must(putEphemeral("session", "is open"))
		page.must(kv.Command{Op: kv.Append, Key: "log", Value: "v"})
		for _, c := range []kv.Command{
			put("k", "v"), get("k"), putEphemeral("k", "v"), {Op: kv.CAS, Key: "k", Old: "v", Value: "w"},
			{Op: kv.Delete, Key: "k"}, {Op: kv.Append, Key: "log", Value: "v"}, {Op: kv.End, Owner: "another"},
		} {
			for _, keys := range [][]string{nil, {"k"}} {
				first, read := page.submit(c), make(chan reply, 1)
				page.GetAll(keys, "log", func(v Values, err *node.Failure) { read <- reply{v.Result, err} })
				w.awaitReply(first)
				if r := w.awaitReply(read); r.err != nil {
					t.Errorf("GetAll(%q) behind %v: %v", keys, c.Op, r.err)
				}
			}
		}
	})
}

// A get that has gone through the log fails like any other.
func TestGetIsNeverUncertain(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		servers := w.cluster(3)
		page := w.awaitLeader(servers...)
		page.must(put("session", "is open"))
		for _, other := range servers {
			page.Faults().Set(other.id, node.Fault{Block: true})
		}
		write, read := page.submit(put("k", "v")), page.submit(get("k"))
		if r := w.awaitReply(write); r.err == nil || r.err.Code != CodeUncertain {
			t.Errorf("the put: %v", r.err)
		}
		if r := w.awaitReply(read); r.err == nil || r.err.Code != CodeNoLeader {
			t.Errorf("the get: %v", r.err)
		}
	})
}

func TestWritesKeepTheirOrderThroughLossesAndTransfers(t *testing.T) {
	t.Parallel()
	for seed := range 6 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inRoom(t, func(t *testing.T, w *world) {
				servers := w.cluster(3)
				intN := func(n int) int { return int(w.nextRandom() >> 1 % uint64(n)) }
				page, want := servers[seed%3], 300
				page.must(put("session", "is open"))
				var replies []<-chan reply
				for i := range want {
					replies = append(replies, page.submit(put(fmt.Sprint("key", intN(3)), fmt.Sprint(i))))
					switch other := servers[intN(3)]; intN(20) {
					case 0:
						go page.Transfer(t.Context(), other.id)
					case 1:
						page.Faults().Set(other.id, node.Fault{Block: true, Way: node.WayOut})
						time.AfterFunc(20*time.Millisecond, func() { page.Faults().Set(other.id, node.Fault{}) })
					}
					time.Sleep(time.Duration(intN(10)) * time.Millisecond)
				}
				for i, ch := range replies {
					if r := w.awaitReply(ch); r.err != nil {
						t.Fatalf("write %d: %v", i, r.err)
					}
				}
				w.awaitSame(servers...)
				inc, _ := page.current()
				var order []int
				for _, e := range inc.node.Entries(1, page.State().LastIndex) {
					c, _ := kv.DecodeCommand(e.Data)
					if i, err := strconv.Atoi(c.Value); err == nil && !slices.Contains(order, i) {
						order = append(order, i)
					}
				}
				if len(order) != want || !slices.IsSorted(order) {
					t.Errorf("the writes take effect in the order %v", order)
				}
			})
		})
	}
}

func TestManyCommandsOnAFollower(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		const many = 500
		servers := w.tabs(3, "broadcast")
		follower := without(servers, w.awaitLeader(servers...))[0]
		var replies []<-chan reply
		for i := range many {
			// The CAS detects a duplicate execution, which would find the key and fail.
			replies = append(replies, follower.submit(kv.Command{Op: kv.CAS, Key: fmt.Sprintf("key%03d", i),
				OldAbsent: true, Value: fmt.Sprint(i)}))
		}
		places := map[uint64]int{}
		for i, ch := range replies {
			r := w.awaitReply(ch)
			if r.err != nil {
				t.Fatalf("command %d: %v", i, r.err)
			}
			places[r.Index]++
		}
		if len(places) != many {
			t.Errorf("the answers to %d commands have %d different indexes", many, len(places))
		}
		for _, ch := range replies {
			if len(ch) > 0 {
				t.Error("a command was answered twice")
			}
		}
		w.awaitSame(servers...)
		for _, s := range servers {
			entries := s.Map().Entries()
			if len(entries) != many {
				t.Errorf("%d keys", len(entries))
			}
			for i, e := range entries {
				if (e != kv.Entry{Key: fmt.Sprintf("key%03d", i), Value: fmt.Sprint(i)}) {
					t.Errorf("entry %d is %v", i, e)
				}
			}
		}
	})
}

func TestCommandsOverALimitAreRefused(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		for name, c := range map[string]kv.Command{
			"no key":          put("", "x"),
			"a long key":      put(strings.Repeat("k", kv.MaxKey+1), "x"),
			"a long value":    put("k", strings.Repeat("v", kv.MaxValue+1)),
			"no text":         put("k", "\xff"),
			"no such command": {Op: 77, Key: "k"},
		} {
			if r := w.awaitReply(s.submit(c)); r.err == nil || r.err.Code != CodeInvalid || r.err.Message == "" {
				t.Errorf("%s: %+v, %+v", name, r.Result, r.err)
			}
		}
		if last := s.State().LastIndex; last > 2 {
			t.Errorf("the log grew to %d", last)
		}
		s.must(put(strings.Repeat("k", kv.MaxKey), strings.Repeat("v", kv.MaxValue)))
	})
}

// Only a limited number of commands can wait for a leader.
func TestTooManyCommandsWait(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.join() // there is no cluster to admit it
		var replies []<-chan reply
		for i := range kv.MaxOutstanding {
			replies = append(replies, s.submit(put(fmt.Sprint(i), "x")))
		}
		r := w.awaitReply(s.submit(put("one more", "x")))
		if r.err == nil || r.err.Code != CodeOverloaded || !strings.Contains(r.err.Message, "try again") {
			t.Fatalf("one command too many: %+v", r.err)
		}
		s.Crash()
		for _, ch := range replies {
			if r := w.awaitReply(ch); r.err == nil || r.err.Code != CodeStopped {
				t.Fatalf("a command that waited when the server crashed: %+v, %+v", r.Result, r.err)
			}
		}
	})
}

func TestCommandWithoutALeaderFails(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.join()
		r := w.awaitReply(s.submit(put("k", "v")))
		if r.err == nil || r.err.Code != CodeNoLeader || !strings.Contains(r.err.Message, "not executed") {
			t.Errorf("%+v, %+v", r.Result, r.err)
		}
		w.start("tab", w.creatorHome())
		w.await("it is admitted", func() bool { return s.State().Leader != raft.None })
		if a := s.must(get("k")); a.Value != nil {
			t.Errorf("the command was executed after it had failed: %q", *a.Value)
		}
	})
}

// An expired session is replaced without a restart.
func TestSessionExpires(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.must(put("k", "1"))
		l, _ := s.current()
		opened := make(chan error, kv.MaxSessions)
		for range kv.MaxSessions { // the new sessions evict the server's own
			l.node.ProposeFunc(encode(&kv.Command{Op: kv.OpenSession}), 0, func(_ node.Result, err error) {
				opened <- err
			})
		}
		w.await("the sessions are open", func() bool { return len(opened) == kv.MaxSessions })
		r := w.awaitReply(s.submit(put("k", "2")))
		if r.err == nil || r.err.Code != CodeUncertain || !strings.Contains(r.err.Message, "session expired") {
			t.Errorf("%+v, %+v", r.Result, r.err)
		}
		if a := s.must(get("k")); *a.Value != "1" {
			t.Errorf("the value is %q", *a.Value)
		}
		s.must(put("k", "3"))
	})
}

// If the key-value store refuses a command, the caller gets the store's reason. A reply that cannot be decoded counts
// as a refusal.
func TestRefusedAnswers(t *testing.T) {
	var q commands
	refused := kv.Result{Code: kv.Refused, Value: kv.Full}.AppendTo(nil)
	full := node.Failure{Code: CodeRefused, Message: "the map is full: it holds 64 MiB. Delete some keys first"}
	if _, err := q.result(0, node.Result{Index: 5, Value: refused}); err == nil || *err != full {
		t.Errorf("%+v", err)
	}
	if _, err := q.result(0, node.Result{Index: 5, Value: []byte{99}}); err == nil ||
		err.Code != CodeRefused || err.Message == "" {
		t.Errorf("%+v", err)
	}
}

func TestCommandErrors(t *testing.T) {
	for err, code := range map[error]string{
		node.ErrNoLeader: CodeNoLeader, node.ErrUncertain: CodeUncertain, node.ErrOverloaded: CodeOverloaded,
		node.ErrTooLarge: CodeInvalid, node.ErrRemoved: CodeStopped, node.ErrStopped: CodeStopped,
	} {
		got := nodeFailure(fmt.Errorf("proposing: %w", err))
		if got.Code != code || got.Message != "proposing: "+err.Error() {
			t.Errorf("%v: %+v", err, got)
		}
	}
	if got := quote(strings.Repeat("ä", 100)); got != "“"+strings.Repeat("ä", 60)+"…”" {
		t.Errorf("quote gives %s", got)
	}
}

// The error of a command that fails on a slow network includes the latency.
func TestFailureNamesSlowNetwork(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, all []*testServer) {
		for _, other := range all[1:] { // the connections stay open, but drop all Raft messages
			all[0].Faults().Set(other.id, node.Fault{Drop: 1, Delay: 240 * time.Millisecond})
		}
		w.await("it knows no leader", func() bool { return all[0].State().Problem == "no-leader" })
		if s := all[0].State(); !strings.Contains(s.Reason, "no leader at the moment (slow network, 480 ms)") {
			t.Error(s.Reason)
		}
		for _, c := range []kv.Command{put("k", "v"), get("k")} {
			r := w.awaitReply(all[0].submit(c))
			if r.err == nil || r.err.Code != CodeNoLeader || !strings.HasSuffix(r.err.Message, " (slow network, 480 ms)") {
				t.Errorf("%+v", r.err)
			}
		}
	})
}

// A delete returns the old value, and the store remembers a session's results until its client has them.
func TestBacklogOfResultsIsOverloadAndPasses(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		leader := w.awaitLeader(w.cluster(2)...)
		keys := make([]string, 2*kv.MaxSessionResults/kv.MaxValue)
		for i := range keys {
			keys[i] = fmt.Sprint("photo/", i)
			leader.must(put(keys[i], strings.Repeat("x", kv.MaxValue)))
		}
		var replies []<-chan reply
		for _, key := range keys {
			replies = append(replies, leader.submit(kv.Command{Op: kv.Delete, Key: key}))
		}
		var left []string
		for i, key := range keys {
			switch r := w.awaitReply(replies[i]); {
			case r.err == nil:
			case r.err.Code == CodeOverloaded:
				left = append(left, key)
			default:
				t.Fatalf("deleting %s: %s: %s", key, r.err.Code, r.err.Message)
			}
		}
		if len(left) == 0 || len(leader.Map().Entries()) != len(left) {
			t.Fatalf("%d deletions were overloaded, and %d keys are left", len(left), len(leader.Map().Entries()))
		}
		for _, key := range left {
			leader.must(kv.Command{Op: kv.Delete, Key: key})
		}
	})
}

// Writes of all kinds to one key are sent without waiting for each other's results.
func TestMixedWritesToOneKeyShareRoundTrips(t *testing.T) {
	t.Parallel()
	withHostAndGuest(t, view.QuorumHost, func(t *testing.T, _, guest *device) {
		s, began := guest.servers()[0], time.Now()
		for i := range 5 {
			for _, c := range everyWrite("toggled", "old", fmt.Sprint(i)) {
				s.Do(c, func(Result, *node.Failure) {})
			}
		}
		guest.write()
		if took := time.Since(began); took > 4*roundTrip {
			t.Errorf("a write after %d others takes %v", 5*writeKinds, took)
		}
	})
}
