// Package lineage decides what happens when two histories meet, for servers, peers and tabs.
//
// A history is one sequence of committed entries. A person who restores a backup, accepts a loss or forces a new
// cluster starts a successor, which records where it branched off:
//
//	A  1 2 3 4 5 6        Record{ID: A}
//	B        4 5 6 7      Record{ID: B, Ancestry: {A at 3}}
//	C            6        Record{ID: C, Ancestry: {A at 3}, {B at 5}}
//
// Meet decides from two such records and from what the deciding server has observed. Where those facts do not show
// what the person intended, both histories stay, and a person chooses.
package lineage

import (
	"slices"

	"tabraft/raft"
)

// MaxAncestry limits Record.Ancestry. The relation to an ancestor that is further back is unknown.
const MaxAncestry = 16

// Branch says that a successor inherited the log of the history Parent, up to the position At. Parent is 0 if it is
// unknown, as for a backup of an earlier version.
type Branch struct {
	Parent uint64        `json:"parent"`
	At     raft.Position `json:"at"`
}

// Record describes a history.
type Record struct {
	// ID identifies the history, and is not 0.
	ID uint64 `json:"id"`
	// Ancestry has the branches that lead to this history, the oldest first.
	Ancestry []Branch `json:"ancestry,omitempty"`
	// Last is the end of the history, and LastWrite its latest application write, or zero if it has none. Only rooms
	// record them.
	Last      raft.Position `json:"last,omitzero"`
	LastWrite raft.Position `json:"lastWrite,omitzero"`
}

// Successor returns the record of a new history that inherits r's log up to the given position.
func (r Record) Successor(id uint64, at raft.Position) Record {
	ancestry := append(slices.Clip(r.Ancestry), Branch{r.ID, at})
	r.ID, r.Ancestry = id, ancestry[max(0, len(ancestry)-MaxAncestry):]
	return r
}

// Succeeds reports whether r descends from other.
func (r Record) Succeeds(other Record) bool {
	return slices.ContainsFunc(r.Ancestry, func(b Branch) bool { return b.Parent == other.ID })
}

// segments returns the parts of r's log: for each history that has written one, the position at which the part ends.
func (r Record) segments() []Branch { return append(slices.Clip(r.Ancestry), Branch{r.ID, r.Last}) }

// sharedEnd returns where the part ends that r and other have both inherited from their latest common history, once in
// r's log and once in the other's. related is false if no common history is known.
func (r Record) sharedEnd(other Record) (own, theirs raft.Position, related bool) {
	for _, a := range slices.Backward(r.segments()) {
		for _, b := range other.segments() {
			if a.Parent == b.Parent && a.Parent != 0 {
				return a.At, b.At, true
			}
		}
	}
	return own, theirs, false
}

// includes reports whether a log that ends at the position end has the committed entry of the same history at p.
func includes(end, p raft.Position) bool { return p.Index <= end.Index && p.Term <= end.Term }
