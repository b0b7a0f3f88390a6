package recovery

import (
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"slices"

	"tabraft/raft"
)

// history.go: detects a second history, which begins with a forced recovery or with a loss that nobody could detect.
// Servers that have committed different entries ignore each other, and one side stops, so that clients are not served
// from both. No data is deleted, because only a person can decide whose entries to keep.

// maxCommits is the number of recent terms for which a History keeps one committed entry each. The manual states this
// number.
const maxCommits = 8

// History is what a server remembers of its cluster's past, even after compaction.
type History struct {
	// Commits has the earliest committed entry that this server knows in each of the latest terms, ordered by term.
	Commits []commit `json:"commits,omitempty"`
	// Removed has the servers that the cluster has removed, but only those that are still in this server's list of
	// addresses.
	Removed []raft.ID `json:"removed,omitempty"`
	// Proposals has the Bootstrap.Proposal of every server that took part in the bootstrap.
	Proposals []uint64 `json:"proposals,omitempty"`
}

// commit describes a committed entry. Its JSON names are short, because leaders send it often.
type commit struct {
	Term  uint64 `json:"t"`
	Index uint64 `json:"i"`
	// Before is the term of the preceding entry, or 0 if that is unknown.
	Before uint64 `json:"b,omitempty"`
	// Nonce is a random number that the leader of Term has generated, or 0 if that is unknown. After a rollback, two
	// leaders may have the same term, and only this number tells them apart.
	Nonce uint32 `json:"n,omitempty"`
}

// contradicts reports whether two commits cannot belong to one history, in which terms never fall as indexes rise.
func (c commit) contradicts(d commit) bool {
	if c.Term > d.Term {
		c, d = d, c
	}
	if c.Term == d.Term {
		return c.Nonce != 0 && d.Nonce != 0 && c.Nonce != d.Nonce
	}
	return c.Index >= d.Index || d.Before != 0 && c.Term > d.Before
}

// DecodeHistory reads the output of Encode. Any other text is an empty History.
func DecodeHistory(text string) (h History) {
	if json.Unmarshal([]byte(text), &h) != nil {
		return History{}
	}
	return h
}

// Encode returns the history as JSON.
func (h *History) Encode() string { return encodeJSON(h) }

// NoteCommit is called when the commitIndex of core has risen. It records every term that has newly committed entries,
// because a leader may commit the entries of its predecessors together with its own.
func (h *History) NoteCommit(core *raft.Core, v *raft.View, random *rand.Rand) {
	known := uint64(0)
	if n := len(h.Commits); n > 0 {
		known = h.Commits[n-1].Term
	}
	for index := v.CommitIndex; termAt(core, index) > known; {
		c := commit{Term: termAt(core, index), Index: index}
		for termAt(core, c.Index-1) == c.Term {
			c.Index--
		}
		if c.Before = termAt(core, c.Index-1); v.TermCommitted && index == v.CommitIndex {
			c.Nonce = random.Uint32() | 1
		}
		h.add(c)
		index = c.Index - 1
	}
}

// Adopt adds the commits from the report of this server's leader. A server that installed a snapshot has never seen
// those entries itself.
func (h *History) Adopt(leader *Report) {
	for _, c := range leader.Commits {
		h.add(c)
	}
}

func (h *History) add(c commit) {
	i, known := slices.BinarySearchFunc(h.Commits, c, func(a, b commit) int { return cmp.Compare(a.Term, b.Term) })
	if known {
		old := &h.Commits[i]
		if old.Nonce = cmp.Or(old.Nonce, c.Nonce); c.Index < old.Index {
			old.Index, old.Before = c.Index, c.Before
		}
		return
	}
	h.Commits = slices.Insert(h.Commits, i, c)
	h.Commits = h.Commits[max(0, len(h.Commits)-maxCommits):]
}

// Contradicts reports whether the sender of a report has committed different entries than the server of the given core.
func (h *History) Contradicts(core *raft.Core, r *Report) bool {
	own, theirs := core.Report(), r.committed()
	if r.Apart || slices.Contains(r.Diverged, own.From) {
		return true
	}
	if theirs.Index == 0 || own.Commit.Index == 0 {
		return false
	}
	// These comparisons need no log, so they work after compaction.
	ours := commit{Term: own.Commit.Term, Index: own.Commit.Index}
	for _, c := range append(slices.Clip(r.Commits), commit{Term: theirs.Term, Index: theirs.Index}) {
		if c.contradicts(ours) || slices.ContainsFunc(h.Commits, c.contradicts) {
			return true
		}
	}
	switch term, known := core.Term(theirs.Index); {
	case !known:
		return false
	case term != theirs.Term:
		return theirs.Index <= own.Commit.Index
	}
	// Compare checksums, because after a rollback two leaders may have had the same term.
	sum := checksum(core, theirs.Index)
	return sum != 0 && r.Mine.CommitSum != 0 && sum != r.Mine.CommitSum
}

// Rival is a connected server with another history, in this cluster or in another one.
type Rival struct {
	ID     raft.ID
	Report *Report
	// Serves is set if the rival competes for this server's clients, and has had a leader for longer than a leader
	// without a quorum can remain the leader.
	Serves bool
}

// SupersededBy returns the rivals that force the server self, whose configuration is conf, to stop, or nil.
//
// The server's history must be abandoned if the rivals are a quorum of its voters, or if they serve clients and its
// other voters are not a quorum. Two histories that both have a quorum cannot have the same voters, so at least one
// side meets a rival that is not among its voters, and that side stops. A sole voter does not wait for such a rival to
// elect a leader, because the sole voter has most likely lost the configuration that the rival knows.
func SupersededBy(self raft.ID, conf *raft.Configuration, rivals []Rival) (ids []raft.ID) {
	sole := conf.HasQuorum(func(id raft.ID) bool { return id == self })
	serves, outside := false, false
	for _, r := range rivals {
		ids, serves = append(ids, r.ID), serves || r.Serves
		outside = outside || !conf.IsVoter(r.ID) && (r.Serves || sole && r.Report.hasVoter(self))
	}
	isRival := func(id raft.ID) bool { return slices.Contains(ids, id) }
	if outside || conf.HasQuorum(isRival) || serves && !conf.HasQuorum(func(id raft.ID) bool { return !isRival(id) }) {
		return ids
	}
	return nil
}
