package wal

import (
	"slices"
	"testing"
)

// failedSyncFile is a File that, like Linux, marks dirty pages clean after a failed sync. Later reads still return the
// data of those pages, but later syncs do not write it.
type failedSyncFile struct {
	*memoryFile
	fail bool
	lost [][2]int // ranges that no later sync will write
	from int      // the first byte written since the last sync
}

func (f *failedSyncFile) WriteAt(b []byte, at int64) (int, error) {
	f.from = min(f.from, int(at))
	return f.memoryFile.WriteAt(b, at)
}

func (f *failedSyncFile) Truncate(size int64) error {
	f.lost = slices.DeleteFunc(f.lost, func(r [2]int) bool { return int64(r[0]) >= size })
	return f.memoryFile.Truncate(size)
}

func (f *failedSyncFile) Sync() error {
	from := f.from
	f.from = 1 << 30
	if f.fail {
		f.fail = false
		f.lost = append(f.lost, [2]int{from, len(f.now)})
		return errFull
	}
	f.durable = slices.Clone(f.now)
	for _, r := range f.lost {
		clear(f.durable[r[0]:min(r[1], len(f.durable))])
	}
	return nil
}

// A failed save must not appear durable after a restart.
func TestDataOfAFailedSyncIsNotLoaded(t *testing.T) {
	m := newMemory(nil)
	a := &failedSyncFile{memoryFile: &m.a, from: 1 << 30}
	files := NewFiles(a, &m.b, discardLogger)
	l := open(t, files)
	if err := saveNow(l, nthSave(1)); err != nil {
		t.Fatal(err)
	}
	a.fail = true
	if err := saveNow(l, nthSave(2)); err == nil {
		t.Fatal("no error")
	}
	l.Close()
	l = open(t, files) // the server tries again in the same process, as tab.Server does after a full disk
	next := lastIndex(load(t, l)) + 1
	t.Logf("the next run begins with %d entries, as durable", next-1)
	if err := saveNow(l, nthSave(next)); err != nil { // this save is acknowledged, so it must survive
		t.Fatal(err)
	}
	l.Close()
	m.losePower(0)
	again, err := Open(m.store())
	if err != nil {
		t.Fatalf("after a power failure: %v", err)
	}
	defer again.Close()
	if got := lastIndex(load(t, again)); got != next {
		t.Errorf("%d entries were acknowledged, %d are left", next, got)
	}
}
