// Package readindex tracks linearizable reads at any server, by ReadIndex (raft/read.go). A read sees everything that
// was committed before it began. The core determines which index the state machine must have applied, which costs one
// round of messages for any number of reads, and no log entry. The package has no goroutine or clock: package node
// calls it from the event loop.
//
//	Add -> fresh -> Submit -> unanswered -> Grant -> granted -> Serve
//
// All fresh reads share one ReadIndex request, called a ticket. Once MaxTickets are in flight, later reads
// wait until one is answered, or for ticketSpacing. An answer also serves all earlier tickets, because their reads
// began earlier. So the Tracker can retry without abandoning a ticket: the first answer counts, however late it is.
//
// The tests check these invariants:
//
//  1. Every read that Add accepts is returned exactly once, by Serve, Expire or Abort.
//  2. Serve returns a read only after the read index of a request made after that read's Add is applied.
package readindex

import (
	"math"
	"slices"
	"time"

	"tabraft/raft"
)

// MaxTickets is how many tickets may be requested in quick succession. While that many are in flight, further ones are
// ticketSpacing apart. So a fast network has few requests, and on a slow one no read waits for an earlier answer.
const (
	MaxTickets    = 4
	ticketSpacing = 4 * time.Millisecond
)

// recheckInterval is the time between two checks of the reads' deadlines.
const recheckInterval = 100 * time.Millisecond

// Core is the part of a raft.Core that reads need.
type Core interface {
	View() raft.View
	ReadIndex(now time.Duration) (ticket uint64, err error)
}

// Tracker has the pending reads, each of which is a value of type R. The zero value has none.
type Tracker[R any] struct {
	fresh      []read[R]   // reads that have no ticket yet
	unanswered []ticket[R] // tickets that wait for the core, in the order of their numbers
	granted    []ticket[R] // tickets that wait for the state machine
	spare      []read[R]   // an empty slice for the next fresh reads
	count      int         // total number of reads in the three lists
	// leader and term were current at the last request to the core, and asked is the time of that request.
	leader  raft.ID
	term    uint64
	asked   time.Duration
	spacing bool          // the fresh reads wait for ticketSpacing
	recheck time.Duration // when Expire next checks the deadlines
}

type read[R any] struct {
	deadline time.Duration
	value    R
}

// ticket is one ReadIndex request to the core, for at least one read.
type ticket[R any] struct {
	number uint64
	index  uint64 // once granted: the index that must be applied
	reads  []read[R]
}

// Len returns the number of pending reads.
func (t *Tracker[R]) Len() int { return t.count }

// Add queues a read.
func (t *Tracker[R]) Add(deadline time.Duration, value R) {
	t.count++
	t.fresh = append(t.fresh, read[R]{deadline, value})
}

// Deadline returns the time at which Expire and Submit must be called even without an input.
func (t *Tracker[R]) Deadline() time.Duration {
	if t.count == 0 {
		return math.MaxInt64
	}
	if t.spacing {
		return min(t.recheck, t.asked+ticketSpacing)
	}
	return t.recheck
}

// Submit requests a ticket for the fresh reads. While earlier reads wait, it also makes a request if the leader has
// changed, or retryAfter after the last one. For granted reads, the answer shows that the leader hears this server.
func (t *Tracker[R]) Submit(now time.Duration, core Core, retryAfter time.Duration) {
	v := core.View()
	again := t.count > len(t.fresh) && (v.Leader != t.leader || v.Term != t.term || now-t.asked >= retryAfter)
	t.spacing = len(t.fresh) > 0 && len(t.unanswered) >= MaxTickets && now < t.asked+ticketSpacing
	if !again && (len(t.fresh) == 0 || t.spacing) {
		return
	}
	number, err := core.ReadIndex(now)
	if err != nil {
		return // there is no leader, or it is overloaded; the next call retries
	}
	t.leader, t.term, t.asked = v.Leader, v.Term, now
	if len(t.fresh) > 0 {
		t.unanswered = append(t.unanswered, ticket[R]{number: number, reads: t.fresh})
		t.fresh, t.spare = t.spare, nil
	}
}

// Grant records the read indexes that the core has determined.
func (t *Tracker[R]) Grant(answers []raft.Read) {
	for _, a := range answers {
		served := 0
		for ; served < len(t.unanswered) && t.unanswered[served].number <= a.Ticket; served++ {
			t.unanswered[served].index = a.Index
		}
		t.granted = append(t.granted, t.unanswered[:served]...)
		t.unanswered = slices.Delete(t.unanswered, 0, served)
	}
}

// Serve removes the reads whose read index is applied, and calls serve for each.
func (t *Tracker[R]) Serve(applied uint64, serve func(R)) {
	waiting := t.granted
	t.granted = nil
	for _, ticket := range waiting {
		if ticket.index > applied {
			t.granted = append(t.granted, ticket)
			continue
		}
		t.count -= len(ticket.reads)
		for _, r := range ticket.reads {
			serve(r.value)
		}
		clear(ticket.reads)
		t.spare = ticket.reads[:0]
	}
}

// Expire removes and returns the reads whose deadline has passed by more than grace. It keeps those whose read index is
// at most the parameter applying, because they only wait for the state machine to catch up.
func (t *Tracker[R]) Expire(now, grace time.Duration, applying uint64) (late []R) {
	if now < t.recheck {
		return nil
	}
	t.recheck = now + recheckInterval
	keep := func(reads []read[R]) []read[R] {
		return slices.DeleteFunc(reads, func(r read[R]) bool {
			if now-grace < r.deadline {
				return false
			}
			late = append(late, r.value)
			return true
		})
	}
	t.fresh = keep(t.fresh)
	for i := range t.unanswered {
		t.unanswered[i].reads = keep(t.unanswered[i].reads)
	}
	for i := range t.granted {
		if t.granted[i].index > applying {
			t.granted[i].reads = keep(t.granted[i].reads)
		}
	}
	isEmpty := func(t ticket[R]) bool { return len(t.reads) == 0 }
	t.unanswered, t.granted = slices.DeleteFunc(t.unanswered, isEmpty), slices.DeleteFunc(t.granted, isEmpty)
	t.count -= len(late)
	return late
}

// Abort removes and returns all reads.
func (t *Tracker[R]) Abort() (all []R) {
	for _, ticket := range slices.Concat([]ticket[R]{{reads: t.fresh}}, t.unanswered, t.granted) {
		for _, r := range ticket.reads {
			all = append(all, r.value)
		}
	}
	*t = Tracker[R]{}
	return all
}
