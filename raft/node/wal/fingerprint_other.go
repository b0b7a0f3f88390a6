//go:build !(linux || darwin || windows)

package wal

import "os"

// fingerprints uses the modification time, so it detects only copies that do not preserve that time.
func fingerprints(_ string, origin, _ os.FileInfo) []uint64 {
	return []uint64{uint64(origin.ModTime().UnixNano())}
}
