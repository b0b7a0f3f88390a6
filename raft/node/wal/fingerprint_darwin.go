package wal

import (
	"os"
	"syscall"
)

// fingerprints returns the accepted fingerprints of a directory. The current one uses the birth time, which survives a
// chown. The other uses the ctime, which existing directories may have stored.
func fingerprints(_ string, origin, length os.FileInfo) []uint64 {
	st, inode := origin.Sys().(*syscall.Stat_t), length.Sys().(*syscall.Stat_t).Ino
	return []uint64{uint64(st.Birthtimespec.Nano()) ^ inode, uint64(st.Ctimespec.Nano()) ^ inode}
}
