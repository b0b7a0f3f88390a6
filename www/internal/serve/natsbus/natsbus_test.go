package natsbus

import (
	"bufio"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
)

// The client prefers the first NATS server in the list, which is the local one. If that server goes silent, the client
// must fail over before the other machines consider this machine dead. Otherwise this machine's peers would briefly
// drop out of their rooms.
func TestBusPrefersFirstServerAndFailsOverInTime(t *testing.T) {
	options := nats.GetDefaultOptions()
	for _, set := range busOptions(slog.New(slog.DiscardHandler)) {
		must.Succeed(t, set(&options))
	}
	if !options.NoRandomize {
		t.Error("the client chooses any of the servers")
	}
	noticed := options.PingInterval * time.Duration(options.MaxPingsOut+1)
	if back := noticed + options.ReconnectWait + options.ReconnectJitter; back >= signaling.MachineTimeout {
		t.Errorf("the client is back after %v at most, and %v count as dead", back, signaling.MachineTimeout)
	}
}

func TestLoginThatEndsEarlyIsRefusedWithoutBeingPrinted(t *testing.T) {
	for _, urls := range []string{
		"nats://mia:se/cret@127.0.0.1:1", "nats://mia:12/secret@127.0.0.1:1", "nats://mia:12#secret@127.0.0.1:1",
		"nats://mia:12?secret@127.0.0.1:1", "nats://mia:se%cret@127.0.0.1:1", "nats://mia:se cret@127.0.0.1:1",
		"nats://mia:se,cret@127.0.0.1:1", "nats://se,cret@127.0.0.1:1", "nats://127.0.0.1:1,mia:se/cret@127.0.0.1:1",
	} {
		if err := checkURLs(urls); err == nil || strings.Contains(err.Error(), "cret") {
			t.Errorf("%s: %v", urls, err)
		}
	}
	must.Succeed(t, checkURLs("token@127.0.0.1, nats://mia:se%2Fcret@127.0.0.1:1,tls://[::1]:1,127.0.0.1:1"))
}

// No setting makes a real server send an error that the client does not know, so this one speaks only the beginning of
// the protocol.
func TestBusReturnsAfterTheClientHasGivenUp(t *testing.T) {
	tier.Long(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	defer listener.Close()
	go func() {
		for _, answer := range []string{"-ERR 'Something New'\r\n", "MSG tabraft.1.to.me 2 2\r\nhi\r\n"} {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			io.WriteString(conn, `INFO {"proto":1,"max_payload":1000}`+"\r\n")
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if lines.Text() == "PING" {
					io.WriteString(conn, "PONG\r\n")
				} else if strings.HasPrefix(lines.Text(), "SUB tabraft.1.to.me") {
					io.WriteString(conn, answer)
				}
			}
			conn.Close()
		}
	}()
	bus, err := Connect(listener.Addr().String(), slog.New(slog.DiscardHandler))
	must.Succeed(t, err)
	defer bus.Close()
	var received atomic.Bool
	must.Succeed(t, bus.Listen("me", func([]byte) { received.Store(true) }))
	must.Eventually(t, "a message on the second connection", received.Load)
}
