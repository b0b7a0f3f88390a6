package serve

import (
	"syscall"
	"testing"

	"tabraft/raft/testkit/must"
)

// A phone that drops off the Wi-Fi never closes its TURN sockets, so the server needs TCP keep-alives to detect it.
func TestTURNSocketHasKeepAlive(t *testing.T) {
	d, _ := openListener(t, 10)
	d.exchange(t, "\x00\x01\x00\x00\x21\x12\xa4\x42transaction.")
	raw, err := d.slots.All()[0].TCPConn.SyscallConn()
	must.Succeed(t, err)
	raw.Control(func(fd uintptr) {
		if on, err := keepAlive(syscall.GetsockoptInt, fd); err != nil || on == 0 {
			t.Errorf("keep-alive is %d, %v", on, err)
		}
	})
}

// keepAlive is generic because a socket is an int on Unix and a Handle on Windows.
func keepAlive[Socket ~int | ~uintptr](getsockopt func(Socket, int, int) (int, error), fd uintptr) (int, error) {
	return getsockopt(Socket(fd), syscall.SOL_SOCKET, syscall.SO_KEEPALIVE)
}
