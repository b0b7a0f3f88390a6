package mesh

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

// This file connects the tabs of one browser, without signaling or a network.
//
// Pages of one origin that open a BroadcastChannel with the same name receive each other's messages. The mesh uses
// two kinds of names, where PEER is a server's ID followed by its incarnation:
//
//	tabraft/TOKEN              for discovery, shared by all tabs in the room
//	tabraft/TOKEN/PEER-PEER    the link between two tabs, the lower ID first
//
// A new tab posts a hello on the discovery channel: its PEER and a question mark. The other tabs open a link to the new
// tab, and reply with their own PEER. All other messages use the links, so only two tabs process each message.
//
// The browser reports a crashed tab immediately, so the others need not wait for a ping timeout.
//
// Only scripts of the page's origin can open these channels. Such scripts can also read the room's key from storage,
// so there is no defense against them here.

// Broadcaster opens broadcast channels.
type Broadcaster interface {
	// Open opens a channel and calls receive with each message that others post on it, in order per sender. receive
	// owns the slice, which is nil for a value that is not binary, and must not block.
	Open(name string, receive func(message []byte)) (Channel, error)
	// Live marks an incarnation as alive until release is called or the tab ends.
	Live(incarnation string) (release func())
	// Await calls ended when an incarnation marked by Live ends for any reason. It never calls ended if the browser
	// cannot detect this, or if the incarnation was never marked. ended must not block.
	Await(incarnation string, ended func()) (stop func())
}

func (m *Mesh) openRoomChannel() {
	if m.cfg.Broadcaster == nil {
		return
	}
	var err error
	m.roomChannel, err = m.cfg.Broadcaster.Open(m.roomChannelName(), func(b []byte) {
		m.do(func(now time.Duration) { m.handleHello(now, string(b)) })
	})
	if err != nil {
		m.roomChannel = nil
		m.cfg.Logger.Warn("links to other tabs go over the network only", "error", err)
	}
	m.hello(true)
}

func (m *Mesh) roomChannelName() string { return "tabraft/" + m.cfg.Room.Token() }

func (p Peer) key() string { return p.ID.String() + p.Incarnation }

// hello announces this incarnation on the discovery channel. If wantReply is set, the other tabs announce themselves in
// reply.
func (m *Mesh) hello(wantReply bool) {
	if m.roomChannel == nil {
		return
	}
	text := m.cfg.Self.key()
	if wantReply {
		text += "?"
	}
	m.roomChannel.Post([]byte(text))
}

// handleHello handles a message on the discovery channel.
func (m *Mesh) handleHello(now time.Duration, text string) {
	key, wantReply := strings.CutSuffix(text, "?")
	if len(key) != 32 {
		return
	}
	id, err := raft.ParseID(key[:16])
	if err != nil {
		return
	}
	p := m.find(Peer{ID: id, Incarnation: key[16:], Kind: signaling.KindTab})
	if p == nil {
		return
	}
	if p.broadcast == nil {
		m.openBroadcastLink(now, p)
	}
	if wantReply {
		m.hello(false)
	}
}

// openBroadcastLink opens the link to another tab.
func (m *Mesh) openBroadcastLink(now time.Duration, p *peer) {
	first, second := m.cfg.Self, p.Peer
	if first.ID > second.ID {
		first, second = second, first
	}
	l := m.newLink(now, p, Broadcast)
	name := fmt.Sprintf("%s/%s-%s", m.roomChannelName(), first.key(), second.key())
	channel, err := m.cfg.Broadcaster.Open(name, func(b []byte) { m.handleMessage(l, b) })
	if err != nil {
		m.cfg.Logger.Warn("no channel to a tab", "peer", p.ID, "error", err)
		m.forget(p)
		return
	}
	l.channel, p.broadcast = channel, l
	l.stopWaiting = m.cfg.Broadcaster.Await(p.key(), func() {
		m.do(func(now time.Duration) { m.tabEnded(now, l) })
	})
	l.start(now)
}

var errTabEnded = errors.New("its tab has ended")

// tabEnded closes both links to a peer whose tab has ended. l is the BroadcastChannel link.
func (m *Mesh) tabEnded(now time.Duration, l *link) {
	if !l.current() {
		return
	}
	m.closeLink(now, l, errTabEnded)
	if other := l.peer.webrtc; other != nil {
		m.closeLink(now, other, errTabEnded)
	}
}
