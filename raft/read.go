package raft

import (
	"slices"
	"time"
)

// read.go: linearizable reads by ReadIndex (section 8 of the paper; dissertation, 6.4). A read is linearizable if it
// sees everything that was committed before the request. So the leader must know what is committed, and that it is
// still the leader. It knows what is committed once it has committed an entry of its own term. It knows that it still
// leads once a quorum has answered a round of heartbeats. One round serves all reads that were waiting when the round
// began, both the leader's own and the followers'.
//
// A read must not use a round that began before it, because another server may have been elected since. It need not
// wait for that round's end either: rounds overlap on a slow network, so that a read takes one round trip. An answer to
// a round also counts for all earlier ones, because it was sent after each of them began.
//
// On a fast network a read costs mostly CPU time, so a narrow round asks only a quorum. If one of its followers is
// silent, a round for all follows. The clock only decides who is asked, and never what counts as an answer.
//
// With Config.LeaseReads, the leader often needs no round. Servers that heard from a leader ignore candidates for an
// ElectionTimeout. So if a quorum followed the leader at some time, no other server leads for that long. Only lease
// reads depend on clocks; the rest of Raft's safety does not. The rates of the clocks must differ by less than 10%,
// and the clocks must keep running while a machine sleeps.

// maxReads is how many requests may wait for a round before this server's own calls of ReadIndex fail. It also limits
// the answers that wait for Ready, and no round begins while that many wait for open rounds. maxReadsOf limits the
// waiting requests of each other server, and further ones are dropped. A correct server sends only a few per round.
const (
	maxReads   = 4096
	maxReadsOf = 64
)

// A round may begin when the last one has been open for minRoundSpacing, or for the broadcast time divided by
// roundsPerTrip if that is more. On a fast network a round ends sooner, so all reads of that time share the next one.
const (
	minRoundSpacing = 4 * time.Millisecond
	roundsPerTrip   = 16
)

// fastNetwork is the broadcast time below which rounds may be narrow.
const fastNetwork = minRoundSpacing / 2

// reads is a leader's state for ReadIndex: the latest round of heartbeats, the waiting requests and the lease.
type reads struct {
	round   uint64 // number of the latest round; restarts at 1 for each new leader
	open    bool   // no quorum has answered the round yet
	narrow  bool   // the round has asked only a quorum
	began   time.Duration
	asked   []readRequest // reads that wait for an open round, oldest first
	waiting []readRequest // reads for the next round
	// leaseUntil is the earliest time at which another server may lead.
	leaseUntil time.Duration
	// handedOver is set once this leader has asked another server to campaign. The lease is then invalid, because that
	// server's vote requests override stickiness.
	handedOver bool
}

// readRequest is a ReadIndex request from the leader's own driver or from a follower.
type readRequest struct {
	from   ID
	ticket uint64
	// In reads.asked, round is the round that answers the request, and index was commitIndex when that round began.
	round, index uint64
}

// ReadIndex asks which index the state machine must have applied to serve reads that clients
// requested before this call. Ready returns the answer with the same ticket. The answer may never
// come, if a message is lost or the leader changes: then ask again. ReadIndex returns ErrNotLeader
// while no leader is known.
func (c *Core) ReadIndex(now time.Duration) (ticket uint64, err error) {
	c.setNow(now)
	if c.leader == None {
		return 0, ErrNotLeader
	}
	if c.role == Leader && len(c.reads.waiting) >= maxReads {
		return 0, ErrOverloaded
	}
	if c.lastTicket == 0 {
		// Tickets start at a random number, so that an answer from before a restart matches no new request.
		c.lastTicket = c.cfg.Rand.Uint64() >> 1
	}
	c.lastTicket++
	if c.role == Leader {
		c.reads.waiting = append(c.reads.waiting, readRequest{from: c.cfg.ID, ticket: c.lastTicket})
	} else {
		c.send(Message{Type: ReadIndex, To: c.leader, Term: c.currentTerm, Hint: c.lastTicket})
	}
	return c.lastTicket, nil
}

func (c *Core) handleReadIndex(m *Message) {
	if c.role == Leader && c.peer(m.From) != nil && c.reads.waitingOf(m.From) < maxReadsOf {
		c.reads.waiting = append(c.reads.waiting, readRequest{from: m.From, ticket: m.Hint})
	}
}

func (r *reads) waitingOf(id ID) (n int) {
	for _, q := range r.waiting {
		if q.from == id {
			n++
		}
	}
	return n
}

func (c *Core) handleReadIndexReply(m *Message) {
	if c.leader == m.From && len(c.answered) < maxReads {
		c.answered = append(c.answered, Read{m.Hint, m.LogIndex})
	}
}

