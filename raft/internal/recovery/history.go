package recovery

import (
	"cmp"
	"encoding/json"
	"math/rand/v2"
	"slices"

	"tabraft/raft"
	"tabraft/raft/lineage"
)

// history.go: records where a server's history comes from, and detects a second history within its cluster. That begins
// with a forced recovery, or with a loss that nobody could detect.

const (
	// maxCommits is the number of recent terms for which a History keeps one committed entry each, and the number of
	// forced recoveries that it keeps. The manual states this number.
	maxCommits = 8
	// maxUnlisted limits the removed servers that a History keeps although its server does not list them.
	maxUnlisted = 8
	// forcedTermGap is the number of terms that a forced recovery skips (raft/survey.go). The gap records that recovery
	// in the replicated log, together with the position at which it has branched off.
	forcedTermGap = 1000
)

// Origin says how a history came about. All its servers store it, and send it in their reports.
type Origin struct {
	// Ancestry leads to the backup with which the cluster has begun, if there was one.
	Ancestry []lineage.Branch `json:"ancestry,omitempty"`
	// Initial identifies the snapshot with which the cluster has begun, if that was a state machine's own state.
	Initial string `json:"initial,omitempty"`
	// Branches has the first entry after each forced recovery in this cluster, ordered by term.
	Branches []commit `json:"branches,omitempty"`
}

// record describes the history that has this origin, for a server of the cluster viewer. A restore replaces a cluster
// with all its branches, also those after the backup, so branches count only within a cluster.
func (o *Origin) record(cluster, viewer uint64) lineage.Record {
	r := o.Lineage(cluster)
	for _, b := range o.Branches {
		if viewer == cluster {
			r = r.Successor(cluster^b.Term<<32^b.Index, raft.Position{Term: b.Before, Index: b.Index - 1})
		}
	}
	return r
}

// Lineage returns the record of a cluster with this origin.
func (o *Origin) Lineage(cluster uint64) lineage.Record {
	return lineage.Record{ID: cluster, Ancestry: o.Ancestry}
}

// History is what a server remembers of its cluster's past and its own, even after compaction.
type History struct {
	Origin
	// Commits has the earliest committed entry that this server knows in each of the latest terms, ordered by term.
	Commits []commit `json:"commits,omitempty"`
	// Removed has the servers that the cluster has removed, as far as a list of addresses may still have them: see
	// NoteRemoved.
	Removed []raft.ID `json:"removed,omitempty"`
	// Proposals has the Bootstrap.Proposal of every server that took part in the bootstrap.
	Proposals []uint64 `json:"proposals,omitempty"`
	// Successor is set if another history has replaced this one. Overruled lists those that a person has rejected.
	Successor *Successor `json:"successor,omitempty"`
	Overruled []uint64   `json:"outlived,omitempty"`
	// DismissedIn is the term in which a leader said that it is removing this server on request, or 0.
	DismissedIn uint64 `json:"dismissedIn,omitempty"`
	// Joining is set from the time that an empty server enters a cluster until it is admitted. Meanwhile a removal of
	// its id in the log is that of an earlier directory.
	Joining bool `json:"joining,omitempty"`
	// JoinID is this directory's, Joiners has that of each other server that is joining, and Dismissals those of the
	// removed ones: see joiners.go.
	JoinID     JoinID             `json:"joinID,omitempty"`
	Joiners    map[raft.ID]JoinID `json:"joiners,omitempty"`
	Dismissals []Dismissal        `json:"dismissals,omitempty"`
	// Admitted identifies this directory, and Admissions the latest directory of each listed server: see identity.go.
	Admitted   raft.Position             `json:"admitted,omitzero"`
	Admissions map[raft.ID]raft.Position `json:"admissions,omitempty"`
}

// NoteRemoved records a committed removal. It keeps all servers in this server's own list, and the latest others,
// which a server that has missed the commit may list.
func (h *History) NoteRemoved(ids, listed []raft.ID) {
	all := append(slices.DeleteFunc(h.Removed, func(id raft.ID) bool { return slices.Contains(ids, id) }), ids...)
	h.Removed = nil
	for i, id := range all {
		if slices.Contains(listed, id) || i >= len(all)-maxUnlisted {
			h.Removed = append(h.Removed, id)
		}
	}
}

