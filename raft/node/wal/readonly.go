package wal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"tabraft/raft/internal/workdir"
	"tabraft/raft/node"
)

var errReadOnly = errors.New("the directory is open for reading only")

// OpenReadOnly opens the directory of a stopped server for Open and node.Replay, and changes nothing in it. So it works
// on a read-only file system. It fails with ErrLocked if the server is running.
func OpenReadOnly(path string) (Store, node.SnapshotStore, error) {
	if err := workdir.Resolve(&path); err != nil {
		return nil, nil, err
	}
	lock, err := lockForReading(filepath.Join(path, lockName))
	if errors.Is(err, os.ErrNotExist) {
		lock, err = io.NopCloser(nil), nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("wal: %s: %w", path, err)
	}
	var files [2]File
	for i, name := range logNames {
		f, err := os.Open(filepath.Join(path, name))
		if errors.Is(err, os.ErrNotExist) && latestSnapshot(path) != nil {
			f, err = os.Open(os.DevNull) // the snapshot has survived its log
		}
		if err != nil {
			if i > 0 {
				files[0].Close()
			}
			return nil, nil, errors.Join(err, lock.Close())
		}
		files[i] = readOnlyFile{diskFile{f}}
	}
	dir := readOnlyDir{path, NewFiles(files[0], files[1], node.NoLog{}), lock}
	return dir, readOnlySnapshots{&Snapshots{path}}, nil
}

// readOnlyFile skips the repairs that Load makes after a crash.
type readOnlyFile struct{ diskFile }

func (readOnlyFile) WriteAt(b []byte, _ int64) (int, error) { return len(b), nil }
func (readOnlyFile) Truncate(int64) error                   { return nil }
func (readOnlyFile) Sync() error                            { return nil }

type readOnlyDir struct {
	path  string
	files *Files
	lock  io.Closer
}

// Load also reports a truncation, as that of Dir does.
func (d readOnlyDir) Load(f func([]byte) error) error {
	var was length
	if file, err := os.Open(filepath.Join(d.path, lengthName)); err == nil {
		was, _, _ = readLength(file) // an unreadable file must not prevent a backup
		file.Close()
	}
	switch err := d.files.Load(f); {
	case err != nil:
		return err
	case d.files.hasOnlySnapshot(d.path):
		return d.files.noteDamage(fieldLost, emptied, f)
	case was.exceeds(d.files):
		return d.files.noteDamage(fieldLost, truncated, f)
	}
	return nil
}

func (d readOnlyDir) reread() func() ([]byte, error) { return (&Dir{Files: d.files}).reread() }
func (d readOnlyDir) Close() error                   { return errors.Join(d.files.Close(), d.lock.Close()) }
func (readOnlyDir) Append([]byte) error              { return errReadOnly }
func (readOnlyDir) Replace([]byte) error             { return errReadOnly }
func (readOnlyDir) HasSpace() error                  { return errReadOnly }

type readOnlySnapshots struct{ *Snapshots }

func (readOnlySnapshots) Create(func(io.Writer) (string, error)) error { return errReadOnly }
func (readOnlySnapshots) RemoveBefore(string) error                    { return errReadOnly }

// Latest lets node.Replay find a snapshot whose log is lost.
func (s readOnlySnapshots) Latest() os.FileInfo { return latestSnapshot(s.dir) }

// latestSnapshot returns the file of the latest snapshot in a directory, or nil.
func latestSnapshot(dir string) (latest os.FileInfo) {
	files, _ := os.ReadDir(dir) // an unreadable directory has none
	for _, f := range files {
		if info, err := f.Info(); err == nil && strings.HasPrefix(f.Name(), snapshotPrefix) {
			latest = info
		}
	}
	return latest
}
