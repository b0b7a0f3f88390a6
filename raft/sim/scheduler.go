package sim

import (
	"math/rand/v2"
	"time"

	"tabraft/raft"
)

// scheduler.go: the random scheduler, which generates the next events from the seed. A queue holds everything that is
// due, and each item becomes one or more events.

// The kinds of items in the queue. The comments refer to the fields of scheduledItem: a and b are servers, except that
// b is a client in dueClient and dueRetry.
const (
	dueMessage     uint8 = iota // a message from a arrives at b; ref is its number on the link
	dueTimer                    // a's timer fires
	dueReady                    // a processes its Ready
	dueWrite                    // a's disk completes a write; ref is a's incarnation
	dueReport                   // a's write is reported as durable; ref is a's incarnation
	dueClient                   // b acts, if ref is the number of its latest wake-up
	dueRetry                    // b retries, if its request has timed out
	dueStart                    // a starts
	dueFault                    // ref is the kind of fault
	dueHeal                     // a partition heals; ref is its number
	dueClockResume              // a's clock runs again
	dueSendReports              // all servers send their reports
	dueTakeReport               // the report from a arrives at b
)

// timer is the scheduler's state for one server: its next timer event, its pending Ready and its suspension.
type timer struct {
	at        time.Duration // when the server's timer fires next, according to the queue
	ready     bool          // a Ready is queued
	suspended time.Duration // when the server's suspension ends
}

// clientSchedule is the scheduler's state for one client: its wake-up, its timeout and the server that it will ask.
type clientSchedule struct {
	n     uint32        // number of the latest wake-up
	until time.Duration // when the client stops waiting for an answer
	hint  *server       // the server that the client asks next; nil for a random one
}

type scheduler struct {
	w   *world
	rng *rand.Rand
	queue
	links     [MaxServers][MaxServers]linkState
	partition uint32    // number of the current partition
	soon      []*server // servers whose Ready is to be processed now
}

// linkState is the scheduler's state for a link.
type linkState struct {
	cut, slow bool
	last      time.Duration // when the last message arrives
}

func newScheduler(w *world) *scheduler {
	c := &scheduler{w: w, rng: rand.New(rand.NewPCG(w.set.Seed, 2))}
	for i := range c.links {
		for j := range c.links[i] {
			c.links[i][j].slow = c.chance(w.set.SlowLinks)
		}
	}
	return c
}

func (c *scheduler) chance(perMille int) bool { return perMille > 0 && c.rng.IntN(1000) < perMille }

// upTo returns a random duration in [0, d).
func (c *scheduler) upTo(d time.Duration) time.Duration {
	if d <= 0 {
		return 0
	}
	return time.Duration(c.rng.Int64N(int64(d)))
}

func (c *scheduler) after(d time.Duration, what scheduledItem) {
	what.at = int64(c.w.now + d)
	c.push(what)
}

// run generates and executes random events until their number reaches steps.
func (c *scheduler) run(steps int) {
	c.begin()
	for c.w.steps < steps && len(c.heap) > 0 {
		d := c.pop()
		c.w.now = max(c.w.now, time.Duration(d.at))
		c.dispatch(&d)
		for len(c.soon) > 0 {
			s := c.soon[0]
			c.soon = c.soon[:copy(c.soon, c.soon[1:])]
			c.ready(s)
		}
	}
	c.w.scheduler = nil
	c.w.coverage.cut = false
}

func (c *scheduler) begin() {
	set := &c.w.set
	for _, s := range c.w.servers {
		s.timer = timer{at: never}
		if set.Skew > 0 {
			c.setClock(s, 0, c.randomClockRate())
		}
		c.do(Event{Kind: Start, A: uint8(s.id)})
	}
	for _, cl := range c.w.clients {
		c.wakeIn(cl, c.upTo(set.Think))
		c.after(0, scheduledItem{what: dueRetry, b: uint8(cl.name)})
	}
	for kind := range faultCount {
		c.nextFault(kind)
	}
	if set.DamageEvery > 0 {
		c.sendReports()
	}
}

// setClock makes a server's clock jump or change its rate, and reschedules the server's timer accordingly.
func (c *scheduler) setClock(s *server, jump time.Duration, rate int) {
	c.do(Event{Kind: Clock, A: uint8(s.id), N: uint64(jump/time.Microsecond)<<16 | uint64(rate)})
	s.timer.at = never
	if s.up() {
		c.setTimer(s)
	}
}

// do carries out an event now.
func (c *scheduler) do(e Event) {
	e.At = c.w.now
	c.w.apply(&e)
}

