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

// KeepDatabase writes the backup. The node calls it at the start.
func (k keepingStore) KeepDatabase() error {
	backup, err := k.server.keepState(k.SnapshotStore, "database")
	if err != nil {
		return fmt.Errorf("the database has no checkpoint and may have data, so it is replaced only once it has a "+
			"backup. If it is new, create its tables when you open it. The backup has failed: %w", err)
	}
	k.server.log.Info("the database has no checkpoint, so its content was saved: if it had data, restore this backup",
		"backup", backup)
	return nil
}

// keepState writes a backup of a state that no log entry has made into the server's directory, and returns its path.
// The file's name depends on its content, so a start with another state never replaces an earlier backup.
func (s *Server) keepState(store node.SnapshotStore, kind string) (path string, err error) {
	var name string
	err = store.Create(func(w io.Writer) (string, error) {
		sum := sha256.New()
		err := compress(io.MultiWriter(w, sum), lineage.Record{}, captureBackup(s.machine, firstEntry))
		name = fmt.Sprintf("%s-%.8x.backup", kind, sum.Sum(nil))
		return name, err
	})
	return filepath.Join(s.dir, name), err
}

// firstEntry is the position of a state that no command has made.
var firstEntry = node.ReadResult{Index: 1, Term: 1}
