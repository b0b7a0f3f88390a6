package tab

import (
	crand "crypto/rand"
	"errors"
	"math/rand/v2"

	"tabraft/raft"
	"tabraft/raft/node/wal"
)

// This file writes the storage of a new cluster's first server: see force_cluster.go.

const (
	generationShift = 48
	// maxGeneration is the largest generation of a cluster (see force_cluster.go). If two clusters have both reached
	// it, the random part of their IDs decides which one wins.
	maxGeneration = 1<<16 - 1
)

// A ForceRequest holds the parameters for forcing a new cluster after a permanent loss of quorum: see force_cluster.go.
type ForceRequest struct {
	// From is the server whose log the new cluster inherits.
	From raft.ID
	// After is the greatest known cluster ID. The new cluster gets a greater one.
	After uint64
}

// newCluster returns a cluster ID made of a generation and the upper bits of a unique random ID.
func newCluster(generation uint64, unique raft.ID) uint64 {
	return min(generation, maxGeneration)<<generationShift | uint64(unique)>>(64-generationShift)
}

// replacesCluster reports whether one cluster supersedes another, whose servers must then join it. That is the case if
// the first cluster has the greater ID and was forced.
func replacesCluster(other, old uint64) bool { return other > old && other>>generationShift > 0 }

// writeForcedCluster copies a log from one store to another, for a new server with the given id. It appends a
// configuration in which that server is the only voter. The parameter after is ForceRequest.After.
func writeForcedCluster(to, from wal.Store, id raft.ID, after uint64) error {
	old, err := wal.Open(from)
	if err != nil {
		return err
	}
	defer old.Close()
	stored, err := old.Load()
	if err != nil {
		return err
	}
	last := uint64(len(stored.Entries))
	if stored.Snapshot != nil {
		last += stored.Snapshot.Index
	}
	if last == 0 {
		return errors.New("the log is empty")
	}
	log, err := wal.Open(to)
	if err != nil {
		return err
	}
	defer log.Close()
	meta := old.Meta()
	meta.ID, meta.Cluster = id, newCluster(max(after, meta.Cluster)>>generationShift+1, id)
	crand.Read(meta.Secret[:]) // never fails
	if err := log.SetMeta(meta); err != nil {
		return err
	}
	alone := raft.Configuration{Voters: []raft.ID{id}}
	save := &raft.Save{HardState: stored.HardState, Snapshot: stored.Snapshot,
		Entries: append(stored.Entries, raft.Entry{Index: last + 1, Term: stored.HardState.Term,
			Kind: raft.EntryConfiguration, Data: alone.Encode()})}
	save.HardState.Vote = raft.None
	return saveAndWait(log, save)
}

// saveAndWait saves s, and waits until it is durable.
func saveAndWait(log *wal.Log, s *raft.Save) error {
	saved := make(chan error, 1)
	log.Save(s, func(err error) { saved <- err })
	return <-saved
}

// newID returns a random id that is not 0.
func newID() raft.ID { return raft.ID(rand.Uint64() | 1) }