// dispatch carries out an item of the queue.
func (c *scheduler) dispatch(d *scheduledItem) {
	s := c.w.server(d.a)
	if d.what <= dueReport {
		to := s
		if d.what == dueMessage {
			to = c.w.server(d.b)
		}
		if until := to.timer.suspended; until > c.w.now {
			c.postpone(*d, until)
			return
		}
	}
	switch d.what {
	case dueMessage:
		c.arrive(s, c.w.server(d.b), *d)
	case dueTimer:
		c.fireTimer(s)
	case dueReady:
		c.ready(s)
	case dueWrite, dueReport:
		c.handleDiskItem(s, *d)
	case dueClient:
		if cl := c.w.clients[d.b-1]; cl.wake.n == d.ref {
			c.runClient(cl)
		}
	case dueRetry:
		cl := c.w.clients[d.b-1]
		if cl.wake.until <= c.w.now {
			cl.wake.hint = nil
			c.runClient(cl)
		}
		c.after(c.upTo(c.w.set.ElectionTimeout), *d)
	case dueStart:
		if !s.up() {
			c.do(Event{Kind: Start, A: d.a})
		}
	case dueFault:
		c.fault(int(d.ref))
		c.nextFault(int(d.ref))
	case dueHeal:
		if d.ref == c.partition {
			c.heal()
		}
	case dueSendReports:
		c.sendReports()
	case dueTakeReport:
		if !c.links[d.a-1][d.b-1].cut && c.w.server(d.b).timer.suspended <= c.w.now {
			c.do(Event{Kind: TakeReport, A: d.a, B: d.b})
		}
	case dueClockResume:
		c.setClock(s, 0, c.randomClockRate())
	}
}

// postpone delays an item until a suspended server resumes. A timer is delayed slightly longer, so that the waiting
// messages are delivered first.
func (c *scheduler) postpone(d scheduledItem, until time.Duration) {
	d.at = int64(until)
	if d.what == dueTimer {
		d.at++
		if s := c.w.server(d.a); s.timer.at <= c.w.now {
			s.timer.at = time.Duration(d.at)
		}
	}
	c.push(d)
}

// afterInput schedules the Ready and the timer that follow from an input to a server.
func (c *scheduler) afterInput(s *server) {
	if !s.timer.ready {
		s.timer.ready = true
		if c.w.set.Pace == 0 {
			c.soon = append(c.soon, s)
		} else {
			c.after(c.upTo(c.w.set.Pace), scheduledItem{what: dueReady, a: uint8(s.id)})
		}
	}
	c.setTimer(s)
}

// ready lets a server process its core's Ready.
func (c *scheduler) ready(s *server) {
	s.timer.ready = false
	if !s.up() {
		return
	}
	c.do(Event{Kind: Ready, A: uint8(s.id)})
	if every := uint64(c.w.set.CompactEntries); every > 0 && s.applied >= s.view.SnapshotIndex+every {
		c.do(Event{Kind: Compact, A: uint8(s.id)})
	}
}

func (c *scheduler) setTimer(s *server) {
	if at := s.clock.when(s.core.NextDeadline()); at < s.timer.at {
		s.timer.at = at
		c.push(scheduledItem{at: int64(max(at, c.w.now)), what: dueTimer, a: uint8(s.id)})
	}
}

// fireTimer handles a server's timer. It may fire early, because deadlines move, or late.
func (c *scheduler) fireTimer(s *server) {
	if s.timer.at > c.w.now {
		return // this timer event is stale, because the deadline has moved
	}
	s.timer.at = never
	if !s.up() {
		return
	}
	if s.core.NextDeadline() <= c.w.localTime(s) {
		if c.chance(50) {
			s.timer.at = c.w.now + c.upTo(c.w.set.HeartbeatInterval) + 1
			c.push(scheduledItem{at: int64(s.timer.at), what: dueTimer, a: uint8(s.id)})
			return
		}
		c.do(Event{Kind: Tick, A: uint8(s.id)})
	}
	if s.up() {
		c.setTimer(s)
	}
}

// scheduleArrival schedules the arrival of a message after a random delay.
func (c *scheduler) scheduleArrival(l *link, n uint32) {
	set, state := &c.w.set, &c.links[l.from.id-1][l.to.id-1]
	d := set.DelayMin + c.upTo(set.DelayMax-set.DelayMin)
	if state.slow {
		d *= 10
	}
	if c.chance(set.Late) {
		d += c.upTo(set.Long)
	} else if set.Ordered {
		d = max(d, state.last-c.w.now)
		state.last = c.w.now + d
	}
	c.after(d, scheduledItem{what: dueMessage, a: uint8(l.from.id), b: uint8(l.to.id), ref: n})
}

