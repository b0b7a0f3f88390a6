package view

import (
	"cmp"
	"errors"
	"slices"

	"tabraft/raft"
	"tabraft/raft/wire"
	"tabraft/wasm/internal/mesh"
)

// This file describes the servers that this one refuses, because their releases cannot run beside it.

// refusedLinks returns the links to such servers, in the order of their IDs.
func (f *Facts) refusedLinks() []mesh.LinkStatus {
	links := slices.DeleteFunc(slices.Clone(f.Run.Mesh.Links), func(k mesh.LinkStatus) bool { return k.Refusal == nil })
	slices.SortFunc(links, func(a, b mesh.LinkStatus) int { return cmp.Compare(a.Peer.ID, b.Peer.ID) })
	return links
}

// refused returns State.Refused. A server that is being refused comes before an earlier message.
func (f *Facts) refused() string {
	if links := f.refusedLinks(); len(links) > 0 {
		return Name(links[0].Peer.ID) + ": " + links[0].Refusal.Error()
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
	for _, k := range f.refusedLinks() {
		switch id := k.Peer.ID; {
		case !needsAnybody && !slices.Contains(s.Waiting.Missing, id):
		case errors.Is(k.Refusal, wire.ErrTooNew):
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
