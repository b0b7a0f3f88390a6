//go:build !js

package tab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab/view"
)

// teach changes the room's teaching settings through this server.
func (s *testServer) teach(change func(*view.Teaching)) {
	s.world.t.Helper()
	to := s.Teaching()
	change(&to)
	must.Succeed(s.world.t, s.Teach(to))
}

// awaitSettings waits until the servers all have the same teaching settings.
func (w *world) awaitSettings(servers ...*testServer) {
	w.t.Helper()
	w.await("the same teaching settings everywhere", func() bool {
		return !slices.ContainsFunc(servers, func(s *testServer) bool {
			return fmt.Sprint(s.State().Teaching) != fmt.Sprint(servers[0].State().Teaching)
		})
	})
}

func ids(servers ...*testServer) (all []raft.ID) {
	for _, s := range servers {
		all = append(all, s.id)
	}
	return all
}

// A tab on the minority side partitions the room, sees a leader on each side, and heals the partition.
func TestPartitionShowsTwoLeaders(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(5, "broadcast")
		old := w.awaitLeader(servers...)
		rest := without(servers, old)
		few, many := []*testServer{old, rest[0]}, rest[1:]
		teacher := rest[0]
		before := old.State().Term
		teacher.teach(func(to *view.Teaching) {
			to.CheckQuorum = false
			to.Groups = [][]raft.ID{ids(few...)} // the other servers form the second group
		})
		w.awaitSettings(servers...)
		next := w.awaitLeader(many...)
		w.await("the teacher to see two leaders", func() bool {
			a, b := memberOf(teacher, old), memberOf(teacher, next)
			return a.Role == "leader" && a.Term == before && a.Reachable && !a.Blocked &&
				b.Role == "leader" && b.Term > before && !b.Reachable && b.Blocked && !b.Stale
		})
		next.must(put("by", "many"))
		if r := w.awaitReply(old.submit(put("by", "few"))); r.err == nil {
			t.Errorf("answered without a majority: %+v", r)
		}
		if problem := old.State().Problem; problem != "partition" {
			t.Errorf("problem %q: %s", problem, old.State().Reason)
		}

		late := w.join()
		w.await("a newcomer is admitted by the larger part", func() bool { return late.State().Role == "standby" })
		next.teach(func(to *view.Teaching) { to.Slow = 2 })
		w.awaitSettings(append(servers, late)...)
		if m := memberOf(next, late); m.Blocked {
			t.Error("another change cut off the new server")
		}
		time.Sleep(3 * view.DefaultSettings.RemoveAfter())
		if n := len(next.State().Members); n != 6 {
			t.Errorf("during a lesson servers were removed: %d are left", n)
		}

		teacher.teach(func(to *view.Teaching) { to.Groups = nil })
		all := append(servers, late)
		w.awaitVoters(all...)
		w.awaitSame(all...)
		if a := old.must(get("by")); *a.Value != "many" {
			t.Errorf("in the end the value is by %s", *a.Value)
		}
	})
}

// Any server can change the speed, and doing so deposes no leader and loses no command.
func TestPaceChangesWhileRunning(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		term := leader.State().Term
		for i, slow := range []int{10, 50, 1, 50, 10, 1, 100, 1} {
			waiting := make([]<-chan reply, 20)
			for k := range waiting {
				waiting[k] = servers[k%3].submit(put(fmt.Sprint(i, k), "x"))
				if k == 10 {
					servers[i%3].teach(func(to *view.Teaching) { to.Slow = slow })
				}
			}
			for k, replies := range waiting {
				if r := w.awaitReply(replies); r.err != nil {
					t.Errorf("command %d at pace %d: %+v", k, slow, r.err)
				}
			}
			w.awaitSettings(servers...)
			time.Sleep(time.Duration(slow) * time.Second)
		}
		if state := leader.State(); state.Role != "leader" || state.Term != term {
			t.Errorf("the leader of term %d is now a %s in term %d", term, state.Role, state.Term)
		}
		w.awaitSame(servers...)
	})
}

