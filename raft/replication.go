package raft

import "time"

// replication.go: log replication (section 5.3) and commitment (5.4.2).

// replicate queues missing entries or chunks of a snapshot for every follower, within the limits.
func (c *Core) replicate() {
	news := false
	for _, p := range c.peers {
		switch {
		case c.awaitsSnapshot(p):
			continue
		case p.snapshot != nil:
			c.sendSnapshot(p)
			continue
		case p.next <= c.baseFor(p):
			c.beginSnapshot(p)
			c.sendSnapshot(p)
			continue
		}
		for p.next <= c.log.lastIndex() && c.maySend(p) {
			c.sendAppend(p)
		}
		news = news || p.sentCommit < c.commitIndex && !p.probing
	}
	// The next entries carry the new commitIndex to the followers. If no entries follow soon, a heartbeat carries it. A
	// separate message for each commit would double the traffic of a busy leader.
	if news {
		c.heartbeatDeadline = min(c.heartbeatDeadline, c.now+c.cfg.HeartbeatInterval/5)
	} else {
		c.heartbeatDeadline = max(c.heartbeatDeadline, c.heartbeatAt+c.cfg.HeartbeatInterval)
	}
	if soon := c.now + c.cfg.HeartbeatInterval; c.heartbeatDeadline > soon && !c.idle() {
		c.heartbeatDeadline = soon // the next heartbeat must come soon, because it retransmits lost messages
	}
	if c.quiet.interval > 0 && c.idle() { // all have answered, so there is no heartbeat to repeat
		c.heartbeatDeadline = max(c.heartbeatDeadline, c.quiet.next)
	}
}

func (c *Core) maySend(p *progress) bool {
	if p.probing {
		return !p.waiting
	}
	return !p.window.full(c.inflightMessages(p), c.cfg.MaxInflightBytes)
}

// inflightMessages returns how many AppendEntries may be in flight to a follower, which grows with its round-trip time.
func (c *Core) inflightMessages(p *progress) int {
	return c.cfg.MaxInflightMessages * int(1+p.roundTrip/c.cfg.HeartbeatInterval)
}

// sendAppend sends entries from p.next on, as many as one message may hold.
func (c *Core) sendAppend(p *progress) {
	last, bytes := p.next-1, 0
	for last < c.log.lastIndex() {
		n := c.log.at(last + 1).size()
		if last >= p.next && bytes+n > c.cfg.MaxAppendBytes {
			break
		}
		bytes += n
		last++
	}
	c.sendEntries(p, c.log.slice(p.next, last))
	c.noteSent(p, bytes)
	if p.probing {
		p.waiting = true
		return
	}
	p.window.add(c.now, last, bytes)
	p.next = last + 1
}

// sendHeartbeat sends an AppendEntries without entries. The follower runs the usual consistency check on the entry
// before p.next, so a heartbeat reveals a lost message.
func (c *Core) sendHeartbeat(p *progress) {
	switch {
	case c.awaitsSnapshot(p):
		c.sendEvicted(p)
	case p.snapshot != nil && c.shouldSwitchSnapshot(p):
		c.beginSnapshot(p)
	case p.snapshot != nil:
		p.resent = p.resent && c.mayBeInFlight(p)
		c.sendChunk(p, 0)
	case p.next <= c.baseFor(p):
		c.beginSnapshot(p)
	default:
		c.sendEntries(p, nil)
	}
}

// shouldSwitchSnapshot reports whether to abandon the snapshot that is being sent to a follower for a newer one. It is
// abandoned if none of its chunks has arrived, or if the entries after it are compacted.
func (c *Core) shouldSwitchSnapshot(p *progress) bool {
	return p.snapshot != c.snapshot && (p.received == 0 || p.snapshot.Index < c.log.base)
}

