package wal

import (
	"os"
	"syscall"
)

// fingerprint uses the creation time, since Windows has no other that a copy changes. Some tools copy that, too.
func fingerprint(origin, _ os.FileInfo) uint64 {
	return uint64(origin.Sys().(*syscall.Win32FileAttributeData).CreationTime.Nanoseconds())
}
