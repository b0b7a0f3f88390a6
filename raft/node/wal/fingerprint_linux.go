package wal

import (
	"os"
	"runtime"
	"syscall"
	"unsafe"
)

// fingerprints returns the accepted fingerprints of a directory. The current one uses the birth time, if the file
// system records one, which survives the chown that container runtimes run at every mount. The last one uses the ctime,
// which existing directories may have stored.
func fingerprints(path string, origin, length os.FileInfo) []uint64 {
	inode, born := uint64(length.Sys().(*syscall.Stat_t).Ino), origin.ModTime().UnixNano()
	if t, known := birthTime(path); known {
		born = t
	}
	st := origin.Sys().(*syscall.Stat_t)
	all := []uint64{uint64(born) ^ inode, uint64(st.Ctim.Nano()) ^ inode}
	if st.Blocks > 0 {
		return append([]uint64{all[0] ^ preallocated}, all...)
	}
	return all
}

// preallocated is a bit that is flipped in the fingerprint while "origin" has the block that seal has allocated.
const preallocated = 1 << 63

// seal allocates a block beyond the end of the empty file "origin". A program that overwrites the file truncates it
// first, which frees the block, and copying does not allocate the block again. File systems without preallocation just
// lack this evidence.
func seal(origin *os.File) { _ = syscall.Fallocate(int(origin.Fd()), keepSize, 0, 4096) }

// These constants and birthTime stand in for golang.org/x/sys, because programs that import package server need no
// other module so far, and a new dependency would be missing from their go.sum.
const (
	keepSize   = 0x01  // FALLOC_FL_KEEP_SIZE
	statxBtime = 0x800 // STATX_BTIME
	workingDir = -100  // AT_FDCWD
)

// statxCalls has the system call number of statx(2) for each architecture.
var statxCalls = map[string]uintptr{"amd64": 332, "386": 383, "arm": 397, "arm64": 291, "riscv64": 291, "loong64": 291}

// birthTime returns when a file was created, in nanoseconds, if statx(2) can tell.
func birthTime(path string) (int64, bool) {
	var x struct {
		mask        uint32
		_           [76]byte
		seconds     int64
		nanoseconds uint32
		_           [164]byte
	}
	call, dir := statxCalls[runtime.GOARCH], workingDir
	name, err := syscall.BytePtrFromString(path)
	if call == 0 || err != nil {
		return 0, false
	}
	_, _, errno := syscall.Syscall6(call, uintptr(dir), uintptr(unsafe.Pointer(name)), 0, statxBtime,
		uintptr(unsafe.Pointer(&x)), 0)
	return x.seconds*1e9 + int64(x.nanoseconds), errno == 0 && x.mask&statxBtime != 0
}
