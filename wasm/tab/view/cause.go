package view

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
)

// This file finds out what keeps a running server from the rest of its room. One Problem can have several causes: a
// server may be Joining because of its network, or because the room is paused. Applications tell their users the cause
// (www/src/client/status.ts), so a cause needs facts that show it, and there is none by default.

// Cause is the value of State.Cause.
type Cause string

const (
	// No other device is connected, and this device's network is to blame.
	causeNetwork Cause = "network"
	// The connections to the other devices were lost, and either end may be to blame.
	causeDisconnected Cause = "disconnected"
	// A tab of this browser has a server that the room needs, and does not answer.
	causeOtherTab Cause = "other-tab"
	// Nobody is there who could admit this server.
	causeAlone Cause = "alone"
	// The room lacks voters.
	causePaused Cause = "paused"
)

// disconnectedAfter is how long a server must be without a leader before lost connections count as a cause. It is
// longer than an election or a reload.
const disconnectedAfter = 3 * time.Second

// otherTabText is the explanation for causeOtherTab.
const otherTabText = "This browser stores a server of this room that does not answer, and that this page cannot run. " +
	"Probably the browser has suspended the tab that has it. Close this site's other tabs."

func (f *Facts) cause(s *State) Cause {
	switch {
	case f.Now-f.Run.Began < StartupGrace || f.Run.Isolated:
		return ""
	case s.Waiting == nil:
		return f.causeWhileWorking(s)
	case s.Role == RoleJoining:
		return f.causeWhileJoining(s)
	}
	return f.causeWithoutLeader(s)
}

// causeWhileWorking is for a device that has a quorum by itself, and so goes on without its network.
func (f *Facts) causeWhileWorking(s *State) Cause {
	isElsewhere := func(m Member) bool { return !m.Reachable && m.Device != raft.None && m.Device != f.Device }
	if f.hasNoNetwork() && slices.ContainsFunc(s.Members, isElsewhere) {
		return causeNetwork
	}
	return ""
}

func (f *Facts) causeWhileJoining(s *State) Cause {
	members, withLeader := f.countConnectedMembers()
	hasWaited, isAlone := f.leaderlessFor(GoneAfter), s.Problem == Alone
	switch {
	case withLeader > 0:
		return "" // the room works
	case len(f.unresponsiveHere()) > 0 && (hasWaited || isAlone):
		return causeOtherTab
	case isAlone:
		return causeAlone
	case f.hasNoNetwork() && (hasWaited || s.Problem == Signaling):
		return causeNetwork
	case members > 0 && hasWaited:
		return causePaused
	case f.isBlocked():
		return causeNetwork
	}
	return ""
}

func (f *Facts) causeWithoutLeader(s *State) Cause {
	if s.Problem != NoQuorum || len(s.Waiting.Missing) == 0 {
		return ""
	}
	elsewhere, listed := f.countMissingVoters(s.Members)
	unresponsive := slices.DeleteFunc(f.unresponsiveHere(),
		func(id raft.ID) bool { return !slices.Contains(s.Waiting.Missing, id) })
	wouldSuffice := func(voters int) bool { return voters > 0 && s.Quorum.Alive+voters >= s.Quorum.Needed }
	_, withLeader := f.countConnectedMembers()
	// The room may work without this device: behind a firewall, or while its packets are dropped, it still sees the
	// others listed.
	mayBeCutOff := !f.reachesOtherDevice() && (wouldSuffice(listed) || !f.seesWhoIsOnline())
	switch {
	case wouldSuffice(len(unresponsive)) && f.leaderlessFor(GoneAfter):
		return causeOtherTab
	case elsewhere > 0 && f.hasNoNetwork():
		return causeNetwork
	case elsewhere > 0 && mayBeCutOff && f.leaderlessFor(disconnectedAfter):
		return causeDisconnected
	case !s.Waiting.Helps && withLeader == 0:
		return causePaused
	}
	return ""
}

// reachesOtherDevice reports whether a server outside this browser is connected.
func (f *Facts) reachesOtherDevice() bool {
	return slices.ContainsFunc(f.Run.Mesh.Links, func(k mesh.LinkStatus) bool {
		return k.Transport != "" && !k.SameBrowser
	})
}

// seesWhoIsOnline reports whether this server would learn of any server that it could connect to.
func (f *Facts) seesWhoIsOnline() bool {
	return f.Run.Mesh.Signaling == mesh.SignalingConnected || f.Run.Mesh.Signaling == mesh.SignalingNone
}

// hasNoNetwork is like isOffline, but also counts a signaling server on this device that cannot be reached.
func (f *Facts) hasNoNetwork() bool {
	m := f.Run.Mesh
	return f.isOffline() || m.Signaling == mesh.SignalingOffline && m.Refusal == nil && !f.reachesOtherDevice()
}

// isBlocked reports whether other servers are online, but no connection to another device has succeeded in time.
func (f *Facts) isBlocked() bool {
	isDialed := func(k mesh.LinkStatus) bool { return k.Listed && k.Transport == "" && k.State != "down" }
	return f.leaderlessFor(blockedAfter) && !f.reachesOtherDevice() && slices.ContainsFunc(f.Run.Mesh.Links, isDialed)
}

// countConnectedMembers counts the connected servers that report to be members, and those of them that know a leader.
func (f *Facts) countConnectedMembers() (members, withLeader int) {
	for _, k := range f.Run.Mesh.Links {
		report, hasReport := f.Run.Reports[k.Peer.ID]
		if k.Transport == "" || !hasReport || report.Role == RoleJoining {
			continue
		}
		members++
		if report.Leader != raft.None {
			withLeader++
		}
	}
	return members, withLeader
}

// unresponsiveHere returns the servers that this browser stores, and that are not connected. An application's page runs
// such a server itself unless another tab has it. tabraft's own pages leave it stopped on purpose.
func (f *Facts) unresponsiveHere() []raft.ID {
	if !f.InApplication {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(f.Run.StoredHere),
		func(id raft.ID) bool { return LinkTo(id, f.Run.Mesh.Links).Transport != "" })
}
