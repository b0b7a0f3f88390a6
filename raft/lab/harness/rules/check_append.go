package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// An appendChecker checks how followers handle AppendEntries, and whether RPCs describe their sender's log correctly.
type appendChecker struct {
	*cluster
	// Both tables are indexed by leader and follower. awaiting holds the last answered request with new entries, until
	// the leader's next request shows how the leader interpreted the reply. rejected holds the first rejected request
	// that has deferred findings.
	awaiting, rejected [][]*call
	newestSentAt       []time.Duration // by follower: the latest send time of any request that it has received

	heartbeatsSucceed    bool // some heartbeat was answered positively
	candidatesReportLogs bool // some RequestVote has described a log with entries
}

func (k *appendChecker) onRestart(s *server) {
	clear(k.awaiting[s.id])
	clear(k.rejected[s.id])
}

// checkClaim checks that the sender of a request can really have the entry that the request names by index and term.
func (k *appendChecker) checkClaim(c *call, id entryID) {
	s := k.servers[c.from]
	if s.mayHave(id) {
		return
	}
	report := k.suspect
	if c.kind == requestVote && s.possible.newest.olderThan(id) {
		report = k.violation
	}
	report(LogMisstated, assumeIndexes, s.id,
		"sent %v of term %d that names an entry of term %d at index %d; it had acknowledged no such entry",
		c.kind, c.term, id.term, c.numbering.toOwn(id.index))
}

// onElection compares the log that a candidate reports with the entries it has acknowledged, and updates the model.
func (k *appendChecker) onElection(c *call, s *server) {
	k.checkClaim(c, c.logPosition())
	promised := s.log.lastPromised()
	k.candidatesReportLogs = k.candidatesReportLogs || c.index > 0
	if !k.candidatesReportLogs && s.starts == 1 {
		return // the student may not fill in these fields yet
	}
	if c.logTerm >= c.term && !s.mayHave(c.logPosition()) {
		return // the request says nothing about the log
	}
	if c.logPosition().olderThan(promised) && k.before(s.log.changedAt, k.now) && s.log.leaderTerm < c.term {
		rule, cause := k.whyShorter(s)
		k.violation(rule, assumeAll, s.id, "asked for votes with %s%s; it had acknowledged or reported index %d of term %d",
			c.logFields(), cause, promised.index, promised.term)
	}
	s.log.set(c.logPosition(), false, k.now)
	s.log.truncateFrom(c.index+1, k.now)
	s.proven = newer(s.proven, c.logPosition())
}

// whyShorter returns the rule that s has violated if it reports less of its log than it has acknowledged, and a phrase
// about the occasion, or "".
func (k *appendChecker) whyShorter(s *server) (rule Rule, cause string) {
	// With a snapshot, the log may be whole, and only its index may lack the snapshot's offset.
	hasSnapshot := s.storage.snapshotIndex > 0 || s.possible.compacted > 0
	isSinceRestart := s.log.changedAt < s.startedAt && k.cfg.Persistence
	switch {
	case isSinceRestart && hasSnapshot:
		return LogWentBack, " after a restart"
	case isSinceRestart:
		return LogNotSaved, " after a restart"
	case hasSnapshot:
		return LogWentBack, ""
	}
	rule = cmp.Or(truncationRule(s.shortOfAcked, s.shortOfLog), LogWentBack)
	return rule, truncationCauses[rule]
}

// truncationRule returns the rule that a follower violated if it truncated its log while handling the first non-nil
// request. It returns "" if all requests are nil.
func truncationRule(requests ...*call) Rule {
	for _, c := range requests {
		if c != nil && c.count == 0 {
			return HeartbeatTruncates
		} else if c != nil {
			return OldAppendTruncates
		}
	}
	return ""
}

var truncationCauses = map[Rule]string{
	HeartbeatTruncates: " after a heartbeat",
	OldAppendTruncates: " after an AppendEntries that ended earlier",
}

// onDelivered is called when AppendEntries or InstallSnapshot reaches s.
func (k *appendChecker) onDelivered(c *call, s *server) {
	for i := range c.entries {
		k.checkClaim(c, c.entry(i))
	}
	c.overtaken = c.sentAt < k.newestSentAt[s.id]
	k.newestSentAt[s.id] = max(k.newestSentAt[s.id], c.sentAt)
	s.lastContact = k.now
	if c.term > s.heardLeader.term {
		s.heardLeader = termAt{c.term, k.now}
	}
}

