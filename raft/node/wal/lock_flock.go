//go:build darwin || dragonfly || freebsd || illumos || linux || netbsd || openbsd

package wal

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// dirLock is an flock on the lock file, which the kernel releases even if the process is killed. So the file's
// existence does not mean that the directory is locked, and the file is never deleted.
type dirLock struct{ file *os.File }

func lockDir(path string) (*dirLock, error) {
	f, err := openLocked(path, os.O_RDWR|os.O_CREATE, syscall.LOCK_EX)
	if err != nil {
		return nil, err
	}
	if err := writePID(f); err != nil {
		f.Close()
		return nil, err
	}
	return &dirLock{f}, nil
}

func lockForReading(path string) (io.Closer, error) {
	return openLocked(path, os.O_RDONLY, syscall.LOCK_SH)
}

func openLocked(path string, flag, how int) (*os.File, error) {
	f, err := os.OpenFile(path, flag, 0o600)
	if err != nil {
		return nil, err
	}
	for {
		err = syscall.Flock(int(f.Fd()), how|syscall.LOCK_NB)
		if !errors.Is(err, syscall.EINTR) {
			break
		}
	}
	if err != nil {
		f.Close()
		if errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, lockedError(path, "")
		}
		return nil, err
	}
	return f, nil
}

func (l *dirLock) Close() error { return l.file.Close() }

// syncDir makes the creation, renaming or removal of a directory's entries durable.
func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
