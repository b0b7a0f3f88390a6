//go:build !js

package tab

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/util/must"
	"tabraft/wasm/tab/view"
)

// backup returns the storage of the shelf's last server.
func (s *crashStorage) backup() [][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.drawers[len(s.drawers)-1].records)
}

// restore puts a backup back, while no tab has the server.
func (s *crashStorage) restore(records [][]byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drawers[len(s.drawers)-1].records = records
}

// storageFault describes how the storage of a server goes back in time.
type storageFault struct {
	leads   int  // the tab that leads at first; so the later elections have equal or different terms
	writes  int  // how many acknowledged writes are forgotten
	running bool // the backup was made while the server ran
}

// storageFaults runs a test with all of them.
func storageFaults(t *testing.T, test func(t *testing.T, w *world, a storageFault)) {
	for i := range 12 {
		a := storageFault{leads: i % 3, writes: 1 + 20*(i/6), running: i%2 == 0}
		t.Run(fmt.Sprintf("%+v", a), func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) { test(t, w, a) })
		})
	}
}

// happen opens three tabs. The first two acknowledge writes while the third one is closed. Then the
// second one is closed, and its storage goes back to the time before these writes.
func (a storageFault) happen(w *world) (shelves []*crashStorage, tabs []*testServer) {
	w.t.Helper()
	shelves, tabs = roomOf(w.t, w, 3)
	for w.awaitLeader(tabs...) != tabs[a.leads] {
		must.Succeed(w.t, tabs[0].Transfer(w.t.Context(), tabs[a.leads].id))
	}
	fill(tabs[0], "before", 3)
	w.awaitSame(tabs...)
	tabs[2].close()
	w.awaitLeader(tabs[:2]...)
	if !a.running {
		tabs[1].close()
	}
	old := shelves[1].backup()
	if !a.running {
		tabs[1] = shelves[1].open()
		w.awaitLeader(tabs[:2]...)
	}
	fill(tabs[0], "a", a.writes)
	w.awaitSame(tabs[:2]...)
	// What a leader has stored is known from its digests, and a single commit is stored later.
	if tabs[1].State().Role == "leader" || a.writes == 1 {
		time.Sleep(time.Second)
	}
	tabs[1].close()
	shelves[1].restore(old)
	return shelves, tabs
}

// A server whose storage has gone back is told so by a server that remembers more of it. It joins as
// a new one, and nothing is lost.
func TestServerFromOldBackupJoinsAnew(t *testing.T) {
	storageFaults(t, func(t *testing.T, w *world, a storageFault) {
		shelves, tabs := a.happen(w)
		before := tabs[1].id
		tabs[1] = shelves[1].open()
		w.await("it stops", func() bool { return tabs[1].rejoins.Load() == 1 })
		state := tabs[1].State()
		if state.Problem != "restored" {
			t.Errorf("%q: %q", state.Problem, state.Reason)
		}
		checkWords(t, state.Problem, state.Reason)
		tabs[1].close()
		tabs[1], tabs[2] = shelves[1].open(), shelves[2].open()
		w.await("the new server is in", func() bool { return tabs[1].CaughtUp() })
		w.awaitSame(tabs...)
		if tabs[1].id == before || !tabs[1].has("a", a.writes) || !tabs[2].has("a", a.writes) {
			t.Errorf("%v became %v, with %v", before, tabs[1].id, tabs[1].Map().Entries())
		}
	})
}

// All tabs are closed in the evening, and one computer resets itself at night. In the morning
// another server has stored what that one had, so it recovers, and no server without the writes is elected.
func TestComputerResetsItselfAtNight(t *testing.T) {
	storageFaults(t, func(t *testing.T, w *world, a storageFault) {
		shelves, tabs := a.happen(w)
		tabs[0].close()
		for i := range tabs {
			tabs[2-i] = shelves[2-i].open()
		}
		w.awaitVoters(tabs...)
		w.await("all writes everywhere", func() bool {
			return !slices.ContainsFunc(tabs, func(s *testServer) bool { return !s.has("a", a.writes) })
		})
	})
}

// The end of a log is damaged, and may have had acknowledged writes. The server does not vote until the server that
// has them is back, and both pages say so.
func TestServerWithDamagedLogWaits(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		a := storageFault{writes: 21, running: true}
		shelves, tabs := a.happen(w)
		tabs[0].close()
		log, err := wal.Open(shelves[1].drawers[0])
		must.Succeed(t, err)
		log.SaveRecovery(node.Recovery{Suspect: "the end of the log is damaged"})
		must.Succeed(t, log.Close())
		tabs[1], tabs[2] = shelves[1].open(), shelves[2].open()
		time.Sleep(time.Minute)
		for _, s := range tabs[1:] {
			state := s.State()
			checkWords(t, state.Problem, state.Reason)
			if state.Leader != raft.None || state.Problem != view.NoQuorum || len(state.Gone) != 1 ||
				!strings.Contains(state.Reason, view.Name(tabs[1].id)+" may have lost changes") {
				t.Errorf("leader %v, gone %v, %s: %s", state.Leader, state.Gone, state.Problem, state.Reason)
			}
		}
		tabs[0] = shelves[0].open()
		w.await("all writes everywhere", func() bool {
			return !slices.ContainsFunc(tabs, func(s *testServer) bool { return !s.has("a", a.writes) })
		})
	})
}

// Two servers that lack acknowledged writes have elected a leader, while nobody was there who knew.
// When the third server comes back, all three say what has happened, and people choose.
func TestPeopleChooseBetweenTwoHistories(t *testing.T) {
	for _, keep := range []int{0, 2} {
		t.Run(fmt.Sprint("tab ", keep), func(t *testing.T) {
			storageFaults(t, func(t *testing.T, w *world, a storageFault) {
				shelves, tabs := a.happen(w)
				tabs[0].close()
				tabs[1], tabs[2] = shelves[1].open(), shelves[2].open()
				w.awaitLeader(tabs[1:]...)
				fill(tabs[2], "b", 5)
				tabs[0] = shelves[0].open()
				w.await("all say it", func() bool {
					return !slices.ContainsFunc(tabs, func(s *testServer) bool { return s.State().Problem != "two-clusters" })
				})
				w.await("the old side is out of service", func() bool { return tabs[0].State().Quorum.Alive == 0 })
				state := tabs[0].State()
				checkWords(t, state.Problem, state.Reason)
				must.Succeed(t, tabs[keep].ForceNewCluster(raft.None))
				w.settle(shelves, tabs)
				first, second := a.writes, 0
				if keep == 2 {
					first, second = 0, 5
				}
				if s := tabs[1]; !s.has("before", 3) || !s.has("a", first) || !s.has("b", second) {
					t.Errorf("%v", s.Map().Entries())
				}
			})
		})
	}
}

// A tab was frozen while another tab ran its server. The others remember more than the frozen tab
// knows. But its storage has not gone back, so it must not be put aside.
func TestFrozenTabIsNotTakenForABackup(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		s := w.found()
		w.awaitLeader(s)
		s.home.deny(causeError(view.CauseTaken))
		r, _ := s.current()
		r.node.HandleStorageReport(hostileID, `{"yours": {"term": 100}}`)
		w.await("a new server takes its place", func() bool { return s.rejoins.Load() == 1 })
		s.home.mu.Lock()
		defer s.home.mu.Unlock()
		if state := s.State(); state.Storage.Cause != view.CauseTaken || s.home.aside {
			t.Errorf("%+v, put aside: %v", state.Storage, s.home.aside)
		}
	})
}
