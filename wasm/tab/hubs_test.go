//go:build !js

package tab

import (
	"slices"
	"testing"

	"tabraft/raft"
	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
	"tabraft/wasm/tab/view"
)

// largeRoom opens five voters, and then standbys that are not connected to one another.
func (w *world) largeRoom(standbys int) (shelves []*crashStorage, tabs []*testServer) {
	w.smallRoom = 5
	for range 5 + standbys {
		shelves = append(shelves, &crashStorage{w: w})
		tabs = append(tabs, shelves[len(shelves)-1].open())
		w.awaitVoters(tabs...)
	}
	return shelves, tabs
}

// sees returns what a server knows about a member.
func (s *testServer) sees(other *testServer) view.Member {
	members := s.State().Members
	if i := slices.IndexFunc(members, func(m view.Member) bool { return m.ID == other.id }); i >= 0 {
		return members[i]
	}
	return view.Member{}
}

func TestStandbysSeeEachOtherThroughAHub(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		_, tabs := w.largeRoom(2)
		a, b := tabs[5], tabs[6]
		index := a.must(put("colour", "green")).Index
		b.SetHidden(true)
		hub := raft.None
		w.await("the report of the other standby", func() bool {
			m := a.sees(b)
			hub = m.Via
			return m.Reachable && m.Via != raft.None && m.Hidden && m.LastIndex >= index && m.Role == view.RoleStandby
		})
		for _, s := range tabs {
			if s.id == hub {
				s.Faults().Isolate(true) // its links stay open
			}
		}
		w.await("another hub", func() bool { m := a.sees(b); return m.Reachable && m.Via != hub })
		b.close()
		w.await("the closed standby to be away", func() bool { return !a.sees(b).Reachable })
	})
}

func TestOlderPageHasAllServersConnect(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		_, tabs := w.largeRoom(2)
		w.isOld, w.smallRoom = true, raft.MaxMembers
		w.join()
		w.await("a connection of the newer standbys", func() bool {
			m := tabs[5].sees(tabs[6])
			return m.Reachable && m.Via == raft.None
		})
	})
}

// All voters are gone. The standby with the longest log is no hub, and neither is the one whose button is pressed.
func TestFoundAnewFromAStandbyBehindAHub(t *testing.T) {
	tier.Once(t)
	inRoom(t, func(t *testing.T, w *world) {
		shelves, tabs := w.largeRoom(6)
		behind, asks, longest := tabs[5:10], tabs[9], tabs[10]
		for _, s := range behind {
			s.Faults().Isolate(true)
		}
		fill(longest, "a", 5)
		w.await("the entries", func() bool { return longest.has("a", 5) })
		for _, s := range tabs[:5] {
			s.Crash()
		}
		for _, s := range behind {
			s.Faults().Isolate(false)
		}
		w.await("the voters to be gone", func() bool { return asks.gone() == 5 })
		if m := asks.sees(longest); m.Via == raft.None {
			t.Fatalf("the two standbys are connected: %+v", m)
		}
		must.Succeed(t, asks.ForceNewCluster(raft.None))
		w.settle(shelves[5:], tabs[5:])
		if !tabs[9].has("a", 5) {
			t.Error("the new cluster lacks what only one standby had")
		}
	})
}
