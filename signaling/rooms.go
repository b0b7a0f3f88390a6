//go:build !js

package signaling

import (
	"cmp"
	"encoding/base64"
	"slices"

	"github.com/gorilla/websocket"

	"tabraft/signaling/fair"
)

// place is one connection of a peer, to this machine or to another one.
type place struct {
	person
	conn    *conn    // nil if the peer is on another machine
	machine *machine // of the connection; nil without a bus
}

// join puts c into its room. It admits a peer even if its id is in use; see the package comment.
// All messages to the room are queued under the server's lock, so that all clients see the same
// order.
func (s *Server) join(c *conn, p person) *Error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return goingAway()
	}
	room := s.rooms[p.Room]
	present := others(room, p.Peer)
	if p.Peer.Kind.inClass() {
		s.thin(room)
	} else if len(present) >= s.limits.PeersPerRoom || len(room) >= 2*s.limits.PeersPerRoom {
		// Those who come back may still have their old sockets here. These do not fill the room.
		return refuse(CodeRoomFull, "the room is full: %d peers are here", s.limits.PeersPerRoom)
	}
	c.place = &place{person: p, conn: c, machine: s.cluster.here()}
	c.introduced = len(present) > 0 && !p.Peer.Kind.inClass()
	c.send(Message{Type: TypeWelcome, Peers: present, ICE: s.iceServers(c)})
	s.put(c.place)
	s.cluster.tell(notice{Kind: noticeCame, People: []person{p}})
	return nil
}

// thin ends connections of a class that is full, so that a student who opens hundreds of pages keeps
// nobody out.
func (s *Server) thin(class map[string]*place) {
	var pages []*conn
	for _, p := range class {
		if p.conn != nil && p.conn.over() == nil {
			pages = append(pages, p.conn)
		}
	}
	if most := s.limits.PagesPerClass; len(pages) >= most {
		for _, c := range fair.Victims(slices.Values(pages), 1+most/100) {
			c.fail(refuse(CodeRoomFull, "the class is full: %d pages are open", most))
		}
	}
}

// put enters p into its room. It tells the room, unless the same incarnation is there already with
// another socket. If that socket has ended, the peer has moved, and put removes the old place.
func (s *Server) put(p *place) {
	room := s.rooms[p.Room]
	if room == nil {
		room = map[string]*place{}
		s.rooms[p.Room] = room
	}
	same := socketsOf(room, p.Peer)
	room[p.Socket] = p
	p.machine.count(p, 1)
	s.introduce(room)
	if len(same) == 0 {
		broadcast(room, p, Message{Type: TypeJoined, Peer: &p.Peer})
	}
	for _, old := range same {
		if old.conn != nil && old.conn.over() != nil && s.remove(old) {
			s.cluster.tell(notice{Kind: noticeWent, People: []person{old.person}})
		}
	}
}

// socketsOf returns the places of one incarnation.
func socketsOf(room map[string]*place, who Peer) (places []*place) {
	for _, p := range room {
		if p.Peer == who {
			places = append(places, p)
		}
	}
	return places
}

// remove takes p out of its room. If that was the last socket of its incarnation, remove tells the
// room. It reports whether p was in the room.
func (s *Server) remove(p *place) bool {
	room := s.rooms[p.Room]
	if room[p.Socket] != p {
		return false
	}
	delete(room, p.Socket)
	p.machine.count(p, -1)
	if len(room) == 0 {
		delete(s.rooms, p.Room)
	}
	if len(socketsOf(room, p.Peer)) == 0 {
		broadcast(room, p, Message{Type: TypeLeft, Peer: &p.Peer})
	}
	return true
}

// leave is called when c has ended. At a shutdown, a client that was sent to another machine keeps
// its place here until it has one there.
func (s *Server) leave(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.place == nil || s.closed && c.over().Code == CodeGoingAway {
		return
	}
	if s.remove(c.place) {
		s.cluster.tell(notice{Kind: noticeWent, People: []person{c.place.person}})
	}
}

// relay hands a payload, in base64, from c to all connections in its room with this id. The payload
// is sealed for one of them.
func (s *Server) relay(c *conn, to string, payload []byte) *Error {
	s.counters.relayed.Add(uint64(base64.StdEncoding.DecodedLen(len(payload))))
	message := func() []byte { return appendSignal(borrow(len(payload)+maxEnvelope), &c.place.Peer, payload) }
	s.mu.Lock()
	defer s.mu.Unlock()
	found := false
	for _, receiver := range s.rooms[c.place.Room] {
		switch {
		case receiver.Peer.ID != to || receiver == c.place || !receiver.Peer.Kind.meets(c.place.Peer.Kind):
			continue
		case receiver.conn != nil:
			receiver.conn.enqueue(outgoing{websocket.TextMessage, message(), true})
		default:
			s.cluster.tell(notice{Kind: noticeSignal, to: receiver.machine, People: []person{receiver.person}, Message: message()})
		}
		found = true
	}
	if !found {
		return refuse(CodeNoSuchPeer, "there is no other peer %s in the room", to)
	}
	return nil
}

// broadcast queues m, which is about one place, for every other client in room on this machine.
func broadcast(room map[string]*place, about *place, m Message) {
	var b []byte
	for _, p := range room {
		if p == about || p.conn == nil || !p.Peer.Kind.meets(about.Peer.Kind) {
			continue
		}
		if b == nil {
			b = m.Encode()
		}
		p.conn.enqueue(outgoing{kind: websocket.TextMessage, data: b})
	}
}

// others lists the peers of a room except for one, each incarnation once. Machines that could not
// reach one another may have admitted more peers than a welcome may list, so the list is cut.
func others(room map[string]*place, but Peer) []Peer {
	peers := make([]Peer, 0, len(room))
	for _, p := range room {
		if p.Peer != but && p.Peer.Kind.meets(but.Kind) {
			peers = append(peers, p.Peer)
		}
	}
	slices.SortFunc(peers, func(a, b Peer) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Incarnation, b.Incarnation)) })
	peers = slices.Compact(peers)
	return peers[:min(len(peers), MaxPeersPerRoom)]
}
