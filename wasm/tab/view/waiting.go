package view

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/internal/mesh"
)

// This file decides whom a server without a leader waits for, and when it offers to continue without them.

const (
	// GoneAfter is how long a server must be without a leader before it offers to force a new cluster without members
	// that have left the room.
	GoneAfter = 10 * time.Second
	// StuckAfter is how long waiting may help at most, whatever the cause.
	StuckAfter = 30 * time.Second
)

// withNewestVoters returns the facts by which to count voters. If this server's configuration is outdated, the voters
// that it reaches may no longer be able to elect anybody.
func (f *Facts) withNewestVoters() *Facts {
	if f.Run.Newer == nil || !f.Node.Configuration.IsMember(f.ID) {
		return f
	}
	newer := *f
	newer.Node.Configuration = *f.Run.Newer
	return &newer
}

func (f *Facts) leaderlessFor(d time.Duration) bool {
	return f.Run.LeaderlessSince >= 0 && f.Now-f.Run.LeaderlessSince >= d
}

// isStuck reports whether StuckAfter has passed without a leader. Slow motion stretches that time.
func (f *Facts) isStuck() bool {
	return f.leaderlessFor(StuckAfter * time.Duration(max(1, f.Teaching.Slow)))
}

// waiting returns why the running server cannot commit, or nil if it can.
func (f *Facts) waiting(s *State) *Waiting {
	// A follower needs only its leader. A leader without a quorum steps down soon, unless a lesson prevents that.
	if s.Role != RoleJoining && s.Leader != raft.None && (s.Leader != f.ID || s.Quorum.Alive >= s.Quorum.Needed) {
		return nil
	}
	w := &Waiting{Missing: missingVoters(s.Members), Helps: len(s.Gone) == 0 && !f.isStuck() &&
		len(OtherHistory(f.Node)) == 0 && !slices.Contains([]Problem{Alone, OtherCluster, Outdated}, s.Problem)}
	if s.Role == RoleJoining && len(w.Missing) == 0 && s.Predecessor() != raft.None && f.leaderlessFor(GoneAfter) {
		w.Missing = append(w.Missing, s.Predecessor()) // it knows no voter yet, but can continue from the archive
	}
	return w
}

// OffersFound reports whether the state invites a person to force a new cluster.
func (s *State) OffersFound() bool {
	return len(s.Gone) > 0 || s.Waiting != nil && !s.Waiting.Helps && len(s.Waiting.Missing) > 0
}

// Predecessor returns the most complete archived server that this browser gave up in order to join again, or raft.None.
func (s *State) Predecessor() raft.ID {
	var best Kept
	for _, k := range s.Kept {
		if k.Why != KeptSnapshot && k.LastIndex > best.LastIndex {
			best = k
		}
		if k.Why == Discarded { // earlier archives belong to a history that nobody wants
			break
		}
	}
	return best.ID
}

func missingVoters(members []Member) []raft.ID {
	missing := []raft.ID{}
	for _, m := range members {
		if m.Voter && !m.Reachable {
			missing = append(missing, m.ID)
		}
	}
	return missing
}

// goneMembers returns the members that are probably lost permanently, once there has been no quorum for GoneAfter. It
// returns no members if a link was cut on purpose, or if this server has lost signaling and so may itself be
// disconnected. While the signaling server still lists an unreachable member, such as a frozen tab, it waits for
// StuckAfter.
func (f *Facts) goneMembers(s *State) []raft.ID {
	r := f.Run
	if s.Quorum.Alive >= s.Quorum.Needed || s.Role == RoleJoining || !f.leaderlessFor(GoneAfter) ||
		r.Isolated || s.Signaling != mesh.SignalingConnected && s.Signaling != mesh.SignalingNone {
		return []raft.ID{}
	}
	gone := []raft.ID{}
	for _, m := range s.Members {
		switch {
		case f.Node.Recovery.Phase == node.PhaseMajorityLost && slices.Contains(f.Node.Silent, m.ID):
			gone = append(gone, m.ID) // the member has lost its data, so waiting does not help
		case m.Reachable:
		case m.Blocked || !f.isStuck() && slices.ContainsFunc(r.Mesh.Links,
			func(k mesh.LinkStatus) bool { return k.Peer.ID == m.ID && k.Listed }):
			return []raft.ID{}
		default:
			gone = append(gone, m.ID)
		}
	}
	return gone
}
