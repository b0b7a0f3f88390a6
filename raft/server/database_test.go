package server

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
)

// indexDatabase is a node.DiskMachine and a node.Streamer that keeps the index of each command. It outlives its server.
type indexDatabase struct {
	node.StateMachine // never called
	indexes           []uint64
	checkpoint        []byte
	replaced          int
}

func (d *indexDatabase) Checkpoint() ([]byte, error) { return d.checkpoint, nil }
func (d *indexDatabase) Reset() error                { return d.RestoreStream(strings.NewReader("null")) }

func (d *indexDatabase) ApplyBatch(commands []node.Command, checkpoint []byte) ([][]byte, error) {
	for _, c := range commands {
		d.indexes = append(slices.Clip(d.indexes), c.Index)
	}
	d.checkpoint = bytes.Clone(checkpoint)
	return make([][]byte, len(commands)), nil
}

func (d *indexDatabase) SnapshotStream() func(io.Writer) error {
	indexes := d.indexes
	return func(w io.Writer) error { return json.NewEncoder(w).Encode(indexes) }
}

func (d *indexDatabase) RestoreStream(r io.Reader) error {
	d.indexes = nil
	d.replaced++
	return json.NewDecoder(r).Decode(&d.indexes)
}

// startOnDatabase starts a server that takes no snapshots by itself, and returns a copy of its database after a read.
func (m *member) startOnDatabase(d indexDatabase) indexDatabase {
	m.t.Helper()
	d.replaced, m.cfg.Machine = 0, &d
	env := realEnvironment()
	env.Tune = func(c *node.Config) { c.SnapshotBytes = -1 }
	var err error
	m.Server, err = StartIn(m.cfg, env)
	must.Succeed(m.t, err)
	return m.database()
}

func (m *member) database() (d indexDatabase) {
	m.t.Helper()
	fixture.Eventually(m.t, "a read is answered", func() bool {
		return m.View(func() { d = *m.machine.(*indexDatabase) }) == nil
	})
	return d
}

func TestDatabaseCatchesUpFromEntriesThatAreNotInMemory(t *testing.T) {
	m := newMembers(t, 1)[0]
	m.startOnDatabase(indexDatabase{})
	// The commands of a Client are plain entries, so no session of the server would hide their repetition.
	done := make(chan error, 1)
	node.NewClient(m.node, []byte("open"), 1).Propose(func(node.Stamp) []byte { return []byte("plain") },
		func(_ node.Result, err error) { done <- err })
	must.Succeed(t, <-done)
	var older indexDatabase
	for i := range 100 {
		m.write(strings.Repeat("x", 100_000))
		if i == 5 {
			older = m.database()
		}
	}
	want := m.database().indexes
	m.stop()
	if _, err := os.Stat(filepath.Join(m.cfg.Dir, "bookmark")); err != nil {
		t.Errorf("a start will read the whole log: %v", err)
	}
	if got := m.startOnDatabase(older); !slices.Equal(got.indexes, want) || got.replaced > 0 {
		t.Errorf("the older database was replaced %d times, and has %v", got.replaced, got.indexes)
	}
	m.awaitLog("resuming with the database")
	m.stop()
	if got := m.startOnDatabase(indexDatabase{}); !slices.Equal(got.indexes, want) {
		t.Errorf("the new database has %v", got.indexes)
	}
	m.awaitLog("the database will be rebuilt")
}

func TestRestoreNeitherKeepsNorOverwritesTheOldClustersDatabase(t *testing.T) {
	m := newMembers(t, 1)[0]
	m.startOnDatabase(indexDatabase{})
	m.write("in the backup")
	m.cfg.Restore = m.backup()
	m.write("later")
	old := m.database()
	m.wipe()
	m.cfg.Machine = &old
	start(m)
	<-m.Done()
	if !strings.Contains(m.Err().Error(), "move the database away") || len(old.indexes) != 2 {
		t.Errorf("the server stops with %v, and its database has %v", m.Err(), old.indexes)
	}
	m.stop()
	if got := m.startOnDatabase(indexDatabase{}); !slices.Equal(got.indexes, old.indexes[:1]) {
		t.Errorf("the restored database has %v", got.indexes)
	}
}
