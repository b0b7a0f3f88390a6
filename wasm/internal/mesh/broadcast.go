package mesh

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

// broadcast.go: the tabs of one browser meet without signaling or a network.
//
// A BroadcastChannel has a name. Pages of one origin that open a channel of the same name receive
// one another's messages. The mesh uses two kinds of names:
//
//	tabraft/TOKEN              the room's channel, of all tabs in the room
//	tabraft/TOKEN/RUN-RUN      the line between two tabs, the lower ID first
//
// On the room's channel, a tab that begins posts its RUN, which is its id and its incarnation, and
// a question mark. Each tab that receives a new run opens the line to it. Each tab that receives a
// question mark posts its own run. All other messages go on the lines, so they cost the two tabs
// only.
//
// The browser knows at once when a tab has crashed. So the others need not ask whether it is only slow.
//
// Only code of this page's origin can open these channels. That code could also read the room's key
// from the page's storage, so nothing here defends against it.

// Broadcaster opens broadcast channels.
type Broadcaster interface {
	// Open opens a channel. It calls hear with each message that others post on channels of the
	// same name, in the order in which each of them posts. hear may keep the slice, which is nil
	// for a value that is not bytes. hear must not wait.
	Open(name string, hear func(message []byte)) (Channel, error)
	// Live marks a run as living in this tab, until over is called or the tab ends.
	Live(run string) (over func())
	// Await calls over when a run that was marked as living has ended, in any way. It does not call if the
	// browser cannot tell, or if the run was never marked. over must not wait.
	Await(run string, over func()) (stop func())
}

func (m *Mesh) openRoomChannel() {
	if m.cfg.Broadcaster == nil {
		return
	}
	var err error
	m.roomChannel, err = m.cfg.Broadcaster.Open(m.roomChannelName(), func(b []byte) {
		m.do(func(now time.Duration) { m.hearHello(now, string(b)) })
	})
	if err != nil {
		m.roomChannel = nil
		m.cfg.Logger.Warn("links to other tabs go over the network only", "error", err)
	}
	m.hello(true)
}

func (m *Mesh) roomChannelName() string { return "tabraft/" + m.cfg.Room.Token() }

func (p Peer) run() string { return p.ID.String() + p.Incarnation }

// hello posts this run on the room's channel. If asks is set, the other tabs answer with theirs.
func (m *Mesh) hello(asks bool) {
	if m.roomChannel == nil {
		return
	}
	text := m.cfg.Self.run()
	if asks {
		text += "?"
	}
	m.roomChannel.Post([]byte(text))
}

// hearHello takes a message of the room's channel.
func (m *Mesh) hearHello(now time.Duration, text string) {
	run, asks := strings.CutSuffix(text, "?")
	if len(run) != 32 {
		return
	}
	id, err := raft.ParseID(run[:16])
	if err != nil {
		return
	}
	p := m.find(Peer{ID: id, Incarnation: run[16:], Kind: signaling.KindTab})
	if p == nil {
		return
	}
	if p.broadcast == nil {
		m.openLine(now, p)
	}
	if asks {
		m.hello(false)
	}
}

// openLine opens the line to a tab.
func (m *Mesh) openLine(now time.Duration, p *peer) {
	first, second := m.cfg.Self, p.Peer
	if first.ID > second.ID {
		first, second = second, first
	}
	l := &line{peer: p, wire: Broadcast, since: now, pings: &m.pings}
	channel, err := m.cfg.Broadcaster.Open(fmt.Sprintf("%s/%s-%s", m.roomChannelName(), first.run(), second.run()), func(b []byte) { m.hear(l, b) })
	if err != nil {
		m.cfg.Logger.Warn("no channel to a tab", "peer", p.ID, "error", err)
		m.forget(p)
		return
	}
	l.channel, p.broadcast = channel, l
	l.stopWaiting = m.cfg.Broadcaster.Await(p.run(), func() {
		m.do(func(now time.Duration) { m.tabEnded(now, l) })
	})
	l.begin(now)
}

var errTabEnded = errors.New("its tab has ended")

// tabEnded closes the lines to a peer whose tab has ended. l is the one over the BroadcastChannel.
func (m *Mesh) tabEnded(now time.Duration, l *line) {
	if !l.current() {
		return
	}
	m.closeLine(now, l, errTabEnded)
	if other := l.peer.webrtc; other != nil {
		m.closeLine(now, other, errTabEnded)
	}
}
