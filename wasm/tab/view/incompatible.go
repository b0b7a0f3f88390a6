package view

import (
	"errors"
	"slices"

	"tabraft/raft/wire"
)

// incompatibility explains why this server cannot commit, if the reason is a server of a release that it refuses.
// Otherwise the explanation is empty.
func (f *Facts) incompatibility(s *State) (Problem, string) {
	if s.Waiting == nil || f.Run.Isolated {
		return "", ""
	}
	_, withLeader := f.countConnectedMembers()
	needsAnybody := s.Role == RoleJoining && withLeader == 0
	for _, k := range f.Run.Mesh.Links {
		name := Name(k.Peer.ID)
		switch isNeeded := needsAnybody || slices.Contains(s.Waiting.Missing, k.Peer.ID); {
		case k.Refusal == nil || !isNeeded:
		case errors.Is(k.Refusal, wire.ErrTooNew):
			return Outdated, name + " has a newer tabraft, which cannot work with this one. " +
				"Reload this page, or update this program."
		default:
			problem := NoQuorum
			if s.Role == RoleJoining {
				problem = Joining
			}
			return problem, name + " has an older tabraft, which cannot work with this one. " +
				"Reload its page, or update its program."
		}
	}
	return "", ""
}
