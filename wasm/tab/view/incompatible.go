package view

import (
	"errors"
	"slices"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// This file describes the servers that this one refuses, because their releases cannot run beside it.

// refusedServers returns the IDs of such servers in ascending order, and the reason for each.
func (f *Facts) refusedServers() (ids []raft.ID, reasons map[raft.ID]error) {
	reasons = map[raft.ID]error{}
	for _, k := range f.Run.Mesh.Links {
		if k.Refusal != nil {
			ids = append(ids, k.Peer.ID)
			reasons[k.Peer.ID] = k.Refusal
		}
	}
	slices.Sort(ids)
	return ids, reasons
}

// refused returns State.Refused. A server that is being refused comes before an earlier message.
func (f *Facts) refused() string {
	if ids, reasons := f.refusedServers(); len(ids) > 0 {
		return Name(ids[0]) + ": " + reasons[ids[0]].Error()
	}
	return f.Run.Refused
}

// incompatibility explains why this server cannot commit, if it waits for a server that it refuses. Otherwise the
// explanation is empty.
func (f *Facts) incompatibility(s *State) (Problem, string) {
	if s.Waiting == nil || f.Run.Isolated {
		return "", ""
	}
	_, withLeader := f.countConnectedMembers()
	needsAnybody := s.Role == RoleJoining && withLeader == 0
	var older, newer []raft.ID
	ids, reasons := f.refusedServers()
	for _, id := range ids {
		switch {
		case !needsAnybody && !slices.Contains(s.Waiting.Missing, id):
		case errors.Is(reasons[id], wire.ErrTooNew):
			newer = append(newer, id)
		default:
			older = append(older, id)
		}
	}
	problem := NoQuorum
	if s.Role == RoleJoining {
		problem = Joining
	}
	switch {
	case len(newer) > 0:
		return Outdated, "This tabraft cannot work with the newer one of " + Names(newer) +
			". Reload this page, or update this program."
	case len(older) > 0:
		return problem, "This tabraft cannot work with the older one of " + Names(older) +
			". Reload each such page, and update each such peer."
	}
	return "", ""
}

// waitForUpdate makes an incompatibility the state's problem. The refused servers are running, and may be committing,
// so the state no longer offers to continue without them.
func (s *State) waitForUpdate(problem Problem, reason string) {
	s.Problem, s.Reason, s.Cause, s.Gone = problem, reason, "", []raft.ID{}
	s.Waiting.Helps = problem != Outdated
	if !s.Waiting.Helps {
		s.Waiting.Missing = []raft.ID{} // it is this server that must be updated
	}
}
