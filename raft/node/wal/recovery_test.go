package wal

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// recoveryOf returns the Recovery with which a directory opens.
func recoveryOf(t *testing.T, path string) node.Recovery {
	t.Helper()
	dir := openDir(t, path)
	defer dir.Close()
	l := open(t, dir)
	defer l.Close()
	return l.LoadRecovery()
}

// fillDir writes four records, and returns the offset after each.
func fillDir(t *testing.T, path string) (ends []int64) {
	t.Helper()
	dir := openDir(t, path)
	defer dir.Close()
	l := open(t, dir)
	defer l.Close()
	for i := range uint64(4) {
		must.Succeed(t, saveNow(l, nthSave(i+1)))
		ends = append(ends, dir.size)
	}
	return ends
}

func TestTornTailWithoutOtherEvidenceIsACrash(t *testing.T) {
	log, offsets := makeLog(t, 3)
	for steps := range 6 { // the power fails again while the log is opened
		for _, share := range []float64{0, 0.5, 1} {
			m := newMemory(log[:offsets[3]-1])
			m.steps = steps
			if l, err := Open(m.store()); err == nil {
				l.Close()
			}
			m.losePower(share)
			if r := open(t, m.store()).LoadRecovery(); r != (node.Recovery{}) {
				t.Errorf("after %d steps, with %v of the writes: %+v", steps, share, r)
			}
		}
	}
}

func TestRecoverySurvivesSnapshots(t *testing.T) {
	m := newMemory(nil)
	for i, want := range []node.Recovery{{Lost: "why", Watermarks: "marks"}, {Watermarks: "others"}, {}} {
		l := open(t, m.store())
		l.SaveRecovery(want)
		must.Succeed(t, l.SetMeta(Meta{ID: 1}))
		for range 2 {
			l.Close()
			if l = open(t, m.store()); l.LoadRecovery() != want {
				t.Errorf("got %+v, want %+v", l.LoadRecovery(), want)
			}
			must.Succeed(t, saveNow(l, nthSnapshot(uint64(3+i), uint64(2+i))))
		}
		l.Close()
	}
}

func TestDirNoticesTruncationBetweenRecords(t *testing.T) {
	path := t.TempDir()
	ends := fillDir(t, path)
	if r := recoveryOf(t, path); r != (node.Recovery{}) {
		t.Errorf("an intact directory: %+v", r)
	}
	must.Succeed(t, os.Truncate(filepath.Join(path, logNames[0]), ends[2]))
	for range 2 { // the evidence remains until the node clears it
		if r := recoveryOf(t, path); r.Lost == "" {
			t.Errorf("a truncated log: %+v", r)
		}
	}
}

// killedFile writes only half of the bytes, and then ends its goroutine.
type killedFile struct{ File }

func (f killedFile) WriteAt(b []byte, offset int64) (int, error) {
	f.File.WriteAt(b[:len(b)/2], offset)
	runtime.Goexit()
	return 0, nil
}

func TestKillDuringAWriteIsNotDamage(t *testing.T) {
	path := t.TempDir()
	ends := fillDir(t, path)
	dir := openDir(t, path)
	must.Succeed(t, dir.Load(func([]byte) error { return nil }))
	dir.files[0] = killedFile{dir.files[0]}
	var writer sync.WaitGroup
	writer.Go(func() { dir.Append(make([]byte, 1000)) })
	writer.Wait()
	must.Succeed(t, dir.Close())
	if r := recoveryOf(t, path); r != (node.Recovery{}) {
		t.Errorf("a write that was cut short: %+v", r)
	}
	must.Succeed(t, os.Truncate(filepath.Join(path, logNames[0]), ends[3]-1))
	if r := recoveryOf(t, path); r.Lost == "" {
		t.Errorf("a damaged record that was acknowledged: %+v", r)
	}
}

func TestNewOwnerOrModeIsNotDamage(t *testing.T) {
	path := t.TempDir()
	fillDir(t, path)
	files, err := filepath.Glob(filepath.Join(path, "*"))
	must.Succeed(t, err)
	for _, name := range files {
		_ = os.Chown(name, os.Getuid(), os.Getgid()) // Windows has no owners
		must.Succeed(t, os.Chmod(name, 0o660))
	}
	if r := recoveryOf(t, path); r != (node.Recovery{}) {
		t.Errorf("%+v", r)
	}
}

