package clustertest

import (
	"bytes"
	"cmp"
	"fmt"
	"sync"

	"tabraft/raft/server"
)

// history.go: records what the servers' state machines do.

// maxRecordedBytes limits the snapshots that are recorded for replay.go. Later commands have only their results
// compared.
const maxRecordedBytes = 1 << 20

// step is a command, as the first server has applied it.
type step struct {
	index           uint64
	command, result []byte
	before, after   []byte // snapshots
}

// history has the results of all commands, and the steps of the first ones.
type history struct {
	mu         sync.Mutex
	results    map[uint64][]byte // by index
	steps      []step
	bytes      int    // the size of the snapshots in steps
	difference string // describes the first command whose results differ
}

func newHistory() *history { return &history{results: map[uint64][]byte{}} }

func (h *history) noteDifference(text string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.difference = cmp.Or(h.difference, text)
}

func (h *history) firstDifference() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.difference
}

// wantsStep reports whether the snapshots around a command are to be recorded.
func (h *history) wantsStep(index uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, known := h.results[index]
	return !known && h.bytes < maxRecordedBytes
}

// add records a step, or compares its result with that of the first server.
func (h *history) add(s step, hasSnapshots bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if first, known := h.results[s.index]; known {
		if h.difference == "" && !bytes.Equal(first, s.result) {
			h.difference = fmt.Sprintf("the command %.80q has the results %.80q and %.80q", s.command, first, s.result)
		}
		return
	}
	h.results[s.index] = s.result
	if hasSnapshots {
		h.steps = append(h.steps, s)
		h.bytes += len(s.before) + len(s.after)
	}
}

// record returns a machine that passes all calls on to m. A machine with a database is returned as it is, because a
// replay would need a new database for each command.
func (h *history) record(m server.StateMachine) server.StateMachine {
	if _, onDisk := m.(interface {
		ApplyBatch([]server.Command, []byte) ([][]byte, error)
	}); onDisk {
		return m
	}
	r := &recorder{m, h}
	if streamer, ok := m.(server.Streamer); ok {
		return streamingRecorder{r, streamer}
	}
	return r
}

type recorder struct {
	server.StateMachine
	history *history
}

type streamingRecorder struct {
	*recorder
	server.Streamer
}

func (r *recorder) Apply(index uint64, command []byte) []byte {
	s, hasSnapshots := step{index: index, command: bytes.Clone(command)}, r.history.wantsStep(index)
	snapshot := func() []byte {
		if !hasSnapshots {
			return nil
		}
		data, err := snapshotOf(r.StateMachine)
		hasSnapshots = err == nil // the server's own snapshots report the error
		return data
	}
	s.before = snapshot()
	s.result = bytes.Clone(r.StateMachine.Apply(index, command))
	s.after = snapshot()
	r.history.add(s, hasSnapshots)
	return s.result
}

// Upgrade implements server.Upgrader.
func (r *recorder) Upgrade(version uint8) error {
	if m, ok := r.StateMachine.(server.Upgrader); ok {
		return m.Upgrade(version)
	}
	return fmt.Errorf("this state machine has no commands of version %d", version)
}
