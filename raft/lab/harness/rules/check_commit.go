package rules

import (
	"math"
	"slices"
	"time"
)

// A commitChecker checks which entries servers commit and apply.
type commitChecker struct {
	*cluster
	states           []commitState
	startResults     map[any][]entryID  // by command
	firstApplied     map[int]firstApply // by index
	hasOtherCommands bool               // Start has accepted a command that is neither an int nor a string
}

// A commitState is a commitChecker's state for one server.
type commitState struct {
	received *call // the first request with the highest leaderCommit that the server has received
	diverged bool  // the server's service has rejected a command or snapshot, and ignores the Raft's log
	// gap is the first index that the server applied too early. Some testers go on after it, and fail only later.
	gap *Finding
	// The remaining fields apply while the server is leader.
	firstUnsaved int // the first index that Start returned and that is not persisted yet, or 0
	// oldTermCommits holds OldTermCommit findings that are delayed until virtual time advances. If the leader meanwhile
	// commits an entry of its own term without a majority, that violation is reported instead.
	oldTermCommits []Finding
}

// A firstApply records which server was the first to apply an index, and the term of the entry that it applied.
type firstApply struct{ server, term int }

func (k *commitChecker) onRestart(s *server) {
	k.states[s.id] = commitState{}
}

// onStart records the result of a successful Start.
func (k *commitChecker) onStart(cmd any, id entryID) {
	k.hasOtherCommands = k.hasOtherCommands || !isTestCommand(cmd)
	if isTestCommand(cmd) && len(k.startResults) < maxCommands {
		k.startResults[cmd] = append(k.startResults[cmd], id)
	}
}

// onLocalAppend is called when s has appended an entry in a call to Start that began at the given time.
func (k *commitChecker) onLocalAppend(s *server, index int, calledAt time.Duration) {
	if state := &k.states[s.id]; state.firstUnsaved == 0 && k.before(s.storage.changedAt, calledAt) {
		state.firstUnsaved = index
	}
}

func (k *commitChecker) onSaved(s *server) { k.states[s.id].firstUnsaved = 0 }

func (k *commitChecker) resultsOf(cmd any) []entryID {
	if !isTestCommand(cmd) { // a command of another type might not be a valid map key
		return nil
	}
	return k.startResults[cmd]
}

// onDelivered is called when AppendEntries reaches s. It confirms or refutes assumeIndexes, by comparing the index of
// the request's last command with the index that Start returned for that command.
func (k *commitChecker) onDelivered(c *call, s *server, commands []any) {
	var results []entryID
	if len(commands) > 0 {
		results = k.resultsOf(commands[len(commands)-1])
	}
	if slices.Contains(results, c.lastEntry()) {
		k.confirm(assumeIndexes)
	} else if len(results) > 0 {
		k.refute(assumeIndexes)
	}
	if state := &k.states[s.id]; c.hasCommit && (state.received == nil || c.commit > state.received.commit) {
		state.received = c
	}
}

// onReply updates how far the leader s may commit after a reply to AppendEntries or InstallSnapshot.
func (k *commitChecker) onReply(c *call, s *server) {
	index := s.majorityIndex(c.term, true)
	if index == math.MaxInt && c.term < s.leaderTerm {
		index = s.log.lastIndexUpTo(c.term) // a delayed reply says nothing about later terms
	} else if index == math.MaxInt {
		index = s.possible.newest.index
	}
	if c.term == s.leaderTerm && c.reply.yes {
		s.match[c.to] = max(s.match[c.to], c.index+c.count)
		onAll := math.MaxInt // an entry that every server has is committed, whatever its term (5.4.2)
		for id, match := range s.match {
			if id != s.id {
				onAll = min(onAll, match)
			}
		}
		index = max(index, onAll)
	}
	s.knows.commit = max(s.knows.commit, index)
	if c.reply.term <= c.term && s.mayBeLeader() {
		s.commitLimit = max(s.commitLimit, s.knows.commit) // a leader's log needs no consistency check
	}
}

// onMessage is called when any message reaches s. It reports the delayed findings in oldTermCommits.
func (k *commitChecker) onMessage(s *server) {
	if state := &k.states[s.id]; len(state.oldTermCommits) > 0 && k.now > state.oldTermCommits[0].At {
		k.add(state.oldTermCommits...)
		state.oldTermCommits = nil
	}
}

const outOfOrder = "applied index %d out of order; its service was at index %d"

