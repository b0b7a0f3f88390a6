package server

import (
	"crypto/sha256"
	"fmt"
	"io"
	"path/filepath"

	"tabraft/raft/lineage"
	"tabraft/raft/node"
)

// existing.go: backs up a database that has no checkpoint, because Reset or a leader's snapshot is about to replace it.
// A snapshot is opaque, so only the state machine could tell whether the database is empty.

// keepingStore is a server's node.SnapshotStore.
type keepingStore struct {
	node.SnapshotStore
	server *Server
}

// KeepDatabase writes the backup. The node calls it at the start. The file's name depends on its content, so a start
// with another database never replaces an earlier backup.
func (k keepingStore) KeepDatabase() error {
	var name string
	var unreadable error
	err := k.Create(func(w io.Writer) (string, error) {
		file, sum := &watchedWriter{Writer: w}, sha256.New()
		unreadable = compress(io.MultiWriter(file, sum), lineage.Record{}, func(w io.Writer) error {
			return backUpUnusedMachine(w, k.server.machine)
		})
		if file.err != nil {
			unreadable = nil
			return "", file.err
		}
		name = fmt.Sprintf("database-%.8x.backup", sum.Sum(nil))
		return name, unreadable
	})
	switch {
	case unreadable != nil: // a new database may get its tables only from Reset
		k.server.log.Warn("taking the database for a new one, because it has neither a checkpoint nor a snapshot",
			"error", unreadable)
		return nil
	case err == nil:
		k.server.log.Info("the database has no checkpoint, so its content was saved: if it had data, restore this backup",
			"backup", filepath.Join(k.server.dir, name))
	}
	return err
}

// backUpUnusedMachine writes the content of a backup, for a state that no log entry has made. Snapshot can fail only by
// a panic.
func backUpUnusedMachine(w io.Writer, machine node.StateMachine) (err error) {
	defer func() {
		if panicked := recover(); panicked != nil {
			err = fmt.Errorf("panic: %v", panicked)
		}
	}()
	return captureBackup(machine, node.ReadResult{Index: 1, Term: 1})(w)
}
