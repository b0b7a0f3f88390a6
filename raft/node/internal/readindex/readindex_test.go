package readindex

import (
	"math/rand/v2"
	"testing"
	"time"

	"tabraft/raft"
)

// core answers each request with the commit index at the time of the request, which is the lowest index that Raft
// allows.
type core struct {
	view     raft.View
	requests []raft.Read
}

func (c *core) View() raft.View { return c.view }

func (c *core) ReadIndex(time.Duration) (uint64, error) {
	if c.view.Leader == raft.None {
		return 0, raft.ErrNotLeader
	}
	c.requests = append(c.requests, raft.Read{Ticket: uint64(len(c.requests) + 1), Index: c.view.CommitIndex})
	return uint64(len(c.requests)), nil
}

func TestReadsAreReturnedOnceAndNeverStale(t *testing.T) {
	served, expired := 0, 0
	for seed := range uint64(100) {
		var tracker Tracker[int]
		random, c := rand.New(rand.NewPCG(seed, 0)), &core{view: raft.View{Leader: 1, CommitIndex: 1}}
		now, applied := time.Duration(0), uint64(0)
		type start struct {
			commit   uint64
			deadline time.Duration
		}
		pending := map[int]start{}
		finish := func(read int) start {
			s, found := pending[read]
			delete(pending, read)
			if !found {
				t.Fatalf("seed %d: read %d is returned twice", seed, read)
			}
			return s
		}
		for step := range 500 {
			switch now += time.Duration(random.IntN(50)) * time.Millisecond; random.IntN(10) {
			case 0:
				c.view.Leader, c.view.Term = raft.ID(random.IntN(3)), c.view.Term+1
			case 1, 2:
				c.view.CommitIndex++
			case 3, 4:
				applied += random.Uint64N(c.view.CommitIndex - applied + 1)
			case 5, 6: // answers may be lost, late or repeated
				if n := len(c.requests); n > 0 {
					tracker.Grant(c.requests[max(0, n-1-random.IntN(4)):][:1])
				}
			default:
				pending[step] = start{c.view.CommitIndex, now + time.Second}
				tracker.Add(now+time.Second, step)
			}
			for _, read := range tracker.Expire(now, 0, 0) {
				expired++
				if now < finish(read).deadline {
					t.Fatalf("seed %d: read %d expires early", seed, read)
				}
			}
			tracker.Submit(now, c, 500*time.Millisecond)
			tracker.Serve(applied, func(read int) {
				served++
				if applied < finish(read).commit {
					t.Fatalf("seed %d: read %d is stale", seed, read)
				}
			})
			if tracker.Len() != len(pending) {
				t.Fatalf("seed %d: %d reads are counted as %d", seed, len(pending), tracker.Len())
			}
		}
		for _, read := range tracker.Abort() {
			finish(read)
		}
		if len(pending) > 0 {
			t.Fatalf("seed %d: the reads %v are never returned", seed, pending)
		}
	}
	if served == 0 || expired == 0 {
		t.Errorf("%d reads were served, and %d expired", served, expired)
	}
}

func TestReadsShareTicketsAndOneAnswerServesEarlierOnes(t *testing.T) {
	var tracker Tracker[int]
	c := &core{view: raft.View{Leader: 1, CommitIndex: 5}}
	for read := range 100 {
		tracker.Add(time.Minute, read)
		tracker.Submit(0, c, time.Second)
	}
	if len(c.requests) != MaxTickets {
		t.Fatalf("%d requests", len(c.requests))
	}
	tracker.Submit(time.Second, c, time.Second)
	tracker.Grant(c.requests[MaxTickets:])
	tracker.Serve(5, func(int) {})
	if tracker.Len() > 0 {
		t.Errorf("%d reads still wait after the retry's answer", tracker.Len())
	}
}

func TestReadThatWaitsForAWorkingStateMachineDoesNotExpire(t *testing.T) {
	var tracker Tracker[int]
	c := &core{view: raft.View{Leader: 1, CommitIndex: 5}}
	tracker.Add(time.Second, 1)
	tracker.Submit(0, c, time.Second)
	tracker.Grant(c.requests)
	if late := tracker.Expire(time.Minute, 0, 5); len(late) > 0 {
		t.Fatal("it expires")
	}
	if late := tracker.Expire(time.Hour, 0, 4); len(late) != 1 {
		t.Error("it waits for an entry that is not committed here")
	}
}

func TestReadBehindManyTicketsGetsItsOwnAtTheDeadline(t *testing.T) {
	var tracker Tracker[int]
	c := &core{view: raft.View{Leader: 1, CommitIndex: 5}}
	tracker.Expire(0, 0, 0)
	for read := range MaxTickets + 2 {
		tracker.Add(time.Minute, read)
		tracker.Submit(0, c, time.Second)
	}
	if tracker.Deadline() != ticketSpacing {
		t.Fatalf("the deadline is %v", tracker.Deadline())
	}
	tracker.Submit(ticketSpacing, c, time.Second)
	if len(c.requests) != MaxTickets+1 || tracker.Deadline() != recheckInterval {
		t.Fatalf("%d requests, and the deadline is %v", len(c.requests), tracker.Deadline())
	}
	c.view.Leader = raft.None
	tracker.Add(time.Minute, 0)
	tracker.Submit(ticketSpacing, c, time.Second)
	now := tracker.Deadline()
	tracker.Submit(now, c, time.Second)
	if tracker.Deadline() <= now {
		t.Error("without a leader, the deadline stays in the past")
	}
}
