//go:build !(linux || darwin || windows)

package wal

import "os"

// fingerprint notices only copies that do not preserve the modification time.
func fingerprint(origin, _ os.FileInfo) uint64 { return uint64(origin.ModTime().UnixNano()) }
