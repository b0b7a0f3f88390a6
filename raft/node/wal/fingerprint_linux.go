package wal

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// fingerprints uses the birth time, if the file system records one. Unlike the ctime, which 2fa023a used, it survives
// the chown that container runtimes run at every mount.
func fingerprints(path string, origin, length os.FileInfo) []uint64 {
	inode, born := length.Sys().(*syscall.Stat_t).Ino, origin.ModTime().UnixNano()
	var x unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &x) == nil && x.Mask&unix.STATX_BTIME != 0 {
		born = x.Btime.Sec*1e9 + int64(x.Btime.Nsec)
	}
	return []uint64{uint64(born) ^ inode, uint64(origin.Sys().(*syscall.Stat_t).Ctim.Nano()) ^ inode}
}
