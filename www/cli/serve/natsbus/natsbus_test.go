package natsbus

import (
	"log/slog"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"tabraft/raft/testkit/must"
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
