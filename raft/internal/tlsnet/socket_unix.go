//go:build unix

package tlsnet

import "syscall"

// writeNow writes to a socket without blocking, and returns the number of bytes that it has taken.
func writeNow(fd uintptr, b []byte) int {
	n, _ := syscall.Write(int(fd), b)
	return max(n, 0)
}
