package wal

import (
	"os"
	"syscall"
)

// fingerprints uses the creation time, which is the only timestamp on Windows that a copy changes. Copies by tools that
// preserve the creation time go undetected.
func fingerprints(_ string, origin, _ os.FileInfo) []uint64 {
	return []uint64{uint64(origin.Sys().(*syscall.Win32FileAttributeData).CreationTime.Nanoseconds())}
}
