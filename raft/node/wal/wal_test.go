package wal

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// saveNow saves, and waits until the save is done.
func saveNow(l *Log, s raft.Save) error {
	c := make(chan error, 1)
	l.Save(&s, func(err error) { c <- err })
	return <-c
}

// nthSave returns save n of a series: in term n it adds entry n.
func nthSave(n uint64) raft.Save {
	return raft.Save{
		Seq:       n,
		HardState: raft.HardState{Term: n, Vote: raft.ID(n), Commit: n - 1},
		Entries:   []raft.Entry{{Index: n, Term: n, Data: fmt.Appendf(nil, "entry %d", n)}},
	}
}

// stateAfter returns the state after the first n saves of nthSave.
func stateAfter(n uint64) (st raft.Stored) {
	for i := uint64(1); i <= n; i++ {
		s := nthSave(i)
		st.HardState, st.Entries = s.HardState, append(st.Entries, s.Entries...)
	}
	return st
}

// makeLog writes n records of one save each, and returns the log's bytes. offsets has the offset of each record, and
// then the log's length.
func makeLog(t *testing.T, n uint64) (log []byte, offsets []int64) {
	t.Helper()
	m := newMemory(nil)
	files := m.store()
	l := open(t, files)
	for i := uint64(1); i <= n; i++ {
		offsets = append(offsets, files.size)
		if err := saveNow(l, nthSave(i)); err != nil {
			t.Fatal(err)
		}
	}
	return m.a.now, append(offsets, int64(len(m.a.now)))
}

// openBytes opens a log with the given contents.
func openBytes(log []byte) (*Log, error) { return Open(newMemory(log).store()) }

func TestReopen(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b") // neither directory exists
	for run := range uint64(4) {
		store := openDir(t, dir)
		for again := range uint64(2) { // a server may restart several times with the same store
			l := open(t, store)
			first := run*10 + again*5
			if got := load(t, l); !reflect.DeepEqual(got, stateAfter(first)) {
				t.Fatalf("run %d begins with %+v", run, got)
			}
			if _, err := l.Load(); err == nil || !strings.Contains(err.Error(), "already loaded") {
				t.Errorf("second Load: %v", err)
			}
			for i := first + 1; i <= first+5; i++ {
				s := nthSave(i)
				l.Save(&s, func(err error) {
					if err != nil {
						t.Errorf("save %d: %v", i, err)
					}
				})
			}
			l.Close()
		}
		if err := store.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTailIsReplaced(t *testing.T) {
	m := newMemory(nil)
	l := open(t, m.store())
	for i := uint64(1); i <= 3; i++ {
		if err := saveNow(l, nthSave(i)); err != nil {
			t.Fatal(err)
		}
	}
	s := raft.Save{HardState: raft.HardState{Term: 9, Commit: 2}, Entries: []raft.Entry{{Index: 3, Term: 9, Kind: raft.EntryNoop}}}
	if err := saveNow(l, s); err != nil {
		t.Fatal(err)
	}
	want := stateAfter(2)
	want.HardState, want.Entries = s.HardState, append(want.Entries, s.Entries...)
	if got := stored(t, m.store()); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// A crash can leave any prefix of a write.
func TestOpenAfterCrashAtEveryOffset(t *testing.T) {
	log, offsets := makeLog(t, 4)
	whole := uint64(0)
	for n := int64(0); n <= int64(len(log)); n++ {
		if whole < 4 && n == offsets[whole+1] {
			whole++
		}
		var text bytes.Buffer
		m := newMemory(log[:n])
		l, err := Open(NewFiles(&m.a, &m.b, slog.New(slog.NewTextHandler(&text, nil))))
		if err != nil {
			t.Fatalf("%d bytes: %v", n, err)
		}
		if got := load(t, l); !reflect.DeepEqual(got, stateAfter(whole)) {
			t.Fatalf("%d bytes: %+v", n, got)
		}
		torn := n > headerSize && n != offsets[whole]
		if warned := strings.Contains(text.String(), fmt.Sprintf("offset=%d bytes=%d", offsets[whole], n-offsets[whole])); warned != torn {
			t.Errorf("%d bytes: logged %q", n, &text)
		}
		// The log continues where it was truncated.
		if err := saveNow(l, nthSave(whole+1)); err != nil {
			t.Fatal(err)
		}
		l.Close()
		if got := stored(t, m.store()); !reflect.DeepEqual(got, stateAfter(whole+1)) {
			t.Fatalf("%d bytes, and one save more: %+v", n, got)
		}
	}
}

// A crash can leave the last write with the right length but wrong contents. Damage anywhere else is an error.
func TestDamageAtEveryOffset(t *testing.T) {
	log, offsets := makeLog(t, 4)
	for n := range log {
		for _, damage := range []byte{0xff, 0x01} {
			bad := bytes.Clone(log)
			bad[n] ^= damage
			l, err := openBytes(bad)
			if int64(n) >= offsets[3] {
				if err != nil {
					t.Fatalf("byte %d: %v", n, err)
				}
				if got := load(t, l); !reflect.DeepEqual(got, stateAfter(3)) {
					t.Fatalf("byte %d: %+v", n, got)
				}
				l.Close()
				continue
			}
			record := 0
			for int64(n) >= offsets[record] {
				record++
			}
			at := int64(0)
			if record > 0 {
				at = offsets[record-1]
			}
			if n >= 8 && n < 12 {
				if !errors.Is(err, ErrVersion) {
					t.Fatalf("byte %d: %v", n, err)
				}
			} else if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), fmt.Sprintf("log-a: offset %d:", at)) {
				t.Fatalf("byte %d: %v, want offset %d", n, err, at)
			}
		}
	}
}

// After a crash, a later part of the last write may be on disk while an earlier part is missing.
func TestHoleInTheLastWrite(t *testing.T) {
	log, offsets := makeLog(t, 3)
	for from := offsets[2]; from < offsets[3]; from += 3 {
		for to := from + 1; to <= offsets[3]; to += 5 {
			bad := bytes.Clone(log)
			clear(bad[from:to])
			if bytes.Equal(bad, log) {
				continue
			}
			l, err := openBytes(bad)
			if err != nil {
				t.Fatalf("hole %d to %d: %v", from, to, err)
			}
			l.Close()
		}
	}
}

func TestSaveAfterAGapIsCorrupt(t *testing.T) {
	m := newMemory(nil)
	files := m.store()
	l := open(t, files)
	load(t, l)
	saveNow(l, nthSave(1))
	at := files.size
	saveNow(l, nthSave(3)) // leaves a gap
	_, err := Open(m.store())
	if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), fmt.Sprintf("offset %d", at)) || !strings.Contains(err.Error(), "entry 3 after entry 1") {
		t.Error(err)
	}
}