// hasServableReads reports whether reads wait for a round that could answer them. A leader that has committed no entry
// of its term does not know yet what is committed.
func (c *Core) hasServableReads() bool {
	return len(c.reads.waiting) > 0 && c.commitIndex >= c.termStart
}

// needsRound reports whether reads wait for a new round, or may need one because theirs is narrow.
func (c *Core) needsRound() bool {
	return c.hasServableReads() || c.reads.open && c.reads.narrow
}

// overlapDeadline returns when the next round begins although the last one is still open, or never. Rounds do not
// overlap with leases, because only the end of the latest round renews the lease.
func (c *Core) overlapDeadline() time.Duration {
	r := &c.reads
	if !r.open || !c.needsRound() || c.cfg.LeaseReads || len(r.asked) >= maxReads {
		return never
	}
	return r.began + max(minRoundSpacing, c.broadcastTime/roundsPerTrip)
}

// serveReads starts a round for the waiting reads, unless the last round is open and recent.
func (c *Core) serveReads() {
	r := &c.reads
	if !c.needsRound() || r.open && c.now < c.overlapDeadline() {
		return
	}
	if c.cfg.LeaseReads && !r.handedOver && c.now < r.leaseUntil {
		r.ask(c.commitIndex)
		c.answerReads(r.round)
		return
	}
	r.narrow = c.mayNarrow()
	c.beginRound()
	if r.narrow {
		c.askQuorum()
	} else {
		c.askVoters()
	}
	c.countRound()
}

// mayNarrow reports whether the next round may be narrow. The first one after a heartbeat is not, so that the leader
// finds out which followers are quick now.
func (c *Core) mayNarrow() bool {
	r := &c.reads
	isFast := c.broadcastTime > 0 && c.broadcastTime < fastNetwork
	return isFast && !r.open && r.began >= c.heartbeatAt && !c.cfg.LeaseReads
}

func (c *Core) askVoters() {
	for _, p := range c.peers {
		if c.Configuration().IsVoter(p.id) {
			c.sendHeartbeat(p)
		}
	}
}

// askQuorum asks the voters that have answered the previous round, until they are a quorum.
func (c *Core) askQuorum() {
	conf := c.Configuration()
	asked := append(make([]ID, 0, 8), c.cfg.ID)
	isAsked := func(id ID) bool { return slices.Contains(asked, id) }
	for _, p := range c.peers {
		if conf.IsVoter(p.id) && p.round == c.reads.round-1 && !conf.HasQuorum(isAsked) {
			c.sendHeartbeat(p)
			asked = append(asked, p.id)
		}
	}
}

func (c *Core) beginRound() {
	r := &c.reads
	r.round++
	r.open, r.began = true, c.now
	if c.commitIndex >= c.termStart {
		r.ask(c.commitIndex)
	}
}

// ask assigns the waiting reads to the latest round.
func (r *reads) ask(commitIndex uint64) {
	for _, q := range r.waiting {
		q.round, q.index = r.round, commitIndex
		r.asked = append(r.asked, q)
	}
	r.waiting = r.waiting[:0]
}

// countRound ends the rounds that a quorum has answered.
func (c *Core) countRound() {
	r := &c.reads
	if !r.open {
		return
	}
	answered := c.Configuration().quorumIndex(func(id ID) uint64 {
		if id == c.cfg.ID {
			return r.round
		}
		if p := c.peer(id); p != nil {
			return p.round
		}
		return 0
	})
	if answered == r.round {
		r.open = false
		// The lease is 10% shorter than the timeout, to allow for clock drift.
		r.leaseUntil = r.began + c.cfg.ElectionTimeout*9/10
	}
	c.answerReads(answered)
}

// answerReads answers the reads of all rounds up to the given one.
func (c *Core) answerReads(round uint64) {
	r, count := &c.reads, 0
	for _, q := range r.asked {
		if q.round > round {
			break
		}
		count++
		if q.from == c.cfg.ID {
			c.answered = append(c.answered, Read{q.ticket, q.index})
		} else {
			c.send(Message{Type: ReadIndexReply, To: q.from, Term: c.currentTerm, LogIndex: q.index, Hint: q.ticket})
		}
	}
	r.asked = append(r.asked[:0], r.asked[count:]...)
}

// heard records a follower's reply, and the round that it answers.
func (c *Core) heard(p *progress, m *Message) {
	p.lastHeard = c.now
	if m.Round > p.round {
		p.round = m.Round
		c.countRound()
	}
}
