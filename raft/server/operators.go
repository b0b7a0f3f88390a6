package server

import (
	"context"
	"time"

	"tabraft/raft"
)

// operators.go: the calls that inspect or change the cluster.

// ID is a server's Config.ID, as a type of its own: write server.ID(3). Print it with %d.
type ID = raft.ID

// Status is what a server knows at one moment, without asking any other.
type Status struct {
	// ID is this server's, and Leader that of the leader, or 0 if it knows none. They are equal on the leader.
	ID, Leader ID
	Term       uint64
	// Role prints as follower, precandidate, candidate or leader.
	Role raft.Role
	// Configuration lists the members' ids, in the fields Voters and Learners. During a change of the voters, Outgoing
	// has the earlier ones.
	Configuration raft.Configuration
	// These are the indexes of the last entry that is in the log, committed, applied, and in the latest snapshot.
	LastIndex, CommitIndex, LastApplied, SnapshotIndex uint64
}

// Status reports the leader, the members and the log. The caller owns the result. ServeMetrics has more figures.
func (s *Server) Status() Status {
	st := s.node.Status()
	return Status{
		ID: st.ID, Leader: st.Leader, Term: st.Term, Role: st.Role, Configuration: st.Configuration,
		LastIndex: st.LastIndex, CommitIndex: st.CommitIndex, LastApplied: st.LastApplied, SnapshotIndex: st.SnapshotIndex,
	}
}

// Transfer makes a voter the leader, and waits until it leads. It works on any server. It fails with ErrNotMember or
// ErrNotVoter if that server cannot lead, and may fail with ErrNoLeader, ErrTransferring or ErrNotTransferred.
func (s *Server) Transfer(ctx context.Context, id ID) error { return s.node.Transfer(ctx, id) }

// Remove removes a member, and waits until that is committed. It works on any server and for any member, also for the
// leader or this server itself. The removed server stops with ErrRemoved.
//
// Remove fails with ErrWouldLoseQuorum, and changes nothing, unless a majority of the remaining voters answers the
// leader and has caught up. It may also fail with ErrNotMember or ErrLastVoter. It waits while there is no leader, and
// if ctx ends meanwhile, the member may still be removed.
func (s *Server) Remove(ctx context.Context, id ID) error { return s.node.Remove(ctx, id) }

// SetRemoveAfter makes this server, while it leads, remove the members that have been disconnected for that long. It
// removes a voter only if that shrinks the quorum. With 0, which is the default at each Start, it removes nobody.
func (s *Server) SetRemoveAfter(after time.Duration) { s.node.SetRemoveAfter(after) }

// Upgrade records in the log that commands of a newer version may follow: see Upgrader. It does not wait, and does
// nothing unless this server leads. A majority must know the version, because the other servers stop at that entry.
func (s *Server) Upgrade(version uint8) { s.node.Upgrade(version) }

// Snapshot takes a snapshot now, and returns its last index once it is stored. Servers also take snapshots by
// themselves, whenever their log has grown enough.
func (s *Server) Snapshot(ctx context.Context) (uint64, error) { return s.node.Snapshot(ctx) }

// AcceptLoss lets a recovering server resume as soon as it hears from a majority of the voters, itself included.
// Acknowledged commands that none of them has are lost. Use it when a cluster cannot recover because the servers that
// it waits for are permanently lost. One call is enough for all servers that recover together. On a server whose
// history was replaced, it keeps that history in service. On any other server it does nothing.
func (s *Server) AcceptLoss() {
	s.log.Warn("AcceptLoss: if this server is recovering, it goes on with any majority, which can lose commands. " +
		"If it keeps waiting, the most complete log cannot be elected: restore a backup of that directory")
	s.node.AcceptLoss()
}
