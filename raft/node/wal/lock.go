package wal

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
)

// ErrLocked: another server has the directory open.
var ErrLocked = errors.New("in use by another server")

// lockedError returns the error for a directory that is locked. The error includes the process ID if the lock file
// contains one.
func lockedError(path, hint string) error {
	b, _ := os.ReadFile(path)
	if pid, err := strconv.Atoi(strings.TrimSpace(string(b))); err == nil {
		return fmt.Errorf("%w: process %d%s", ErrLocked, pid, hint)
	}
	return fmt.Errorf("%w%s", ErrLocked, hint)
}

// writePID writes this process's ID to the lock file, which tells people which server has the directory.
func writePID(f *os.File) error {
	if err := f.Truncate(0); err != nil {
		return err
	}
	_, err := f.WriteString(strconv.Itoa(os.Getpid()) + "\n")
	return err
}
