package mesh

import (
	"slices"
	"time"

	"tabraft/raft"
)

// hubs.go: which pairs of servers get a WebRTC connection.
//
// In a small room all pairs do. But 64 servers are 2,016 pairs, and Raft sends nothing between two
// servers that do not vote. So in a large room a pair is connected only if one of the two is a hub.
// With five hubs these are 305 pairs.
//
// Two servers can disagree about the hubs. Each dials where it needs a connection, and answers all
// offers and requests. So a new server is dialled by hubs that it does not know, and an older page
// gets all its connections. A connection that is no longer needed stays until it fails.
//
// A hub that makes sixty connections at once has no time for Raft. So it makes a few at a time, and
// the others wait for their turn.

const (
	// oldestHubs is how many of the oldest runs are hubs, besides those of SetHubs. They keep the room
	// together when all other hubs are gone.
	oldestHubs = 2
	// atATime is how many connections a hub makes at a time. Each counts for requestAfter at most, so
	// peers that do not answer delay others only a little.
	atATime = 4
	// turnEvery is how often a hub looks whether it can make another connection.
	turnEvery = 50 * time.Millisecond
	// hubFirst is how long a server waits for a new hub to dial. Then it dials itself.
	hubFirst = 20 * time.Second
)

// SetHubs names the servers that are connected to all others in a large room. This server can be
// one of them.
func (m *Mesh) SetHubs(ids []raft.ID) {
	m.do(func(now time.Duration) {
		m.hubs = slices.Clone(ids)
		m.chooseNeeded(now)
	})
}

// chooseNeeded decides to which peers this server needs a connection, and dials them. It is called
// when the hubs or the list of signaling have changed.
func (m *Mesh) chooseNeeded(now time.Duration) {
	runs := []string{m.cfg.Self.Incarnation}
	for _, p := range m.peers {
		if p.listed {
			runs = append(runs, p.Incarnation)
		}
	}
	slices.Sort(runs)
	isHub := func(q Peer) bool {
		return slices.Contains(m.hubs, q.ID) || slices.Contains(runs[:oldestHubs], q.Incarnation)
	}
	isLarge := m.cfg.SmallRoom > 0 && len(runs) > max(m.cfg.SmallRoom, oldestHubs)
	for _, p := range m.peers {
		was := p.needed
		p.oneOfMany = isLarge && !(isHub(m.cfg.Self) && isHub(p.Peer))
		p.inTurn = p.oneOfMany && isHub(m.cfg.Self)
		p.needed = !isLarge || p.inTurn || isHub(p.Peer)
		if p.needed && !was && isLarge {
			if p.dialAt = now; !isHub(m.cfg.Self) {
				p.dialAt += hubFirst
			}
		}
		m.dial(now, p)
	}
}

// isBusy reports whether this server is making as many connections as a hub may.
func (m *Mesh) isBusy(now time.Duration) bool {
	making := 0
	for _, p := range m.peers {
		if now < p.busyUntil && !p.webrtc.open() {
			making++
		}
	}
	return making >= atATime
}
