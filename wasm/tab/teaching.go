package tab

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// teaching.go: the settings that a lesson changes for a whole room: the pace of time, partitions,
// and Raft's refinements.
//
// Every server keeps the newest settings that it knows, and sends them with its digests, which a
// partition does not stop. They are not in the log, since people must be able to mend a partition
// without a majority. They are in memory only, and end with the room's last tab.

// travelTime is how long a message travels in slow motion, by the slow clock, so that people can
// see it.
const travelTime = 20 * time.Millisecond

// Teaching returns a copy of the room's settings.
func (s *Server) Teaching() view.Teaching {
	return s.readTeaching().Clone()
}

// readTeaching returns the room's settings, which must not be changed.
func (s *Server) readTeaching() view.Teaching {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lesson.Teaching
}

// Teach changes the room's settings. Members that are in no group become one more group.
func (s *Server) Teach(to view.Teaching) error {
	r, err := s.running()
	if err != nil {
		return err
	}
	if !slices.EqualFunc(to.Groups, s.readTeaching().Groups, slices.Equal) { // otherwise new servers stay in their group
		to.Groups = view.WithRest(to.Groups, r.node.Status().Configuration)
	}
	if err := to.Check(); err != nil {
		return newFailure(CodeInvalid, err.Error())
	}
	s.mu.Lock()
	next := &lesson{s.lesson.Version + 1, to}
	s.mu.Unlock()
	s.follow(next)
	return nil
}

// follow takes settings over if they are newer than the present ones, and sends them on.
func (s *Server) follow(to *lesson) {
	s.mu.Lock()
	newer := to.newer(s.lesson)
	if newer {
		s.lesson = to
	}
	r := s.run
	s.mu.Unlock()
	if !newer {
		return
	}
	s.applyTeaching()
	if r != nil {
		r.telemetry.changed()
	}
	s.emit("peer", view.PeerEvent{Reason: "teaching"})
}

// applyTeaching applies the settings to the clock and the node.
func (s *Server) applyTeaching() {
	s.applying.Lock()
	defer s.applying.Unlock()
	s.mu.Lock()
	to, r := s.lesson, s.run
	s.mu.Unlock()
	s.slowClock.slowDown(to.Slow)
	if r != nil {
		r.node.SetRefinements(to.PreVote, to.CheckQuorum, to.Stickiness)
	}
}

// Campaign makes the election timeouts of servers pass now; without ids, that of this server. A
// leader has no election timeout, and a standby never campaigns.
func (s *Server) Campaign(ids ...raft.ID) error {
	r, stopped := s.running()
	if stopped != nil {
		return stopped
	}
	var err error
	self := len(ids) == 0
	for _, id := range ids {
		if id == s.id {
			self = true
		} else if !r.mesh.Send(id, []byte{frameCampaign}) && r.telemetry.about(id).via == raft.None {
			err = fmt.Errorf("%s is not connected to this server", view.Name(id))
		}
	}
	if self {
		r.node.Campaign()
	}
	return err
}
