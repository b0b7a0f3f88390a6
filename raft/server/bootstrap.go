package server

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/lineage"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// bootstrap.go: decides whether a server resumes from its directory, bootstraps a cluster, or joins one.

// The lowest bits of a cluster's id are flags. The other bits are random.
const (
	// idIsDigest is set in the cluster ids that earlier versions made. Such an id is the digest of the cluster's first
	// save.
	idIsDigest = 1 << iota
	// idRestored is set if the cluster began with a backup.
	idRestored
	// idNotZero is always set, because 0 means no cluster.
	idNotZero
)

// unfinishedRestore is the node.Recovery.Lost of a directory that was given a backup, but has no log yet.
const unfinishedRestore = "a restore is unfinished: start all servers with Restore, or move this directory away"

// setClusterIdentity sets the fields of a node.Config that say which cluster the server belongs to.
func setClusterIdentity(c *node.Config, log *wal.Log, cfg *Config) error {
	was, id, r := log.Meta(), raft.ID(cfg.ID), log.LoadRecovery()
	history := storedHistory(log)
	if err := cfg.validate(log.IsNew() && !cfg.Join); err != nil {
		return err
	}
	switch {
	case cfg.addresses()[id] == "":
		return fmt.Errorf("the list has %d addresses, and none for this server", len(cfg.Servers))
	case cfg.Join && cfg.Restore != "":
		return errors.New("both Join and Restore are set: to restore a cluster leave out Join, and to join a " +
			"running one leave out Restore")
	case was.ID != raft.None && was.ID != id:
		return fmt.Errorf("%s belongs to server %d", cfg.Dir, was.ID)
	case log.IsNew():
		if cfg.AssumeRollback || r.Suspect != "" {
			dropProposal(cfg.Dir)
		}
		if cfg.Restore != "" {
			history.Ancestry = []lineage.Branch{{}} // unknown until the backup has been read, which may be interrupted
		}
		if r.Lost == "" && len(history.Ancestry) > 0 {
			r.Lost, r.History = unfinishedRestore, history.Encode()
			log.SaveRecovery(r)
		}
	case cfg.Restore != "" && !wasRestored(was.Cluster):
		return fmt.Errorf("%s has a server already: restore into an empty directory, or leave out Restore", cfg.Dir)
	default:
		if cfg.Restore != "" {
			cfg.Logger.Warn("not restoring, because the directory has the state of an earlier restore",
				"directory", cfg.Dir, "backup", cfg.Restore)
		}
		if cfg.AssumeRollback {
			r.Suspect = cmp.Or(r.Suspect, recovery.AssumedRollback)
			log.SaveRecovery(r)
		}
		c.Cluster = was.Cluster
		dropProposal(cfg.Dir)
	}
	c.ID, c.Repair = id, true
	c.Admitted = func(cluster uint64) error {
		isSource := history.Lineage(0).Succeeds(lineage.Record{ID: cluster})
		if cfg.Restore != "" && (isSource || !wasRestored(cluster)) {
			return errors.New("the old cluster still runs: to rejoin it, leave out Restore. To replace it and lose " +
				"its later writes, stop all servers and move their directories away")
		}
		if r.Lost == unfinishedRestore && !wasRestored(cluster) && !isSource {
			return errors.New("the others have a cluster without the backup, and " + unfinishedRestore)
		}
		if cfg.Restore != "" && storedHistory(log).Joining {
			cfg.Logger.Warn("not restoring, because the others have the cluster of an earlier restore, which this "+
				"server joins. To replace it, stop all servers and move their directories away", "backup", cfg.Restore)
		}
		return log.SetMeta(wal.Meta{ID: id, Cluster: cluster})
	}
	if !cfg.Join {
		c.Bootstrap = func() (node.Bootstrap, error) {
			b, err := cfg.bootstrap(log)
			if cfg.Restore != "" {
				history = storedHistory(log) // now it has the backup's ancestry
			}
			return b, err
		}
		c.BootstrapWithMajority = cfg.BootstrapWithMajority
	}
	return nil
}

func storedHistory(log *wal.Log) recovery.History {
	return recovery.DecodeHistory(log.LoadRecovery().History)
}

// bootstrap returns the node.Bootstrap with which this server would start a new cluster, and stores the ancestry of
// that cluster.
func (cfg *Config) bootstrap(log *wal.Log) (b node.Bootstrap, err error) {
	voters := slices.Sorted(maps.Keys(cfg.addresses()))
	proposal, err := loadProposal(cfg.Dir)
	if err != nil {
		return b, err
	}
	b = node.Bootstrap{First: raft.BootstrapCluster(voters...), Cluster: proposal&^(idIsDigest|idRestored) | idNotZero}
	stored := log.LoadRecovery()
	history, lost := recovery.History{Origin: recovery.DecodeHistory(stored.History).Origin}, stored.Lost
	if cfg.Restore != "" {
		if b.First, history.Ancestry, err = restoreBackup(cfg.Restore, cfg.Dir, voters); err != nil {
			return b, err
		}
		b.Cluster |= idRestored
		if lost == recovery.EmptyStorage || lost == unfinishedRestore {
			lost = "" // there is no data to protect, and the ancestry still shows that a restore has begun
		}
	}
	log.SaveRecovery(node.Recovery{Lost: lost, History: history.Encode()})
	b.Digest = digestOf(b.First)
	return b, nil
}

// proposalName is the file that has a server's proposal for the cluster's id, while the server waits to bootstrap.
const proposalName = "proposal"

// loadProposal returns a random number that stays the same until dropProposal is called. So a server that crashes
// during the bootstrap still recognizes the cluster that the others have created with its proposal.
func loadProposal(dir string) (uint64, error) {
	f, err := os.OpenFile(filepath.Join(dir, proposalName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	var proposal uint64
	if binary.Read(f, binary.BigEndian, &proposal) == nil && proposal != 0 {
		return proposal, nil
	}
	proposal = rand.Uint64()
	_, err = f.WriteAt(binary.BigEndian.AppendUint64(nil, proposal), 0)
	return proposal, errors.Join(err, f.Sync())
}

// dropProposal deletes the proposal, so that the server cannot be mistaken for one that has never voted. It is called
// once the server has a cluster, or if its directory may be an old copy.
func dropProposal(dir string) {
	_ = os.Remove(filepath.Join(dir, proposalName)) // the file usually does not exist
}

// wasRestored reports whether the cluster with the given id began with a backup.
func wasRestored(cluster uint64) bool {
	if cluster&idIsDigest == 0 {
		return cluster&idRestored != 0
	}
	var voters []raft.ID
	for id := range raft.ID(raft.MaxMembers) {
		if voters = append(voters, id+1); digestOf(raft.BootstrapCluster(voters...)) == cluster {
			return false
		}
	}
	return true
}

// digestOf returns a hash of the first save of a cluster.
func digestOf(first *raft.Save) uint64 {
	h := sha256.New()
	if s := first.Snapshot; s != nil {
		fmt.Fprintln(h, s.Index, s.Term)
		h.Write(s.Configuration.Encode())
		h.Write(s.Data)
	} else {
		h.Write(first.Entries[0].Data)
	}
	return binary.BigEndian.Uint64(h.Sum(nil)) | idIsDigest
}
