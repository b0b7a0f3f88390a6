package wal

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/raft/wire"
)

// nthSnapshot returns nthSave(n) with a snapshot up to entry at, and all entries after it.
func nthSnapshot(n, at uint64) raft.Save {
	s := nthSave(n)
	s.Snapshot = &raft.Snapshot{Index: at, Term: at, ConfigurationIndex: 1, Data: fmt.Appendf(nil, "state at %d", at),
		Configuration: raft.Configuration{Voters: []raft.ID{1, 2}}}
	s.Entries = stateAfter(n).Entries[at:]
	return s
}

// stateOf returns the state after a save with a snapshot.
func stateOf(s raft.Save) raft.Stored {
	return raft.Stored{HardState: s.HardState, Snapshot: s.Snapshot, Entries: s.Entries}
}

func lastIndex(st raft.Stored) uint64 {
	if st.Snapshot == nil {
		return uint64(len(st.Entries))
	}
	return st.Snapshot.Index + uint64(len(st.Entries))
}

func TestSnapshotReplacesTheLog(t *testing.T) {
	m := newMemory(nil)
	l := open(t, m.store())
	for n := uint64(1); n <= 9; n++ {
		s := nthSave(n)
		if n == 5 {
			s = nthSnapshot(5, 3)
		}
		if err := saveNow(l, s); err != nil {
			t.Fatal(err)
		}
	}
	l.Close()
	want := stateOf(nthSnapshot(9, 3))
	want.Snapshot = nthSnapshot(5, 3).Snapshot
	l = open(t, m.store())
	if got := load(t, l); !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
	// The leader's snapshot has entries that this server lacks.
	installed := nthSnapshot(20, 20)
	if err := saveNow(l, installed); err != nil {
		t.Fatal(err)
	}
	if got := stored(t, m.store()); !reflect.DeepEqual(got, raft.Stored{HardState: installed.HardState, Snapshot: installed.Snapshot}) {
		t.Fatalf("got %+v, want %+v", got, installed)
	}
}

func TestLogStaysShort(t *testing.T) {
	m := newMemory(nil)
	l := open(t, m.store())
	longest := 0
	for n := uint64(1); n <= 300; n++ {
		s := nthSave(n)
		if n%10 == 0 {
			s = nthSnapshot(n, n-2)
		}
		if err := saveNow(l, s); err != nil {
			t.Fatal(err)
		}
		longest = max(longest, len(m.a.durable)+len(m.b.durable))
	}
	if longest > 1000 {
		t.Errorf("it grew to %d bytes", longest)
	}
}

// Pending saves are not written if a snapshot supersedes them. Their callbacks run in order once the snapshot is
// written.
func TestSnapshotReplacesPendingSaves(t *testing.T) {
	m, l, f := openSlow(t)
	var r reports
	save(l, 1, r.done(1))
	<-f.writing
	save(l, 2, r.done(2))
	s := nthSnapshot(3, 2)
	l.Save(&s, r.done(3))
	save(l, 4, r.done(4))
	f.proceed <- nil
	<-f.writing
	f.proceed <- nil
	l.Close()
	if want := []string{"1 <nil>", "2 <nil>", "3 <nil>", "4 <nil>"}; !slices.Equal(r.list, want) || f.writes != 2 {
		t.Errorf("reported %v, %d writes", r.list, f.writes)
	}
	if got, want := stored(t, m.store()), stateOf(nthSnapshot(4, 2)); !reflect.DeepEqual(got, want) {
		t.Errorf("stored %+v", got)
	}
}

// A snapshot is synced before its file becomes the current log, so a crash cannot damage it. If it is damaged anyway,
// the server must reject the log instead of truncating the log and losing state.
func TestDamagedSnapshotIsNotTruncated(t *testing.T) {
	m := newMemory(nil)
	files := m.store()
	l := open(t, files)
	saveNow(l, nthSnapshot(5, 3))
	whole := int(files.size)
	saveNow(l, nthSave(6))
	log := m.b.now
	for n := range log {
		bad := bytes.Clone(log)
		bad[n] ^= 0xff
		_, err := openBytes(bad)
		switch inVersion := n >= 8 && n < 12; {
		case n >= whole:
			if err != nil {
				t.Fatalf("byte %d: %v", n, err)
			}
		case inVersion && !errors.Is(err, ErrVersion), !inVersion && !errors.Is(err, ErrCorrupt):
			t.Fatalf("byte %d: %v", n, err)
		}
		if n <= headerSize {
			continue // a file without a record looks like a new file
		}
		_, err = openBytes(log[:n])
		if n < whole && !errors.Is(err, ErrCorrupt) || n >= whole && err != nil {
			t.Fatalf("cut to %d bytes: %v", n, err)
		}
	}
}

