package node

import (
	"math/rand/v2"
	"sync"
	"time"

	"tabraft/raft"
)

// Way is a direction of the link to another server.
type Way uint8

const (
	BothWays Way = iota
	WayOut       // frames to the other server
	WayIn        // frames from the other server
)

// Fault describes how the link to one server is disturbed: its frames are blocked, dropped at random or delayed.
type Fault struct {
	// Block drops every frame.
	Block bool
	// Drop is the fraction of frames that are lost, from 0 to 1.
	Drop float64
	// Delay is added to the time that every frame takes.
	Delay time.Duration
	// Way is the direction that has the fault.
	Way Way
}

// none reports whether there is no fault.
func (f Fault) none() bool { return !f.Block && f.Drop == 0 && f.Delay == 0 }

// Limits of delayed frames, for each server and direction. Further frames are lost.
const (
	maxDelayed = 4096
	// MaxDelay is the longest delay of a Fault.
	MaxDelay = time.Minute
)

// Faults injects faults into the links to other servers, for tests and lessons. A link can be blocked, slow or lossy,
// in one direction or both. Its connection stays open, as in a network partition.
type Faults struct {
	clock Clock

	mu       sync.Mutex
	rand     *rand.Rand
	isolated bool
	faults   map[raft.ID]Fault
	late     map[Way]map[raft.ID]*delayed
}

// NewFaults returns Faults that disturb no link. The caller must not use rand afterwards.
func NewFaults(clock Clock, rand *rand.Rand) *Faults {
	return &Faults{clock: clock, rand: rand, faults: map[raft.ID]Fault{},
		late: map[Way]map[raft.ID]*delayed{WayOut: {}, WayIn: {}}}
}

// Set replaces the fault of the link to one server. The zero Fault removes it.
func (l *Faults) Set(id raft.ID, f Fault) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f.Drop, f.Delay = min(max(f.Drop, 0), 1), min(max(f.Delay, 0), MaxDelay)
	if f.none() {
		delete(l.faults, id)
	} else {
		l.faults[id] = f
	}
}

// Get returns the fault of the link to one server.
func (l *Faults) Get(id raft.ID) Fault {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.faults[id]
}

// Delay returns how much longer the faults make a round trip to a server.
func (l *Faults) Delay(id raft.ID) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.faultOf(id, WayOut).Delay + l.faultOf(id, WayIn).Delay
}

// None reports whether there is no fault.
func (l *Faults) None() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.isolated && len(l.faults) == 0
}

// Isolate blocks or unblocks all links. The faults set for individual links remain in effect.
func (l *Faults) Isolate(cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isolated = cut
}

// Isolated reports whether all links are blocked.
func (l *Faults) Isolated() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isolated
}

// Blocked reports whether all frames to or from a server are lost. One direction is enough, because then neither server
// can rely on the other.
func (l *Faults) Blocked(id raft.ID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.isolated || l.faults[id].Block
}

// faultOf returns the fault of the link to a server in one direction. The caller holds mu.
func (l *Faults) faultOf(id raft.ID, way Way) Fault {
	if l.isolated {
		return Fault{Block: true}
	}
	f := l.faults[id]
	if f.Way != BothWays && f.Way != way {
		return Fault{}
	}
	return f
}

// Pass applies the link's fault to a frame to (WayOut) or from (WayIn) a server. It calls the delivery callback at
// once, after a delay, or never if the frame is lost. Delayed frames stay in order. extra is added to the fault's
// delay.
func (l *Faults) Pass(way Way, id raft.ID, extra time.Duration, then func()) {
	l.mu.Lock()
	f, q := l.faultOf(id, way), l.late[way][id]
	lost := f.Block || f.Drop > 0 && l.rand.Float64() < f.Drop || q != nil && len(q.waiting) >= maxDelayed
	now := !lost && !l.delay(way, id, f.Delay+extra, then)
	l.mu.Unlock()
	if now {
		then()
	}
}

// After calls f when all earlier frames from a server are delivered or lost. f must not block.
func (l *Faults) After(from raft.ID, f func()) {
	l.mu.Lock()
	late := l.delay(WayIn, from, 0, f)
	l.mu.Unlock()
	if !late {
		f()
	}
}

// delay schedules the delivery callback of a frame, and returns true. It returns false if the caller can deliver the
// frame at once, because there is no delay and no earlier frame is queued.
func (l *Faults) delay(way Way, id raft.ID, d time.Duration, then func()) bool {
	q := l.late[way][id]
	if d == 0 && (q == nil || len(q.waiting) == 0) {
		return false
	}
	if q == nil {
		q = &delayed{}
		q.timer = l.clock.Timer(func() { l.flush(q) })
		l.late[way][id] = q
	}
	// A link keeps its order, even when its delay shrinks.
	at := l.clock.Now() + d
	if n := len(q.waiting); n > 0 {
		at = max(at, q.waiting[n-1].at)
	} else {
		q.timer.Reset(at)
	}
	q.waiting = append(q.waiting, arrival{at, then})
	return true
}

// delayed is the queue of delayed frames to or from one server.
type delayed struct {
	timer   Timer
	waiting []arrival
}

// arrival is a delayed frame with the time of its delivery.
type arrival struct {
	at time.Duration
	on func()
}

func (l *Faults) flush(q *delayed) {
	l.mu.Lock()
	now, n := l.clock.Now(), 0
	for n < len(q.waiting) && q.waiting[n].at <= now {
		n++
	}
	due := q.waiting[:n]
	q.waiting = q.waiting[n:]
	if len(q.waiting) > 0 {
		q.timer.Reset(q.waiting[0].at)
	}
	l.mu.Unlock()
	for _, d := range due {
		d.on()
	}
}
