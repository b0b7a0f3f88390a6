package view

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
)

// Facts is a snapshot of a server's raw internal state, from which the user-facing State is computed.
type Facts struct {
	// Now is the real time, even in slow motion.
	Now    time.Duration
	ID     raft.ID
	Device raft.ID
	Kind   signaling.Kind
	Room   client.Room
	Page   string // address of the page that invitations open
	Guest  bool   // the room was not created in this browser
	// LinksForked is set if two histories have each rotated the room's key.
	LinksForked bool
	// InApplication is set if the server belongs to an application that has called join(), not to one of tabraft's own
	// pages.
	InApplication bool
	Tab
	LastOpened float64
	Settings   Settings
	Teaching   Teaching // the room's teaching settings, which Facts.State copies
	Storage    string   // the kind of storage
	Kept       []Kept
	Outdated   bool        // a newer version of the program shares the storage
	Node       node.Status // the last known status if the server is stopped
	// Run is the state of the running server. If the server is stopped, Run is nil and Stopped gives the reason.
	Run     *Run
	Stopped Stopped
}

// Tab describes the browser tab that hosts a server.
type Tab struct {
	Hidden bool
	Host   raft.ID // for an extra server, the ID of the hosting page's own server
}

// Run is the state of a running server beyond its node's status.
type Run struct {
	Began          time.Duration
	Mesh           mesh.Status
	NoWebRTC       bool // this browser lacks WebRTC
	Offline        bool // the browser knows that there is no network
	LocalSignaling bool // the signaling server is on this device
	// Isolated is set if the user has cut all links. Cut lists the servers to which single links were cut.
	Isolated bool
	Cut      []raft.ID
	// RoundTrips are the round-trip times to connected servers; 0 for tabs of the same browser.
	RoundTrips map[raft.ID]time.Duration
	Reports    map[raft.ID]Report // from the other servers
	// JoinError is the reason that a peer gave for not admitting this server, or nil.
	JoinError error
	// Refused is the sender of the last refused message, and the reason.
	Refused string
	// SnapshotReceived and SnapshotSize are the received and the total bytes of an incoming snapshot, or 0.
	SnapshotReceived, SnapshotSize uint64
	// LeaderlessSince is the time at which the leader was lost. It is negative while a leader is known.
	LeaderlessSince time.Duration
	// StartsExtras is set while servers of closed tabs are being started in this page.
	StartsExtras bool
	// StoredHere lists the room's other servers whose data is in this browser, once they have been looked up.
	StoredHere []raft.ID
	// Election is the last change of leader as this server saw it, or nil.
	Election *Election
	Voting   Voting
	// Newer is the configuration of a connected server with a more up-to-date log, while no leader is known.
	Newer       *raft.Configuration
	Conflicts   []Conflict
	WithoutHost bool
	// LocalNetworkDenied is set if the browser forbids this page to connect to private addresses.
	LocalNetworkDenied bool
}

// Report is the status that another server last sent about itself.
type Report struct {
	Standing
	At   time.Duration // when the report arrived
	Rate float64       // entries that the sender applies per second
	Via  raft.ID       // the hub that forwarded the report; None if it came directly
	// Election is the sender's record of the election that it won, or nil.
	Election *Election
	Device   raft.ID
}

