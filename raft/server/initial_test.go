package server

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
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

func (m *tally) Snapshot() ([]byte, error) {
	var b bytes.Buffer
	err := gob.NewEncoder(&b).Encode(m.counts)
	return b.Bytes(), err
}

func (m *tally) Restore(data []byte) error {
	clear(m.counts)
	return gob.NewDecoder(bytes.NewReader(data)).Decode(&m.counts)
}

// streamingTally must be read through its stream.
type streamingTally struct{ *tally }

func (m streamingTally) Snapshot() ([]byte, error) { panic("a Streamer's state may be too large") }

func (m streamingTally) SnapshotStream() func(io.Writer) error {
	frozen, _ := m.tally.Snapshot()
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

// wantCounts checks a server's state by a linearizable read.
func (m *member) wantCounts(want map[string]int) {
	m.t.Helper()
	got := &tally{map[string]int{}}
	fixture.Eventually(m.t, "a read is answered", func() bool { return m.View(func() {}) == nil })
	must.Succeed(m.t, m.View(func() {
		var b bytes.Buffer
		if streamer, ok := m.machine.(node.Streamer); ok {
			_ = streamer.SnapshotStream()(&b)
		} else {
			data, _ := m.machine.Snapshot()
			b.Write(data)
		}
		_ = got.Restore(b.Bytes())
	}))
	if !maps.Equal(got.counts, want) {
		m.t.Errorf("server %d has %v, want %v", m.cfg.ID, got.counts, want)
	}
}

func TestLaterStartIgnoresWhatItsMachineHas(t *testing.T) {
	tier.Long(t)
	want := loaded(1)
	want["add"] = 1
	for name, wrap := range wrappers {
		for content, stateAfter := range map[string]func(used map[string]int) map[string]int{
			"the used state":   func(used map[string]int) map[string]int { return used },
			"a saved copy":     maps.Clone[map[string]int],
			"no data any more": func(map[string]int) map[string]int { return map[string]int{} },
		} {
			t.Run(name+" with "+content, func(t *testing.T) {
				all := newMembers(t, 3)
				var state map[string]int
				for _, m := range all {
					state = loaded(1)
					m.cfg.Machine = wrap(state)
				}
				start(all...)
				m := all[2]
				leaderOf(t, all...)
				_, err := m.Propose(t.Context(), []byte("add"))
				must.Succeed(t, err)
				m.stop()

				m.cfg.Machine = wrap(stateAfter(state))
				start(m)
				m.wantCounts(want)

				m.wipe()
				m.cfg.Machine, m.cfg.Join = wrap(stateAfter(state)), true
				start(m)
				m.wantCounts(want)
			})
		}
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

// stampedTally has another snapshot each time, whose stamp happens to have a constant width.
type stampedTally struct {
	*tally
	width int
}

func (m stampedTally) Snapshot() ([]byte, error) {
	data, err := m.tally.Snapshot()
	return append(data, bytes.Repeat([]byte{byte(stamps.Add(1))}, m.width)...), err
}

var stamps atomic.Int64

func TestSnapshotsThatAlwaysDifferAreNotCompared(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	for i, m := range all {
		m.cfg.Machine = stampedTally{&tally{map[string]int{}}, 1 + i}
	}
	start(all...)
	all[0].write("add")
}
