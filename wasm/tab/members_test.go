//go:build !js

package tab

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

func TestThreeServersBecomeACluster(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		servers := w.cluster(3)
		leader := w.awaitLeader(servers...)
		for _, s := range servers {
			w.await("it heard the others", func() bool {
				for _, m := range s.State().Members {
					if !m.Self && (m.AgeMs == nil || m.RTTMs == nil || m.Link != "open") {
						return false
					}
				}
				return true
			})
			state := s.State()
			if state.ID != s.id || state.Name != view.Name(s.id) ||
				state.Cluster != fmt.Sprintf("%016x", servers[0].home.cluster) ||
				state.Cluster != fmt.Sprintf("%016x", s.home.Cluster()) ||
				state.Room.Name != w.room.Name || !strings.HasSuffix(state.Room.Link, "#"+w.room.Fragment()) ||
				state.Leader != leader.id || state.Signaling != "connected" || state.Storage.Kind != "memory" ||
				state.Storage.Error != nil ||
				(state.Quorum != view.Quorum{Alive: 3, Needed: 2, Voters: 3}) || state.Problem != "" ||
				state.Reason != "" {
				t.Errorf("%+v", state)
			}
			if kind := map[bool]string{true: "heartbeat", false: "election"}[s == leader]; state.Timer.Kind != kind ||
				state.Timer.TotalMs <= 0 {
				t.Errorf("timer of a %s: %+v", state.Role, state.Timer)
			}
			checkMembers(t, state, s == leader)
		}
		for kind, such := range map[string]func(view.Event) bool{
			"leads": func(e view.Event) bool {
				r, ok := e.Data.(view.RoleEvent)
				return ok && r.Leader == leader.id && r.Role == "leader"
			},
			"commits": func(e view.Event) bool {
				i, ok := e.Data.(view.IndexEvent)
				return ok && e.Kind == "commit" && i.Index > 0
			},
			"applies": func(e view.Event) bool {
				a, ok := e.Data.(view.AppliedEvent)
				return ok && e.Kind == "apply" && a.From > 0 && a.Index >= a.From && a.Term > 0
			},
			"members": func(e view.Event) bool {
				return e == view.Event{Kind: "peer", Data: view.PeerEvent{Reason: "members"}}
			},
			"met": func(e view.Event) bool {
				p, ok := e.Data.(view.PeerEvent)
				return ok && p.Up && p.Peer != leader.id
			},
		} {
			if !leader.hasEvent(such) {
				t.Errorf("there was no event on the leader for %q", kind)
			}
		}
	})
}

// checkMembers checks how one server's state lists the members of a healthy cluster. leads is true if that server is
// the leader.
func checkMembers(t *testing.T, state view.State, leads bool) {
	t.Helper()
	if !slices.IsSortedFunc(state.Members, func(a, b view.Member) int { return cmp.Compare(a.ID, b.ID) }) {
		t.Error("the members are not ordered by id")
	}
	for _, m := range state.Members {
		self := m.ID == state.ID
		role := map[bool]string{true: "leader", false: "follower"}[m.ID == state.Leader]
		if m.Self != self || !m.Voter || !m.Reachable || m.Blocked || m.Role != role ||
			(m.Link == "self") != self || m.AgeMs == nil || m.Stale {
			t.Errorf("member %+v", m)
		}
		if known := leads && !self; (m.MatchIndex != nil) != known || (m.NextIndex != nil) != known {
			t.Errorf("replication of %+v, on a leader: %v", m, leads)
		}
	}
}

// Two more servers join while the first three execute commands.
func TestServersJoinUnderLoad(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		servers = append(servers, w.join(), w.join())
		for i := range 50 {
			servers[i%5].must(put(fmt.Sprintf("key%02d", i), "x"))
		}
		leader := w.awaitVoters(servers...)
		w.awaitSame(servers...)
		texts := ""
		for _, e := range leader.Log(1, leader.State().LastIndex) {
			if e.Kind == "configuration" {
				texts += e.Text + "\n"
			}
		}
		for _, s := range servers[1:] {
			if n := strings.Count(texts, view.Name(s.id)); n == 0 {
				t.Errorf("%s is in no configuration:\n%s", view.Name(s.id), texts)
			}
		}
		if !strings.Contains(texts, " (learner)\n") || !strings.Contains(texts, " votes\n") ||
			!strings.Contains(texts, "configuration: 5 voters") {
			t.Errorf("configurations:\n%s", texts)
		}
		gone := without(servers, leader)[0]
		leader.Crash()
		gone.Crash()
		left := without(servers, leader, gone)
		w.awaitLeader(left...)
		for _, s := range left {
			s.must(put("two are gone", "x"))
		}
		w.awaitSame(left...)
		if n := len(left[0].Map().Entries()); n != 51 {
			t.Errorf("%d keys of 51", n)
		}
	})
}