// onApplied checks that s had enough information to know that the applied index is committed, and that the command
// belongs at that index.
func (k *commitChecker) onApplied(s *server, index int, cmd any) {
	// After a restart, only the tester knows where the service resumes.
	knowsPrevious := s.starts == 1 || s.appliedAt > s.startedAt
	if state := &k.states[s.id]; state.gap == nil && knowsPrevious && index > s.lastApplied+1 {
		state.gap = new(k.draft(AppliedGap, assumeNothing, s.id, outOfOrder, index, s.lastApplied))
	}
	if index <= max(s.knows.commit, s.storage.snapshotIndex) {
		k.checkCommitted(s, index)
	} else {
		k.reportUncommitted(s, index)
	}
	if !isTestCommand(cmd) && !k.hasOtherCommands {
		k.suspect(EntryWithoutStart, assumeNothing, s.id,
			"applied %s at index %d; the lab saw no Start accept it", Brief(cmd), index)
	}
	ids := k.resultsOf(cmd)
	if len(ids) > 0 && !slices.ContainsFunc(ids, func(id entryID) bool { return id.index == index }) {
		k.suspect(StartIndex, assumeNothing, s.id, "applied command %s at index %d; Start had returned index %d for it",
			Brief(cmd), index, ids[0].index)
	}
	if _, known := k.firstApplied[index]; !known && s.log.termAt(index) != unknownTerm {
		k.firstApplied[index] = firstApply{s.id, s.log.termAt(index)}
	}
}

// checkCommitted is called when s applies an index that is committed. It checks that a leader persisted the entry
// before it counted its own copy toward the majority, and that a follower's log is known to match the leader's up to
// the index.
func (k *commitChecker) checkCommitted(s *server, index int) {
	unsaved := k.states[s.id].firstUnsaved
	isUnsaved := k.cfg.Persistence && 0 < unsaved && unsaved <= index
	isLeader := s.leaderTerm > 0 && s.leaderTerm >= s.term
	if isUnsaved && isLeader && index > s.majorityIndex(s.leaderTerm, false) {
		k.violation(LogNotSaved, assumeIndexes, s.id, "applied index %d before it persisted that entry; "+
			"as leader of term %d, its saved state has not changed since Start returned index %d",
			index, s.leaderTerm, unsaved)
	}
	limit := max(s.commitLimit, s.storage.snapshotIndex)
	if s.verified.term == s.heard.term {
		limit = max(limit, min(s.knows.commit, s.verified.index))
	}
	for c := range s.handling { // the request may have taken effect before the reply
		if c.kind == appendEntries || c.kind == installSnapshot {
			limit = max(limit, min(s.knows.commit, s.verifiedIfAccepted(c).index))
		}
	}
	if s.mayBeLeader() {
		limit = max(limit, s.knows.commit)
	}
	if index > limit {
		k.violation(CommitUnchecked, assumeIndexes|assumeAcks, s.id,
			"applied index %d; it had accepted no AppendEntries that both reaches that index and commits it", index)
	}
}

// reportUncommitted is called when s applies an index without evidence that it is committed. It determines which rule
// was violated, and by which server.
func (k *commitChecker) reportUncommitted(s *server, index int) {
	state, term := &k.states[s.id], s.log.termAt(index)
	const reason = "; the replies that it had received showed no majority for an entry of its term %d from that index on"
	switch c := state.received; {
	case !s.mayBeLeader() && c != nil && c.commit >= index:
		rule := CommitWithoutMajority
		if term != unknownTerm && term < c.term && k.servers[c.from].majorityMayHave(entryID{index, term}) {
			rule = OldTermCommit
		}
		k.violation(rule, assumeIndexes, c.from, "sent server %d a leaderCommit that covers index %d"+reason,
			s.id, index, c.term)
	case !s.mayBeLeader():
		k.violation(AppliedUncommitted, assumeIndexes, s.id, "applied index %d; "+
			"since it started, it had received no leaderCommit that covers that index", index)
	case term != unknownTerm && term < s.leaderTerm && s.majorityMayHave(entryID{index, term}):
		f := k.draft(OldTermCommit, assumeIndexes, s.id, "applied index %d, which is from term %d"+reason,
			index, term, s.leaderTerm)
		if s.log.termAt(s.log.lastIndex()) == s.leaderTerm {
			state.oldTermCommits = append(state.oldTermCommits, f)
		} else {
			k.add(f)
		}
	default:
		state.oldTermCommits = nil
		k.violation(CommitWithoutMajority, assumeIndexes, s.id, "applied index %d without a majority's acknowledgment"+
			reason, index, s.leaderTerm)
	}
}

