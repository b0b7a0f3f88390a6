//go:build !js

package tab

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// awaitLink waits until these servers have a new link, and stores it in w.room.
func (w *world) awaitLink(servers ...*testServer) {
	w.t.Helper()
	w.await("the new link", func() bool {
		for _, s := range servers {
			if room := s.currentRoom(); !room.Newer(w.room) || room != servers[0].currentRoom() {
				return false
			}
		}
		return true
	})
	w.room = servers[0].currentRoom()
}

// linkWorld runs a test in a room whose servers are all in one browser. No signaling server is configured, so the
// servers do not report its absence as a problem.
func linkWorld(t *testing.T, test func(t *testing.T, w *world)) {
	t.Helper()
	virtualWorld(t, func(t *testing.T, w *world) {
		w.addr, w.problem = "", ""
		test(t, w)
	})
}

// After the invite link changes, connected servers keep running and the old link reaches nobody. A server that was down
// reports that the link may have changed, and resumes under its old ID when given the new link.
func TestNewLink(t *testing.T) {
	linkWorld(t, func(t *testing.T, w *world) {
		w.settings.RemoveAfterMs = 0
		servers := w.tabs(4, "broadcast")
		away, present := servers[3], servers[:3]
		away.Leave()
		old := w.room
		w.await("the others notice that it is away", func() bool { return servers[0].State().Quorum.Alive == 3 })
		must.Succeed(t, servers[1].NewLink())
		if servers[1].currentRoom() == old {
			t.Error("the server that made the new link does not have it at once")
		}
		w.awaitLink(present...)
		for _, s := range present {
			s.must(put("after "+s.id.String(), "x"))
			if s.home.storedRoom() != w.room {
				t.Errorf("%v has not stored the new link", s.id)
			}
		}
		if n := len(servers[0].Map().Entries()); n != 3 {
			t.Errorf("a page shows %d keys of 3", n)
		}

		next := w.room
		w.room = old
		hostilePeer := w.join()
		time.Sleep(time.Minute)
		if s := hostilePeer.State(); s.Problem != "alone" {
			t.Errorf("by the old link: %s, %q", s.Problem, s.Reason)
		}
		hostilePeer.Leave()
		back := w.start(away.cfg.Kind, away.home)
		time.Sleep(time.Minute)
		if s := back.State(); s.Problem != "no-quorum" || !strings.Contains(s.Reason, "new link") {
			t.Errorf("back by the old link: %s, %q", s.Problem, s.Reason)
		}
		back.Leave()

		w.room = next
		invited := w.join()
		back = w.start(away.cfg.Kind, away.home)
		w.await("the server that was away goes on, and a new one joins", func() bool {
			return back.State().Role == "follower" && invited.State().Role == "follower"
		})
		w.awaitSame(append(present, back, invited)...)
		w.await("it has stored the new link", func() bool { return back.home.storedRoom() == next })
	})
}

// A server that has missed a new link finds it in its browser's storage, where another tab has put it.
func TestRestartedServerFollowsTheLinkOfItsBrowser(t *testing.T) {
	linkWorld(t, func(t *testing.T, w *world) {
		var stored atomic.Value
		stored.Store("")
		w.extras = &Extras{
			Stored: func() ([]raft.ID, error) { return nil, nil },
			Link:   func() (string, error) { return stored.Load().(string), nil },
		}
		servers := w.tabs(3, "broadcast")
		leader := w.awaitLeader(servers...)
		crashed := without(servers, leader)[0]
		crashed.Crash()
		must.Succeed(t, leader.NewLink())
		stored.Store(leader.currentRoom().Fragment())
		must.Succeed(t, crashed.Restart())
		w.awaitLink(servers...)
		crashed.must(put("back", "x"))
	})
}

// The storage of a server is busy when the room gets a new link. The server stores the link later.
func TestNewLinkIsStoredLater(t *testing.T) {
	linkWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(2, "broadcast")
		home := servers[0].home
		home.failWrites(errBusy)
		must.Succeed(t, servers[1].NewLink())
		w.awaitLink(servers...)
		home.failWrites(nil)
		w.await("the link is stored", func() bool { return home.storedRoom() == w.room })
	})
}

// If two users change the invite link concurrently, all servers agree on one of the new links.
func TestTwoNewLinksAtOnce(t *testing.T) {
	linkWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(3, "broadcast")
		leader := w.awaitLeader(servers...)
		var both sync.WaitGroup
		for _, s := range without(servers, leader) {
			// Neither server learns of the other's link in time.
			s.Faults().Set(leader.id, node.Fault{Delay: 100 * time.Millisecond})
			both.Go(func() {
				if err := s.NewLink(); err != nil {
					t.Error(err)
				}
			})
		}
		both.Wait()
		before := w.room
		w.awaitLink(servers...)
		if w.room.Newer(before.RotateKey()) {
			t.Error("the link was changed twice")
		}
	})
}

// Servers may crash at any moment while the invite link changes. At least two of the three reconnect. The third may
// return too late to learn the new link. It then asks its user for that link, and resumes once the link is opened.
func TestCrashDuringNewLink(t *testing.T) {
	for moment := range 12 {
		t.Run(fmt.Sprint(moment, " ms"), func(t *testing.T) {
			linkWorld(t, func(t *testing.T, w *world) {
				servers := w.tabs(3, "broadcast")
				leader := w.awaitLeader(servers...)
				made := make(chan error, 1)
				go func() { made <- leader.NewLink() }()
				time.Sleep(time.Duration(moment) * time.Millisecond)
				for _, s := range servers[1:] {
					s.Crash()
				}
				for _, s := range servers[1:] {
					must.Succeed(t, s.Restart())
				}
				if err := <-made; err != nil {
					t.Log(err) // the link may or may not have changed
				}
				time.Sleep(10 * time.Second)
				for _, s := range servers {
					if room := s.currentRoom(); room.Newer(w.room) {
						w.room = room
					}
				}
				i := slices.IndexFunc(servers, func(s *testServer) bool { return s.currentRoom() != w.room })
				if i >= 0 {
					late := servers[i]
					w.await("the advice", func() bool { return strings.Contains(late.State().Reason, "new link") })
					late.Leave()
					servers[i] = w.start(late.cfg.Kind, late.home)
				}
				w.awaitVoters(servers...)
				for _, s := range servers {
					s.must(put(s.id.String(), "x"))
				}
				w.await("one link", func() bool {
					return servers[0].currentRoom() == servers[1].currentRoom() && servers[1].currentRoom() == servers[2].currentRoom()
				})
			})
		})
	}
}

func TestNewLinkOfAServerThatHasNotCaughtUp(t *testing.T) {
	linkWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(3, "broadcast")
		behind := without(servers, w.awaitLeader(servers...))[0]
		others := without(servers, behind)
		behind.Faults().Isolate(true)
		for range 2 {
			must.Succeed(t, others[0].NewLink())
			w.awaitLink(others...)
		}
		time.AfterFunc(time.Millisecond, func() { behind.Faults().Isolate(false) })
		must.Succeed(t, behind.NewLink())
		w.awaitLink(servers...)
	})
}
