//go:build !linux

package wal

import "os"

// seal does nothing outside Linux.
func seal(*os.File) {}