// onHandled checks the reply of s to AppendEntries, and updates the models of its log and timer.
func (k *appendChecker) onHandled(c *call, s *server) {
	k.heartbeatsSucceed = k.heartbeatsSucceed || c.reply.yes && c.count == 0
	// A server may accept the entries, learn of a higher term, and only then reply negatively.
	termRoseMeanwhile := c.reply.term > c.term && !k.isStale(c, s)
	isRejection := c.reply.no && k.confirmed&assumeAcks != 0 && !k.isNeutral(c)
	if !isRejection || termRoseMeanwhile {
		s.mayAccept(c)
	} else if c.reply.term <= c.term {
		s.possible.addRequest(c) // despite the rejection, s may have kept some of the entries
	}
	switch {
	case c.reply.yes && c.term >= s.term && c.reply.term <= c.term:
		s.timer.resetByAppend(c)
	case c.term < s.heard.term:
		s.timer.staleAppends, s.timer.ignoredAt = s.timer.staleAppends+1, k.now
	default:
		s.timer.maybeResetAt = k.now
	}
	if c.hasLog && c.reply.yes {
		k.checkAcceptance(c, s)
	} else if c.hasLog && c.reply.no {
		k.checkRejection(c, s)
	}
}

// isNeutral reports whether c is a heartbeat whose rejection may be meaningless, because this Raft has not answered any
// heartbeat positively so far.
func (k *appendChecker) isNeutral(c *call) bool { return c.count == 0 && !k.heartbeatsSucceed }

func (k *appendChecker) checkAcceptance(c *call, s *server) {
	if k.isStale(c, s) {
		k.suspect(OldAppendAccepted, assumeAcks, s.id,
			"accepted AppendEntries from server %d with the stale term %d; it had seen term %d by %s",
			c.from, c.term, s.term, seconds(s.termSince))
		s.log.forget(k.now) // the deposed leader's entries may have replaced the follower's
		return
	}
	if c.reply.term > c.term {
		return
	}
	s.acceptedIn(c.term, c.deliveredAt)
	prev := c.logPosition()
	// A follower need not compare entries that it has already applied.
	if c.index > max(s.possible.compacted, s.lastApplied) && !s.mayHave(prev) && k.servers[c.from].mayHave(prev) {
		text := fmt.Sprintf("accepted AppendEntries from server %d with %s; it had never accepted such an entry",
			c.from, c.logFields())
		if c.count > 0 {
			k.deferViolation(c, LogNotChecked, "%s", text)
		} else {
			k.suspect(LogNotChecked, assumeIndexes|assumeAcks, s.id, "%s", text)
		}
		return
	}
	if c.hasNewEntries && k.cfg.Persistence && !s.savedSinceRequest(c) {
		k.deferViolation(c, LogNotSaved, "acknowledged the entries up to index %d without persisting them; "+
			"its saved state has not changed since the request arrived", c.index+c.count)
	}
	if c.index > 0 && s.log.has(prev) {
		s.proven = newer(s.proven, prev)
	}
	if c.count == 0 { // some Rafts skip the log check for heartbeats, so this reply promises nothing
		s.log.truncateStale(c.index, c.term, k.now)
		if c.index < s.log.lastIndex() {
			s.shortOfLog = c
		}
		if c.index < s.acked.index {
			s.shortOfAcked = c
		}
		return
	}
	c.unverified = c.index > s.log.base && !s.log.has(prev)
	if c.unverified {
		s.log.truncateFrom(c.index, k.now)
	} else {
		k.acknowledge(c, s)
	}
}

