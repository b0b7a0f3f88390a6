//go:build !js

package signaling

import (
	"log/slog"
	"maps"
	"math/bits"
	"sync"
	"sync/atomic"
)

// Counts are the server's counters since its start.
type Counts struct {
	Handshakes uint64          // accepted hellos, including those of reconnections
	Relayed    uint64          // bytes of signals
	Refusals   map[Code]uint64 // counted by error code
}

type counters struct {
	handshakes atomic.Uint64
	relayed    atomic.Uint64

	mu       sync.Mutex
	refusals map[Code]uint64
}

// refused counts a refusal and returns the level at which to log it. Normal disconnects and shutdowns are not
// counted.
func (c *counters) refused(code Code) slog.Level {
	if code == "" || code == CodeGoingAway {
		return slog.LevelDebug
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.refusals == nil {
		c.refusals = map[Code]uint64{}
	}
	c.refusals[code]++
	switch code {
	case CodeNoSuchPeer: // the receiver's tab has just closed, which is normal
		return slog.LevelDebug
	}
	// Log only the 1st, 2nd, 4th, ... refusal, so that a flood does not fill the log.
	if bits.OnesCount64(c.refusals[code]) == 1 {
		return slog.LevelWarn
	}
	return slog.LevelDebug
}

// Counts returns the server's counters.
func (s *Server) Counts() Counts {
	s.counters.mu.Lock()
	defer s.counters.mu.Unlock()
	return Counts{Handshakes: s.counters.handshakes.Load(), Relayed: s.counters.relayed.Load(),
		Refusals: maps.Clone(s.counters.refusals)}
}