// Elections, joins and restarts all work in slow motion, and are slow enough to watch.
func TestSlowElectionAndJoin(t *testing.T) {
	for _, slow := range []int{10, 50} {
		t.Run(fmt.Sprint(slow), func(t *testing.T) {
			ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
				leader := w.awaitLeader(servers...)
				leader.teach(func(to *view.Teaching) { to.Slow = slow })
				w.awaitSettings(servers...)
				factor := time.Duration(slow)
				time.Sleep(factor * time.Second)
				if timer := without(servers, leader)[0].State().Timer; timer.TotalMs < (factor * tuning.ElectionTimeout).Milliseconds() {
					t.Errorf("a timer of %d ms", timer.TotalMs)
				}

				start := time.Now()
				leader.SetSettings(view.Settings{})
				leader.Leave()
				left := without(servers, leader)
				for _, s := range left {
					w.await("each tab to show a candidate", func() bool {
						return slices.ContainsFunc(left, func(other *testServer) bool {
							return strings.HasSuffix(string(memberOf(s, other).Role), "candidate")
						})
					})
				}
				w.awaitLeader(left...)
				took := time.Since(start)
				t.Logf("an election of %v", took)
				if took < factor*2*travelTime || took > 4*factor*tuning.ElectionTimeout {
					t.Errorf("an election took %v", took)
				}

				start = time.Now()
				late := w.join()
				w.await("a new tab is admitted", func() bool { return late.State().Role == "follower" })
				t.Logf("a tab joined in %v", time.Since(start))
				late.Crash()
				must.Succeed(t, late.Restart())
				if got := late.State().Teaching.Slow; got != slow {
					t.Errorf("a restarted server has pace %d", got)
				}
				late.must(put("after", "x"))
				time.Sleep(view.StartupGrace)
				if problem := late.State().Problem; problem != w.problem {
					t.Errorf("after view.StartupGrace the problem is %q, want %q", problem, w.problem)
				}
				w.awaitSame(append(left, late)...)
			})
		})
	}
}

// A follower is forced to time out although there is a leader. With pre-vote and leader stickiness, the leader stays in
// office. Without those two settings, the leader is deposed.
func TestCampaignWithAndWithoutRefinements(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		s, other := without(servers, leader)[0], without(servers, leader)[1]
		term := leader.State().Term
		campaigned := func() int {
			return s.count(func(e view.Event) bool { r, ok := e.Data.(view.RoleEvent); return ok && r.Role == "precandidate" })
		}
		must.Succeed(t, s.Campaign())
		w.await("it campaigns", func() bool { return campaigned() == 1 })
		w.awaitLeader(servers...)
		if err := other.Campaign(s.id); err != nil { // from another tab
			t.Fatal(err)
		}
		w.await("it campaigns again", func() bool { return campaigned() == 2 })
		w.awaitLeader(servers...)
		if state := leader.State(); state.Role != "leader" || state.Term != term {
			t.Errorf("deposed: %s in term %d", state.Role, state.Term)
		}

		leader.teach(func(to *view.Teaching) { to.PreVote, to.Stickiness = false, false })
		w.awaitSettings(servers...)
		leader.Campaign(s.id)
		w.await("the leader is deposed", func() bool { return leader.State().Term > term })
		w.awaitLeader(servers...)
		if err := s.Campaign(12345); err == nil || !strings.Contains(err.Error(), "not connected") {
			t.Errorf("a non-member's campaign: %v", err)
		}
	})
}

// All servers converge on the same settings, in whatever order the updates arrive.
func TestNewestLessonSettingsWin(t *testing.T) {
	at := func(version uint64, slow int) *lesson { return &lesson{version, view.Teaching{Slow: slow}} }
	ranked := []*lesson{{Teaching: view.DefaultTeaching}, at(1, 10), at(1, 50), at(2, 1), at(10, 1)}
	for i, a := range ranked {
		for j, b := range ranked {
			if a.newer(b) != (i > j) {
				t.Errorf("%+v is newer than %+v: %v", *a, *b, a.newer(b))
			}
		}
	}
	parts := view.Teaching{Groups: [][]raft.ID{{1, 2}, {3}}}
	if !parts.Separates(1, 3) || parts.Separates(2, 1) || parts.Separates(9, 1) {
		t.Error("the wrong servers are apart")
	}
}

func TestInvalidLessonSettingsAreRefused(t *testing.T) {
	many := view.Teaching{Slow: 1, Groups: [][]raft.ID{{}}}
	for id := range raft.ID(raft.MaxMembers + 1) {
		many.Groups[0] = append(many.Groups[0], id+1)
	}
	if many.Check() == nil {
		t.Error("a partition with more servers than a cluster may have is accepted")
	}
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		w.awaitLeader(s)
		good := s.Teaching()
		for says, change := range map[string]func(*view.Teaching){
			"1 to 100":       func(to *view.Teaching) { to.Slow = 0 },
			"only one group": func(to *view.Teaching) { to.Groups = [][]raft.ID{ids(s), ids(s)} },
			"not 101":        func(to *view.Teaching) { to.Slow = view.MaxSlow + 1 },
		} {
			to := good
			change(&to)
			if err := s.Teach(to); err == nil || !strings.Contains(err.Error(), says) {
				t.Errorf("%+v: %v", to, err)
			}
		}
		if fmt.Sprint(s.Teaching()) != fmt.Sprint(good) {
			t.Errorf("changed to %+v", s.Teaching())
		}
		s.must(kv.Command{Op: kv.Put, Key: "k", Value: "v"})
	})
}
