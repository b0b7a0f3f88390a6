package tab

import (
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// diagnostics.go: what a run notes for people, besides the node's status.

// refusedPause is the least time between two reports of what was refused. Peers that repeat
// themselves must not flood the log or the page's listeners.
const refusedPause = time.Second

type notes struct {
	mu sync.Mutex
	// members are all that were members during this run, at most maxKnown.
	members    map[raft.ID]bool
	conf       raft.Configuration // the present one
	trouble    error              // why the cluster does not let this server in, if a peer has told
	leaderless time.Duration      // since when no leader is known; negative if one is
	refused    string             // the sender of the last refused message, and the reason
	refusedAt  time.Duration      // when this was last reported
	// arrived is how much has come of the snapshot that a leader sends, and arriving its size, in bytes.
	arrived, arriving uint64
}

// setMembers notes the present members.
func (n *notes) setMembers(conf raft.Configuration) {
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

// areVoters reports whether both servers vote.
func (n *notes) areVoters(a, b raft.ID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.conf.IsVoter(a) && n.conf.IsVoter(b)
}

// setTrouble notes a reason why this server may not be let in.
func (n *notes) setTrouble(err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.trouble = err
}

// setSnapshot notes a part of a snapshot, or with nil that there is none under way.
func (n *notes) setSnapshot(part *raft.Chunk) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.arrived, n.arriving = 0, 0
	if part != nil {
		n.arrived, n.arriving = part.Offset+uint64(len(part.Data)), part.Size
	}
}

// wasMember reports whether a server is or was a member.
func (n *notes) wasMember(id raft.ID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.members[id]
}

// refuse notes a message that was refused, and reports whether to tell people.
func (n *notes) refuse(from raft.ID, why error, now time.Duration) (isNews bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	isNews = n.refused == "" || now-n.refusedAt >= refusedPause
	n.refused = view.Name(from) + ": " + why.Error()
	if isNews {
		n.refusedAt = now
	}
	return isNews
}

// setLeader notes whether a leader is known, and reports whether that has changed.
func (n *notes) setLeader(known bool, now time.Duration) (changed bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if known == (n.leaderless < 0) {
		return false
	}
	n.leaderless = now
	if known {
		n.leaderless = -1
	}
	return true
}

// describe fills in what people see.
func (n *notes) describe(f *view.Run) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f.Trouble, f.Refused, f.Leaderless, f.Arrived, f.Arriving = n.trouble, n.refused, n.leaderless, n.arrived, n.arriving
}
