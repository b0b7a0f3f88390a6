package raft

import "time"

// read.go: linearizable reads by ReadIndex (section 8 of the paper; dissertation, 6.4). A read is linearizable if it
// sees everything that was committed before the request. So the leader must know what is committed, and that it is
// still the leader. It knows what is committed once it has committed an entry of its own term. It knows that it still
// leads once a quorum has answered a round of heartbeats. One round serves all reads that were waiting when the round
// began, both the leader's own and the followers'.
//
// With Config.LeaseReads, the leader often needs no round. Servers that heard from a leader ignore candidates for an
// ElectionTimeout. So if a quorum followed the leader at some time, no other server leads for that long. Only lease
// reads depend on clocks; the rest of Raft's safety does not. The rates of the clocks must differ by less than 10%,
// and the clocks must keep running while a machine sleeps.

// maxReads is how many requests may wait for a round before this server's own calls of ReadIndex fail. It also limits
// the answers that wait for Ready. maxReadsOf limits the waiting requests of each other server, and further ones are
// dropped. A correct server has only a few in flight.
const (
	maxReads   = 4096
	maxReadsOf = 64
)

// reads is a leader's state for ReadIndex: the current round of heartbeats, the waiting requests and the lease.
type reads struct {
	round   uint64 // number of the latest round; restarts at 1 for each new leader
	open    bool   // no quorum has answered the round yet
	began   time.Duration
	index   uint64        // commitIndex when the round began
	asked   []readRequest // reads that this round answers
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
		c.reads.waiting = append(c.reads.waiting, readRequest{c.cfg.ID, c.lastTicket})
	} else {
		c.send(Message{Type: ReadIndex, To: c.leader, Term: c.currentTerm, Hint: c.lastTicket})
	}
	return c.lastTicket, nil
}

func (c *Core) handleReadIndex(m Message) {
	if c.role == Leader && c.peer(m.From) != nil && c.reads.waitingOf(m.From) < maxReadsOf {
		c.reads.waiting = append(c.reads.waiting, readRequest{m.From, m.Hint})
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

func (c *Core) handleReadIndexReply(m Message) {
	if c.leader == m.From && len(c.answered) < maxReads {
		c.answered = append(c.answered, Read{m.Hint, m.LogIndex})
	}
}

// serveReads starts a round for the waiting reads, unless a round is open. A leader that has
// committed no entry of its term does not know yet what is committed.
func (c *Core) serveReads() {
	r := &c.reads
	if len(r.waiting) == 0 || r.open || c.commitIndex < c.termStart {
		return
	}
	if c.cfg.LeaseReads && !r.handedOver && c.now < r.leaseUntil {
		r.index = c.commitIndex
		r.asked, r.waiting = r.waiting, r.asked[:0]
		c.answerReads()
		return
	}
	c.beginRound()
	for _, p := range c.peers {
		if c.Configuration().IsVoter(p.id) {
			c.sendHeartbeat(p)
		}
	}
	c.countRound()
}

func (c *Core) beginRound() {
	r := &c.reads
	r.round++
	r.open, r.began, r.index = true, c.now, c.commitIndex
	if c.commitIndex >= c.termStart {
		r.asked, r.waiting = r.waiting, r.asked[:0]
	}
}

// countRound ends the round if a quorum has answered it.
func (c *Core) countRound() {
	r := &c.reads
	if !r.open || !c.Configuration().HasQuorum(func(id ID) bool {
		if id == c.cfg.ID {
			return true
		}
		p := c.peer(id)
		return p != nil && p.round == r.round
	}) {
		return
	}
	r.open = false
	// The lease is 10% shorter than the timeout, to allow for clock drift.
	r.leaseUntil = r.began + c.cfg.ElectionTimeout*9/10
	c.answerReads()
}

func (c *Core) answerReads() {
	r := &c.reads
	for _, q := range r.asked {
		if q.from == c.cfg.ID {
			c.answered = append(c.answered, Read{q.ticket, r.index})
		} else {
			c.send(Message{Type: ReadIndexReply, To: q.from, Term: c.currentTerm, LogIndex: r.index, Hint: q.ticket})
		}
	}
	r.asked = r.asked[:0]
}

// heard records a follower's reply, and the round that it answers.
func (c *Core) heard(p *progress, m Message) {
	p.lastHeard = c.now
	if m.Round > p.round {
		p.round = m.Round
		c.countRound()
	}
}
