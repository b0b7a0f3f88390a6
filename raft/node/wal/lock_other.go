//go:build !(darwin || dragonfly || freebsd || illumos || linux || netbsd || openbsd || windows)

package wal

import (
	"errors"
	"io"
	"os"
)

// dirLock is a lock file that exists as long as the directory is open. A process that is killed
// leaves it behind.
type dirLock struct{ path string }

func lockDir(path string) (*dirLock, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return nil, lockedError(path, "; if that does not run any more, delete "+path)
	}
	if err != nil {
		return nil, err
	}
	if err = errors.Join(writePID(f), f.Close()); err != nil {
		os.Remove(path)
		return nil, err
	}
	return &dirLock{path}, nil
}

// lockForReading only checks that no server has the directory.
func lockForReading(path string) (io.Closer, error) {
	if _, err := os.Stat(path); err != nil {
		return nil, err
	}
	return nil, lockedError(path, "; if that does not run any more, delete "+path)
}

func (l *dirLock) Close() error { return os.Remove(l.path) }

// syncDir does nothing: these systems cannot sync a directory.
func syncDir(string) error { return nil }