// arrive decides at random whether an arriving message is delivered, duplicated or lost.
func (c *scheduler) arrive(from, to *server, d scheduledItem) {
	l := from.outgoing[to.id-1]
	i := l.positionOf(d.ref)
	if i < 0 {
		return
	}
	how := Deliver
	switch {
	case !to.up() || c.links[from.id-1][to.id-1].cut || c.chance(c.w.set.Drop):
		how = Drop
	case c.chance(c.w.set.Repeat):
		how = Repeat
		c.after(c.upTo(4*c.w.set.DelayMax), d)
	}
	e := Event{At: c.w.now, Kind: how, A: uint8(from.id), B: uint8(to.id)}
	if c.w.record != nil || c.w.trace != nil {
		m := &l.messages[i].Message
		e.M, e.N = uint8(m.Type), fingerprint(m)
	}
	c.w.begin(&e)
	c.w.deliverOrDrop(l, i, how)
}

// scheduleWrite schedules the completion of a save after a random delay.
func (c *scheduler) scheduleWrite(s *server) {
	set := &c.w.set
	d := scheduledItem{what: dueWrite, a: uint8(s.id), ref: uint32(s.incarnation)}
	c.after(set.WriteMin+c.upTo(set.WriteMax-set.WriteMin), d)
	if c.w.bug == reportEarly {
		d.what = dueReport
		c.after(0, d)
	}
}

func (c *scheduler) handleDiskItem(s *server, d scheduledItem) {
	if !s.up() || d.ref != uint32(s.incarnation) {
		return
	}
	if d.what == dueWrite {
		c.do(Event{Kind: Write, A: d.a})
		report := d
		report.what = dueReport
		c.after(c.upTo(c.w.set.WriteMax), report)
		return
	}
	if n := len(s.disk.unreported); n > 0 {
		c.do(Event{Kind: Report, A: d.a, N: uint64(c.rng.IntN(n))})
	}
}

// runClient makes a client begin or retry an operation.
func (c *scheduler) runClient(cl *client) {
	code := uint64(c.rng.IntN(int(opKinds) - 1))
	if c.chance(c.readChance(cl)) {
		code = uint64(opRead)
	}
	s := c.pickServer(cl, code == uint64(opRead))
	code += 8 * uint64(c.rng.IntN(c.w.set.Keys))
	cl.wake.n++
	cl.wake.until = c.w.now + c.clientTimeout()
	if !s.up() {
		c.scheduleRetry(cl, s)
		return
	}
	c.do(Event{Kind: Client, A: uint8(s.id), B: uint8(cl.name), N: code})
}

// isReader reports whether a client mostly reads, and often. Such a client is rarely blocked on a command when a leader
// is partitioned, so it can observe stale reads.
func (c *scheduler) isReader(cl *client) bool { return c.w.set.Reads > 0 && cl.name%3 == 0 }

// readChance returns the chance that a client's next operation is a read.
func (c *scheduler) readChance(cl *client) int {
	if c.isReader(cl) {
		return 900
	}
	return c.w.set.Reads
}

// pickServer chooses the server that a client sends its request to, which is usually the one that it believes to be the
// leader. A read may also go to any server, or to any server that believes itself to be the leader.
func (c *scheduler) pickServer(cl *client, read bool) *server {
	all := c.w.servers
	switch {
	case read && c.chance(400):
		n := c.rng.IntN(len(all))
		for i := range all {
			if s := all[(n+i)%len(all)]; s.up() && s.view.Role == raft.Leader {
				return s
			}
		}
	case read && c.chance(400):
		return all[c.rng.IntN(len(all))]
	}
	if cl.wake.hint == nil || c.chance(100) {
		cl.wake.hint = all[c.rng.IntN(len(all))]
	}
	return cl.wake.hint
}

// clientTimeout is how long a client waits for a reply.
func (c *scheduler) clientTimeout() time.Duration {
	return c.w.set.ElectionTimeout/4 + 3*c.w.set.BroadcastTime + c.upTo(c.w.set.ElectionTimeout)
}

func (c *scheduler) wakeIn(cl *client, d time.Duration) {
	cl.wake.n++
	cl.wake.until = never
	c.after(d, scheduledItem{what: dueClient, b: uint8(cl.name), ref: cl.wake.n})
}

// scheduleRetry schedules a client's retry after a server rejected its request or was down. The client then usually
// asks the server that s believes to be the leader.
func (c *scheduler) scheduleRetry(cl *client, s *server) {
	cl.wake.hint = nil
	if s.up() && s.view.Leader != raft.None && s.view.Leader != s.id && c.chance(800) {
		cl.wake.hint = c.w.servers[s.view.Leader-1]
	}
	c.wakeIn(cl, c.w.set.HeartbeatInterval/2+c.upTo(2*c.w.set.HeartbeatInterval))
}

// scheduleNextOp schedules a client's next operation after a random think time.
func (c *scheduler) scheduleNextOp(cl *client) {
	think := c.w.set.Think
	if c.isReader(cl) {
		think = min(think, c.w.set.HeartbeatInterval/2)
	}
	c.wakeIn(cl, c.upTo(think))
}