func (c *Core) sendEntries(p *progress, es []Entry) {
	prev := p.next - 1
	c.send(Message{Type: AppendEntries, To: p.id, Term: c.currentTerm, Round: c.reads.round,
		LogIndex: prev, LogTerm: c.log.term(prev), Commit: c.commitIndex, Entries: es})
	p.sentCommit = c.commitIndex
}

// heartbeat runs on a leader every HeartbeatInterval. It keeps followers from campaigning, repeats
// unanswered probes, and checks that a quorum still answers. An idle leader sends heartbeats only
// every IdleInterval.
func (c *Core) heartbeat() {
	c.heartbeatDeadline = c.now + c.cfg.HeartbeatInterval
	if !c.cfg.DisableCheckQuorum && !c.quorumActive() {
		c.becomeFollower(c.currentTerm, None)
		return
	}
	if next := c.nextIdleHeartbeat(); c.now < next && c.idle() {
		c.heartbeatDeadline = next
		return
	}
	c.heartbeatAt = c.now
	if c.cfg.LeaseReads && !c.reads.open {
		c.beginRound()
	}
	toAll := c.quiet.interval > 0 && c.now >= c.quiet.next
	if toAll {
		c.quiet.next = c.now + c.quiet.interval
	}
	for _, p := range c.peers {
		if !toAll && c.skipsHeartbeat(p) {
			continue
		}
		p.heartbeatAt = c.now
		nextIsInLog := p.next > c.baseFor(p) && p.next <= c.log.lastIndex()
		if p.probesLog() && nextIsInLog && !c.mayBeInFlight(p) {
			c.sendAppend(p)
		} else {
			c.sendHeartbeat(p)
		}
	}
	c.countRound()
}

// slowLinkByteTime is the transmission time of one byte on a link of 1 Mbit/s.
const slowLinkByteTime = 8 * time.Microsecond

// retransmitDelay is the minimum delay of a packet that the network lost twice and had to retransmit.
const retransmitDelay = time.Second

// noteSent updates the estimated arrival time after bytes of entries or of a snapshot were sent to a follower. Bytes
// beyond the initial window add nothing, because they are sent only over a link that has proved to be fast.
func (c *Core) noteSent(p *progress, bytes int) {
	if !c.disconnected[p.id] {
		p.arriving = max(p.arriving, c.now) + time.Duration(bytes)*slowLinkByteTime
		p.arriving = min(p.arriving, c.now+initialWindow*slowLinkByteTime)
	}
}

// noteArrived updates the estimated arrival time when only the given number of bytes is still in flight.
func (c *Core) noteArrived(p *progress, bytes int) {
	p.arriving = min(p.arriving, c.now+time.Duration(bytes)*slowLinkByteTime)
}

// mayBeInFlight reports whether the entries that a follower lacks may still be in flight. On a slow network, heartbeats
// can overtake entries.
func (c *Core) mayBeInFlight(p *progress) bool {
	trip := p.roundTrip
	if trip == 0 {
		trip = c.broadcastTime
	}
	return trip >= c.cfg.HeartbeatInterval && c.now < p.arriving+4*trip+retransmitDelay
}

// idle reports whether this leader has nothing to do: no read or entry is pending, all followers were sent the commit
// index, and all voters are up to date. An unanswered heartbeat ends the idle state, and is therefore repeated after a
// HeartbeatInterval. Followers that have long been silent do not count.
func (c *Core) idle() bool {
	if c.reads.open || c.commitIndex < c.log.lastIndex() {
		return false
	}
	for _, p := range c.peers {
		waits := p.sentCommit < c.commitIndex || !c.upToDate(p) && c.Configuration().IsVoter(p.id)
		if waits && !c.silent(p) {
			return false
		}
	}
	return true
}

// upToDate reports whether a follower has the whole log, and has answered its last heartbeat.
func (c *Core) upToDate(p *progress) bool {
	return p.match == c.log.lastIndex() && p.lastHeard > p.heartbeatAt
}

// With an IdleInterval, the heartbeat interval for learners is learnerIntervalFactor times the interval for voters,
// because no election depends on learners and a room may have many. A learner and its leader also time out that much
// later.
const learnerIntervalFactor = 4