func TestRemove(t *testing.T) {
	for _, who := range []string{"follower", "leader", "itself", "dead"} {
		t.Run(who, func(t *testing.T) {
			ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
				leader := w.awaitLeader(servers...)
				followers := without(servers, leader)
				by, gone := leader, followers[0]
				switch who {
				case "leader":
					by, gone = followers[0], leader
				case "itself":
					by, gone = followers[0], followers[0]
				case "dead":
					gone.Crash()
				}
				left := without(servers, gone)
				left[0].must(put("before", "x"))
				must.Succeed(t, by.Remove(t.Context(), gone.id))
				if who == "dead" {
					must.Succeed(t, gone.Restart())
				}
				w.await("it stops", func() bool { return gone.State().Problem == "removed" })
				state := gone.State()
				if state.Role != "stopped" || !strings.HasPrefix(state.Reason, "The cluster removed this server. ") {
					t.Errorf("%+v", state)
				}
				w.await("its identity is archived", func() bool {
					gone.home.mu.Lock()
					defer gone.home.mu.Unlock()
					return gone.home.archived
				})
				if err := gone.Restart(); !errors.Is(err, node.ErrRemoved) {
					t.Errorf("restart: %v", err)
				}
				gone.Leave()
				if problem := gone.State().Problem; problem != "removed" {
					t.Errorf("after it left as well: %s", problem)
				}
				w.awaitVoters(left...)
				left[1].must(put("after", "x"))
				if err := left[0].Remove(t.Context(), gone.id); !errors.Is(err, node.ErrNotMember) {
					t.Errorf("a second time: %v", err)
				}
			})
		})
	}
}

func TestRemoveTheLastServer(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		s.must(put("k", "v"))
		if err := s.Remove(t.Context(), s.id); !errors.Is(err, node.ErrLastVoter) {
			t.Errorf("the last one: %v", err)
		}
		if err := s.Remove(t.Context(), raft.ID(7)); !errors.Is(err, node.ErrNotMember) {
			t.Errorf("a non-member: %v", err)
		}
		s.must(put("k", "w"))
	})
}

// A server is removed while it is writing. No page may report that server's messages as rejected, and the server's own
// page must not claim that it was removed for being absent.
func TestServerRemovedWhileWriting(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(4, "broadcast")
		leader := w.awaitLeader(servers...)
		for _, gone := range without(servers, leader)[:2] {
			// Delay the leader's messages, so that the server learns of its removal late.
			gone.Faults().Set(leader.id, node.Fault{Delay: 300 * time.Millisecond, Way: node.WayIn})
			must.Succeed(t, leader.Remove(t.Context(), gone.id))
			for gone.State().Role != "stopped" {
				gone.submit(put("k", "v"))
				time.Sleep(time.Millisecond)
			}
			if reason := gone.State().Reason; !strings.HasPrefix(reason, "The cluster removed this server. ") {
				t.Error(reason)
			}
		}
		for _, s := range servers {
			if refused := s.State().Refused; refused != "" {
				t.Errorf("%s refused %s", s.State().Name, refused)
			}
		}
	})
}

// A server that was removed for absence stops even if its state cannot be archived. In that case no new server replaces
// it, because the two would share that state.
func TestRemovedServerStopsOnReadOnlyDisk(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		gone := without(servers, leader)[0]
		gone.home.mu.Lock()
		gone.home.archiveErr = errors.New("the disk is read-only")
		gone.home.mu.Unlock()
		gone.Crash()
		must.Succeed(t, leader.Remove(t.Context(), gone.id))
		must.Succeed(t, gone.Restart())
		w.await("it stops", func() bool { return gone.State().Problem == "removed" })
		w.await("it reports that its state could not be archived", func() bool {
			return gone.hasEvent(func(e view.Event) bool {
				m, ok := e.Data.(view.ErrorEvent)
				return ok && strings.Contains(m.Message, "could not be archived: the disk is read-only")
			})
		})
		if gone.rejoins.Load() != 0 || !errors.Is(gone.Restart(), node.ErrRemoved) {
			t.Errorf("it comes back: %d new servers", gone.rejoins.Load())
		}
	})
}

// A server from a different cluster is not admitted to the room. It has no data, so it starts over.
func TestServerOfAnotherCluster(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(2, "broadcast")
		home := w.newHome()
		home.cluster = servers[0].home.cluster + 1
		s := w.start(signaling.KindTab, home)
		w.await("it asks for a new server", func() bool { return s.rejoins.Load() == 1 })
		servers[1].must(put("k", "v"))
		w.awaitVoters(servers...)
		if home.Cluster() == servers[0].home.cluster {
			t.Error("it changed its cluster")
		}
	})
}

// Copied or deleted storage can lead to two clusters in one room. They do not disturb each other,
// and their servers report the problem.
func TestTwoClustersInOneRoom(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		a, b := w.startFirst(), w.startFirst()
		up := func(s, other *testServer) bool {
			return s.hasEvent(func(e view.Event) bool {
				p, ok := e.Data.(view.PeerEvent)
				return ok && p.Up && p.Peer == other.id
			})
		}
		w.await("they are connected", func() bool { return up(a, b) && up(b, a) })
		c := w.join() // joins one of the two clusters
		w.await("a third is admitted", func() bool { return c.State().Leader != raft.None })
		for _, s := range []*testServer{a, b, c} {
			w.await("all servers report two clusters", func() bool {
				state := s.State()
				return state.Problem == "two-clusters" && len(state.Conflicts) == 1
			})
			checkDisplayable(t, s.State().Problem, s.State().Reason)
		}
		a.must(put("k", "a"))
		b.must(put("k", "b"))
		w.problem = "two-clusters"
		for s, want := range map[*testServer]string{a: "a", b: "b"} {
			if got := s.must(get("k")); *got.Value != want {
				t.Errorf("%s has %q", s.id, *got.Value)
			}
			if s.State().Cluster == c.State().Cluster {
				w.awaitVoters(s, c)
			} else {
				w.awaitVoters(s)
			}
		}
	})
}
