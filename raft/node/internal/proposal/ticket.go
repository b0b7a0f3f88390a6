package proposal

import "sync/atomic"

// Ticket decides the race between a client that leaves and the transmission of its command. The zero Ticket is ready
// for use, and a nil one is that of a client that never leaves.
type Ticket struct{ state atomic.Uint32 }

const (
	claimed = 1 << iota // a copy of the command may be committed, or is about to be sent
	left
)

// Leave reports whether no leader has the command. If so, none will get it. Any goroutine may call Leave.
func (t *Ticket) Leave() (isUnsent bool) { return t.state.Or(left)&claimed == 0 }

// Reset prepares the ticket of an answered command for another one.
func (t *Ticket) Reset() { t.state.Store(0) }

func (t *Ticket) isAbandoned() bool { return t != nil && t.state.Load() == left }

// claim reports whether the command may be sent.
func (t *Ticket) claim() bool {
	return t == nil || t.state.CompareAndSwap(0, claimed) || t.state.Load()&claimed != 0
}

// releaseIfUnsent undoes claim after a transmission has failed or was refused, unless another copy may be committed.
func (p *pending[C]) releaseIfUnsent() {
	if p.Ticket != nil && p.sent == 0 {
		p.Ticket.state.And(^uint32(claimed))
	}
}
