package server

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// initial.go: the state that a machine in memory has before its server's first start. The cluster begins in that of the
// first listed server that bootstraps (node/initial.go), so each server first saves its own as a backup.

// isInMemory reports whether a state machine is no database, which is reset or has a checkpoint.
func isInMemory(m StateMachine) bool {
	_, onDisk := m.(DiskMachine)
	return !onDisk
}

// setInitialState takes a snapshot and a backup of the machine of a server whose log is new.
func (s *Server) setInitialState(c *node.Config, log *wal.Log, store node.SnapshotStore, cfg *Config) error {
	var keptIn node.SnapshotStore
	if !cfg.Join && cfg.Restore == "" && log.LoadRecovery().Lost == "" {
		// A snapshot beside a log without any record would count as evidence of lost data.
		saved := make(chan error, 1)
		log.Save(&raft.Save{}, func(err error) { saved <- err })
		if err := <-saved; err != nil {
			return err
		}
		keptIn = store
	}
	own, err := node.InitialStateOf(s.machine, keptIn)
	if err != nil {
		return fmt.Errorf("taking the first snapshot of the Machine: %w", err)
	}
	backup, err := s.keepState(store, "initial")
	if err != nil {
		return fmt.Errorf("saving the state in which the Machine begins: %w", err)
	}
	if cfg.Restore == "" {
		c.InitialState = own
	}
	admitted := c.Admitted
	c.Admitted = func(cluster uint64) error {
		if err := admitted(cluster); err != nil {
			return err
		}
		s.reportInitialStates(backup, own, storedHistory(log).Initial)
		return nil
	}
	return nil
}

// reportInitialStates deletes this start's backup if the cluster has begun in the same state. It names all others,
// including those of earlier starts at which there was no cluster yet. ofCluster is "" if that state is unknown.
func (s *Server) reportInitialStates(backup, own, ofCluster string) {
	if own == ofCluster {
		_ = os.Remove(backup) // otherwise it is reported, too
	}
	names, _ := fs.Glob(os.DirFS(s.dir), "initial-*.backup") // the pattern is valid
	for _, name := range names {
		path := filepath.Join(s.dir, name)
		if path == backup && ofCluster == "" {
			s.log.Info("the cluster's state replaces that of this server's machine, which was saved", "backup", path)
			continue
		}
		s.log.Warn("this server's machine began with another snapshot than the cluster, and that was saved. Nothing is "+
			"wrong if the machine was empty. Otherwise add its data with commands, or restore the backup", "backup", path)
	}
}
