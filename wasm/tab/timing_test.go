//go:build !js

package tab

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// These tests have the timing claims of scenarios that www/e2e plays in real browsers, where a busy machine could
// break them. The simulated network neither loses nor delays at random, so they hold in every run.

func TestLeaderStays(t *testing.T) {
	for name, scenario := range map[string]func(leader, follower *testServer){
		"while only a follower is visible": func(_, follower *testServer) {
			for _, s := range without(follower.world.all(), follower) {
				s.SetHidden(true)
			}
			time.Sleep(2 * quietWithin)
		},
		"under a steady load": func(leader, _ *testServer) {
			for i := range 100 {
				leader.must(put("k", fmt.Sprint(i)))
				time.Sleep(20 * time.Millisecond)
			}
		},
		"if it does not hear one follower": func(leader, follower *testServer) {
			leader.Faults().Set(follower.id, node.Fault{Block: true, Way: node.WayIn})
		},
		"beside a slow follower": func(_, follower *testServer) { hostOf(follower.Server).Delay(100 * time.Millisecond) },
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, w *world) {
				all := w.cluster(3)
				leader := w.awaitLeader(all...)
				leader.must(put("k", "before"))
				defer w.keepsLeader(all)()
				scenario(leader, without(all, leader)[0])
				leader.must(put("k", "after"))
				time.Sleep(5 * time.Second)
				w.awaitSame(all...)
			})
		})
	}
}

// The server's own timers run meanwhile, which is the harder case. raft/testdata/suspension.txt has the late timer.
func TestResumedServerDoesNotDeposeTheLeader(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		all := w.cluster(3)
		first := w.awaitLeader(all...)
		for _, suspended := range []*testServer{without(all, first)[0], first} {
			hostOf(suspended.Server).Freeze()
			time.Sleep(5 * time.Second)
			term := w.awaitLeader(without(all, suspended)...).State().Term
			hostOf(suspended.Server).Thaw()
			time.Sleep(5 * time.Second)
			if now := w.awaitVoters(all...).State().Term; now != term {
				t.Errorf("term %d became %d", term, now)
			}
		}
	})
}

// The page's banner shows a problem once it has lasted for 250 ms.
func TestNewServerJoinsPromptlyAndReportsNoLastingProblem(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		for _, start := range []func() *testServer{w.startFirst, w.join, w.join} {
			s, began := start(), time.Now()
			for healthy := began; time.Since(began) < 2*time.Second; time.Sleep(20 * time.Millisecond) {
				if state := s.State(); state.Problem == "" {
					healthy = time.Now()
				} else if time.Since(healthy) >= 250*time.Millisecond {
					t.Fatalf("server %d reports: %s", len(w.all()), state.Reason)
				}
			}
			if state := s.State(); state.Quorum.Voters != len(w.all()) {
				t.Errorf("after 2 s, server %d is %s with the quorum %+v", len(w.all()), state.Role, state.Quorum)
			}
		}
	})
}

func TestReconnectingDoesNotGetSlower(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		all := w.cluster(3)
		for round := range 8 {
			leader := w.awaitLeader(all...)
			leader.Crash()
			w.awaitLeader(without(all, leader)...).must(put("round", fmt.Sprint(round)))
			began := time.Now()
			must.Succeed(t, leader.Restart())
			w.awaitVoters(all...)
			if time.Since(began) > 2*time.Second {
				t.Errorf("in round %d, reconnecting took %v", round, time.Since(began))
			}
		}
	})
}
