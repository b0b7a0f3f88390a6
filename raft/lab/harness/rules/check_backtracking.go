package rules

import "time"

const (
	// reactionTime is how long a server may take to act on new information, such as a rejection or a commit.
	reactionTime = 500 * time.Millisecond
	// maxSingleSteps is the number of consecutive decrements of nextIndex by one at which a finding is reported.
	maxSingleSteps = 12
	// maxRepeats is the number of consecutive rejections at the same index at which a finding is reported.
	maxRepeats = 5
	// maxResends is the number of consecutive requests with already acknowledged entries at which a finding is
	// reported. A few are normal, because they may have been sent before the acknowledgment arrived.
	maxResends = 4
)

// A backtrackChecker checks how a leader finds the index at which a follower's log matches its own.
type backtrackChecker struct {
	*cluster
	appendChecker *appendChecker
	searches      [][]backtrack // by leader and follower
	resends       []int         // by leader

	// sent counts the entries sent in the run, and resent counts those that the receiver had already acknowledged.
	// firstResend is the draft finding for the first request with resent entries.
	sent, resent int
	firstResend  []Finding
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
	if !c.reply.no || c.reply.term > c.term || k.servers[c.to].term > c.term || !c.hasLog ||
		k.appendChecker.isNeutral(c) {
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
	if b.repeats++; b.repeats >= maxRepeats && k.now-b.since > reactionTime {
		if old := k.appendChecker.rejected[c.from][c.to]; old != nil {
			k.add(old.deferred...)
		}
		k.suspect(NoBackup, assumeAcks, c.from, "repeated a request to server %d; "+
			"its AppendEntries of term %d with prevLogIndex %d was rejected %d times", c.to, c.term, c.index, b.repeats)
	}
	if b.singleSteps >= maxSingleSteps {
		k.suspect(SlowBackup, assumeIndexes|assumeAcks, c.from, "lowered prevLogIndex for server %d one entry at a time; "+
			"as leader of term %d, it took %d steps to reach index %d", c.to, c.term, b.singleSteps, c.index)
	}
}

// onSent finds leaders that keep sending entries or a snapshot that the follower has already acknowledged.
func (k *backtrackChecker) onSent(c *call, s *server) {
	if c.kind == appendEntries && c.count == 0 || k.refuted&assumeIndexes != 0 {
		return
	}
	acked := 0
	if newest := s.knows.newest[c.to]; newest.term == c.term {
		acked = newest.index
	}
	redundant := c.index < acked || c.kind == installSnapshot && c.index > 0 && c.index == acked
	if k.sent += c.count; c.count > 0 && redundant {
		if k.resent += min(c.count, acked-c.index); k.firstResend == nil {
			k.firstResend = append(k.firstResend, k.draft(ResendsMatched, assumeIndexes, s.id,
				"sent server %d the entries from index %d on again"+resendReason, c.to, c.index+1, acked, c.term))
		}
	}
	if wasRejected := k.searches[s.id][c.to].term == c.term; wasRejected || !redundant {
		k.resends[s.id] = 0
		return
	}
	if k.resends[s.id]++; k.resends[s.id] < maxResends {
		return
	}
	if c.kind == installSnapshot {
		k.suspect(ResendsMatched, assumeIndexes, s.id,
			"keeps sending server %d its snapshot up to index %d"+resendReason,
			c.to, c.index, acked, c.term)
	} else {
		k.suspect(ResendsMatched, assumeIndexes, s.id,
			"keeps sending server %d the entries from index %d on"+resendReason,
			c.to, c.index+1, acked, c.term)
	}
}

const resendReason = "; that server has acknowledged everything up to index %d in term %d"

// onTooManyBytes reports resent entries if they are at least a quarter of all entries sent, even if no leader reached
// maxResends.
func (k *backtrackChecker) onTooManyBytes() {
	if 4*k.resent >= k.sent {
		k.add(k.firstResend...)
	}
}
