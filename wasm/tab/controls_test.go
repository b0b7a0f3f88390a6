//go:build !js

package tab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab/view"
)

// filler returns a distinct 60 KB value.
func filler(i int) string { return fmt.Sprint(i) + strings.Repeat("x", 60_000) }

// A get sees every write that was acknowledged before it, in any tab. It adds no entry to the log.
func TestGetAddsNoLogEntry(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		servers[0].must(put("k", "v"))
		w.awaitSame(servers...)
		before := servers[0].State()
		for range 20 {
			for _, s := range servers {
				a := s.must(get("k"))
				if a.Value == nil || *a.Value != "v" || a.Index != before.LastApplied || a.Term != before.Term {
					t.Fatalf("%+v, the last applied entry is %d", a, before.LastApplied)
				}
			}
		}
		if a := servers[1].must(get("nothing")); a.Value != nil {
			t.Errorf("an absent key is %q", *a.Value)
		}
		for _, s := range servers {
			if last := s.State().LastIndex; last != before.LastIndex {
				t.Errorf("the log grew from %d to %d", before.LastIndex, last)
			}
		}
		r := w.awaitReply(servers[1].submit(get(strings.Repeat("k", kv.MaxKey+1))))
		if r.err == nil || r.err.Code != CodeInvalid {
			t.Errorf("a key that is too long: %+v", r.err)
		}
	})
}

// A new server gets a snapshot in place of the compacted log.
func TestNewServerGetsSnapshot(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(2, "broadcast")
		for i := range 40 { // more entries than are retained after a snapshot
			servers[i%2].must(put(fmt.Sprint("key", i%8), filler(i)))
		}
		w.awaitSame(servers...)
		for _, s := range servers {
			index, err := s.Snapshot(t.Context())
			must.Succeed(t, err)
			state := s.State()
			if index != state.LastApplied || state.SnapshotIndex != index || state.FirstIndex <= 1 || state.FirstIndex > index {
				t.Errorf("a snapshot of %d: %+v", index, state)
			}
			log := s.Log(1, state.LastIndex)
			if uint64(len(log)) != state.LastIndex-state.FirstIndex+1 || log[0].Index != state.FirstIndex {
				t.Errorf("the log from 1 to %d has %d entries, the first has index %d", state.LastIndex, len(log), log[0].Index)
			}
			if gone := s.Log(1, state.FirstIndex-1); len(gone) != 0 {
				t.Errorf("compacted entries: %v", gone)
			}
			if !s.hasEvent(func(e view.Event) bool {
				x, ok := e.Data.(view.SnapshotEvent)
				return ok && x.Index == index && x.Bytes > 8*60_000 && !x.Restored
			}) {
				t.Error("there was no event for the snapshot")
			}
		}
		late := w.join()
		servers = append(servers, late)
		w.awaitVoters(servers...)
		w.awaitSame(servers...)
		if !late.hasEvent(func(e view.Event) bool {
			x, ok := e.Data.(view.SnapshotEvent)
			return ok && x.Restored && x.Bytes > 8*60_000
		}) {
			t.Error("the new server got the log and no snapshot")
		}
		// After a crash, the new server resumes from its stored state.
		late.Crash()
		if _, err := late.Snapshot(t.Context()); err == nil || !strings.Contains(err.Error(), "is stopped") {
			t.Errorf("a snapshot by a crashed server: %v", err)
		}
		servers[0].must(put("meanwhile", "x"))
		must.Succeed(t, late.Restart())
		late.must(put("after", "x"))
		w.awaitSame(servers...)
	})
}