// onBadApply determines which rule s violated when it applied a command or snapshot that failed the test. previous is
// the last index that s had applied before.
func (k *commitChecker) onBadApply(s *server, kind Kind, index, previous int) {
	if k.states[s.id].diverged {
		return
	}
	k.states[s.id].diverged = true
	report := func(rule Rule, format string, args ...any) { k.violation(rule, assumeNothing, s.id, format, args...) }
	var last eventKind
	isOwnApply := func(e *event) bool { return int(e.server) == s.id && e.isApply() }
	if i := k.events.lastBefore(k.events.next, isOwnApply); i >= 0 {
		last = k.events.at(i).kind
	}
	restored := s.storage.restoredIndex
	isAtSnapshot := restored > 0 && previous == restored
	lacksSnapshot := restored == 0 && previous == 0 && s.storage.snapshotIndex > 0
	switch {
	case index < 1:
		k.suspect(AppliedGap, assumeNothing, s.id, "applied index %d; indexes start at 1", index)
	case isAtSnapshot && index <= previous && last == applied:
		report(AppliedNotRestored, "applied index %d%s after a restart; its snapshot already covers index %d",
			index, k.again(s, index), previous)
	case kind == ApplyOrder && index > 1 && lacksSnapshot:
		report(SnapshotLost, "resumed at index %d after a restart, but its service found no snapshot; "+
			"its last Save did not have the snapshot up to index %d", index, s.storage.snapshotIndex)
	case kind == ApplyOrder && k.states[s.id].gap != nil:
		k.add(*k.states[s.id].gap)
	case kind == ApplyDiffers:
		k.findContestedSince(index)
		k.checkConflictKept(s, index)
		report(StateMachineSafety, "applied a different command at index %d than was applied there before", index)
	case last == snapshotApplied && index < previous:
		report(SnapshotRollback, "applied a stale snapshot up to index %d; it had already applied index %d",
			index, previous)
	case index <= previous && k.mayHaveHad(s, index):
		report(AppliedTwice, "applied index %d%s; it had already applied index %d", index, k.again(s, index), previous)
	default:
		report(AppliedGap, outOfOrder, index, previous)
	}
}

// again returns " again" if s has just applied an index for the second time. It may have had the index only from a
// snapshot.
func (k *commitChecker) again(s *server, index int) string {
	applies := func(e *event) bool { return int(e.server) == s.id && e.kind == applied && e.index == index }
	if k.events.lastBefore(k.events.lastBefore(k.events.next, applies), applies) < 0 {
		return ""
	}
	return " again"
}

// mayHaveHad reports whether the service of s may have had an index before s applied it just now: as a command since
// its start, from a snapshot, or in an event that is no longer kept.
func (k *commitChecker) mayHaveHad(s *server, index int) bool {
	isOwnOrStart := func(e *event) bool {
		return int(e.server) == s.id && (e.kind == restarted || e.kind == applied && e.index == index)
	}
	earlier := k.events.lastBefore(k.events.lastBefore(k.events.next, isOwnOrStart), isOwnOrStart)
	return earlier < 0 || k.events.at(earlier).kind == applied || index <= s.storage.snapshotIndex
}

// findContestedSince sets contestedSince for an index at which servers have applied different commands.
func (k *commitChecker) findContestedSince(index int) {
	first := math.MaxInt
	for _, s := range k.servers {
		if term, ok := s.possible.firstTerm[index]; ok {
			first = min(first, term)
		}
	}
	k.contestedSince = k.termBegan[first]
}

// checkConflictKept finds two servers that acknowledged the same entry but applied different commands for it.
func (k *commitChecker) checkConflictKept(s *server, index int) {
	first, known := k.firstApplied[index]
	id, other := entryID{index, first.term}, k.servers[first.server]
	if !known || k.hasSnapshots || other == s {
		return
	}
	bothHadEntry := s.log.has(id) && s.possible.entries[id] && other.possible.entries[id]
	if bothHadEntry && (s.possible.hasConflict(id) || other.possible.hasConflict(id)) {
		k.suspect(ConflictKept, assumeNothing, s.id, "and server %d applied different commands at index %d; "+
			"both had received or created an entry from term %d there", other.id, index, id.term)
	}
}
