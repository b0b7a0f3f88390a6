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
//
// This package is no API for other modules.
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
	// Data is the Record.Data of the inherited log.
	Data uint64 `json:"data,omitempty"`
}

// Record describes a history.
type Record struct {
	// ID identifies the history, and is not 0.
	ID uint64 `json:"id"`
	// Ancestry has the branches that lead to this history, the oldest first.
	Ancestry []Branch `json:"ancestry,omitempty"`

	// Only rooms record the fields below: see room.go.

	// Last is the end of the history, and Data a checksum of the application's data there, or 0 if that is unknown.
	Last raft.Position `json:"last,omitzero"`
	Data uint64        `json:"data,omitempty"`
	// Discarded has the histories that people have given up in favor of this one, the latest last.
	Discarded []Discard `json:"discarded,omitempty"`
	// Fence is added to the log indexes that serve as the fencing tokens of the room's locks.
	Fence uint64 `json:"fence,omitempty"`
}

// Successor returns the record of a new history that inherits r's log up to the given position.
func (r Record) Successor(id uint64, at raft.Position) Record {
	ancestry := append(slices.Clip(r.Ancestry), Branch{Parent: r.ID, At: at})
	r.ID, r.Ancestry = id, ancestry[max(0, len(ancestry)-MaxAncestry):]
	return r
}

// Succeeds reports whether r descends from other.
func (r Record) Succeeds(other Record) bool {
	return slices.ContainsFunc(r.Ancestry, func(b Branch) bool { return b.Parent == other.ID })
}
