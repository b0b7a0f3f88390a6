//go:build !js

package tab

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

func TestQuorumLost(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		servers[0].must(put("before", "x"))
		leader := w.awaitLeader(servers...)
		last, first := without(servers, leader)[0], without(servers, leader)[1]
		first.Crash()
		last.must(put("with two", "x"))
		leader.Crash()
		w.await("it reports why nothing commits", func() bool { return last.State().Problem == "no-quorum" })
		state := last.State()
		advice := "If a tab was closed, open the room again in its browser: each new tab brings one back."
		if w.problem == view.Signaling {
			advice = "The signaling server cannot be reached, so other browsers cannot be found. This server keeps trying."
		}
		if state.Reason != "1 of 3 servers connected, 2 needed: nothing can commit here. "+advice {
			t.Errorf("reason %q", state.Reason)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := last.Remove(ctx, first.id); err == nil || !strings.HasPrefix(err.Error(), "no leader with a majority") {
			t.Errorf("Remove: %v", err)
		}
		if (state.Quorum != view.Quorum{Alive: 1, Needed: 2, Voters: 3}) {
			t.Errorf("quorum %+v", state.Quorum)
		}
		waiting := last.submit(put("waits", "x"))
		must.Succeed(t, first.Restart())
		left := without(servers, leader)
		w.awaitLeader(left...)
		// The election may take longer than the 5 s timeout.
		if r := w.awaitReply(waiting); r.err != nil && r.err.Code != CodeNoLeader {
			t.Errorf("the command that waited: %+v", r.err)
		}
		last.must(put("after", "x"))
		if problem := last.State().Problem; problem != w.problem {
			t.Errorf("problem %s", problem)
		}
		if a := first.must(get("with two")); a.Value == nil {
			t.Error("acknowledged data is lost")
		}
	})
}

// After a minute without peers, a page suggests that the invite link may have changed. It never does so if all servers
// are stored in its own browser, or if the lack of signaling explains the silence.
func TestNewLinkIsMentionedOnlyIfThereMayBeOne(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		others := []raft.ID{servers[1].id, servers[2].id}
		for _, s := range servers {
			s.Leave()
		}
		for _, stored := range [][]raft.ID{nil, others} {
			w.extras = &Extras{Stored: func() ([]raft.ID, error) { return stored, nil }, Run: func([]raft.ID) {}}
			s := w.start(signaling.KindTab, servers[0].home)
			for second := range 120 {
				time.Sleep(time.Second)
				state := s.State()
				mayBeOld := second >= 59 && stored == nil && w.problem != view.Signaling
				if says := strings.Contains(state.Reason, "new link"); says != mayBeOld {
					t.Fatalf("after %d s, with %d servers in this browser: %s", second+1, len(stored), state.Reason)
				}
			}
			s.Leave()
		}
	})
}

func TestIsolateAFollower(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		s := without(servers, leader)[0]
		rest := without(servers, s)
		s.Faults().Isolate(true)
		state := s.State()
		if state.Problem != "isolated" || !strings.Contains(state.Reason, "until the partition heals") ||
			(state.Quorum != view.Quorum{Alive: 1, Needed: 2, Voters: 3}) {
			t.Errorf("%s: %s, %+v", state.Problem, state.Reason, state.Quorum)
		}
		for _, m := range state.Members {
			if m.Blocked == m.Self || m.Reachable != m.Self || !m.Self && m.Link != "open" {
				t.Errorf("%+v", m)
			}
		}
		w.await("it gives up the leader", func() bool { return s.State().Leader == raft.None })
		for i := range 20 {
			rest[i%2].must(put(fmt.Sprint(i), "x"))
		}
		if n := len(s.Map().Entries()); n != 0 {
			t.Errorf("%d entries came over cut links", n)
		}
		waiting := s.submit(put("waits", "x"))
		s.Faults().Isolate(false)
		if r := w.awaitReply(waiting); r.err != nil {
			t.Errorf("the command that waited: %v", r.err)
		}
		w.awaitVoters(servers...)
		w.awaitSame(servers...)
	})
}

func TestIsolateTheLeader(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		old := w.awaitLeader(servers...)
		rest := without(servers, old)
		old.must(put("before", "x"))
		old.Faults().Isolate(true)
		w.awaitLeader(rest...)
		rest[0].must(put("meanwhile", "x"))
		w.await("the old leader steps down", func() bool { return old.State().Role != "leader" })
		old.Faults().Isolate(false)
		w.awaitVoters(servers...)
		old.must(put("after", "x"))
		w.awaitSame(servers...)
		if n := len(old.Map().Entries()); n != 3 {
			t.Errorf("entries %v", old.Map().Entries())
		}
	})
}

func TestBlockALink(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		s, other := without(servers, leader)[0], without(servers, leader)[1]
		s.Faults().Set(leader.id, node.Fault{Block: true})
		if f := s.Faults().Get(leader.id); f != (node.Fault{Block: true}) {
			t.Errorf("fault %+v", f)
		}
		for _, m := range s.State().Members {
			if blocked := m.ID == leader.id; m.Blocked != blocked || m.Reachable == blocked {
				t.Errorf("%+v", m)
			}
		}
		other.must(put("meanwhile", "x"))
		s.Faults().Set(leader.id, node.Fault{})
		w.awaitVoters(servers...)
		w.awaitSame(servers...)
		s.must(put("after", "x"))
	})
}

