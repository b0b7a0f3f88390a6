package rules

import "time"

const (
	// reactionTime is how long a server may take to act on new information, such as a rejection or a commit.
	reactionTime = 500 * time.Millisecond
	// maxSingleSteps is the number of consecutive decrements of nextIndex by one at which a finding is reported.
	maxSingleSteps = 12
	// maxRepeats is the number of consecutive rejections at the same index at which a finding is reported.
	maxRepeats = 5
)

// A backtrackChecker checks how a leader finds the index at which a follower's log matches its own.
type backtrackChecker struct {
	*cluster
	appendChecker *appendChecker
	searches      [][]backtrack // by leader and follower
	// sent counts the entries sent in the run, and resent those that the receiver already had.
	sent, resent int
}

// A backtrack tracks consecutive rejections of AppendEntries by one follower, while the leader decrements nextIndex.
type backtrack struct {
	term, index int // the term and the index of the last rejected request
	singleSteps int
	repeats     int           // the number of rejections at this index
	since       time.Duration // the time of the first rejection at this index
}

func (k *backtrackChecker) onRestart(s *server) { clear(k.searches[s.id]) }

// onReply is called when a reply to AppendEntries reaches the leader.
func (k *backtrackChecker) onReply(c *call) {
	b := &k.searches[c.from][c.to]
	if c.reply.yes {
		*b = backtrack{}
	}
	isStale := c.reply.term > c.term || k.servers[c.to].term > c.term
	isRejection := c.reply.no && !k.appendChecker.isNeutral(c)
	if !isRejection || isStale || !c.hasLog {
		return // not a log mismatch
	}
	switch {
	case b.term != c.term || c.index < b.index-1:
		b.singleSteps = 0
	case c.index == b.index-1:
		b.singleSteps++
	case c.index > b.index:
		return // a delayed reply
	}
	if b.term != c.term || c.index != b.index {
		b.repeats, b.since = 0, k.now
	}
	b.term, b.index = c.term, c.index
	b.repeats++
	if b.repeats >= maxRepeats && k.now-b.since > reactionTime {
		if old := k.appendChecker.rejected[c.from][c.to]; old != nil {
			k.add(old.deferred...)
		}
		k.suspect(NoBackup, assumeAcks, c.from, "repeated a prevLogIndex to server %d; "+
			"its AppendEntries of term %d with prevLogIndex %d was rejected %d times",
			c.to, c.term, c.ownIndex(), b.repeats)
	}
	if b.singleSteps >= maxSingleSteps {
		k.suspect(SlowBackup, assumeIndexes|assumeAcks, c.from, "lowered prevLogIndex for server %d one entry at a time; "+
			"as leader of term %d, it took %d steps to reach index %d", c.to, c.term, b.singleSteps, c.ownIndex())
	}
}

// onSent finds a snapshot or entries that the follower already has. Entries count only if a quarter of all are resent,
// because a few may have been sent before the acknowledgment arrived.
func (k *backtrackChecker) onSent(c *call, s *server) {
	if c.kind == appendEntries && c.count == 0 || k.refuted&assumeIndexes != 0 {
		return
	}
	acked := 0
	if newest := s.knows.newest[c.to]; newest.term == c.term {
		acked = newest.index
	}
	again := min(c.count, max(0, acked-c.index))
	k.sent, k.resent = k.sent+c.count, k.resent+again
	resendsOften := again > 0 && 4*k.resent >= k.sent
	resendsSnapshot := c.kind == installSnapshot && 0 < c.index && c.index <= acked
	redundant := resendsOften || resendsSnapshot
	if wasRejected := k.searches[s.id][c.to].term == c.term; redundant && !wasRejected {
		k.suspect(ResendsMatched, assumeIndexes, s.id, "sent server %d %v with %s; that server had already received "+
			"the entries up to index %d", c.to, c.kind, c.logFields(), acked)
	}
}
