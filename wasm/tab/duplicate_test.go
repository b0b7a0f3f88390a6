//go:build !js

package tab

import (
	"errors"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// copied returns a new memoryHome with the same ID and stored state, as copying a browser profile would.
func (h *memoryHome) copied(t *testing.T) *memoryHome {
	t.Helper()
	stored, err := h.storage.Load()
	must.Succeed(t, err)
	c := &memoryHome{id: h.id, cluster: h.Cluster(), storage: node.NewMemoryStorage(0)}
	c.storage.Put(&raft.Save{HardState: stored.HardState, Snapshot: stored.Snapshot, Entries: stored.Entries})
	return c
}

// A second browser runs on a copy of the first one's profile. The copied server stops without connecting to any peer.
// Its state is archived, not deleted, and a new server may replace it. The original keeps running, as leader or
// follower.
func TestCopiedProfile(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		servers := w.cluster(3)
		leader := w.awaitLeader(servers...)
		for _, original := range []*testServer{leader, without(servers, leader)[0]} {
			original.must(put("before", "1"))
			second := w.start(signaling.KindTab, original.home.copied(t))
			w.await("the copy stops", func() bool { return second.State().Problem == "copied" })
			if s := second.State(); s.Role != "stopped" {
				t.Errorf("%+v", s)
			}
			checkDisplayable(t, second.State().Problem, second.State().Reason)
			w.await("a new server should take its place", func() bool { return second.rejoins.Load() == 1 })
			second.home.mu.Lock()
			if !second.home.archived {
				t.Errorf("the copy: archived: %v", second.home.archived)
			}
			second.home.mu.Unlock()
			if second.hasEvent(func(e view.Event) bool { p, ok := e.Data.(view.PeerEvent); return ok && p.Up }) {
				t.Error("the copy was connected")
			}
			if err := second.Restart(); !errors.Is(err, ErrDuplicate) {
				t.Errorf("it restarts: %v", err)
			}
			if s := original.State(); s.Role == "stopped" || s.Leader == raft.None {
				t.Errorf("the original: %+v", s)
			}
			original.must(put("after", "1"))
		}
		w.awaitVoters(servers...)
	})
}

// A server that learns that it is a copy closes its links and stops its node at once, even if archiving its storage is
// slow.
func TestCopyIsSilentWhileItIsArchived(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		second := servers[1]
		second.home.archiveBlocked = make(chan struct{})
		r, _ := second.current()
		r.handle(mesh.Event{Kind: mesh.Duplicate})
		w.await("the others are not connected to it any more", func() bool {
			return !slices.ContainsFunc(servers[0].State().Members, func(m view.Member) bool {
				return m.ID == second.id && m.Reachable
			})
		})
		select {
		case <-r.node.Done():
		case <-time.After(waitTimeout):
			t.Error("its node still runs")
		}
		if s := second.State(); s.Role != "stopped" || s.Problem != "copied" {
			t.Errorf("%s, %s: %s", s.Role, s.Problem, s.Reason)
		}
		if err := second.Restart(); !errors.Is(err, ErrDuplicate) || second.rejoins.Load() != 0 {
			t.Errorf("restarted: %v, %d new servers", err, second.rejoins.Load())
		}
		close(second.home.archiveBlocked)
		w.await("a new server should take its place", func() bool { return second.rejoins.Load() == 1 })
	})
}

// A whole browser is copied while the signaling server is down. When signaling returns, the copies may connect first
// and form a cluster, in which case the originals stop. An original and its copy never both keep running.
func TestCopiedProfileWhileSignalingIsDown(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		a := w.startFirst()
		servers := []*testServer{a, w.join(), w.join()}
		w.awaitVoters(servers...)
		w.network.StopSignaling()
		var copies []*testServer
		for _, s := range servers {
			w.await("it lost signaling", func() bool { return s.State().Signaling != "connected" })
		}
		for _, s := range servers {
			copies = append(copies, w.start(signaling.KindTab, s.home.copied(t)))
		}
		w.network.StartSignaling()
		w.await("one of each pair has stopped", func() bool {
			for i, s := range servers {
				if s.State().Role != "stopped" && copies[i].State().Role != "stopped" {
					return false
				}
			}
			return true
		})
		for _, s := range slices.Concat(servers, copies) {
			if state := s.State(); state.Role == "stopped" && state.Problem != "copied" {
				t.Errorf("%s stopped: %s", state.Name, state.Reason)
			}
		}
	})
}

// A server that crashes and restarts at once is not mistaken for a copy of itself.
func TestQuickRestartIsNotMistakenForACopy(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		servers := w.cluster(3)
		for range 10 {
			for _, s := range servers[:2] {
				s.Crash()
				must.Succeed(t, s.Restart())
			}
		}
		w.awaitVoters(servers...)
		for _, s := range servers {
			if s.State().Role == "stopped" {
				t.Errorf("%+v", s.State())
			}
		}
	})
}
