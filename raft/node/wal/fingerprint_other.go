//go:build !(linux || darwin || windows)

package wal

import "os"

// fingerprints notices only copies that do not preserve the modification time.
func fingerprints(_ string, origin, _ os.FileInfo) []uint64 {
	return []uint64{uint64(origin.ModTime().UnixNano())}
}