// Awaited returns the listed servers that a recovery waits for. It leaves out the removed ones only if they are a
// minority, because this History may be an old copy, and they may have joined again.
func (h *History) Awaited(listed []raft.ID) []raft.ID {
	left := slices.DeleteFunc(slices.Clone(listed), func(id raft.ID) bool { return slices.Contains(h.Removed, id) })
	if 2*len(left) > len(listed) {
		return left
	}
	return listed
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
		return c.Nonce != 0 && d.Nonce != 0 && c.Nonce != d.Nonce ||
			c.Before != 0 && d.Before != 0 && c.Index != d.Index // a term begins at one index
	}
	return c.Index >= d.Index || d.Before != 0 && c.Term > d.Before
}

// givesUp reports whether the forced recovery that begins with c has given up commands of a log that ends at last.
// They may have been acknowledged, even if their server has not stored that they were committed.
func (c commit) givesUp(core *raft.Core, last raft.Position) bool {
	return last.Term < c.Term && slices.ContainsFunc(core.Entries(c.Index, last.Index), func(e raft.Entry) bool {
		return e.Term >= c.Before && (e.Kind == raft.EntryCommand || e.Kind == raft.EntrySession)
	})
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
		c.Before = termAt(core, c.Index-1)
		if v.TermCommitted && index == v.CommitIndex {
			c.Nonce = random.Uint32() | 1
		}
		h.add(c)
		index = c.Index - 1
	}
}

// Adopt adds the past from the report of this server's leader, as far as this server has committed. A server that
// installed a snapshot has never seen those entries itself.
func (h *History) Adopt(leader *Report, commitIndex uint64) {
	for _, c := range slices.Concat(leader.Branches, leader.Commits) {
		if c.Index <= commitIndex {
			h.add(c)
		}
	}
}

// NoteInstall replaces the commits of this server's log by those of a snapshot that ends at index. leader is the
// latest report of the snapshot's sender, or nil.
func (h *History) NoteInstall(leader *Report, index uint64) {
	h.Commits = nil
	if leader != nil {
		h.Adopt(leader, index)
	}
}

// Trim drops the commits beyond the stored commitIndex, because a forced recovery may replace those entries.
func (h *History) Trim(commitIndex uint64) {
	beyond := func(c commit) bool { return c.Index > commitIndex }
	h.Commits, h.Branches = slices.DeleteFunc(h.Commits, beyond), slices.DeleteFunc(h.Branches, beyond)
}

func (h *History) add(c commit) {
	h.Commits = insert(h.Commits, c)
	if c.Before != 0 && c.Term >= c.Before+forcedTermGap {
		h.Branches = insert(h.Branches, c)
	}
}

// insert adds a commit to a list that is ordered by term, and keeps the latest maxCommits.
func insert(all []commit, c commit) []commit {
	i, known := slices.BinarySearchFunc(all, c, func(a, b commit) int { return cmp.Compare(a.Term, b.Term) })
	if known {
		old := &all[i]
		old.Nonce = cmp.Or(old.Nonce, c.Nonce)
		if c.Index < old.Index {
			old.Index, old.Before = c.Index, c.Before
		}
		return all
	}
	all = slices.Insert(all, i, c)
	return all[max(0, len(all)-maxCommits):]
}

// Contradicts reports whether the sender of a report has committed different entries than the server of the given core.
func (h *History) Contradicts(core *raft.Core, r *Report) bool {
	own, theirs := core.Report(), r.committed()
	if r.Apart || slices.Contains(r.Diverged, own.From) {
		return true
	}
	if slices.ContainsFunc(r.Branches, func(b commit) bool { return b.givesUp(core, own.Last) }) {
		return true
	}
	if theirs.Index == 0 || own.Commit.Index == 0 {
		return false
	}
	// These comparisons need no log, so they work after compaction.
	ours := slices.Concat(h.Branches, h.Commits, []commit{{Term: own.Commit.Term, Index: own.Commit.Index}})
	for _, c := range slices.Concat(r.Branches, r.Commits, []commit{{Term: theirs.Term, Index: theirs.Index}}) {
		if slices.ContainsFunc(ours, c.contradicts) {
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