// If a snapshot replaces the entry that a client waits for, the command takes effect once.
func TestSnapshotReplacesAWaitingCommand(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		old := w.awaitLeader(servers...)
		others := without(servers, old)
		old.must(put("k", "0"))
		w.awaitSame(servers...)
		// The old leader is isolated, so only its own log has the entry.
		l, _ := old.current()
		before := l.node.Status().LastIndex
		old.Faults().Isolate(true)
		replies := old.submit(kv.Command{Op: kv.CAS, Key: "k", Old: "0", Value: "1"})
		w.await("it is in the old leader's log", func() bool { return l.node.Status().LastIndex > before })
		w.awaitLeader(others...)
		for i := range 40 {
			others[i%2].must(put(fmt.Sprint("key", i%8), filler(i)))
		}
		for _, s := range others {
			if _, err := s.Snapshot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		old.Faults().Isolate(false)
		if r := w.awaitReply(replies); r.err != nil {
			t.Fatalf("the command failed: %+v", r.err)
		}
		w.awaitSame(servers...)
		if !old.hasEvent(func(e view.Event) bool { x, ok := e.Data.(view.SnapshotEvent); return ok && x.Restored }) {
			t.Error("the old leader got no snapshot: this test shows nothing")
		}
		if a := others[0].must(get("k")); a.Value == nil || *a.Value != "1" {
			t.Errorf("the command took no effect: %+v", a)
		}
	})
}

func TestStandbyIsRefusedAsLeaderByName(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		w.cluster(node.DefaultVoters)
		standby := w.join()
		w.await("it is a standby", func() bool { return standby.State().Role == view.RoleStandby })
		err := standby.Transfer(t.Context(), standby.id)
		want := view.Name(standby.id) + " is not a voter, so it cannot lead"
		if !errors.Is(err, raft.ErrNotVoter) || err.Error() != want {
			t.Error(err)
		}
	})
}

func TestErrorsOfALeaderWithoutAMajoritySaySo(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		inc, _ := leader.current()
		inc.node.SetRefinements(true, false, true)
		leader.Faults().Isolate(true)
		if r := w.awaitReply(leader.submit(put("k", "v"))); r.err == nil ||
			!strings.HasPrefix(r.err.Error(), "no leader with a majority answered") {
			t.Errorf("its first write: %v", r.err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := leader.Remove(ctx, without(servers, leader)[0].id)
		if !errors.Is(err, context.DeadlineExceeded) || !strings.HasSuffix(err.Error(), "which may still happen") {
			t.Errorf("a removal: %v", err)
		}
	})
}

func TestTransferLeadership(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		others := without(servers, leader)
		for _, c := range []struct{ by, to *testServer }{{leader, others[0]}, {others[1], others[1]}, {others[0], leader}} {
			replies := []<-chan reply{}
			for i, s := range servers {
				replies = append(replies, s.submit(put(fmt.Sprint("key", i), "x")))
			}
			if err := c.by.Transfer(t.Context(), c.to.id); err != nil {
				t.Fatalf("from %s to %s: %v", c.by.id, c.to.id, err)
			}
			w.await("it leads", func() bool { return c.to.State().Role == "leader" })
			for _, ch := range replies {
				if r := w.awaitReply(ch); r.err != nil {
					t.Errorf("a command meanwhile: %v", r.err)
				}
			}
			w.awaitLeader(servers...)
		}
		if err := leader.Transfer(t.Context(), raft.ID(7)); !errors.Is(err, node.ErrNotMember) {
			t.Errorf("to a non-member: %v", err)
		}
		others[0].Crash()
		if err := leader.Transfer(t.Context(), others[0].id); !errors.Is(err, node.ErrNotTransferred) {
			t.Errorf("to a crashed server: %v", err)
		}
		if err := others[0].Transfer(t.Context(), leader.id); err == nil || !strings.Contains(err.Error(), "is stopped") {
			t.Errorf("by a crashed server: %v", err)
		}
		leader.must(put("k", "v"))
		var refusal *node.Failure
		others[1].Crash()
		w.await("nobody leads", func() bool { return leader.State().Leader == raft.None })
		if err := leader.Transfer(t.Context(), others[1].id); !errors.As(err, &refusal) || refusal.Code != CodeNoLeader {
			t.Errorf("without a leader: %v", err)
		}
	})
}

// If Settings.HandOver is set, a leader that leaves asks another server to lead, over WebRTC and
// over broadcast. The request is sent before Leave closes the connections.
func TestLeaderHandsOver(t *testing.T) {
	t.Run("WebRTC", func(t *testing.T) {
		inRoom(t, func(_ *testing.T, w *world) { w.leaderLeaves(true, w.cluster(3)) })
	})
	for name, asks := range map[string]bool{"broadcast": true, "off": false} {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(_ *testing.T, w *world) { w.leaderLeaves(asks, w.tabs(3, "broadcast")) })
		})
	}
}

