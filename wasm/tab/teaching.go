package tab

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// This file has the settings that a lesson changes for a whole room: slow motion, partitions, and Raft's extensions.
//
// The settings spread by gossip: each server keeps the newest settings that it knows, and includes them in its digests,
// which cross partitions. The settings are not in the log, because users must be able to heal a partition without a
// quorum. They are not stored, so they end with the room's last tab.

// travelTime is a message's latency in slow motion, on the slow clock, so that users can see it move.
const travelTime = 20 * time.Millisecond

// Teaching returns a copy of the room's teaching settings.
func (s *Server) Teaching() view.Teaching {
	return s.readTeaching().Clone()
}

// readTeaching returns the room's teaching settings without copying them, so the caller must not modify them.
func (s *Server) readTeaching() view.Teaching {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lesson.Teaching
}

// Teach changes the room's teaching settings. If they define a partition, members that are in none of its groups form
// one additional group.
func (s *Server) Teach(to view.Teaching) error {
	inc, err := s.running()
	if err != nil {
		return err
	}
	// Complete the groups only if they have changed, so that new servers stay on their side of an existing partition.
	if !slices.EqualFunc(to.Groups, s.readTeaching().Groups, slices.Equal) {
		to.Groups = view.CompleteGroups(to.Groups, inc.node.Status().Configuration)
	}
	if err := to.Check(); err != nil {
		return newFailure(CodeInvalid, err.Error())
	}
	s.mu.Lock()
	next := &lesson{s.lesson.Version + 1, to}
	s.mu.Unlock()
	s.adoptLesson(next)
	return nil
}

// adoptLesson adopts teaching settings if their version is newer than the current one, and gossips them to the other
// servers.
func (s *Server) adoptLesson(to *lesson) {
	s.mu.Lock()
	newer := to.newer(s.lesson)
	if newer {
		s.lesson = to
	}
	inc := s.inc
	s.mu.Unlock()
	if !newer {
		return
	}
	s.applyTeaching()
	if inc != nil {
		inc.statusChanged()
	}
	s.emit("peer", view.PeerEvent{Reason: "teaching"})
}

// applyTeaching applies the settings to the clock and the node.
func (s *Server) applyTeaching() {
	s.teachingMu.Lock()
	defer s.teachingMu.Unlock()
	s.mu.Lock()
	to, inc := s.lesson, s.inc
	s.mu.Unlock()
	s.slowClock.slowDown(to.Slow)
	if inc != nil {
		inc.node.SetRefinements(to.PreVote, to.CheckQuorum, to.Stickiness)
	}
}

// Campaign makes the election timeouts of the given servers expire now, or this server's if ids is empty. It has no
// effect on leaders and learners.
func (s *Server) Campaign(ids ...raft.ID) error {
	inc, stopped := s.running()
	if stopped != nil {
		return stopped
	}
	var err error
	self := len(ids) == 0
	for _, id := range ids {
		if id == s.id {
			self = true
		} else if !inc.mesh.Send(id, []byte{frameCampaign}) && inc.telemetry.reportOf(id).via == raft.None {
			err = fmt.Errorf("%s is not connected to this server", view.Name(id))
		}
	}
	if self {
		inc.node.Campaign()
	}
	return err
}