// skipsHeartbeat reports whether a follower is a learner whose heartbeat is not due yet. Each learner has its own
// schedule, so a slow one causes no messages to the others.
func (c *Core) skipsHeartbeat(p *progress) bool {
	if c.cfg.IdleInterval == 0 || p.sentCommit < c.commitIndex || c.Configuration().IsVoter(p.id) {
		return false
	}
	interval := c.cfg.HeartbeatInterval
	if c.upToDate(p) || c.silent(p) {
		interval = c.cfg.IdleInterval
	}
	return c.now < p.heartbeatAt+learnerIntervalFactor*interval
}

// contactTimeout returns the shortest silence after which a follower and its leader consider each other unreachable.
// voter says whether the follower is a voter.
func (c *Core) contactTimeout(voter bool) time.Duration {
	if voter || c.cfg.IdleInterval == 0 {
		return c.timeout()
	}
	return learnerIntervalFactor * c.timeout()
}

// silent reports whether a follower has not answered the leader within its contactTimeout.
func (c *Core) silent(p *progress) bool {
	return c.silence(p.lastHeard) >= c.contactTimeout(c.Configuration().IsVoter(p.id))
}

// quorumActive reports whether a quorum, including this server, answered within the last election timeout (CheckQuorum;
// dissertation, 6.2). A slow network gets more time, because packet loss can delay both a heartbeat and its reply.
func (c *Core) quorumActive() bool {
	timeout := c.timeout() + 6*c.broadcastTime
	return c.Configuration().HasQuorum(func(id ID) bool {
		if id == c.cfg.ID {
			return true
		}
		p := c.peer(id)
		return p != nil && (c.silence(p.lastHeard) < timeout || c.excusesFollower(p))
	})
}

// handleAppend is the receiver's side of AppendEntries (Figure 2). The
// message's term is current and check has passed.
func (c *Core) handleAppend(m *Message) {
	c.hearLeader(m)
	if !c.log.matches(m.LogIndex, m.LogTerm) {
		hint := c.log.lastNotAfter(m.LogIndex, m.LogTerm)
		c.send(Message{Type: AppendEntriesReply, To: m.From, Term: c.currentTerm, Reject: true, Round: m.Round,
			LogIndex: m.LogIndex, Hint: hint, LogTerm: c.log.term(hint)})
		return
	}
	for i, e := range m.Entries {
		if c.log.matches(e.Index, e.Term) {
			continue // "append any new entries not already in the log"
		}
		if e.Index <= c.log.lastIndex() {
			// "If an existing entry conflicts with a new one, delete the
			// existing entry and all that follow it."
			c.truncateLog(e.Index)
		}
		c.appendReceived(m.Entries[i:])
		break
	}
	last := m.LogIndex + uint64(len(m.Entries))
	c.commitTo(min(m.Commit, last))
	c.acknowledge(m, last, len(m.Entries) == 0)
}

// hearLeader records a message from the leader of this term.
func (c *Core) hearLeader(m *Message) {
	c.blocksVote = false
	c.role, c.leader, c.votes = Follower, m.From, nil
	c.leaderContact, c.justWoke = c.now, false
	c.awaitHeartbeat()
}

// acknowledge tells the leader that our log matches its log up to index. A heartbeat is answered at once, acknowledging
// only the durable part of the log, so that slow storage does not look like a crashed server.
func (c *Core) acknowledge(m *Message, index uint64, heartbeat bool) {
	reply := Message{Type: AppendEntriesReply, From: c.cfg.ID, To: m.From, Term: c.currentTerm,
		Round: m.Round, LogIndex: index}
	if heartbeat && c.saves.hardIsDurable(c.hardState()) {
		reply.LogIndex = min(index, c.saves.durableIndex)
		c.out = append(c.out, reply)
		return
	}
	c.send(reply)
}

