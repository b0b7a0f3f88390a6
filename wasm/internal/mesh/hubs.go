package mesh

import (
	"slices"
	"time"

	"tabraft/raft"
)

// This file decides which pairs of servers get a WebRTC connection.
//
// A small room is a full mesh. But 64 servers make 2,016 pairs, and Raft sends nothing between two learners. So in a
// large room two servers connect only if one of them is a hub, which with five hubs makes 305 pairs.
//
// Servers may disagree about the hubs. Each dials the peers that it needs, and accepts all offers and requests. So
// hubs reach a new server that does not know them yet. A connection that is no longer needed stays until it fails.
//
// A hub that sets up sixty connections at once has no time left for Raft, so it limits its concurrent dials.

const (
	// oldestHubs is how many of the room's longest-running servers act as hubs, in addition to the servers passed to
	// SetHubs. They keep the room connected when all other hubs are gone.
	oldestHubs = 2
	// maxConcurrentDials limits a hub's dials in progress. A dial counts for at most requestAfter, so unresponsive
	// peers delay the others only briefly.
	maxConcurrentDials = 4
	// dialPollInterval is how often a hub that has reached maxConcurrentDials checks whether it can dial again.
	dialPollInterval = 50 * time.Millisecond
	// hubDialGrace is how long a server waits for a new hub to dial before it dials the hub itself.
	hubDialGrace = 20 * time.Second
)

// SetHubs sets the servers that connect to all others in a large room. They may include this server.
func (m *Mesh) SetHubs(ids []raft.ID) {
	m.do(func(now time.Duration) {
		m.hubs = slices.Clone(ids)
		m.chooseNeeded(now)
	})
}

// chooseNeeded decides which peers this server needs, and dials them. It is called when the hubs or the room's peers
// change.
func (m *Mesh) chooseNeeded(now time.Duration) {
	listed := []string{m.cfg.Self.Incarnation}
	for _, p := range m.peers {
		if p.listed {
			listed = append(listed, p.Incarnation)
		}
	}
	slices.Sort(listed)
	isHub := func(q Peer) bool {
		return slices.Contains(m.hubs, q.ID) || slices.Contains(listed[:oldestHubs], q.Incarnation)
	}
	isLarge := m.cfg.SmallRoom > 0 && len(listed) > max(m.cfg.SmallRoom, oldestHubs)
	for _, p := range m.peers {
		was := p.needed
		p.involvesSpoke = isLarge && !(isHub(m.cfg.Self) && isHub(p.Peer))
		p.throttled = p.involvesSpoke && isHub(m.cfg.Self)
		p.needed = !isLarge || p.throttled || isHub(p.Peer)
		if p.needed && !was && isLarge {
			p.dialAt = now
			if !isHub(m.cfg.Self) {
				p.dialAt += hubDialGrace
			}
		}
		m.dial(now, p)
	}
}

// atDialLimit reports whether maxConcurrentDials dials are in progress.
func (m *Mesh) atDialLimit(now time.Duration) bool {
	making := 0
	for _, p := range m.peers {
		if now < p.dialingUntil && !p.webrtc.open() {
			making++
		}
	}
	return making >= maxConcurrentDials
}
