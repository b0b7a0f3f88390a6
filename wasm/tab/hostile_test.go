//go:build !js

package tab

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
	"tabraft/raft/wire"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// A hostilePeer has the room's key, so it can connect to the servers and send them arbitrary frames.
type hostilePeer struct {
	w  *world
	id raft.ID
	*mesh.Mesh

	mu       sync.Mutex
	up       map[raft.ID]bool
	recorded [][]byte // received frames
}

func (w *world) hostilePeer(room client.Room, id raft.ID) *hostilePeer {
	w.t.Helper()
	h := &hostilePeer{w: w, id: id, up: map[raft.ID]bool{}}
	h.Mesh = mesh.Open(mesh.Config{
		Self: mesh.Peer{ID: id, Incarnation: mesh.NewIncarnation(w.nextRandom()), Kind: signaling.KindTab},
		Rand: tier.Rand(w.t),
		Room: room, Broadcaster: w.browser.Tab(), Clock: w.clock})
	go h.Run(func(e mesh.Event) {
		h.mu.Lock()
		defer h.mu.Unlock()
		switch {
		case e.Kind == mesh.Frame && len(h.recorded) < 1000:
			h.recorded = append(h.recorded, e.Frame)
		case e.Kind == mesh.Up, e.Kind == mesh.Down:
			h.up[e.Peer.ID] = e.Kind == mesh.Up
		}
	})
	w.t.Cleanup(h.Close)
	return h
}

func (h *hostilePeer) awaitUp(servers ...*testServer) {
	h.w.t.Helper()
	h.w.await("the hostile peer is connected", func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return !slices.ContainsFunc(servers, func(s *testServer) bool { return !h.up[s.id] })
	})
}

// refusedOf reports whether the last message that the server rejected came from the peer id, and whether the reason for
// the rejection contains the substring words.
func (s *testServer) refusedOf(id raft.ID, words string) bool {
	from, reason, _ := strings.Cut(s.State().Refused, ": ")
	return from == view.Name(id) && strings.Contains(reason, words)
}

const hostileID = raft.ID(0xbad)

// A hostile peer forges other servers' IDs and replays recorded frames. The servers reject the frames and report the
// peer, and the cluster is unaffected.
func TestHostilePeerForgesAndReplays(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		term := leader.State().Term
		cluster := leader.home.cluster
		h := w.hostilePeer(w.room, hostileID)
		h.awaitUp(servers...)
		victim := without(servers, leader)[0]
		const forgeries = 20
		forged := wire.AppendRaft(nil, cluster, []raft.Message{{Type: raft.RequestVote, From: victim.id, To: leader.id,
			Term: term + 10, Force: true, LogIndex: 1 << 40, LogTerm: term}})
		kicked := wire.AppendRemove(nil, wire.Header{Cluster: cluster, From: victim.id}, victim.id)
		for range forgeries {
			h.Send(leader.id, slices.Clone(forged))
			h.Send(leader.id, slices.Clone(kicked))
		}
		w.await("it is refused", func() bool { return leader.refusedOf(hostileID, "") })
		for i := range 20 {
			victim.must(put("k", fmt.Sprint(i)))
		}
		if s := leader.State(); s.Term != term || len(s.Members) != 3 {
			t.Errorf("%+v", s)
		}
		// The hostile peer sends the recorded frames of all servers to one server.
		h.mu.Lock()
		recorded := slices.Clone(h.recorded)
		h.mu.Unlock()
		if len(recorded) == 0 {
			t.Fatal("nothing was recorded")
		}
		for _, frame := range recorded {
			h.Send(victim.id, frame)
		}
		w.await("replays are refused", func() bool {
			return victim.refusedOf(hostileID, "came over the connection with")
		})
		servers[2].must(put("k", "after"))
		if s := leader.State(); s.Term != term || len(s.Members) != 3 {
			t.Errorf("%+v", s)
		}
	})
}

