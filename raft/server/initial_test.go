package server

import (
	"bytes"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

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

// initialBackups returns the backups that a server has made of its machine's own state.
func (m *member) initialBackups() []string {
	backups, err := filepath.Glob(filepath.Join(m.cfg.Dir, "initial-*.backup"))
	must.Succeed(m.t, err)
	return backups
}

// wantSaved checks that a server has named one backup, which starts a cluster with the given state.
func (m *member) wantSaved(want map[string]int) {
	m.t.Helper()
	backups := m.initialBackups()
	if len(backups) != 1 {
		m.t.Fatalf("server %d has the backups %q", m.cfg.ID, backups)
	}
	m.awaitLog(filepath.Base(backups[0]))
	restored := newMembers(m.t, 1)[0]
	restored.cfg.Restore, restored.cfg.Machine = backups[0], &tally{map[string]int{}}
	start(restored)
	restored.wantCounts(want)
	restored.stop()
}

func TestClusterBeginsInTheStateOfItsFirstServer(t *testing.T) {
	tier.Long(t)
	large := map[string]int{}
	for i := range 100_000 {
		large[fmt.Sprint("item ", i)] = i
	}
	for name, states := range map[string][]map[string]int{
		"only the first has data": {large, {}, {}},
		"only the last has data":  {{}, {}, loaded(3)},
		"data of one size":        {loaded(1), loaded(2), loaded(3)},
	} {
		for form, wrap := range wrappers {
			t.Run(name+" in a "+form, func(t *testing.T) {
				all := newMembers(t, 3)
				for i, m := range all {
					m.cfg.Machine = wrap(maps.Clone(states[i]))
				}
				all[0].cfg.ElectionTimeout, all[0].cfg.HeartbeatInterval = time.Minute, 20*time.Millisecond // another leads
				start(all[2], all[1], all[0])
				all[1].write("add")
				want := maps.Clone(states[0])
				want["add"] = 1
				for _, m := range all {
					m.wantCounts(want)
				}
				all[2].wantSaved(states[2])
				if backups := all[0].initialBackups(); len(backups) > 0 {
					t.Errorf("the first server has saved %q", backups)
				}
			})
		}
	}
}

func TestLateServerSavesItsOwnState(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	for i, m := range all {
		m.cfg.Machine, m.cfg.BootstrapWithMajority = &tally{loaded(i)}, true
	}
	start(all[1:]...)
	all[2].wantCounts(loaded(1))
	start(all[0])
	all[0].wantCounts(loaded(1))
	all[0].wantSaved(loaded(0))
}

func TestEqualMachinesSaveNothing(t *testing.T) {
	tier.Long(t)
	all := startMembers(t, 3)
	all[2].wipe()
	all[2].cfg.Join = true
	start(all[2])
	all[2].want("green")
	for _, m := range all {
		if backups := m.initialBackups(); len(backups) > 0 || strings.Contains(m.out.String(), "another snapshot") {
			t.Errorf("server %d has saved %q", m.cfg.ID, backups)
		}
	}
}

// The server is restarted while it waits, and later stops before it could take another snapshot.
func TestInitialStateSurvivesRestarts(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	for value := range 3 {
		all[0].stop()
		all[0].cfg.Machine = &tally{loaded(value)}
		start(all[0])
	}
	if files, _ := filepath.Glob(filepath.Join(all[0].cfg.Dir, "snapshot-*")); len(files) != 1 {
		t.Errorf("the directory has the snapshots %q", files)
	}
	all[1].cfg.Machine = &tally{map[string]int{}}
	start(all[1])
	fixture.Eventually(t, "the cluster is created", func() bool { return all[0].Status().Cluster != 0 })
	stop(all...)
	for _, m := range all {
		m.cfg.Machine = &tally{map[string]int{}}
	}
	start(all...)
	all[1].wantCounts(loaded(2))
	if backups := all[0].initialBackups(); len(backups) != 2 {
		t.Errorf("the two earlier starts have left the backups %q", backups)
	}
}

func TestStateThatIsLoadedOnlyAtAnEarlierStartIsSaved(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	all[0].cfg.Machine = &tally{loaded(1)}
	start(all[0])
	all[0].stop()
	for _, m := range all {
		m.cfg.Machine = &tally{map[string]int{}}
	}
	start(all...)
	all[0].wantCounts(map[string]int{})
	all[0].wantSaved(loaded(1))
}

// A server of the previous release has no initial state, and would keep its own machine's.
func TestServersWithAndWithoutAnInitialStateDoNotBootstrap(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	start(all[0])
	env, err := realEnvironment(), error(nil)
	env.Tune = func(c *node.Config) { c.InitialState = "" }
	all[1].cfg.Machine = &textMachine{}
	all[1].Server, err = StartIn(all[1].cfg, env)
	must.Succeed(t, err)
	all[0].awaitLog("the same release")
}

// lineList restores every state that a command has made. The empty one becomes a list with an empty line.
type lineList struct{ lines []string }

func (l *lineList) Apply(_ uint64, c []byte) []byte { l.lines = append(l.lines, string(c)); return nil }
func (l *lineList) Snapshot() ([]byte, error)       { return []byte(strings.Join(l.lines, "\n")), nil }
func (l *lineList) Restore(b []byte) error          { l.lines = strings.Split(string(b), "\n"); return nil }

type streamingLineList struct{ *lineList }

func (l streamingLineList) SnapshotStream() func(io.Writer) error {
	data, _ := l.Snapshot()
	return func(w io.Writer) error { _, err := w.Write(data); return err }
}

func (l streamingLineList) RestoreStream(r io.Reader) error {
	data, err := io.ReadAll(r)
	return errors.Join(err, l.Restore(data))
}

func TestUnusedMachineRestoresNoSnapshotThatEqualsItsOwn(t *testing.T) {
	tier.Long(t)
	for _, streams := range []bool{false, true} {
		all, lists := newMembers(t, 3), map[*member]*lineList{}
		restart := func(m *member) {
			m.stop()
			lists[m] = &lineList{}
			m.cfg.Machine = lists[m]
			if streams {
				m.cfg.Machine = streamingLineList{lists[m]}
			}
			start(m)
		}
		for _, m := range all {
			restart(m)
		}
		leader, others := leaderOf(t, all...)
		fixture.Eventually(t, "the leader has a later snapshot of the empty state", func() bool {
			index, _ := leader.Snapshot(t.Context())
			return index > 1
		})
		leader.write("a")
		restart(others[0])
		others[0].write("b")
		others[1].wipe()
		restart(others[1])
		others[1].write("c")
		for _, m := range all {
			var got []string
			fixture.Eventually(t, "a read", func() bool { return m.View(func() { got = lists[m].lines }) == nil })
			if !slices.Equal(got, []string{"a", "b", "c"}) {
				t.Errorf("server %d has %q", m.cfg.ID, got)
			}
		}
	}
}
