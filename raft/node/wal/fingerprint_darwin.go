package wal

import (
	"os"
	"syscall"
)

// fingerprints uses the birth time. Unlike the ctime, which commit 2fa023a used, it survives a chown.
func fingerprints(_ string, origin, length os.FileInfo) []uint64 {
	st, inode := origin.Sys().(*syscall.Stat_t), length.Sys().(*syscall.Stat_t).Ino
	return []uint64{uint64(st.Birthtimespec.Nano()) ^ inode, uint64(st.Ctimespec.Nano()) ^ inode}
}
