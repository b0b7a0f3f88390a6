//go:build !js

package tab

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

// testBrowser holds the servers stored in one browser, which tabs and extras can claim.
type testBrowser struct {
	w     *world
	homes []*memoryHome
	slow  time.Duration // how long a page needs to start an extra

	mu    sync.Mutex
	taken map[*memoryHome]*testServer
}

// testPage simulates a page, which runs its own server and possibly extras (stored servers whose tabs are closed).
type testPage struct {
	*testServer
	house *testBrowser

	// testBrowser.mu guards the fields below.
	extras map[*memoryHome]*testServer
	asked  int // how often the server requested extras
	ended  int // how often the server requested that the extras stop

	preferred atomic.Uint64 // the argument of Extras.Prefer
}

// closeAll closes the tabs of the given servers, and returns a browser that has exactly those servers stored.
func (w *world) closeAll(servers ...*testServer) *testBrowser {
	h := &testBrowser{w: w, taken: map[*memoryHome]*testServer{}}
	for _, s := range servers {
		s.Leave()
		h.homes = append(h.homes, s.home)
	}
	return h
}

// open opens a page that claims the server with the given number. If another page runs that server as an extra, that
// extra is stopped first.
func (h *testBrowser) open(number int, atStart bool) *testPage {
	home := h.homes[number]
	p := &testPage{house: h, extras: map[*memoryHome]*testServer{}}
	h.mu.Lock()
	defer h.mu.Unlock()
	if extra := h.taken[home]; extra != nil {
		extra.Leave()
	}
	h.w.extras = &Extras{AtStart: atStart, Stored: func() ([]raft.ID, error) { return h.others(home), nil }, Run: func(ids []raft.ID) { go p.run(ids) }, Stop: func() { go p.stop() }}
	if !atStart {
		h.w.extras.Prefer = func(id raft.ID) { p.preferred.Store(uint64(id)) }
	}
	p.testServer = h.w.start(signaling.KindTab, home)
	h.w.extras = nil
	h.taken[home] = p.testServer
	return p
}

func (h *testBrowser) others(but *memoryHome) (ids []raft.ID) {
	for _, home := range h.homes {
		if home != but {
			ids = append(ids, home.id)
		}
	}
	return ids
}

// run starts extras, as www/src/client/extras.ts does.
func (p *testPage) run(ids []raft.ID) {
	h := p.house
	h.mu.Lock()
	defer h.mu.Unlock()
	p.asked++
	if ended := p.ended; h.slow > 0 {
		h.mu.Unlock()
		time.Sleep(h.slow)
		h.mu.Lock()
		if p.ended > ended {
			return
		}
	}
	for _, home := range h.homes {
		if slices.Contains(ids, home.id) && h.taken[home] == nil {
			s := h.w.start(signaling.KindTab, home)
			s.SetHost(p.id)
			h.taken[home], p.extras[home] = s, s
		}
	}
}

// stop stops the extras.
func (p *testPage) stop() {
	p.house.mu.Lock()
	defer p.house.mu.Unlock()
	p.ended++
	for home, s := range p.extras {
		if p.house.taken[home] == s {
			s.Leave()
			delete(p.house.taken, home)
		}
	}
}

// close closes the page, which stops its extras.
func (p *testPage) close() {
	p.Leave()
	p.house.mu.Lock()
	defer p.house.mu.Unlock()
	for home, s := range p.house.taken {
		if s == p.testServer || s == p.extras[home] {
			s.Leave()
			delete(p.house.taken, home)
		}
	}
}

// requests returns how often the page's server asked for extras.
func (p *testPage) requests() int {
	p.house.mu.Lock()
	defer p.house.mu.Unlock()
	return p.asked
}

// extraCount returns the number of extras that the page's server reports.
func (p *testPage) extraCount() (n int) {
	for _, m := range p.State().Members {
		if m.Host == p.id && m.Reachable {
			n++
		}
	}
	return n
}

// commitsWithin writes, and checks how long that takes.
func (p *testPage) commitsWithin(limit time.Duration, key string) {
	p.world.t.Helper()
	began := time.Now()
	p.must(put(key, "1"))
	if took := time.Since(began); took > limit {
		p.world.t.Errorf("%s was committed after %v", key, took)
	}
}

// withPages runs a test twice in a room without signaling: with pages that use join(), which start extras at any time,
// and with tabraft's own pages, which start extras only while loading.
func withPages(t *testing.T, test func(t *testing.T, w *world, atStart bool)) {
	for name, atStart := range map[string]bool{"join": false, "own page": true} {
		t.Run(name, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				w.addr = ""
				test(t, w, atStart)
			})
		})
	}
}

