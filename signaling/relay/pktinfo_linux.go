package relay

import (
	"net"
	"syscall"
)

// pktinfoBytes is enough for an IP_PKTINFO or IPV6_PKTINFO control message.
const pktinfoBytes = 128

// enablePktinfo asks the kernel to report each packet's destination address. If that fails, the kernel chooses the
// source address of replies.
func enablePktinfo(conn *net.UDPConn) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return
	}
	raw.Control(func(fd uintptr) {
		// IPv4 sockets reject the IPv6 option.
		if syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IPV6, syscall.IPV6_RECVPKTINFO, 1) != nil {
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_IP, syscall.IP_PKTINFO, 1)
		}
	})
}
