package server

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// tally counts each command in a map that its owner may have filled, or may pass on. gob writes the map in any order.
type tally struct{ counts map[string]int }

func (m *tally) Apply(_ uint64, command []byte) []byte {
	m.counts[string(command)]++
	return nil
}

func (m *tally) Snapshot() []byte {
	var b bytes.Buffer
	_ = gob.NewEncoder(&b).Encode(m.counts)
	return b.Bytes()
}

func (m *tally) Restore(data []byte) error {
	clear(m.counts)
	return gob.NewDecoder(bytes.NewReader(data)).Decode(&m.counts)
}

// streamingTally must be read through its stream.
type streamingTally struct{ *tally }

func (m streamingTally) Snapshot() []byte { panic("a Streamer's state may be too large") }

func (m streamingTally) SnapshotStream() func(io.Writer) error {
	frozen := m.tally.Snapshot()
	return func(w io.Writer) error { _, err := w.Write(frozen); return err }
}

func (m streamingTally) RestoreStream(r io.Reader) error {
	data, err := io.ReadAll(r)
	return errors.Join(err, m.Restore(data))
}

// wrappers put a state into a new machine.
var wrappers = map[string]func(map[string]int) node.StateMachine{
	"pointer":  func(counts map[string]int) node.StateMachine { return &tally{counts} },
	"nested":   func(counts map[string]int) node.StateMachine { return &wrapper{StateMachine: &tally{counts}} },
	"streamer": func(counts map[string]int) node.StateMachine { return streamingTally{&tally{counts}} },
}

func loaded(value int) map[string]int {
	counts := map[string]int{}
	for i := range 50 {
		counts[fmt.Sprint("item ", i)] = value
	}
	return counts
}

func TestNewMachineAroundAUsedStateIsRefused(t *testing.T) {
	tier.Long(t)
	for name, wrap := range wrappers {
		t.Run(name, func(t *testing.T) {
			m, state := newMembers(t, 1)[0], loaded(1)
			m.cfg.Machine = wrap(state)
			start(m)
			m.write("add")
			m.stop()

			m.cfg.Machine = wrap(state)
			if err := m.tryStart(); !errors.Is(err, errOtherInitialState) {
				t.Fatalf("a restart: %v", err)
			}
			if _, err := BackupDir(io.Discard, m.cfg.Dir, wrap(state)); !errors.Is(err, errOtherInitialState) {
				t.Errorf("BackupDir: %v", err)
			}
			fresh := loaded(1)
			m.cfg.Machine = wrap(fresh)
			start(m)
			fixture.Eventually(t, "a read is answered", func() bool { return m.View(func() {}) == nil })
			if fresh["add"] != state["add"] {
				t.Errorf("a new state counts %d commands, want %d", fresh["add"], state["add"])
			}

			m.wipe()
			m.cfg.Machine, m.cfg.Join = wrap(state), true
			if err := m.tryStart(); !errors.Is(err, errOtherInitialState) {
				t.Fatalf("with an emptied directory: %v", err)
			}
		})
	}
}

func TestClusterStartsOnlyFromEqualMachines(t *testing.T) {
	tier.Long(t)
	for name, wrap := range wrappers {
		for difference, odd := range map[string]map[string]int{"no data": {}, "other data": loaded(1000)} {
			t.Run(name+" with "+difference, func(t *testing.T) {
				all := newMembers(t, 2)
				all[0].cfg.Machine, all[1].cfg.Machine = wrap(loaded(1)), wrap(odd)
				start(all...)
				fixture.Eventually(t, "they notice the difference", func() bool {
					return slices.Equal(all[0].Status().Recovery.Mismatched, []raft.ID{2})
				})
				all[0].awaitLog("the same state")

				all[1].stop()
				all[1].cfg.Machine = wrap(loaded(1))
				must.Succeed(t, all[1].tryStart())
				all[0].write("add")
			})
		}
	}
}

// stampedTally has another snapshot each time.
type stampedTally struct{ *tally }

func (m stampedTally) Snapshot() []byte {
	return append(m.tally.Snapshot(), make([]byte, stamps.Add(1))...)
}

var stamps atomic.Int64

func TestSnapshotsThatAlwaysDifferAreNotCompared(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	for range 2 {
		for _, m := range all {
			m.cfg.Machine = stampedTally{&tally{map[string]int{}}}
		}
		start(all...)
		all[0].write("add")
		stop(all...)
	}
}
