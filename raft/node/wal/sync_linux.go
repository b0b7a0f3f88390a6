package wal

import (
	"os"
	"syscall"
)

// Sync makes the data and the size durable. Unlike os.File.Sync, it does not wait for the modification time.
func (f diskFile) Sync() error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); err != syscall.EINTR {
			return os.NewSyscallError("fdatasync", err)
		}
	}
}
