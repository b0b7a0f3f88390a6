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
	st := origin.Sys().(*syscall.Stat_t)
	all := []uint64{uint64(born) ^ inode, uint64(st.Ctim.Nano()) ^ inode}
	if st.Blocks > 0 {
		return append([]uint64{all[0] ^ preallocated}, all...)
	}
	return all
}

// preallocated is added to the fingerprint while "origin" has the block that seal has allocated.
const preallocated = 1 << 63

// seal allocates a block beyond the end of the empty file "origin". Whoever overwrites the file truncates it first,
// which frees the block, and no copy brings it back. File systems without preallocation just lack this evidence.
func seal(origin *os.File) { _ = unix.Fallocate(int(origin.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, 4096) }
