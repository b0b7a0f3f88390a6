//go:build !js

package servertest

import (
	"encoding/binary"
	"fmt"
	"slices"
	"sync"

	"tabraft/raft/node"
)

// ledger is what clients know about one history that the operator has started on purpose.
type ledger struct {
	longest history
	seen    int    // the length of the longest history that a client has seen
	acked   uint32 // the highest number of an acknowledged command
	// mayFork is set while the faults may start a second history: see weaken. Then a server that has lost no data must
	// still answer with the commands in kept.
	mayFork bool
	kept    history
	// epoch counts the times that the servers have agreed on one history again.
	epoch int
}

func newLedger(base history) *ledger { return &ledger{longest: slices.Clone(base), seen: len(base)} }

// checker checks safety. All state machines of a history must apply the same commands, and each write and read must
// see all writes and reads that had finished when it began. For an append-only list, that is linearizability.
type checker struct {
	mu        sync.Mutex         // also guards the ledgers
	appliedAs map[[2]int]history // a history that has ended with a command, by its number and position
	commands  uint32             // the number of the last command
	violation string             // the first violation that was found
}

// locked returns the result of f, which may use the checker's fields and ledgers.
func locked[T any](k *checker, f func() T) T {
	k.mu.Lock()
	defer k.mu.Unlock()
	return f()
}

func (k *checker) violate(format string, args ...any) {
	if k.violation == "" {
		k.violation = fmt.Sprintf(format, args...)
	}
}

// observe checks a machine's new state.
func (k *checker) observe(inc *incarnation, h history) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if last := len(h) - 1; last > 0 && slices.Contains(h[:last], h[last]) {
		k.violate("repeated write: server %d has applied command %d twice", inc.id, h[last])
	}
	if len(h) > 0 {
		k.appliedAs[[2]int{int(h[len(h)-1]), len(h)}] = h
	}
	if l := inc.ledger; h.extends(l.longest) {
		l.longest = h
	} else if !l.mayFork && !l.longest.extends(h) {
		k.violate("lost write: server %d has applied other commands than an earlier server", inc.id)
	}
}

// begin starts a request, and returns the function that checks the history which its result shows. The caller of both
// holds mu.
func (k *checker) begin(inc *incarnation) (end func(history)) {
	l := inc.ledger
	seen, seenHere, epoch := l.seen, inc.seen, l.epoch
	return func(h history) {
		switch {
		case len(h) < seenHere, len(h) < seen && !l.mayFork && epoch == l.epoch:
			k.violate("stale result: server %d shows %d commands, after clients had seen %d", inc.id, len(h), seen)
		case l.mayFork && inc.intact && epoch == l.epoch && !h.extends(l.kept[:min(seen, len(l.kept))]):
			k.violate("lost write: server %d is intact, but lacks commands that all intact servers had", inc.id)
		}
		inc.seen = max(inc.seen, min(len(h), len(inc.machine.history())))
		if epoch == l.epoch {
			l.seen = max(l.seen, len(h))
		}
	}
}

// write proposes a new command with size bytes of padding, and does not wait for the result.
func (k *checker) write(inc *incarnation, size int) {
	k.mu.Lock()
	k.commands++
	number, epoch, end := k.commands, inc.ledger.epoch, k.begin(inc)
	k.mu.Unlock()
	command := append(binary.BigEndian.AppendUint32(nil, number), make([]byte, size)...)
	inc.ProposeFunc(command, 0, func(r node.Result, err error) {
		if err != nil {
			return
		}
		k.mu.Lock()
		defer k.mu.Unlock()
		h, position := inc.machine.history(), int(binary.BigEndian.Uint32(r.Value))
		// A server that lags passes on the leader's result, even if a loss has discarded the write since.
		if position > len(h) || h[position-1] != number && (inc.ledger.mayFork || inc.ledger.epoch != epoch) {
			h = k.appliedAs[[2]int{int(number), position}]
		}
		if position > len(h) || h[position-1] != number {
			k.violate("lost write: server %d acknowledged a write that is not at position %d", inc.id, position)
			return
		}
		end(h[:position])
		inc.ledger.acked, inc.acked = max(inc.ledger.acked, number), max(inc.acked, number)
	})
}

// read begins a linearizable read.
func (k *checker) read(inc *incarnation) {
	end := locked(k, func() func(history) { return k.begin(inc) })
	inc.ReadFunc(0, func(_ node.ReadResult, err error) {
		if err == nil {
			inc.machine.enter("View")
			k.mu.Lock()
			defer k.mu.Unlock()
			end(inc.machine.history())
		}
	})
}
