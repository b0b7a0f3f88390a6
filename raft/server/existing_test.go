package server

import (
	"errors"
	"io"
	"path/filepath"
	"slices"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// oldRows is the content of a database from before its service was replicated.
var oldRows = []uint64{1001, 1002}

// guardedDatabase refuses data without a checkpoint, as the guide's does.
type guardedDatabase struct{ *indexDatabase }

func (d guardedDatabase) Checkpoint() ([]byte, error) {
	if d.checkpoint == nil && d.indexes != nil {
		return nil, errors.New("it has data")
	}
	return d.checkpoint, nil
}

// wantOldRowsInABackup checks that one of the backups in a server's directory starts a cluster with oldRows.
func (m *member) wantOldRowsInABackup() {
	m.t.Helper()
	backups, err := filepath.Glob(filepath.Join(m.cfg.Dir, "database-*.backup"))
	must.Succeed(m.t, err)
	for _, backup := range backups {
		m.awaitLog(filepath.Base(backup))
		restored := newMembers(m.t, 1)[0]
		restored.cfg.Restore = backup
		if slices.Equal(restored.startOnDatabase(indexDatabase{}).indexes, oldRows) {
			return
		}
	}
	m.t.Errorf("none of %q has the data", backups)
}

func TestDatabaseWithoutACheckpointIsBackedUp(t *testing.T) {
	tier.Long(t)
	t.Run("at the first start", func(t *testing.T) {
		m := newMembers(t, 1)[0]
		m.startOnDatabase(indexDatabase{indexes: oldRows})
		m.stop()
		m.startOnDatabase(indexDatabase{}) // must not replace the backup
		m.wantOldRowsInABackup()
	})
	t.Run("after a start with another database", func(t *testing.T) {
		m := newMembers(t, 1)[0]
		m.startOnDatabase(indexDatabase{})
		m.stop()
		m.startOnDatabase(indexDatabase{indexes: oldRows})
		m.wantOldRowsInABackup()
	})
	t.Run("on a server that joins and gets a snapshot", func(t *testing.T) {
		source := newMembers(t, 1)[0]
		source.startOnDatabase(indexDatabase{})
		all := newMembers(t, 2)
		all[0].cfg.Servers, all[0].cfg.Restore = all[0].cfg.Servers[:1], source.backup()
		all[0].startOnDatabase(indexDatabase{})
		all[1].cfg.Join = true
		all[1].startOnDatabase(indexDatabase{indexes: oldRows})
		all[1].awaitLog("restored a snapshot")
		all[1].wantOldRowsInABackup()
	})
	t.Run("if its machine refuses it", func(t *testing.T) {
		m, database := newMembers(t, 1)[0], &indexDatabase{indexes: oldRows}
		m.cfg.Machine = guardedDatabase{database}
		if err := m.tryStart(); err == nil || database.replaced > 0 {
			t.Fatalf("the start ends with %v, and the database was replaced %d times", err, database.replaced)
		}
		m.wantOldRowsInABackup()
	})
}

// unreadableDatabase has rows, but cannot take a snapshot.
type unreadableDatabase struct{ *indexDatabase }

var errUnreadable = errors.New("no such table")

func (unreadableDatabase) SnapshotStream() func(io.Writer) error {
	return func(io.Writer) error { return errUnreadable }
}

func TestDatabaseWhoseSnapshotFailsIsNotTakenForEmpty(t *testing.T) {
	for _, join := range []bool{false, true} {
		m, database := newMembers(t, 1)[0], &indexDatabase{indexes: oldRows}
		m.cfg.Machine, m.cfg.Join = unreadableDatabase{database}, join
		for range 2 {
			if err := m.tryStart(); !errors.Is(err, errUnreadable) || database.replaced > 0 {
				t.Fatalf("the start ends with %v, and the database was replaced %d times", err, database.replaced)
			}
		}
	}
}

// fullStore is a store on a full disk.
type fullStore struct{ node.SnapshotStore }

var errFull = errors.New("no space left")

func (fullStore) Write([]byte) (int, error) { return 0, errFull }

func (s fullStore) Create(write func(io.Writer) (string, error)) error {
	_, err := write(s)
	return err
}

func TestBackupThatCannotBeStoredFailsTheStart(t *testing.T) {
	s := &Server{machine: &indexDatabase{indexes: oldRows}, log: node.NoLog{}}
	if err := (keepingStore{fullStore{}, s}).KeepDatabase(); !errors.Is(err, errFull) {
		t.Error(err)
	}
}
