//go:build !unix

package tlsnet

// writeNow takes no bytes, because this system's sockets would block.
func writeNow(uintptr, []byte) int { return 0 }
