package tab

import (
	crand "crypto/rand"
	"errors"
	"math/rand/v2"

	"tabraft/raft"
	"tabraft/raft/node/wal"
)

// bootstrap.go: the storage of a server that founds a cluster: see force_cluster.go.

const (
	generationShift = 48
	// maxGeneration is the last generation. Between two clusters of it, the random part of the id
	// decides.
	maxGeneration = 1<<16 - 1
)

// A Foundation is the command to found the room's cluster anew.
type Foundation struct {
	// From is the server with whose log the new cluster begins.
	From raft.ID
	// After is the id of the newest known cluster. The new cluster has a greater id.
	After uint64
}

// newCluster makes a cluster's id from an id that no other cluster was made from.
func newCluster(generation uint64, unique raft.ID) uint64 {
	return min(generation, maxGeneration)<<generationShift | uint64(unique)>>(64-generationShift)
}

// replaces reports whether the servers of cluster old have to join cluster other.
func replaces(other, old uint64) bool { return other > old && other>>generationShift > 0 }

// writeFounder writes the log of a new server, the only voter of a new cluster. It has all entries
// of another server's log.
func writeFounder(to, from wal.Store, id raft.ID, after uint64) error {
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
		return errors.New("nothing is stored")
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
		Entries: append(stored.Entries, raft.Entry{Index: last + 1, Term: stored.HardState.Term, Kind: raft.EntryConfiguration, Data: alone.Encode()})}
	save.HardState.Vote = raft.None
	return store(log, save)
}

// store saves s in a log, and waits until it is durable.
func store(log *wal.Log, s *raft.Save) error {
	saved := make(chan error, 1)
	log.Save(s, func(err error) { saved <- err })
	return <-saved
}

// newID returns a random id that is not 0.
func newID() raft.ID { return raft.ID(rand.Uint64() | 1) }