// Power can fail at any step: during a save, while a snapshot replaces the log, and again while the
// log is opened.
func TestPowerLossAtEveryStep(t *testing.T) {
	saves := []raft.Save{nthSave(1), nthSave(2), nthSnapshot(3, 2), nthSnapshot(4, 4), nthSave(5)}
	var states []raft.Stored // indexed by the number of saves
	var all raft.Stored
	for i := range len(saves) + 1 {
		states = append(states, all)
		if i < len(saves) {
			if err := wire.ReplaySave(&all, wire.AppendSave(nil, &saves[i])); err != nil {
				t.Fatal(err)
			}
			all.Entries = slices.Clone(all.Entries)
		}
	}
	for _, share := range []float64{0, 0.3, 0.7, 1} {
		for steps, ended := 0, false; !ended; steps++ {
			name := fmt.Sprintf("after %d steps, share %v", steps, share)
			m := newMemory(nil)
			m.steps = steps
			acknowledged := 0
			if l, err := Open(m.store()); err == nil {
				for _, s := range saves {
					if err := saveNow(l, s); err == nil {
						acknowledged++
					} else if !errors.Is(err, errPower) {
						t.Fatalf("%s: %v", name, err)
					}
				}
				l.Close()
			}
			ended = acknowledged == len(saves)
			m.losePower(share)
			for again := range 4 {
				m.steps = again
				if l, err := Open(m.store()); err == nil {
					l.Close()
				}
				m.losePower(share)
			}
			got := stored(t, m.store())
			at := slices.IndexFunc(states, func(st raft.Stored) bool { return sameState(st, got) })
			if at < acknowledged || at > acknowledged+1 {
				t.Fatalf("%s: %d saves acknowledged, found %+v", name, acknowledged, got)
			}
			l := open(t, m.store())
			next := nthSnapshot(9, 7)
			if err := saveNow(l, next); err != nil {
				t.Fatal(err)
			}
			if got := stored(t, m.store()); !reflect.DeepEqual(got, stateOf(next)) {
				t.Fatalf("%s: it goes on with %+v", name, got)
			}
		}
	}
}

func sameState(a, b raft.Stored) bool {
	return a.HardState == b.HardState && reflect.DeepEqual(a.Snapshot, b.Snapshot) &&
		slices.EqualFunc(a.Entries, b.Entries, func(x, y raft.Entry) bool { return reflect.DeepEqual(x, y) })
}

// If the disk has no room for the new log, the old log stays, and the new file is emptied.
func TestDiskFullWhileReplacing(t *testing.T) {
	m := newMemory(nil)
	l := open(t, m.store())
	saveNow(l, nthSave(1))
	m.room = 50
	err := saveNow(l, nthSnapshot(3, 2))
	if !errors.Is(err, errFull) || !strings.Contains(err.Error(), "log-b") {
		t.Errorf("reported %v", err)
	}
	if err := saveNow(l, nthSave(2)); !errors.Is(err, errFull) {
		t.Errorf("the next save: %v", err)
	}
	if len(m.b.now) != 0 {
		t.Error("a part of the new log is left")
	}
	if got := stored(t, m.store()); !reflect.DeepEqual(got, stateAfter(1)) {
		t.Errorf("stored %+v", got)
	}
}

// HasSpace changes nothing, even if the disk is full or power fails during the call.
func TestHasSpace(t *testing.T) {
	for steps := range 6 {
		m := newMemory(nil)
		l, err := Open(m.store())
		if err != nil {
			t.Fatal(err)
		}
		if err := saveNow(l, nthSave(1)); err != nil {
			t.Fatal(err)
		}
		l.Close()
		store := m.store()
		load := func() (n int) {
			t.Helper()
			if err := store.Load(func([]byte) error { n++; return nil }); err != nil {
				t.Fatalf("step %d: %v", steps, err)
			}
			return n
		}
		before := load()
		m.room = SpaceNeeded / 2
		if err := store.HasSpace(); !errors.Is(err, errFull) {
			t.Errorf("on a full disk: %v", err)
		}
		m.room, m.steps = -1, steps
		if err := store.HasSpace(); (err == nil) != (steps >= 3) {
			t.Errorf("power for %d steps: %v", steps, err)
		}
		m.losePower(0.5)
		store = m.store()
		if after := load(); after != before {
			t.Errorf("step %d: %d records of %d", steps, after, before)
		}
	}
}

// countingFile counts the bytes that are written between two pauses.
type countingFile struct {
	*memoryFile
	parts *[]int
}

func (f countingFile) WriteAt(b []byte, offset int64) (int, error) {
	(*f.parts)[len(*f.parts)-1] += len(b)
	return f.memoryFile.WriteAt(b, offset)
}

// A browser has one thread, so the writer of a large snapshot must periodically yield to the server.
func TestServerWorksWhileSnapshotIsWritten(t *testing.T) {
	m, parts := newMemory(nil), []int{0}
	before := pause
	pause = func() { parts = append(parts, 0) }
	t.Cleanup(func() { pause = before })
	l := open(t, NewFiles(&m.a, countingFile{&m.b, &parts}, discardLogger))
	defer l.Close()
	s := nthSnapshot(1, 1)
	s.Snapshot.Data = make([]byte, maxPart+1<<10)
	must.Succeed(t, saveNow(l, s))
	if longest := slices.Max(parts); len(parts) < 3 || longest > maxPart+headerSize {
		t.Errorf("%d bytes were written without a pause, of which there were %d", longest, len(parts)-1)
	}
	if got := stored(t, m.store()); len(got.Snapshot.Data) != len(s.Snapshot.Data) {
		t.Errorf("%d bytes are stored", len(got.Snapshot.Data))
	}
}

// The log's writer goroutine copies a large snapshot in the background, so Save does not block the server.
func TestSaveDoesNotCopyTheSnapshot(t *testing.T) {
	m, l, f := openSlow(t)
	load(t, l)
	var r reports
	save(l, 1, r.done(1))
	<-f.writing
	s := nthSnapshot(2, 1)
	s.Snapshot.Data = make([]byte, 2*maxPart)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	l.Save(&s, r.done(2))
	runtime.ReadMemStats(&after)
	if took := after.TotalAlloc - before.TotalAlloc; took > maxPart {
		t.Errorf("Save took %d bytes of memory for a snapshot of %d", took, len(s.Snapshot.Data))
	}
	f.proceed <- nil
	<-f.writing
	f.proceed <- nil
	l.Close()
	if got := stored(t, m.store()); !sameState(got, stateOf(s)) {
		t.Errorf("stored: a snapshot of %d bytes and %d entries", len(got.Snapshot.Data), len(got.Entries))
	}
}
