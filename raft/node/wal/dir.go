package wal

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"tabraft/raft/internal/workdir"
	"tabraft/raft/node"
)

const lockName = "lock"

// logNames are the names of the two files of a log.
var logNames = [2]string{"log-a", "log-b"}

// Dir is a Store in a directory of a disk.
type Dir struct {
	*Files
	lock         *dirLock
	length       *os.File // see length.go
	identity     identity
	loaded       bool       // Load has succeeded
	reserved     int64      // where the padding ends: see reserve.go
	smallRecords int        // how many small records were appended: see reserveAfter
	bookmarks    *bookmarks // nil unless the log was opened by OpenAtBookmark
}

// OpenDir opens a server's directory, and creates it if necessary. It fails with ErrLocked if the
// directory is already open, in this process or another.
func OpenDir(path string, logger node.Logger) (_ *Dir, err error) {
	var open []io.Closer
	defer func() {
		if err == nil {
			return
		}
		for _, c := range open {
			c.Close()
		}
		err = fmt.Errorf("wal: %s: %w", path, err)
	}()
	if err := workdir.Resolve(&path); err != nil {
		return nil, err
	}
	if err := makeDir(path); err != nil {
		return nil, err
	}
	lock, err := lockDir(filepath.Join(path, lockName))
	if err != nil {
		return nil, err
	}
	open = append(open, lock)
	var files [2]File
	for i, name := range logNames {
		f, err := os.OpenFile(filepath.Join(path, name), os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return nil, err
		}
		files[i] = diskFile{f}
		open = append(open, f)
	}
	length, err := os.OpenFile(filepath.Join(path, lengthName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	open = append(open, length)
	id, err := identify(path, length)
	if err != nil {
		return nil, err
	}
	// Sync the directory, so that a crash cannot lose the files that were just created.
	return &Dir{Files: NewFiles(files[0], files[1], logger), lock: lock, length: length, identity: id}, syncDir(path)
}

// Close closes the files, and unlocks the directory.
func (d *Dir) Close() error {
	d.bookmarks.close()
	if d.loaded {
		d.loaded = false
		_ = d.identity.renewMarker() // fails if the directory has been moved or deleted; the next Load tries again
	}
	return errors.Join(d.truncatePadding(), d.Files.Close(), d.length.Close(), d.lock.Close())
}

type diskFile struct{ *os.File }

func (f diskFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}

// makeDir makes a directory and its parents, durably. An existing directory is not an error.
func makeDir(dir string) error {
	err := os.Mkdir(dir, 0o700)
	parent := filepath.Dir(dir)
	if errors.Is(err, os.ErrNotExist) && parent != dir {
		if err := makeDir(parent); err != nil {
			return err
		}
		err = os.Mkdir(dir, 0o700)
	}
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return syncDir(parent)
}