// State computes the state that users see.
func (f *Facts) State() State {
	st := f.Node
	s := State{
		Standing: StandingOf(st, f.Tab),
		ID:       f.ID, Name: Name(f.ID), Device: f.Device,
		Room:          RoomState{Name: f.Room.Name, Link: f.Room.Link(f.Page), Guest: f.Guest, NeedsNewLink: f.LinksForked},
		Voting:        Voting{Quorum: QuorumFixed},
		FirstIndex:    max(st.FirstIndex, 1),
		Configuration: configurationState(st),
		Settings:      f.Settings,
		Teaching:      f.Teaching.Clone(),
		Signaling:     mesh.SignalingOffline,
		Storage:       StorageState{Kind: f.Storage},
		Timer:         TimerState{Kind: "none"},
		Gone:          []raft.ID{},
		Conflicts:     []Conflict{},
		Kept:          append([]Kept{}, f.Kept...),
		LastOpened:    f.LastOpened,
	}
	if st.Cluster != 0 {
		s.Cluster = fmt.Sprintf("%016x", st.Cluster)
	}
	if f.Run == nil {
		s.Role, s.Leader = RoleStopped, raft.None
		s.Members = f.members(s.Standing) // the last known members
		s.Quorum = quorum(st, s.Members)
		s.stop(f.Stopped, f.Kind)
		return s
	}
	s.Signaling = f.Run.Mesh.Signaling
	s.Voting, s.WithoutHost = f.Run.Voting, f.Run.WithoutHost
	s.Leaving = st.LeftOut
	s.Transfer, s.Votes = st.Transferring, votes(st)
	s.Conflicts = append(s.Conflicts, f.Run.Conflicts...)
	f = f.withNewestVoters()
	s.Members = f.members(s.Standing)
	s.Election = f.election(s.Members)
	s.Refused = f.refused()
	s.Quorum = quorum(f.Node, s.Members)
	if s.Role != RoleJoining {
		s.Timer = f.timer()
	}
	s.Gone = f.goneMembers(&s)
	s.Problem, s.Reason = f.problem(&s)
	if f.Run.LocalNetworkDenied && s.Signaling == mesh.SignalingOffline &&
		(s.Problem == Signaling || s.Problem == NoQuorum) && !f.Run.Offline {
		s.Reason = localNetworkText
	}
	s.Waiting = f.waiting(&s)
	s.Cause = f.cause(&s)
	if s.Cause == causeOtherTab && slices.Contains([]Problem{Alone, Joining, NoQuorum}, s.Problem) {
		s.Reason = otherTabText
	}
	if problem, reason := f.incompatibility(&s); reason != "" {
		s.waitForUpdate(problem, reason)
	}
	if s.Problem == "" && f.Outdated {
		s.Problem, s.Reason = Outdated, "Another tab of this browser has a newer version of this page. This "+
			"server keeps running. Reload the tab to update it."
	}
	return s
}

// FailedState is the state of a tab that could not become a server.
func FailedState(room client.Room, why Stopped) State {
	s := State{Standing: Standing{Role: RoleStopped}, Members: []Member{}, Gone: []raft.ID{}, Kept: []Kept{},
		Timer: TimerState{Kind: "none"}, Conflicts: []Conflict{},
		Signaling: mesh.SignalingOffline, Room: RoomState{Name: room.Name}, Voting: Voting{Quorum: QuorumFixed},
		Configuration: configurationState(node.Status{}), Settings: DefaultSettings,
		Teaching: DefaultTeaching}
	s.stop(why, signaling.KindTab)
	return s
}

// StandingOf extracts a server's Standing from its node's status.
func StandingOf(st node.Status, tab Tab) Standing {
	if st.Vote == raft.Abstained {
		st.Vote = raft.None
	}
	return Standing{Role: roleIn(st), Hidden: tab.Hidden, Host: tab.Host, Term: st.Term, Leader: st.Leader,
		VotedFor: st.Vote, CommitIndex: st.CommitIndex,
		LastApplied: st.LastApplied, LastIndex: st.LastIndex, DurableIndex: st.DurableIndex,
		SnapshotIndex: st.SnapshotIndex}
}

func roleIn(st node.Status) string {
	switch {
	case !st.Configuration.IsMember(st.ID):
		return RoleJoining
	case !st.Configuration.IsVoter(st.ID):
		return nonVoterRole(&st.Configuration)
	}
	return st.Role.String()
}

// nonVoterRole returns the role of non-voting members: standby if the cluster has all the voters it may have, and
// learner otherwise.
func nonVoterRole(c *raft.Configuration) string {
	if len(c.Voters) >= node.DefaultVoters {
		return RoleStandby
	}
	return RoleLearner
}

func (f *Facts) timer() TimerState {
	t := TimerState{Kind: "election", RemainingMs: f.realMs(f.Node.Deadline - f.Node.Now),
		TotalMs: f.realMs(f.Node.Timeout)}
	if f.Node.Role == raft.Leader {
		t.Kind = "heartbeat"
	}
	return t
}

// realMs converts a duration on the node's clock, which slow motion stretches, to real milliseconds.
func (f *Facts) realMs(d time.Duration) int64 {
	return max(0, (d * time.Duration(f.Teaching.Slow)).Milliseconds())
}

// votes returns the votes for this candidate, including its own vote once that is stored.
func votes(st node.Status) *Votes {
	if st.Role != raft.Candidate && st.Role != raft.PreCandidate {
		return nil
	}
	v := &Votes{Granted: []raft.ID{}, Refused: []raft.ID{}}
	for _, id := range st.Configuration.Members() {
		switch granted, answered := st.Votes[id]; {
		case granted:
			v.Granted = append(v.Granted, id)
		case answered:
			v.Refused = append(v.Refused, id)
		}
	}
	return v
}
