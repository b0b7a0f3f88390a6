//go:build !linux

package relay

import "net"

// On systems other than Linux, the kernel chooses the source address of replies.

const pktinfoBytes = 0

func enablePktinfo(*net.UDPConn) {}
