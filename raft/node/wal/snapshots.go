package wal

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"tabraft/raft/internal/workdir"
	"tabraft/raft/node"
)

const (
	// snapshotPrefix begins the file names of complete snapshots, and partialPrefix the names of unfinished snapshots.
	snapshotPrefix = "snapshot-"
	partialPrefix  = "partial-snapshot-"
	// An fsync of a snapshot starts after syncEvery bytes if the previous one has finished, and at the latest after
	// maxUnsynced bytes. That bounds how much data an fsync of the log may have to wait for.
	syncEvery   = 2 << 20
	maxUnsynced = 32 << 20
)

// Snapshots is a node.SnapshotStore in a server's directory, beside its log.
type Snapshots struct{ dir string }

var _ node.SnapshotStore = (*Snapshots)(nil)

// OpenSnapshots returns the store in a directory that the caller has opened with OpenDir. It removes the files that
// a crash has left unfinished.
func OpenSnapshots(dir string) (*Snapshots, error) {
	if err := workdir.Resolve(&dir); err != nil {
		return nil, err
	}
	s := &Snapshots{dir}
	return s, s.remove(func(name string) bool { return strings.HasPrefix(name, partialPrefix) })
}

// Create implements node.SnapshotStore.
func (s *Snapshots) Create(write func(io.Writer) (name string, err error)) error {
	f, err := os.CreateTemp(s.dir, partialPrefix)
	if err != nil {
		return err
	}
	w := &syncingWriter{file: f}
	name, err := write(w)
	if err = errors.Join(err, w.wait()); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), filepath.Join(s.dir, name))
	}
	if err != nil {
		os.Remove(f.Name()) // free the space, because the disk may be full
		return err
	}
	return syncDir(s.dir)
}

// Open implements node.SnapshotStore.
func (s *Snapshots) Open(name string) (node.SnapshotFile, error) {
	f, err := os.Open(filepath.Join(s.dir, name))
	if err != nil {
		return nil, err
	}
	return f, nil
}

// RemoveBefore implements node.SnapshotStore.
func (s *Snapshots) RemoveBefore(limit string) error {
	return s.remove(func(name string) bool { return strings.HasPrefix(name, snapshotPrefix) && name < limit })
}

func (s *Snapshots) remove(matches func(name string) bool) error {
	files, err := os.ReadDir(s.dir)
	for _, f := range files {
		if matches(f.Name()) {
			err = errors.Join(err, os.Remove(filepath.Join(s.dir, f.Name())))
		}
	}
	return err
}

// syncingWriter runs fsync in the background while it writes, so that little data is unsynced at any time.
type syncingWriter struct {
	file     *os.File
	unsynced int
	syncing  chan error // nil if no fsync is in progress
}

func (w *syncingWriter) Write(b []byte) (int, error) {
	n, err := w.file.Write(b)
	if w.unsynced += n; err != nil || w.unsynced < syncEvery {
		return n, err
	}
	if w.syncing != nil && len(w.syncing) == 0 && w.unsynced < maxUnsynced {
		return n, nil
	}
	if err := w.wait(); err != nil {
		return n, err
	}
	done := make(chan error, 1)
	w.unsynced, w.syncing = 0, done
	go func() { done <- w.file.Sync() }()
	return n, nil
}

func (w *syncingWriter) wait() (err error) {
	if w.syncing != nil {
		err, w.syncing = <-w.syncing, nil
	}
	return err
}