func logOf(payload []byte) []byte {
	h := newHeader(1, headerSize)
	record := append(make([]byte, RecordHeader), payload...)
	finishRecord(record, h.salt[:], headerSize)
	return append(h.bytes(), record...)
}

func TestMalformedPayloadIsCorrupt(t *testing.T) {
	for _, payload := range [][]byte{{0, 0, 0}, {0, 0, 0, 2, itemSave, 1}, {0xff, 0xff, 0xff, 0xff, itemSave}, {0, 0, 0, 1, itemMeta, '{'}} {
		_, err := openBytes(logOf(payload))
		if !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "offset 40") {
			t.Errorf("% x: %v", payload, err)
		}
	}
}

// A log written by a newer version is left untouched.
func TestNewerVersion(t *testing.T) {
	header := logOf([]byte{0, 0, 0, 1, itemMeta, '{'})
	header[11]++
	for name, log := range map[string][]byte{
		"header": header, "item": logOf([]byte{0, 0, 0, 0, 9}), "save": logOf([]byte{0, 0, 0, 1, itemSave, wire.SaveVersion + 1}),
	} {
		m := newMemory(log)
		_, err := Open(m.store())
		if !errors.Is(err, ErrVersion) || errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "update this program") {
			t.Errorf("%s: %v", name, err)
		}
		if !bytes.Equal(m.a.now, log) || len(m.b.now) > 0 {
			t.Errorf("%s: the log has changed", name)
		}
	}
}

func openDir(t testing.TB, path string) *Dir {
	t.Helper()
	d, err := OpenDir(path, discardLogger)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

func TestDirOpensOnlyOnce(t *testing.T) {
	dir := t.TempDir()
	d := openDir(t, dir)
	_, err := OpenDir(dir, discardLogger)
	if !errors.Is(err, ErrLocked) || !strings.Contains(err.Error(), dir) || !strings.Contains(err.Error(), fmt.Sprint("process ", os.Getpid())) {
		t.Errorf("second opener: %v", err)
	}
	d.Close()
	openDir(t, dir)
}

func TestOpenDirFailsIfThePathIsAFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	os.WriteFile(path, nil, 0o600)
	for _, dir := range []string{path, filepath.Join(path, "below")} {
		if _, err := OpenDir(dir, discardLogger); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("%v", err)
		}
	}
}

func TestFailedOpenUnlocks(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, logNames[1])
	os.Mkdir(path, 0o700)
	if _, err := OpenDir(dir, discardLogger); err == nil || !strings.Contains(err.Error(), path) {
		t.Errorf("%v", err)
	}
	os.Remove(path)
	openDir(t, dir)
}

// The Meta of a log survives crashes and snapshots.
func TestMetaSurvivesCrashesAndSnapshots(t *testing.T) {
	disk := newMemory(nil)
	l := open(t, disk.store())
	if m := l.Meta(); m != (Meta{}) {
		t.Errorf("a new log has %+v", m)
	}
	m := Meta{Room: "lecture-7-0102", Link: "room=lecture-7&key=secret", ID: 0xa1}
	for _, cluster := range []uint64{0, 1<<64 - 1} {
		m.Cluster = cluster
		if err := l.SetMeta(m); err != nil {
			t.Fatal(err)
		}
	}
	if err := l.SetMeta(Meta{ID: 7}); err == nil || !strings.Contains(err.Error(), "00000000000000a1") {
		t.Errorf("the Meta of another server: %v", err)
	}
	if err := l.SetMeta(Meta{}); err == nil {
		t.Error("a server without id is accepted")
	}
	for range 2 {
		l.Close()
		if err := l.SetMeta(m); !errors.Is(err, ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
		l = open(t, disk.store())
		if got := l.Meta(); got != m {
			t.Errorf("%+v, want %+v", got, m)
		}
		if err := saveNow(l, nthSnapshot(3, 2)); err != nil {
			t.Fatal(err)
		}
	}
}
