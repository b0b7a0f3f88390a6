package wal

import (
	"errors"
	"reflect"
	"slices"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// replaceWhileSaving saves entries 1 to 6 while it prepares a snapshot at entry 2, and then saves that snapshot with
// entry 7. It returns the state after each step, and the number of acknowledged steps.
func replaceWhileSaving(l *Log, files *Files) (states []raft.Stored, acknowledged int) {
	all, last := stateAfter(7), nthSnapshot(7, 2)
	last.Entries = all.Entries[2:]
	failed := false
	for n := range uint64(7) {
		states = append(states, stateAfter(n))
		if n > 0 {
			if failed = failed || saveNow(l, nthSave(n)) != nil; !failed {
				acknowledged++
			}
		}
		switch n { // Prepare may fail, which only leaves more for the last save to write
		case 4:
			_ = l.Prepare(last.Snapshot, all.Entries[2:3])
		case 6:
			_ = l.Prepare(nil, all.Entries[3:5])
		}
	}
	if saveNow(l, last) == nil {
		acknowledged++
	}
	files.clearing.Wait()
	return append(states, stateOf(last)), acknowledged
}

func TestPowerLostWhilePreparing(t *testing.T) {
	for _, share := range []float64{0, 0.3, 0.7, 1} {
		for steps, ended := 0, false; !ended; steps++ {
			m := newMemory(nil)
			files := m.store()
			l := open(t, files)
			m.steps = steps
			states, acknowledged := replaceWhileSaving(l, files)
			ended = m.steps > 0
			l.Close()
			m.losePower(share)
			got := stored(t, m.store())
			at := slices.IndexFunc(states, func(st raft.Stored) bool { return sameState(st, got) })
			if at < acknowledged || at > acknowledged+1 || ended && acknowledged != 7 {
				t.Fatalf("after %d steps, share %v: %d saves acknowledged, found %+v", steps, share, acknowledged, got)
			}
		}
	}
}

func TestPreparedSaveWritesOnlyTheRest(t *testing.T) {
	path := t.TempDir()
	meta, save := Meta{ID: 1, Cluster: 7}, nthSnapshot(4, 2)
	save.Entries = []raft.Entry{{Index: 3, Term: 3, Data: make([]byte, 1<<20)}, {Index: 4, Term: 4, Data: []byte("x")}}
	for run := range 2 {
		d, err := OpenDir(path, warningLog{t: t})
		must.Succeed(t, err)
		l := open(t, d)
		if got := load(t, l); run == 1 && (!sameState(got, stateOf(save)) || l.Meta() != meta) {
			t.Errorf("it has %d entries and %+v", len(got.Entries), l.Meta())
		}
		if run == 0 {
			must.Succeed(t, l.SetMeta(meta))
			must.Succeed(t, l.Prepare(save.Snapshot, save.Entries[:1]))
			written := save
			written.Entries = []raft.Entry{{Index: 3, Term: 3, Data: []byte("not read")}, save.Entries[1]}
			must.Succeed(t, saveNow(l, written))
			d.clearing.Wait()
			if size, err := d.spare().Size(); size != 0 || err != nil {
				t.Errorf("the old log has %d bytes, %v", size, err)
			}
		}
		must.Succeed(t, errors.Join(l.Close(), d.Close()))
	}
}

func TestAnotherSnapshotDiscardsThePreparedOne(t *testing.T) {
	m := newMemory(nil)
	l, err := Open(NewFiles(&m.a, &m.b, node.NoLog{}))
	must.Succeed(t, err)
	large := []raft.Entry{{Index: 3, Term: 3, Data: make([]byte, 1000)}}
	must.Succeed(t, l.Prepare(nthSnapshot(3, 2).Snapshot, large))
	other := nthSnapshot(9, 7)
	must.Succeed(t, saveNow(l, other))
	if err := l.Prepare(nil, stateAfter(4).Entries[3:]); err == nil {
		t.Error("the preparation goes on")
	}
	must.Succeed(t, l.Close())
	if got := stored(t, NewFiles(&m.a, &m.b, warningLog{t: t})); !reflect.DeepEqual(got, stateOf(other)) {
		t.Errorf("it has %+v", got)
	}
}