func TestDelayALink(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(2, "broadcast")
		leader := w.awaitLeader(servers...)
		s := without(servers, leader)[0]
		s.must(put("k", "0"))
		const delay = 100 * time.Millisecond
		s.Faults().Set(leader.id, node.Fault{Delay: delay})
		start := time.Now()
		s.must(put("k", "1"))
		if took := time.Since(start); took < 2*delay {
			t.Errorf("a command took %v over a link that is %v late each way", took, delay)
		}
		s.Faults().Set(leader.id, node.Fault{Delay: 2 * node.MaxDelay, Drop: 7})
		if f := s.Faults().Get(leader.id); f != (node.Fault{Delay: node.MaxDelay, Drop: 1}) {
			t.Errorf("fault beyond the limits: %+v", f)
		}
		s.Faults().Set(leader.id, node.Fault{})
		s.must(put("k", "2"))
	})
}

func TestDropOnALink(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		s := without(servers, w.awaitLeader(servers...))[0]
		for _, other := range without(servers, s) {
			s.Faults().Set(other.id, node.Fault{Drop: 0.2})
		}
		for i := range 20 {
			// At this loss rate, a command times out about once in several hundred test runs. The test then retries it.
			at, command := servers[i%3], put(fmt.Sprint(i), "x")
			if r := w.awaitReply(at.submit(command)); r.err != nil && r.err.Code == "uncertain" {
				at.must(command)
			} else if r.err != nil {
				t.Fatal(r.err)
			}
		}
		for _, other := range without(servers, s) {
			s.Faults().Set(other.id, node.Fault{})
		}
		w.awaitVoters(servers...)
		w.awaitSame(servers...)
	})
}

// The signaling server only introduces servers. A cluster keeps working without it.
func TestSignalingServerGone(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		servers := w.cluster(3)
		w.network.StopSignaling()
		w.await("they notice", func() bool {
			for _, s := range servers {
				if s.State().Problem != "signaling" {
					return false
				}
			}
			return true
		})
		for _, s := range servers {
			state := s.State()
			if state.Signaling != "offline" || !strings.HasPrefix(state.Reason,
				"The signaling server cannot be reached. The cluster keeps running") || state.Quorum.Alive != 3 {
				t.Errorf("%s: %s", state.Problem, state.Reason)
			}
			s.must(put("by "+state.Name, "x"))
		}
		leader := w.awaitLeader(servers...)
		leader.Crash()
		left := without(servers, leader)
		w.awaitLeader(left...)
		left[0].must(put("after an election", "x"))

		late := w.join()
		w.await("the new server cannot reach the signaling server", func() bool {
			return late.State().Signaling == "offline"
		})
		w.network.StartSignaling()
		late.Retry()
		must.Succeed(t, leader.Restart())
		servers = append(servers, late)
		w.await("all are connected again", func() bool {
			for _, s := range servers {
				if s.State().Signaling != "connected" {
					return false
				}
			}
			return true
		})
		w.awaitVoters(servers...)
		late.must(put("by the newcomer", "x"))
		w.awaitSame(servers...)
	})
}

func TestSignalingServerRefuses(t *testing.T) {
	tier.Long(t)
	w := newRealWorld(t, signaling.Limits{PeersPerRoom: 1})
	s := w.startFirst()
	w.await("it is in the room", func() bool { return s.State().Signaling == "connected" })
	late := w.join()
	w.await("the signaling server refuses one of them", func() bool {
		return s.State().Problem == "signaling" || late.State().Problem == "signaling"
	})
	w.await("the reason is in its state", func() bool {
		return strings.Contains(late.State().Reason, "The signaling server rejects this server, which keeps retrying: ") ||
			strings.Contains(s.State().Reason,
				"The cluster works, but the signaling server rejects this server, which keeps retrying: ")
	})
}

func TestServerWaitsAloneForACluster(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.join()
		w.await("it is in the room", func() bool { return s.State().Signaling == "connected" })
		w.await("it reports that it is alone", func() bool { return s.State().Problem == "alone" })
		state := s.State()
		if state.Role != "joining" || state.Cluster != "" || len(state.Members) != 1 ||
			state.Members[0].Role != "joining" ||
			!strings.Contains(state.Reason, "joins automatically") || (state.Quorum != view.Quorum{}) ||
			state.Timer != (view.TimerState{Kind: "none"}) {
			t.Errorf("%+v", state)
		}
		other := w.join()
		w.await("it sees the other server", func() bool { return s.State().Problem == "joining" })
		other.Leave()
		w.await("it sees that the other server has left", func() bool { return s.State().Problem == "alone" })
		w.startFirst()
		w.await("it is admitted", func() bool { return s.State().Quorum.Voters == 2 && s.State().Problem == "" })
	})
}

// A leader whose frames are all dropped steps down, even if its connections stay open and answer pings.
func TestPingsDoNotKeepAnIsolatedLeaderInOffice(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, all []*testServer) {
		leader := w.awaitLeader(all...)
		for _, other := range without(all, leader) {
			leader.Faults().Set(other.id, node.Fault{Drop: 1, Delay: 240 * time.Millisecond})
		}
		began := w.clock.Now()
		w.await("it gives up", func() bool { return leader.State().Role != "leader" })
		if took := w.clock.Now() - began; took > 10*time.Second {
			t.Errorf("after %v", took)
		}
	})
}
