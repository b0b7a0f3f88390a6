package tab

import (
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// refusedInterval rate-limits the reports of refused messages, so that a peer cannot flood the log or the page.
const refusedInterval = time.Second

// diagnostics is the state that an incarnation records for display, in addition to the node's status.
type diagnostics struct {
	mu sync.Mutex
	// members holds every server that has been a member during this incarnation, up to maxKnown.
	members         map[raft.ID]bool
	conf            raft.Configuration // the current configuration
	joinErr         error              // why the cluster has not admitted this server, if a peer has said so
	leaderlessSince time.Duration      // when the leader was lost; negative while a leader is known
	refused         string             // the sender of the last refused message, and the reason
	refusedAt       time.Duration      // when a refusal was last reported
	// The received and the total size of an incoming snapshot, in bytes.
	snapshotReceived, snapshotSize uint64
}

// setMembers records the current configuration.
func (n *diagnostics) setMembers(conf raft.Configuration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.members == nil || len(n.members) > maxKnown {
		n.members = map[raft.ID]bool{}
	}
	n.conf = conf
	for _, id := range conf.Members() {
		n.members[id] = true
	}
}

// configuration returns the current configuration. Unlike the node's status, it is available in the node's loop.
func (n *diagnostics) configuration() raft.Configuration {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.conf
}

// areVoters reports whether both servers are voters.
func (n *diagnostics) areVoters(a, b raft.ID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.conf.IsVoter(a) && n.conf.IsVoter(b)
}

// setJoinError records the reason why the cluster does not admit this server.
func (n *diagnostics) setJoinError(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.joinErr = err
}

// setSnapshot records a received chunk of a snapshot. nil means that no transfer is in progress.
func (n *diagnostics) setSnapshot(part *raft.Chunk) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.snapshotReceived, n.snapshotSize = 0, 0
	if part != nil {
		n.snapshotReceived, n.snapshotSize = part.Offset+uint64(len(part.Data)), part.Size
	}
}

// wasMember reports whether a server is or was a member.
func (n *diagnostics) wasMember(id raft.ID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.members[id]
}

// recordRefusal records a refused message, and returns whether to report it.
func (n *diagnostics) recordRefusal(from raft.ID, why error, now time.Duration) (shouldReport bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	shouldReport = n.refused == "" || now-n.refusedAt >= refusedInterval
	n.refused = view.Name(from) + ": " + why.Error()
	if shouldReport {
		n.refusedAt = now
	}
	return shouldReport
}

// setLeader records whether a leader is known, and reports whether that has changed.
func (n *diagnostics) setLeader(known bool, now time.Duration) (changed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if known == (n.leaderlessSince < 0) {
		return false
	}
	n.leaderlessSince = now
	if known {
		n.leaderlessSince = -1
	}
	return true
}

// describe copies the diagnostics into f.
func (n *diagnostics) describe(f *view.Run) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f.JoinError, f.Refused, f.LeaderlessSince = n.joinErr, n.refused, n.leaderlessSince
	f.SnapshotReceived, f.SnapshotSize = n.snapshotReceived, n.snapshotSize
}
