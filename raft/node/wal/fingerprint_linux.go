package wal

import (
	"os"
	"syscall"
)

func fingerprint(origin, length os.FileInfo) uint64 {
	return uint64(origin.Sys().(*syscall.Stat_t).Ctim.Nano()) ^ length.Sys().(*syscall.Stat_t).Ino
}
