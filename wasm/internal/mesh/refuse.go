package mesh

import "time"

// This file refuses the incarnations of incompatible releases. A refused peer is down, but its links stay open and
// answer pings. If they were closed, the peer would dial again and again.

// Refuse stops the exchange of frames with an incarnation. It reports the events Refused and, if the peer was up, Down.
// Frames that have already arrived are dropped.
func (m *Mesh) Refuse(q Peer, why error) {
	m.do(func(now time.Duration) {
		if p := m.peers[q]; p != nil {
			m.refuse(now, p, why)
		}
	})
}

func (m *Mesh) refuse(now time.Duration, p *peer, why error) {
	if p.isRefused.Swap(true) {
		return
	}
	p.refusal = why
	m.emit(Event{Kind: Refused, Peer: p.Peer, Reason: why.Error()})
	m.chooseIncarnation(now, p, why)
}
