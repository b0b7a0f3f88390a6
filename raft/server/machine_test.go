package server

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// store is a node.Streamer that counts how often it has applied each command. The result of a command is two copies of
// the command.
type store struct{ values map[string]int }

func (s *store) Apply(_ uint64, command []byte) []byte {
	if s.values == nil {
		s.values = map[string]int{}
	}
	s.values[string(command)]++
	return bytes.Repeat(command, 2)
}

func (s *store) SnapshotStream() func(io.Writer) error {
	frozen := maps.Clone(s.values) // must be quick, because it blocks commands
	return func(w io.Writer) error {
		out := gob.NewEncoder(w)
		for key, value := range frozen {
			if err := out.Encode(pair{key, value}); err != nil {
				return err
			}
		}
		return nil
	}
}

func (s *store) RestoreStream(r io.Reader) error {
	s.values = map[string]int{}
	for in := gob.NewDecoder(r); ; {
		var p pair
		if err := in.Decode(&p); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		s.values[p.Key] = p.Value
	}
}

func (s *store) Snapshot() ([]byte, error) {
	var b bytes.Buffer
	err := s.SnapshotStream()(&b)
	return b.Bytes(), err
}

func (s *store) Restore(b []byte) error { return s.RestoreStream(bytes.NewReader(b)) }

type pair struct {
	Key   string
	Value int
}

func TestManualShowsTheTestedStreamer(t *testing.T) {
	if code := doctest.Blocks(t)[0]; !strings.Contains(doctest.Read(t, "raft/server/machine_test.go"), code) {
		t.Errorf("the manual has other code:\n%s", code)
	}
}

func startStores(all ...*member) {
	for _, m := range all {
		m.cfg.Machine = &store{}
		start(m)
	}
}

// mayBeFromLoad reports whether a busy computer can cause a command's error.
func mayBeFromLoad(err error) bool {
	if errors.Is(err, node.ErrUncertain) {
		// The error of a command without a session matches too. On a slow network, ErrUncertain is a longer copy.
		return strings.HasPrefix(err.Error(), node.ErrUncertain.Error()) || errors.Is(err, node.ErrResultLost)
	}
	return errors.Is(err, node.ErrNoLeader) || errors.Is(err, node.ErrOverloaded)
}

// tryAll concurrently proposes count commands of about size bytes each, and returns those that succeeded. The others
// may fail only from load. When the first result arrives, tryAll calls the callback meanwhile.
func (m *member) tryAll(name string, count, size int, meanwhile func()) []string {
	var all sync.WaitGroup
	var first sync.Once
	succeeded := make([]string, count)
	for i := range count {
		all.Go(func() {
			command := fmt.Append(nil, name, i, strings.Repeat(" ", size))
			r, err := m.Propose(m.t.Context(), command)
			switch {
			case err == nil && bytes.Equal(r.Value, bytes.Repeat(command, 2)):
				succeeded[i] = string(command)
			case mayBeFromLoad(err):
				m.t.Logf("%.20q: %v", command, err)
			default:
				m.t.Errorf("%.20q has a result of %d bytes, %v", command, len(r.Value), err)
			}
			first.Do(meanwhile)
		})
	}
	all.Wait()
	return slices.DeleteFunc(succeeded, func(command string) bool { return command == "" })
}

// proposeAll is like tryAll, but every command must succeed.
func (m *member) proposeAll(name string, count, size int) {
	m.t.Helper()
	if n := len(m.tryAll(name, count, size, func() {})); n != count {
		m.t.Errorf("%q: only %d of %d commands succeeded", name, n, count)
	}
}

// appliedOnce returns the state of the store, and checks that no command was applied twice.
func (m *member) appliedOnce() (values map[string]int) {
	m.t.Helper()
	fixture.Eventually(m.t, "a read is answered", func() bool {
		return m.View(func() { values = maps.Clone(m.cfg.Machine.(*store).values) }) == nil
	})
	for command, times := range values {
		if times != 1 {
			m.t.Fatalf("server %d has applied %.20q %d times", m.cfg.ID, command, times)
		}
	}
	return values
}

// wantOnce checks that the expected number of commands were applied, each exactly once.
func (m *member) wantOnce(count int) {
	m.t.Helper()
	if n := len(m.appliedOnce()); n != count {
		m.t.Errorf("server %d has applied %d commands, want %d", m.cfg.ID, n, count)
	}
}

// On a busy computer, the election may outlast the commands' timeout. That they all succeed otherwise is checked in
// virtual time, by TestCommandsAreAppliedOnceWhenTheLeaderStops in package node.
func TestClosingTheLeaderRepeatsNoCommand(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	startStores(all...)
	const count, size = 1000, 1000
	var succeeded []string
	for round := range 3 {
		leader, others := leaderOf(t, all...)
		inThisRound := others[0].tryAll(fmt.Sprint("round ", round, ": "), count, size, leader.stop)
		succeeded = append(succeeded, inThisRound...)
		startStores(leader)
		for _, m := range all {
			applied := m.appliedOnce()
			for _, command := range succeeded {
				if applied[command] == 0 {
					t.Fatalf("server %d lacks %.20q", m.cfg.ID, command)
				}
			}
		}
	}
}