func (c *Core) truncateLog(index uint64) {
	if index <= c.commitIndex {
		c.violated("cut at %d of a log committed up to %d", index, c.commitIndex)
	}
	c.log.truncate(index)
	c.saves.truncate(index)
	c.dropConfigurations(index)
}

func (c *Core) appendReceived(es []Entry) {
	c.log.append(es...)
	for _, e := range es {
		if e.Kind != EntryConfiguration {
			continue
		}
		if err := c.noteConfiguration(e); err != nil {
			c.violated("%v", err) // check has already decoded this entry
		}
	}
}

// handleAppendReply is the leader's side of AppendEntries.
func (c *Core) handleAppendReply(m *Message) {
	p := c.peer(m.From)
	if c.role != Leader || p == nil {
		return
	}
	c.heard(p, m)
	if m.Reject {
		c.handleRefusal(p, m)
		return
	}
	p.window.acked(c.now, m.LogIndex, &c.cfg)
	if p.snapshot != nil && m.LogIndex >= p.snapshot.Index {
		p.probe() // the follower has the snapshot, and needs the log after it
	}
	// overtook is true if this reply answers a heartbeat that overtook the probe.
	overtook := p.waiting && m.LogIndex < p.next && c.mayBeInFlight(p)
	if p.probesLog() && m.LogIndex >= p.match && !overtook {
		p.replicate()
	}
	if m.LogIndex > p.match {
		c.noteArrived(p, p.window.bytes)
		p.match = m.LogIndex
		c.advanceCommit()
	}
	p.next = max(p.next, p.match+1)
	if c.transfer.target == p.id {
		c.completeTransfer(p)
	}
}

// handleRefusal handles a rejected AppendEntries by moving p.next back to where the logs may match. It starts at the
// follower's hint, and skips our entries whose terms are later than the follower's term there. It ignores stale
// rejections, and those of heartbeats that have overtaken entries.
func (c *Core) handleRefusal(p *progress, m *Message) {
	notForCurrentProbe := p.probing && m.LogIndex != p.next-1
	stale := m.LogIndex <= p.match || p.snapshot != nil || notForCurrentProbe
	overtook := !p.probing && c.mayBeInFlight(p)
	if stale || overtook {
		return
	}
	p.probe()
	p.next = max(p.match+1, min(m.LogIndex, c.log.lastNotAfter(m.Hint, m.LogTerm)+1))
}

// advanceCommit: "if there exists an N such that N > commitIndex, a majority
// of matchIndex[i] >= N, and log[N].term == currentTerm: set commitIndex = N"
// (Figure 2). The leader's own log counts as far as it is durable.
func (c *Core) advanceCommit() {
	n := c.Configuration().quorumIndex(func(id ID) uint64 {
		if id == c.cfg.ID {
			return c.saves.durableIndex
		}
		return c.MatchIndex(id)
	})
	if n > c.commitIndex && c.log.term(n) == c.currentTerm {
		c.commitTo(n)
		c.afterCommit()
	}
}

// commitTo raises commitIndex to index. It never lowers commitIndex.
func (c *Core) commitTo(index uint64) {
	if index <= c.commitIndex {
		return
	}
	if c.role == Leader {
		for i := max(c.commitIndex+1, c.termStart); i <= index; i++ {
			c.uncommittedBytes -= c.log.at(i).size()
		}
	}
	c.commitIndex = index
}

// Committed reports that the entry with this index and term is committed. A leader's reply to a client carries this
// information earlier than its next AppendEntries. If this server has the entry, all entries up to it are committed
// here, too (section 5.3, Log Matching).
func (c *Core) Committed(index, term uint64) {
	if c.log.matches(index, term) {
		c.commitTo(index)
	}
}

// peer returns the leader's progress for a follower, or nil if this server does not replicate to that follower.
func (c *Core) peer(id ID) *progress {
	for _, p := range c.peers {
		if p.id == id {
			return p
		}
	}
	return nil
}
