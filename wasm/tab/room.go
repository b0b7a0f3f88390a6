package tab

import (
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// room.go: gives a room a new key, and so a new link. The old link does not work any more.
//
// The key is a hidden value of the replicated map. So if two people make a new link at the same
// time, the log decides which link counts. Each server that applies the value stores the key, and
// enters the signaling server's room for this key. Connections to members stay.
//
// A server that is away does not learn the key, and finds nobody when it comes back. When its user
// opens the new link in the same browser, it goes on as the same server, since its storage does not
// depend on the key.

// linkKey is the map's key for the fragment of the room's newest link. It has no value before the
// first new link.
const linkKey = kv.Hidden + "link"

// NewLink gives the room a new link. It needs a majority.
func (s *Server) NewLink() error {
	r, err := s.running()
	if err != nil {
		return err
	}
	change := kv.Command{Op: kv.CAS, Key: linkKey, Value: s.currentRoom().RotateKey().Fragment()}
	old, found := r.machine.Get(linkKey)
	change.Old, change.OldAbsent = old, !found
	if _, err := s.wait(change); err != nil && err.Code != CodeMismatch { // somebody else made one
		return err
	}
	link, failed := s.wait(kv.Command{Op: kv.Get, Key: linkKey})
	if failed != nil {
		return failed
	}
	if link.Value != nil {
		s.changeRoom(*link.Value)
	}
	return nil
}

// wait runs a command and waits for its answer.
func (s *Server) wait(c kv.Command) (answer Result, err *node.Failure) {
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

// followLink changes to the room's new link if the map has one. It does not wait.
func (r *run) followLink() {
	link, _ := r.machine.Get(linkKey)
	if link != r.link {
		r.link = link
		go r.s.changeRoom(link)
	}
}

// changeRoom stores a new key of the room, and enters the room with it. It waits for storage. If
// the storage does not take the key, changeRoom tries again later.
func (s *Server) changeRoom(link string) {
	s.moving.Lock()
	defer s.moving.Unlock()
	room, err := client.ParseFragment(link)
	if now := s.currentRoom(); err != nil || room.ID() != now.ID() || now.Newer(room) {
		return // the log is being applied again, or somebody has written nonsense
	}
	if err := s.cfg.Home.SetRoom(room); err != nil && s.Err() == nil {
		s.cfg.Logger.Warn("the room's new link could not be stored", "error", err)
		time.AfterFunc(retryPause, func() { s.changeRoom(link) })
	}
	s.mu.Lock()
	s.room = room
	r := s.run
	s.mu.Unlock()
	if r != nil {
		r.enter(room)
	}
	s.emit("peer", view.PeerEvent{Reason: "link"})
}

// enter makes the mesh enter a room, unless it is there already.
func (r *run) enter(room client.Room) {
	conf := r.node.Status().Configuration
	r.mesh.Move(room, conf.IsMember)
}
