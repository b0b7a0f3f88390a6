package cli

import (
	"log/slog"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"tabraft/raft/util/must"
	"tabraft/signaling"
)

// A machine uses the NATS server that is named first, its own one. It leaves a silent server before
// the other machines consider it dead, or its people would leave their rooms for a moment.
func TestBusUsesTheFirstServerAndLeavesASilentOneInTime(t *testing.T) {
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
