package server

import (
	"fmt"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// initial.go: the state that a machine in memory has before its server's first start. The cluster begins in that of the
// first listed server that bootstraps (node/initial.go), and any other server saves its own as a backup.

// isInMemory reports whether a state machine is no database, which is reset or has a checkpoint.
func isInMemory(m StateMachine) bool {
	_, onDisk := m.(DiskMachine)
	return !onDisk
}

// setInitialState takes a snapshot of the machine of a server whose log is new.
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
	initial, err := node.InitialStateOf(s.machine, keptIn)
	if err != nil {
		return fmt.Errorf("taking the first snapshot of the Machine: %w", err)
	}
	if cfg.Restore == "" {
		c.InitialState, c.KeepInitialState = initial, func() error { return s.keepInitialState(store) }
	}
	return nil
}

func (s *Server) keepInitialState(store node.SnapshotStore) error {
	backup, err := s.keepState(store, "initial")
	if err != nil {
		return fmt.Errorf("saving the state in which the Machine began: %w", err)
	}
	s.log.Warn("this server's machine began with another snapshot than the cluster, which has the state of the first "+
		"server that bootstrapped it. The machine's own state was saved, and is replaced: if the cluster lacks data "+
		"from it, add that with commands, or restore this backup", "backup", backup)
	return nil
}
