package tab

import (
	"strings"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// This file rotates a room's key, which invalidates the old invite link.
//
// The room's key is stored in a hidden entry of the key-value store, so the log orders concurrent rotations. Each
// server that applies the entry stores the key, and moves to the matching room on the signaling server. Connections to
// members are kept.
//
// A server that is offline misses the key, and finds nobody when it returns. If its user opens the new link in the same
// browser, the server continues with the same identity, since its storage does not depend on the key. If another tab of
// its browser has stored the new link, the server follows that by itself.

// linkKey holds the room's newest link, as a linkRecord. It is unset until the first rotation.
const linkKey = kv.Hidden + "link"

// NewLink rotates the room's key. It needs a quorum.
func (s *Server) NewLink() error {
	inc, stopped := s.running()
	if stopped != nil {
		return stopped
	}
	old, failed := s.doSync(kv.Command{Op: kv.Get, Key: linkKey}) // the local copy may lack earlier rotations
	if failed != nil {
		return failed
	}
	stored := ""
	if old.Value != nil {
		stored = *old.Value
		s.changeRoom(stored) // so that the next key counts as newer than that one
	}
	before := s.currentRoom()
	next, _ := inc.completeLink(stored)
	next.isForked = false
	_, err := s.doSync(next.rotatedTo(before.RotateKey()).replacing(stored))
	if err != nil && err.Code != CodeMismatch {
		return err
	}
	link, failed := s.doSync(kv.Command{Op: kv.Get, Key: linkKey})
	if failed != nil {
		return failed
	}
	if link.Value != nil {
		s.changeRoom(*link.Value)
	}
	if !s.currentRoom().Newer(before) { // the mismatch came from keepLink, and not from a concurrent rotation
		return s.NewLink()
	}
	return nil
}

// doSync runs a command and waits for its result.
func (s *Server) doSync(c kv.Command) (answer Result, err *node.Failure) {
	done := make(chan struct{})
	s.Do(c, func(a Result, e *node.Failure) {
		answer, err = a, e
		close(done)
	})
	<-done
	return answer, err
}

func (s *Server) currentRoom() client.Room {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.room
}

// followLink switches to the room's new link if the key-value store has one. It does not block.
func (inc *incarnation) followLink() {
	link, _ := inc.machine.Get(linkKey)
	if link != inc.link {
		inc.link = link
		go inc.s.changeRoom(link)
		if strings.HasSuffix(link, forkMark) {
			inc.s.cfg.Logger.Warn("two histories of this room have each made a new link, so a revoked one may work again; " +
				"make another with newLink()")
		}
	}
}

// followStoredLink switches to a newer link that another tab has stored, while this server was crashed or its page
// suspended. It blocks on storage.
func (s *Server) followStoredLink() {
	if s.cfg.Extras.Link == nil {
		return
	}
	link, err := s.cfg.Extras.Link()
	if err != nil {
		s.cfg.Logger.Warn("look for a new link of the room", "error", err)
	} else if room, err := client.ParseFragment(link); err == nil && room.Newer(s.currentRoom()) {
		s.changeRoom(link)
	}
}

// changeRoom stores a new key and enters the room with it. It blocks on storage, and retries later if that fails.
func (s *Server) changeRoom(link string) {
	s.roomChangeMu.Lock()
	defer s.roomChangeMu.Unlock()
	record, now := decodeLink(link), s.currentRoom()
	room := record.room
	if room.ID() != now.ID() || now.Newer(room) {
		return // an old entry is being replayed, or the value is invalid
	}
	if record.isSiblingOf(now) && !record.isForked {
		return // the user has opened the link of another history, and keepLink records that
	}
	if err := s.cfg.Store.SetRoom(room); err != nil && s.Err() == nil {
		s.cfg.Logger.Warn("the room's new link could not be stored", "error", err)
		time.AfterFunc(retryPause, func() { s.changeRoom(link) })
	}
	s.mu.Lock()
	s.room, s.confirmed = room, room
	inc := s.inc
	s.mu.Unlock()
	if inc != nil {
		inc.enterRoom(room)
	}
	s.emit("peer", view.PeerEvent{Reason: "link"})
}

// enterRoom moves the mesh to a room on the signaling server, unless the mesh is in that room already.
func (inc *incarnation) enterRoom(room client.Room) {
	conf := inc.node.Status().Configuration
	inc.mesh.Move(room, conf.IsMember)
}