func TestFingerprintOfAnOlderVersionIsNotDamage(t *testing.T) {
	path := t.TempDir()
	fillDir(t, path)
	dir := openDir(t, path)
	must.Succeed(t, dir.Load(func([]byte) error { return nil }))
	slices.Reverse(dir.identity.fingerprints)
	must.Succeed(t, errors.Join(dir.writeLength(), dir.Close(), os.Remove(dir.identity.markers[0])))
	if r := recoveryOf(t, path); r != (node.Recovery{}) {
		t.Errorf("%+v", r)
	}
}

// overwrite overwrites a directory's files with those of an image. Like cp -a, it keeps the files' inodes.
func overwrite(t *testing.T, path string, image map[string][]byte) {
	for name, content := range image {
		must.Succeed(t, os.WriteFile(filepath.Join(path, name), content, 0o600))
	}
}

func imageOf(t *testing.T, path string) map[string][]byte {
	image := map[string][]byte{}
	files, err := os.ReadDir(path)
	must.Succeed(t, err)
	for _, f := range files {
		if f.Name() != lockName {
			image[f.Name()], err = os.ReadFile(filepath.Join(path, f.Name()))
			must.Succeed(t, err)
		}
	}
	return image
}

func TestDirNoticesACopyOverItsFilesByTheMarker(t *testing.T) {
	path := t.TempDir()
	fillDir(t, path)
	backup := imageOf(t, path)
	delete(backup, originName)
	recoveryOf(t, path)
	overwrite(t, path, backup)
	must.Succeed(t, openDir(t, path).Close()) // opening the directory without its log must not erase the evidence
	if r := recoveryOf(t, path); r.Suspect == "" {
		t.Errorf("%+v", r)
	}
}

// The copy was taken while the server was running, and the server was killed later. So the copy has the same marker
// file as the directory, and the marker cannot reveal the copy.
func TestDirNoticesACopyOverItsFilesByTheSeal(t *testing.T) {
	path := t.TempDir()
	fillDir(t, path)
	dir := openDir(t, path)
	must.Succeed(t, dir.Close())
	if len(dir.identity.fingerprints) < 3 {
		t.Skip("this system or file system does not preallocate")
	}
	overwrite(t, path, imageOf(t, path))
	if r := recoveryOf(t, path); r.Suspect == "" {
		t.Errorf("%+v", r)
	}
}

func TestDirNoticesThatItIsACopy(t *testing.T) {
	path, copied, moved := filepath.Join(t.TempDir(), "dir"), t.TempDir(), filepath.Join(t.TempDir(), "moved")
	fillDir(t, path)
	must.Succeed(t, os.CopyFS(copied, os.DirFS(path)))
	if r := recoveryOf(t, copied); r.Suspect == "" || r.Lost != "" {
		t.Errorf("a copy: %+v", r)
	}
	must.Succeed(t, os.Rename(path, moved))
	if r := recoveryOf(t, moved); r != (node.Recovery{}) {
		t.Errorf("a renamed directory: %+v", r)
	}
}

func TestDirNoticesACopyOfTheLogAlone(t *testing.T) {
	path := t.TempDir()
	dir := openDir(t, path)
	l := open(t, dir)
	l.SaveRecovery(node.Recovery{Watermarks: "marks"})
	must.Succeed(t, errors.Join(l.Close(), dir.Close(), os.Remove(filepath.Join(path, lengthName))))
	if r := recoveryOf(t, path); r.Suspect == "" || r.Watermarks != "marks" {
		t.Errorf("%+v", r)
	}
}

// A power failure can lose the unsynced writes to the file "length", and older versions have no such file.
func TestStaleLengthIsNotDamage(t *testing.T) {
	path := t.TempDir()
	recoveryOf(t, path)
	stale, err := os.ReadFile(filepath.Join(path, lengthName))
	must.Succeed(t, err)
	fillDir(t, path)
	for _, content := range [][]byte{stale, stale[:10], make([]byte, lengthSize), nil} {
		must.Succeed(t, os.WriteFile(filepath.Join(path, lengthName), content, 0o600))
		if r := recoveryOf(t, path); r != (node.Recovery{}) {
			t.Errorf("% x: %+v", content, r)
		}
	}
}