// hangingStore is a store whose Apply waits for a mutex.
type hangingStore struct {
	store
	stall sync.Mutex
}

func (h *hangingStore) Apply(index uint64, command []byte) []byte {
	h.stall.Lock()
	defer h.stall.Unlock()
	return h.store.Apply(index, command)
}

func TestHangingApplyShowsInLogAndMetrics(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	for _, m := range all {
		m.cfg.Machine = &hangingStore{}
		start(m)
	}
	leader, others := leaderOf(t, all...)
	machine := leader.cfg.Machine.(*hangingStore)
	machine.stall.Lock()
	defer machine.stall.Unlock()
	others[0].write("anything")
	leader.awaitLog("find out what Apply waits for")
	if leader.metric("tabraft_apply_silent_seconds") == "0" {
		t.Error("the metric is 0")
	}
	fixture.Eventually(t, "it hands over", func() bool {
		return strings.Contains(leader.out.String(), "handing leadership over") || leader.Status().Role != raft.Leader
	})
}

// This test also covers command results that are larger than a frame.
func TestStreamedStateSurvivesRestartJoinAndRestore(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 4)
	initialMembers, joiner := all[:3], all[3]
	for _, m := range initialMembers {
		m.cfg.Servers = m.cfg.Servers[:3]
	}
	startStores(initialMembers...)
	_, others := leaderOf(t, initialMembers...)
	const count = 20
	others[0].proposeAll("large ", count, 150_000)
	for _, m := range initialMembers {
		m.wantOnce(count)
		_, err := m.Snapshot(t.Context())
		must.Succeed(t, err)
		fixture.Eventually(t, "only the latest snapshot's file is left", func() bool {
			files, _ := filepath.Glob(filepath.Join(m.cfg.Dir, "snapshot-*"))
			return len(files) == 1
		})
		if size := m.metric("tabraft_snapshot_bytes"); len(size) != len("3000000") {
			t.Errorf("the snapshot has %s bytes", size)
		}
	}
	stop(initialMembers...)
	joiner.cfg.Join = true
	startStores(all...)
	for _, m := range all {
		m.wantOnce(count)
	}
	joiner.awaitLog("restored a snapshot")

	backup := joiner.backup()
	again := newMembers(t, 1)[0]
	again.cfg.Restore = backup
	startStores(again)
	again.wantOnce(count)

	whole, err := os.ReadFile(backup)
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(backup, whole[:len(whole)-4], 0o600))
	again.wipe()
	if err := again.tryStart(); err == nil || !strings.Contains(err.Error(), "is damaged") {
		t.Errorf("a truncated backup: %v", err)
	}
	again.Server = nil
}

// pausingStore is a store that waits for a value on resume before it writes each snapshot of its data. Once resume is
// closed, every snapshot fails.
type pausingStore struct {
	store
	captured, resume chan struct{}
}

func (p *pausingStore) SnapshotStream() func(io.Writer) error {
	write := p.store.SnapshotStream()
	if len(p.values) == 0 {
		return write
	}
	p.captured <- struct{}{}
	return func(w io.Writer) error {
		if _, ok := <-p.resume; !ok {
			return errors.New("no more snapshots")
		}
		return write(w)
	}
}

func TestCommandsDuringASnapshotSurviveARestart(t *testing.T) {
	m := newMembers(t, 1)[0]
	machine := &pausingStore{captured: make(chan struct{}, 100), resume: make(chan struct{})}
	m.cfg.Machine = machine
	start(m)
	m.write("before")
	taken := make(chan uint64)
	go func() { index, _ := m.Snapshot(t.Context()); taken <- index }()
	<-machine.captured
	for round := range 2 { // more entries than one call of Prepare writes
		m.proposeAll(fmt.Sprint("during ", round, ": "), 40, 150_000)
	}
	machine.resume <- struct{}{}
	if <-taken == 0 {
		t.Error("there is no snapshot")
	}
	m.write("after")
	close(machine.resume) // fails the next snapshot, which is already due and would rewrite the log
	m.stop()
	startStores(m)
	m.wantOnce(82)
}

// hugeMachine is a state machine with a snapshot of the given size.
type hugeMachine struct {
	textMachine
	size int
}

func (h *hugeMachine) Snapshot() ([]byte, error) { return make([]byte, h.size), nil }

func TestTooLargeStateShowsInLogAndMetrics(t *testing.T) {
	m, machine := newMembers(t, 1)[0], &hugeMachine{}
	m.cfg.Machine = machine
	start(m)
	must.Succeed(t, m.View(func() { machine.size = 256<<20 + 1 }))
	for range 40 { // enough data to trigger a snapshot
		m.write(strings.Repeat("x", 190_000))
	}
	m.awaitLog("too large")
	if _, err := m.Snapshot(t.Context()); !errors.Is(err, node.ErrSnapshotTooLarge) {
		t.Errorf("Snapshot: %v", err)
	}
	if failed := m.metric("tabraft_snapshot_failed"); failed != "1" {
		t.Errorf("tabraft_snapshot_failed is %q", failed)
	}
	must.Succeed(t, m.View(func() { machine.size = 10 }))
	if _, err := m.Snapshot(t.Context()); err != nil || m.metric("tabraft_snapshot_failed") != "0" {
		t.Errorf("after the state has shrunk: %v", err)
	}
}