// leaderLeaves makes the leader leave, with Settings.HandOver set to asks. It checks that exactly one server receives
// TimeoutNow if asks is true, and none otherwise.
func (w *world) leaderLeaves(asks bool, servers []*testServer) {
	w.t.Helper()
	servers[0].must(put("before", "x"))
	w.awaitSame(servers...)
	leader := w.awaitLeader(servers...)
	left := without(servers, leader)
	leader.SetSettings(view.Settings{HandOver: asks})
	leader.Leave()
	w.awaitLeader(left...)
	asked := 0
	for _, s := range left {
		asked += s.count(func(e view.Event) bool {
			m, ok := e.Data.(view.MessageEvent)
			return ok && m.Dir == "received" && m.Type == "TimeoutNow" && m.Peer == leader.id
		})
	}
	if want := map[bool]int{true: 1}[asks]; asked != want {
		w.t.Errorf("%d were asked to take over, want %d", asked, want)
	}
	left[1].must(put("after", "x"))
	w.awaitSame(left...)
}

// A server that is absent for a long time is removed, and may rejoin as a new server.
func TestAbsentServerIsRemoved(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(4, "broadcast")
		leader := w.awaitLeader(servers...)
		gone, left := without(servers, leader)[0], without(servers, without(servers, leader)[0])
		for _, s := range servers {
			s.SetSettings(view.Settings{RemoveAfterMs: 3000})
		}
		gone.Crash()
		w.await("the countdown", func() bool {
			i := slices.IndexFunc(leader.State().Members, func(m view.Member) bool { return m.RemovalMs != nil })
			if i < 0 {
				return false
			}
			m := leader.State().Members[i]
			if m.ID != gone.id || *m.RemovalMs > 3000 {
				t.Errorf("the countdown: %+v", m)
			}
			return true
		})
		w.awaitVoters(left...)
		if !leader.hasEvent(func(e view.Event) bool {
			p, ok := e.Data.(view.PeerEvent)
			return ok && p.Peer == gone.id && strings.Contains(p.Reason, "away")
		}) {
			t.Error("there was no event on the leader")
		}
		if gone.rejoins.Load() != 0 {
			t.Error("the server was replaced before it knew that it was removed")
		}
		must.Succeed(t, gone.Restart())
		w.await("the server ends", func() bool { return gone.State().Problem == "removed" && gone.rejoins.Load() == 1 })
		w.awaitVoters(append(left, w.join())...)
	})
}

func TestSettings(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		if got := s.State().Settings; got != view.DefaultSettings || got.RemoveAfterMs != 60_000 || !got.HandOver {
			t.Errorf("the first settings are %+v", got)
		}
		s.SetSettings(view.Settings{RemoveAfterMs: 1 << 60, HandOver: true})
		if got := s.Settings().RemoveAfter(); got < 200*365*24*time.Hour {
			t.Errorf("%v", got)
		}
		s.Crash()
		s.SetSettings(view.Settings{RemoveAfterMs: 5000})
		must.Succeed(t, s.Restart())
		r, _ := s.current()
		w.await("the new run has them", func() bool { return r.node.Status().RemoveAfter == 5*time.Second })
	})
}

// A new server reports its progress while it receives a large snapshot over a slow network.
func TestNewServerReportsSnapshotProgress(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		creator := w.awaitLeader(w.startFirst())
		for i := range 60 {
			creator.must(put(fmt.Sprint("key", i), filler(i)))
		}
		if _, err := creator.Snapshot(t.Context()); err != nil {
			t.Fatal(err)
		}
		late := w.join()
		creator.Faults().Set(late.id, node.Fault{Delay: 100 * time.Millisecond})
		late.Faults().Set(creator.id, node.Fault{Delay: 100 * time.Millisecond})
		w.await("a part has come", func() bool {
			return strings.Contains(late.State().Reason, " of 3.6 MB of the snapshot")
		})
		w.await("it is in", func() bool { return late.State().Role == "follower" })
	})
}
