package wal

import (
	"errors"
	"io"
	"os"
	"syscall"
)

// errSharingViolation is Windows' ERROR_SHARING_VIOLATION, which package syscall does not name.
const errSharingViolation = syscall.Errno(32)

// dirLock is the lock file, opened so that others can read it but not write it. Windows closes it when the process
// ends, even if the process is killed. So an existing file does not mean a lock, and the file is never deleted.
type dirLock struct{ file *os.File }

func openLocked(path string, access, creation uint32) (*os.File, error) {
	name, err := syscall.UTF16PtrFromString(path)
	if err != nil {
		return nil, err
	}
	handle, err := syscall.CreateFile(name, access, syscall.FILE_SHARE_READ, nil, creation,
		syscall.FILE_ATTRIBUTE_NORMAL, 0)
	if errors.Is(err, errSharingViolation) {
		return nil, lockedError(path, "")
	}
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(handle), path), nil
}

func lockForReading(path string) (io.Closer, error) {
	return openLocked(path, syscall.GENERIC_READ, syscall.OPEN_EXISTING)
}

func lockDir(path string) (*dirLock, error) {
	f, err := openLocked(path, syscall.GENERIC_READ|syscall.GENERIC_WRITE, syscall.OPEN_ALWAYS)
	if err != nil {
		return nil, err
	}
	if err := writePID(f); err != nil {
		f.Close()
		return nil, err
	}
	return &dirLock{f}, nil
}

func (l *dirLock) Close() error { return l.file.Close() }

// syncDir does nothing: Windows cannot sync a directory, and NTFS journals changes of names.
func syncDir(string) error { return nil }
