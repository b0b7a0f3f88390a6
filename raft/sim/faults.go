package sim

import (
	"time"

	"tabraft/raft"
)

// faults.go: the faults that the random scheduler injects into servers, links and clocks, and its membership changes.

// The kinds of faults, and of requests that only an operator makes.
const (
	faultPartition = iota
	faultCrash
	faultDisk
	faultSuspend
	faultJump
	faultPeerDown
	faultReconfigure
	faultTransfer
	faultCompact
	faultDamage
	faultCount
)

// faultInterval returns the mean time between two faults of a kind, or 0 if that kind is disabled.
func (c *scheduler) faultInterval(kind int) time.Duration {
	set := &c.w.set
	return [faultCount]time.Duration{set.PartitionEvery, set.CrashEvery, set.FailEvery, set.SuspendEvery, set.JumpEvery,
		set.PeerDowns, set.ReconfigureEvery, set.TransferEvery, set.CompactEvery, set.DamageEvery}[kind]
}

func (c *scheduler) nextFault(kind int) {
	if d := c.faultInterval(kind); d > 0 {
		c.after(c.upTo(2*d), scheduledItem{what: dueFault, ref: uint32(kind)})
	}
}

func (c *scheduler) fault(kind int) {
	// Half of all faults hit the leader.
	s := c.leader()
	if s == nil || c.chance(500) {
		s = c.w.servers[c.rng.IntN(len(c.w.servers))]
	}
	other := c.w.servers[c.rng.IntN(len(c.w.servers))]
	a := uint8(s.id)
	switch kind {
	case faultPartition:
		c.cutLinks(s)
	case faultCrash:
		if c.chance(100) { // all servers crash at once
			for _, s := range c.w.servers {
				c.crash(s, Crash)
			}
			return
		}
		if c.chance(500) {
			s = c.serverWithPendingSave(s)
		}
		c.crash(s, Crash)
	case faultDisk:
		if s := c.serverWithPendingSave(s); len(s.disk.writing) > 0 {
			c.crash(s, DiskError)
		}
	case faultSuspend:
		c.suspend(s)
	case faultJump:
		c.w.stats[ClockJumps]++
		c.setClock(s, c.upTo(3*c.w.set.ElectionTimeout), c.randomClockRate())
	case faultPeerDown:
		if s.up() && s != other {
			c.do(Event{Kind: PeerDown, A: uint8(other.id), B: a})
		}
	case faultReconfigure:
		c.reconfigure()
	case faultTransfer:
		if l := c.leader(); l != nil && c.chance(850) {
			c.do(Event{Kind: Transfer, A: uint8(l.id), B: uint8(other.id)})
		} else if l != nil {
			c.do(Event{Kind: HandOver, A: uint8(l.id)})
		}
	case faultDamage:
		c.damage(s)
	case faultCompact:
		if s.up() {
			c.do(Event{Kind: Compact, A: a, N: uint64(c.rng.IntN(10))})
		}
	}
}

// serverWithPendingSave returns a server with unfinished saves, or the given server if there is none.
func (c *scheduler) serverWithPendingSave(s *server) *server {
	n := int(s.id)
	for i := range c.w.servers {
		if other := c.w.servers[(n+i)%len(c.w.servers)]; len(other.disk.writing) > 0 {
			return other
		}
	}
	return s
}

// leader returns the running leader of the latest term, or nil.
func (c *scheduler) leader() *server {
	var leader *server
	for _, s := range c.w.servers {
		if s.up() && s.view.Role == raft.Leader && (leader == nil || leader.view.Term < s.view.Term) {
			leader = s
		}
	}
	return leader
}

func (c *scheduler) crash(s *server, how Kind) {
	if !s.up() {
		return
	}
	c.do(Event{Kind: how, A: uint8(s.id), N: uint64(c.rng.IntN(len(s.disk.writing) + 1))})
	s.timer = timer{at: never, ready: s.timer.ready}
	c.after(c.upTo(c.w.set.DownMax)+1, scheduledItem{what: dueStart, a: uint8(s.id)})
}

// suspend stops a server's driver for some time. Its clock keeps running or, more rarely, stops.
func (c *scheduler) suspend(s *server) {
	if !s.up() || s.timer.suspended > c.w.now {
		return
	}
	c.w.stats[Suspensions]++
	d := c.upTo(c.w.set.SuspendMax)
	s.timer.suspended = c.w.now + d
	if (!c.w.set.LeaseReads || c.w.bug == badClocks) && c.chance(300) {
		c.w.stats[FrozenClocks]++
		c.setClock(s, 0, 0)
		c.after(d, scheduledItem{what: dueClockResume, a: uint8(s.id)})
	}
}

// randomClockRate returns a random clock rate, in thousandths of the true rate.
func (c *scheduler) randomClockRate() int {
	skew := c.w.set.Skew
	return 1000 - skew + c.rng.IntN(2*skew+1)
}

// A partition lasts at most Settings.PartitionEvery plus partitionTimeouts election timeouts.
const partitionTimeouts = 4

// cutLinks makes a partition. It cuts off one server, separates two groups in one or both
// directions, or cuts random links.
func (c *scheduler) cutLinks(victim *server) {
	c.heal()
	c.w.stats[Partitions]++
	how, side := c.rng.IntN(6), c.rng.IntN(1<<len(c.w.servers))
	if how == 4 {
		c.w.stats[OneWay]++
	}
	for i := range c.w.servers {
		for j := range c.w.servers {
			l := &c.links[i][j]
			switch how {
			case 0, 1: // one server
				l.cut = (i == int(victim.id)-1) != (j == int(victim.id)-1)
			case 2, 3: // two groups
				l.cut = side>>i&1 != side>>j&1
			case 4: // two groups, one way
				l.cut = side>>i&1 < side>>j&1
			case 5: // random links
				l.cut = c.chance(300)
			}
		}
	}
	c.w.coverage.cut = true
	c.after(c.upTo(c.w.set.PartitionEvery+partitionTimeouts*c.w.set.ElectionTimeout),
		scheduledItem{what: dueHeal, ref: c.partition})
}

// heal ends the partition.
func (c *scheduler) heal() {
	c.partition++
	c.w.coverage.cut = false
	for i := range c.links {
		for j := range c.links[i] {
			c.links[i][j].cut = false
		}
	}
}

// reconfigure asks the leader for a random set of members.
func (c *scheduler) reconfigure() {
	leader := c.leader()
	if leader == nil {
		return
	}
	var voters, learners uint64
	for i := range c.w.servers {
		switch c.rng.IntN(5) {
		case 0, 1:
			voters |= 1 << i
		case 2:
			learners |= 1 << i
		}
	}
	if c.chance(100) { // replace all voters
		voters = 0
		for i, s := range c.w.servers {
			if !leader.conf.IsVoter(s.id) {
				voters |= 1 << i
			}
		}
	}
	if voters != 0 {
		c.do(Event{Kind: Reconfigure, A: uint8(leader.id), N: voters | learners&^voters<<8})
	}
}
