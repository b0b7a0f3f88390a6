//go:build !js

package wal

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"sync/atomic"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// readCounter counts the bytes that are read.
type readCounter struct {
	File
	read *atomic.Int64
}

func (f readCounter) ReadAt(b []byte, offset int64) (int, error) {
	n, err := f.File.ReadAt(b, offset)
	f.read.Add(int64(n))
	return n, err
}

// bookmarkedLog is a log that keeps a bookmark, with the state that it should have.
type bookmarkedLog struct {
	*Log
	t    *testing.T
	path string
	dir  *Dir
	read atomic.Int64 // bytes of the log that were read since it was opened
	want *node.MemoryStorage
	last uint64
}

// newBookmarkedLog returns a closed log of 16 MiB that follows a snapshot.
func newBookmarkedLog(t *testing.T) *bookmarkedLog {
	l := &bookmarkedLog{t: t, path: t.TempDir(), want: node.NewMemoryStorage(0), last: 5}
	must.Succeed(t, l.open())
	_, err := l.Load()
	must.Succeed(t, errors.Join(err, l.SetMeta(Meta{ID: 1, Cluster: 7})))
	l.SaveRecovery(node.Recovery{History: "early"})
	l.compact()
	l.grow(32, 'a')
	l.close()
	return l
}

func (l *bookmarkedLog) open() (err error) {
	l.dir, err = OpenDir(l.path, node.NoLog{})
	must.Succeed(l.t, err)
	l.read.Store(0)
	for i, f := range l.dir.files {
		l.dir.files[i] = readCounter{f, &l.read}
	}
	if l.Log, err = OpenAtBookmark(l.dir); err != nil {
		l.dir.Close()
	}
	return err
}

func (l *bookmarkedLog) close() { must.Succeed(l.t, errors.Join(l.Close(), l.dir.Close())) }

func (l *bookmarkedLog) save(s *raft.Save) {
	saveDurably(l.t, l.Log, s)
	l.want.Put(s)
	l.dir.bookmarks.updating.Wait()
}

func (l *bookmarkedLog) compact() {
	l.save(&raft.Save{HardState: raft.HardState{Term: 2, Commit: l.last}, Snapshot: &raft.Snapshot{
		Index: l.last, Term: 2, Data: []byte("reference"), External: true,
		Configuration: raft.Configuration{Voters: []raft.ID{1}}, ConfigurationIndex: 1,
	}})
}

// grow appends records of 512 KiB. Each has an uncommitted entry, which the next one overwrites.
func (l *bookmarkedLog) grow(records int, fill byte) {
	for range records {
		l.last++
		l.save(&raft.Save{HardState: raft.HardState{Term: 2, Commit: l.last}, Entries: []raft.Entry{
			{Index: l.last, Term: 2, Data: bytes.Repeat([]byte{fill}, 512<<10)},
			{Index: l.last + 1, Term: 2, Data: []byte("uncommitted")},
		}})
	}
}

// mustOpen opens the log, and checks its state, and whether it has read only the end.
func (l *bookmarkedLog) mustOpen(skips bool) {
	l.t.Helper()
	must.Succeed(l.t, l.open())
	if read := l.read.Load(); (read < tailBytes+3*bookmarkStep) != skips {
		l.t.Errorf("opening the log reads %d bytes", read)
	}
	got, err := l.Load()
	want, _ := l.want.Load()
	if err != nil || !reflect.DeepEqual(got, want) || l.Meta().Cluster != 7 || l.LoadRecovery().History != "early" {
		l.t.Fatalf("the log has %d of %d entries, or another state: %v", len(got.Entries), len(want.Entries), err)
	}
}

func (l *bookmarkedLog) logFile() string { return l.dir.log().Name() }

func TestBookmarkSkipsTheBeginningOfALongLog(t *testing.T) {
	l := newBookmarkedLog(t)
	l.mustOpen(true)
	l.grow(24, 'b')
	l.close()
	l.mustOpen(true)
	l.compact()
	l.grow(2, 'c')
	l.close()
	l.mustOpen(true) // the bookmark is that of the replaced log
	l.close()
}

func TestDamagedBookmarkOrCopiedDirectoryIsReadWhole(t *testing.T) {
	l := newBookmarkedLog(t)
	name := filepath.Join(l.path, bookmarkName)
	data, err := os.ReadFile(name)
	must.Succeed(t, err)
	copied := t.TempDir()
	must.Succeed(t, os.CopyFS(copied, os.DirFS(l.path)))
	must.Succeed(t, os.WriteFile(name, bytes.Replace(data, []byte("early"), []byte("EARLY"), 1), 0o600))
	for _, l.path = range []string{l.path, copied} {
		l.mustOpen(false)
		l.close()
	}
}

// A program without bookmarks lets the truncated log grow again, so that other records have the same offsets.
func TestBookmarkOfATruncatedLogIsNotBelieved(t *testing.T) {
	l := newBookmarkedLog(t)
	b := readBookmark(filepath.Join(l.path, bookmarkName))
	must.Succeed(t, os.Truncate(l.logFile(), b.LastAt))
	dir, err := OpenDir(l.path, node.NoLog{})
	must.Succeed(t, err)
	must.Succeed(t, dir.Files.Load(func([]byte) error { return nil }))
	must.Succeed(t, errors.Join(dir.writeLength(), dir.Close())) // hides the truncation, as a rollback of the disk would
	log, closeAll := openTestDir(t, l.path)
	st, err := log.Load()
	must.Succeed(t, err)
	l.Log, l.last = log, st.HardState.Commit
	l.grow(2, 'b')
	closeAll()
	l.mustOpen(false)
	l.close()
}

func TestDamageBeforeTheBookmarkIsFoundWhenItsEntriesAreNeeded(t *testing.T) {
	l := newBookmarkedLog(t)
	f, err := os.OpenFile(l.logFile(), os.O_WRONLY, 0)
	must.Succeed(t, err)
	_, err = f.WriteAt([]byte("damage"), 1<<20)
	must.Succeed(t, errors.Join(err, f.Close(), l.open()))
	if _, err := l.Load(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("reading the entries ends with %v", err)
	}
	l.close()
	if err := l.open(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("the next start ends with %v", err)
	}
}