// openLeader transfers leadership to the extra with the given number, which p runs. Then it opens a new page that takes
// over that server, and checks that both pages can write during the takeover.
func (p *testPage) openLeader(number int, atStart bool) *testPage {
	p.world.t.Helper()
	must.Succeed(p.world.t, p.Transfer(p.world.t.Context(), p.house.homes[number].id))
	began := time.Now()
	next := p.house.open(number, atStart)
	p.commitsWithin(500*time.Millisecond, fmt.Sprint("while ", number, " opens"))
	next.commitsWithin(500*time.Millisecond, fmt.Sprint("by ", number))
	p.world.t.Logf("%v for two writes during a change of tabs", time.Since(began))
	return next
}

// All three tabs of a browser are closed, and one is reopened. It has all the data and can commit. The other tabs are
// then reopened one by one and reclaim their servers. On tabraft's own page, a server whose tab is closed after that
// stays down.
func TestOneTabRestoresTheQuorum(t *testing.T) {
	withPages(t, func(t *testing.T, w *world, atStart bool) {
		servers := w.tabs(3, "broadcast")
		servers[0].must(put("yesterday", "1"))
		house := w.closeAll(servers...)
		time.Sleep(24 * time.Hour)
		first := house.open(1, atStart)
		first.commitsWithin(2*time.Second, "today")
		w.await("the state to tell what runs here", func() bool { return first.extraCount() == 2 })
		time.Sleep(2 * time.Minute) // no server is removed, because all are running
		second := first.openLeader(0, atStart)
		third := first.openLeader(2, atStart)
		w.awaitVoters(first.testServer, second.testServer, third.testServer)
		w.awaitSame(first.testServer, second.testServer, third.testServer)
		w.await("the state to tell that each has its tab", func() bool { return first.extraCount() == 0 })
		if n := len(first.Map().Entries()); n != 6 {
			t.Errorf("%d keys of 6", n)
		}
		if !atStart {
			return
		}
		pages := []*testPage{first, second, third}
		leader := w.awaitLeader(first.testServer, second.testServer, third.testServer)
		closed := slices.IndexFunc(pages, func(p *testPage) bool { return p.testServer == leader })
		asked := first.requests()
		pages[closed].close()
		time.Sleep(time.Minute)
		for _, p := range slices.Delete(pages, closed, closed+1) {
			if quorum := p.State().Quorum; quorum.Alive != 2 || first.requests() != asked || p.extraCount() > 0 {
				t.Errorf("after the leader's tab was closed: %+v, %d servers in another tab", quorum, p.extraCount())
			}
		}
	})
}

// Two of three tabs are closed. tabraft's own page leaves their servers down, to demonstrate majorities. A page that
// uses join() restarts them within two seconds.
func TestExtrasAfterTabsCloseWhileAPageIsOpen(t *testing.T) {
	withPages(t, func(t *testing.T, w *world, atStart bool) {
		house := w.closeAll(w.tabs(3, "broadcast")...)
		first, second, third := house.open(0, atStart), house.open(1, atStart), house.open(2, atStart)
		w.awaitVoters(first.testServer, second.testServer, third.testServer)
		second.close()
		first.commitsWithin(time.Second, "two of three")
		third.close()
		if !atStart {
			first.commitsWithin(2*time.Second, "alone")
			return
		}
		time.Sleep(time.Minute)
		if state := first.State(); first.requests() > 0 || state.Problem != "no-quorum" {
			t.Errorf("after %d requests for extras: %q", first.requests(), state.Reason)
		}
		house.open(1, atStart).commitsWithin(time.Second, "open another tab")
	})
}

// On a slow computer, a new tab discovers the older tabs so late that it has already begun to start their servers as
// extras. The new tab must give up those extras, and not run them when an older tab closes later.
func TestLateExtrasDoNotStart(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.addr = ""
		house := w.closeAll(w.tabs(3, "broadcast")...)
		first, second := house.open(0, true), house.open(1, true)
		first.commitsWithin(2*time.Second, "two of three")
		house.slow, w.startFrozen = 10*time.Second, true
		third := house.open(2, true)
		w.startFrozen = false
		time.Sleep(2 * searchAfter)
		third.tab.Thaw()
		w.awaitVoters(first.testServer, second.testServer, third.testServer)
		if third.requests() == 0 {
			t.Fatal("the new tab has begun no extras")
		}
		second.close()
		time.Sleep(time.Minute)
		if state := third.State(); third.extraCount() > 0 || state.Quorum.Alive != 2 {
			t.Errorf("%d servers of closed tabs run in the new one: %+v", third.extraCount(), state.Quorum)
		}
	})
}