// A hostile peer floods the cluster with commands and garbage. The servers reject both, and keep committing.
func TestHostilePeerFloods(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		h := w.hostilePeer(w.room, hostileID)
		h.awaitUp(servers...)
		ctx, stop := context.WithCancel(t.Context())
		var flood sync.WaitGroup
		flood.Go(func() {
			for i := 0; ctx.Err() == nil; i++ {
				to := servers[i%3]
				head := wire.Header{Cluster: leader.home.cluster, From: hostileID}
				// Only members may send these frames, and the hostile peer never joins.
				sent := h.Send(to.id, wire.AppendPropose(nil, head,
					[]wire.Proposal{{Request: uint64(i), Command: make([]byte, 1000)}}))
				sent = h.Send(to.id, wire.AppendTransfer(nil, head, servers[i%3].id)) || sent
				sent = h.Send(to.id, wire.AppendRemove(nil, head, leader.id)) || sent
				sent = h.Send(to.id, []byte("noise")) || sent
				if !sent || i%32 == 0 {
					time.Sleep(10 * time.Millisecond)
				}
			}
		})
		for i := range 30 {
			servers[i%3].must(put(fmt.Sprint("k", i), "v"))
		}
		w.await("all have refused something", func() bool {
			return !slices.ContainsFunc(servers, func(s *testServer) bool { return !s.refusedOf(hostileID, "") })
		})
		stop()
		flood.Wait()
		if n := len(leader.State().Members); n != 3 {
			t.Errorf("%d members", n)
		}
		w.awaitSame(servers...)
	})
}

// A peer that knows the room's token but not its key, as the signaling server does, cannot connect to any server.
func TestPeerWithAWrongKey(t *testing.T) {
	tier.Long(t)
	w := newRealWorld(t, signaling.Limits{})
	servers := w.cluster(3)
	other := client.RandomRoom()
	// The token is correct. Only the key that encrypts the signals is wrong.
	fake := &keylessPeer{addr: w.addr, token: w.room.Token(), seal: other}
	peers := fake.join(t)
	for range 100 {
		for _, p := range peers {
			fake.send(t, p)
		}
	}
	fake.ws.Close()
	w.await("all servers have noticed that the hostile peer left", func() bool {
		return !slices.ContainsFunc(servers, func(s *testServer) bool {
			r, _ := s.current()
			return slices.ContainsFunc(r.mesh.Status().Links, func(k mesh.LinkStatus) bool {
				return k.Peer.ID == hostileID
			})
		})
	})
	servers[1].must(put("k", "v"))
	for _, s := range servers {
		if slices.ContainsFunc(s.State().Members, func(m view.Member) bool { return m.ID == hostileID }) {
			t.Error("it is a member")
		}
		if s.hasEvent(func(e view.Event) bool {
			p, ok := e.Data.(view.PeerEvent)
			return ok && p.Up && p.Peer == hostileID
		}) {
			t.Error("it was connected")
		}
	}
}

// A hostile peer tells the only running server of a cluster that the cluster has removed it. The server stops, because
// the claim may be true, but keeps its storage.
func TestHostilePeerClaimsRemoval(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		last := servers[1]
		for _, s := range without(servers, last) {
			s.Leave()
		}
		h := w.hostilePeer(w.room, hostileID)
		h.awaitUp(last)
		w.await("it asks the hostile peer", func() bool {
			h.mu.Lock()
			defer h.mu.Unlock()
			return slices.ContainsFunc(h.recorded, func(b []byte) bool {
				f, err := wire.Decode(b)
				return err == nil && f.Kind == wire.KindJoin
			})
		})
		head := wire.Header{Cluster: last.home.Cluster(), From: hostileID}
		h.Send(last.id, wire.AppendJoinReply(nil, head, wire.JoinReply{Code: wire.CodeRemoved, Leader: hostileID}))
		w.await("it is archived", func() bool {
			last.home.mu.Lock()
			defer last.home.mu.Unlock()
			return last.home.archived
		})
		if s := last.State(); s.Problem != "removed" || !strings.Contains(s.Reason, "is kept for a week") {
			t.Errorf("%s: %s", s.Problem, s.Reason)
		}
	})
}
