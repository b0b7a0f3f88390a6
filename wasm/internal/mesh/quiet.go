package mesh

import (
	"time"

	"tabraft/raft"
)

// quietKeepalive is the time after which a quiet mesh pings a link that carries no heartbeats.
const quietKeepalive = 30 * time.Second

// SetQuiet leaves failure detection to the heartbeats of the given leader, which may be this server, until it is called
// with raft.None. The mesh stops measuring round trips, and rarely pings other links. If a link with heartbeats is
// silent for a second, the mesh pings it as usual, and reports Silent.
func (m *Mesh) SetQuiet(leader raft.ID) {
	m.do(func(time.Duration) { m.quietLeader = leader })
}

// pingPlan is the state of a mesh that decides when its links are pinged.
type pingPlan struct {
	peers             int
	self, quietLeader raft.ID
}

func (m *Mesh) pingPlan() pingPlan { return pingPlan{len(m.peers), m.cfg.Self.ID, m.quietLeader} }

// expectsHeartbeats reports whether the mesh is quiet, and l carries heartbeats or their replies.
func (p pingPlan) expectsHeartbeats(l *link) bool {
	return (p.quietLeader == p.self || p.quietLeader == l.peer.ID) && l.transport == l.peer.transport
}

// nextPing returns the time of a link's next periodic ping.
func (p pingPlan) nextPing(l *link) time.Duration {
	switch v := &l.liveness; {
	case p.expectsHeartbeats(l):
		return v.lastActive() + keepaliveInterval
	case p.quietLeader != raft.None && l.isOpen:
		return v.lastActive() + quietKeepalive
	case l.transport == Broadcast && l.peer.transport == WebRTC: // a standby link needs no keepalives
		return v.nextMeasurement(p.peers, l.peer.involvesSpoke)
	default:
		return min(v.nextMeasurement(p.peers, l.peer.involvesSpoke), v.nextKeepalive(p.peers))
	}
}