// acknowledge records that s has the entries of a request, and all entries before them. The checker calls it after a
// positive reply if s was known to have the entry at prevLogIndex. Otherwise the checker waits until the leader sends
// the following entries, because some Rafts report a mismatch in another field of a positive reply.
func (k *appendChecker) acknowledge(c *call, s *server) {
	if s.log.termAt(c.index) == unknownTerm {
		s.log.set(c.logPosition(), false, k.now)
	}
	for i := range c.entries {
		s.log.set(c.entry(i), false, k.now)
	}
	last := c.lastEntry()
	s.log.truncateStale(last.index, c.term, k.now)
	s.log.leaderTerm, s.proven = max(s.log.leaderTerm, c.term), newer(s.proven, last)
	if last.index < s.log.lastIndex() {
		s.shortOfLog = c
	}
	if end := (entryID{last.index, c.term}); s.acked.olderThan(end) {
		s.acked, s.ackedAt, s.shortOfAcked = end, k.now, nil
	} else if end.index < s.acked.index {
		s.shortOfAcked = c
	}
}

// checkRejection checks that s does not reject a request that continues right after the entries it has acknowledged in
// the same term. Correct Rafts may reject overlapping requests, overtaken requests, or all heartbeats.
func (k *appendChecker) checkRejection(c *call, s *server) {
	current := c.term >= s.term && c.reply.term <= c.term && !k.hasSnapshots
	if !s.log.has(c.logPosition()) && c.term >= s.term {
		s.log.truncateFrom(c.index, k.now) // the follower may delete the conflicting entries
	}
	followsAck := s.acked == entryID{c.index, c.term} && k.before(s.ackedAt, c.deliveredAt) && !c.overtaken
	if !current || !followsAck || k.isNeutral(c) {
		return
	}
	rule := cmp.Or(truncationRule(s.shortOfAcked), AcknowledgedLost)
	k.deferViolation(c, rule, "rejected AppendEntries from server %d with prevLogIndex %d%s; "+
		"it had acknowledged that index at %s in the same term %d",
		c.from, c.ownIndex(), truncationCauses[rule], seconds(s.ackedAt), c.term)
}

// deferViolation attaches a violation to a call instead of reporting it, because some Rafts put the real outcome of a
// request in an unrecognized field of the reply. The violation is reported once the leader acts on the reply, by
// advancing or decrementing nextIndex, or once the follower repeats its rejection.
func (k *appendChecker) deferViolation(c *call, rule Rule, format string, args ...any) {
	c.deferred = append(c.deferred, k.draft(rule, assumeIndexes|assumeAcks, c.to, format, args...))
}

// onReply is called when a reply to AppendEntries reaches the leader. known is the newest entry that the leader knew
// the follower to have before this reply.
func (k *appendChecker) onReply(c *call, known entryID) {
	awaiting, rejected := &k.awaiting[c.from][c.to], &k.rejected[c.from][c.to]
	*awaiting = nil
	if len(c.entries) > 0 && known.olderThan(c.lastEntry()) {
		*awaiting = c
	}
	old := *rejected
	isRepeat := old != nil && old.term == c.term && old.index == c.index
	if c.reply.yes {
		*rejected = nil
	} else if c.reply.no && len(c.deferred) > 0 && !isRepeat {
		*rejected = c
	}
}

// onSent infers from a leader's next AppendEntries whether the leader treated the previous reply as a success.
func (k *appendChecker) onSent(c *call) {
	rejected := k.rejected[c.from][c.to]
	followsRejection := rejected != nil && rejected.term == c.term
	if followsRejection && c.hasLog && c.index < rejected.index {
		k.add(rejected.deferred...)
	}
	old := k.awaiting[c.from][c.to]
	if old == nil || !c.hasLog || old.term != c.term {
		return
	}
	k.awaiting[c.from][c.to] = nil
	end := old.lastEntry().index
	if c.index >= end && old.reply.yes {
		k.add(old.deferred...)
	}
	if c.index == end && old.reply.yes {
		k.confirm(assumeAcks)
		if !k.hasSnapshots { // with snapshots, a leader may always send everything after its snapshot
			k.cover(AdvancesNextIndex)
		}
		if to := k.servers[c.to]; old.unverified && to.term == old.term && to.incarnation == old.toIncarnation {
			k.acknowledge(old, to)
		}
	} else if c.index == end && old.reply.no {
		k.refute(assumeAcks)
	}
}

// onFailure reports the violations that are still deferred as suspected causes.
func (k *appendChecker) onFailure(inFlight []*call) {
	for _, c := range append(inFlight, slices.Concat(k.awaiting...)...) {
		for i := 0; c != nil && i < len(c.deferred); i++ {
			f := c.deferred[i]
			f.provable = false
			k.add(f)
		}
	}
}