// When a lesson isolates or crashes a server, its page does not start extras to regain a quorum.
func TestNoExtrasDuringInjectedFaults(t *testing.T) {
	for how, do := range map[string]func(s *testServer, others []raft.ID){
		"isolate": func(s *testServer, _ []raft.ID) { s.Faults().Isolate(true) },
		"link": func(s *testServer, others []raft.ID) {
			for _, id := range others {
				s.Faults().Set(id, node.Fault{Block: true})
			}
		},
		"partition": func(s *testServer, _ []raft.ID) {
			to := s.Teaching()
			to.Groups = [][]raft.ID{{s.id}}
			if err := s.Teach(to); err != nil {
				s.world.t.Error(err)
			}
		},
		"crash": func(s *testServer, _ []raft.ID) { s.Crash() },
	} {
		t.Run(how, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				w.addr = ""
				house := w.closeAll(w.tabs(3, "broadcast")...)
				page := house.open(0, false)
				page.commitsWithin(2*time.Second, "before")
				asked := page.requests()
				do(page.testServer, house.others(page.home))
				time.Sleep(time.Minute)
				if now := page.requests(); now != asked {
					t.Errorf("the page was asked %d times for extras", now-asked)
				}
			})
		})
	}
}

// A browser reopens two of five tabs at almost the same time. The older page runs the other three servers as extras,
// and the newer page runs none.
func TestTwoRestoredTabsRunAllFiveServers(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.addr = ""
		house := w.closeAll(w.tabs(5, "broadcast")...)
		first := house.open(3, true)
		time.Sleep(10 * time.Millisecond)
		second := house.open(1, true)
		second.commitsWithin(2*time.Second, "restored")
		w.await("all five", func() bool { return second.State().Quorum.Alive == 5 })
		w.await("the others to run in the older page", func() bool {
			return first.extraCount() == 3 && second.extraCount() == 0
		})
		first.close() // this stops its extras too
		time.Sleep(time.Minute)
		if second.requests() > 0 {
			t.Error("the second page brought closed servers back")
		}
	})
}

// A tab starts a new server while all other tabs are closed. The page runs the closed tabs' servers as extras, so that
// they can admit the new server.
func TestNewServerNeedsExtras(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.addr = ""
		house := w.closeAll(w.tabs(2, "broadcast")...)
		house.homes = append(house.homes, w.newHome())
		page := house.open(2, false)
		page.commitsWithin(3*time.Second, "let in")
		w.await("a cluster of three", func() bool { return page.State().Quorum == view.Quorum{Alive: 3, Needed: 2, Voters: 3} })
	})
}

// The other devices have left. A browser has two tabs, of which the second lacks data, and the first is then closed.
func TestRemainingTabSwitchesToTheServerWithTheData(t *testing.T) {
	for claim, isMember := range map[string]bool{"behind": true, "never admitted": false} {
		t.Run(claim, func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				w.addr = ""
				servers := w.tabs(5, "broadcast")
				servers[1].Leave()
				servers[0].must(put("later", "1"))
				time.Sleep(time.Second)
				house := w.closeAll(servers...)
				house.homes = house.homes[:2]
				if !isMember {
					house.homes[1] = w.newHome()
				}
				first, second := house.open(0, false), house.open(1, false)
				time.Sleep(time.Minute + 6*time.Second) // the next periodic search is almost 10 s away
				must.Succeed(t, errors.Join(first.Err(), second.Err()))
				first.close()
				time.Sleep(searchAfterClose + time.Second)
				if got := raft.ID(second.preferred.Load()); got != first.id || second.rejoins.Load() != 1 {
					t.Fatalf("the page prefers %v, want %v; its server has ended with %v", got, first.id, second.Err())
				}
				if second.home.archived {
					t.Error("the server that was behind is archived, although it may be a member")
				}
				second.close()
				next := house.open(0, false)
				time.Sleep(time.Minute)
				must.Succeed(t, next.Err())
			})
		})
	}
}

// A server that is behind stays if its extras can elect a leader, because a switch would fail the page's calls.
func TestServerStaysWhileItsExtrasElectALeader(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.addr = ""
		servers := w.tabs(3, "broadcast")
		servers[1].Leave()
		servers[0].must(put("later", "1"))
		time.Sleep(time.Second)
		page := w.closeAll(servers...).open(1, false)
		page.commitsWithin(2*time.Second, "today")
	})
}
