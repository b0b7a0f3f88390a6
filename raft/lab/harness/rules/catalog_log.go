package rules

// The rules about a follower's log.

var OldAppendAccepted = define("stale-append-accepted", ruleInfo{
	statement: "A server rejects AppendEntries with a stale term.",
	source:    "Figure 2, AppendEntries 1 (5.1)",
	hint1:     "Who sent this request, and is that server still the leader?",
	hint2:     "Compare the terms before anything else in AppendEntries.",
	explains:  ranks{NoAgreement: 1, LostCommand: 1, ApplyDiffers: 1},
	causes: []Rule{StateMachineSafety, ConflictKept, LogWentBack, StaleLogVote, TermWentBack,
		OldTermVote, CommitUnchecked},
	evidence: []evidenceFunc{knewHigherTerm},
})

var LogNotChecked = define("no-consistency-check", ruleInfo{
	statement: "A server rejects AppendEntries if its log has no entry at prevLogIndex with term prevLogTerm.",
	source:    "Figure 2, AppendEntries 2 (5.3)",
	hint1:     "What does your log contain at prevLogIndex?",
	hint2:     "The check can fail in two ways: there is no entry at that index, or the entry has a different term.",
	certain:   true,
	explains:  ranks{NoAgreement: 5, LostCommand: 2, ApplyDiffers: 2, Panicked: 2},
	causes:    []Rule{StateMachineSafety, ConflictKept},
})

var AppendRefused = define("valid-append-rejected", ruleInfo{
	statement: "A server accepts AppendEntries from the current leader if its log matches at prevLogIndex, even if " +
		"that is its last entry.",
	source:   "Figure 2, AppendEntries 2 (5.3)",
	hint1:    "What does your log contain at prevLogIndex, and what did the leader send as prevLogTerm?",
	hint2:    "Before the first entry, prevLogIndex is 0, which matches every log.",
	explains: ranks{NoAgreement: 5},
	trigger:  func(e *event) bool { return e.is(handled, appendEntries) && e.reply.no },
})

var LogNotSaved = define("log-not-persisted", ruleInfo{
	statement: "A server persists entries before it acknowledges them, and restores them after a restart.",
	source:    "Figure 2, State: persistent, updated before responding to RPCs",
	hint1:     "The leader counts this server's copy. Would that copy survive a crash right now?",
	hint2:     "Find every line that changes the log, including the one in Start.",
	certain:   true,
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		if trigger.kind == applied {
			return e.kind == started && e.server == trigger.server
		}
		return trigger.kind == sent && acknowledgedMore(trigger, e)
	}},
})

var LogMisstated = define("wrong-log-index-or-term", ruleInfo{
	statement: "An RPC describes the sender's log correctly: prevLogTerm is the term at prevLogIndex, and " +
		"lastLogTerm is the term at lastLogIndex.",
	source:   "Figure 2, arguments of AppendEntries and RequestVote; section 7 for indexes after a snapshot",
	hint1:    "Which entry is at the index that this request names?",
	hint2:    "After a snapshot, your slice no longer starts at index 0. Convert indexes in a single function.",
	certain:  true,
	explains: ranks{NoAgreement: 6, LostCommand: 3, ApplyDiffers: 3},
})

var HeartbeatTruncates = define("heartbeat-truncates", ruleInfo{
	statement: "A follower deletes entries only if they conflict with new ones, so a heartbeat deletes nothing.",
	source:    "Figure 2, AppendEntries 3 (5.3)",
	hint1:     "The request has no entries. What could it conflict with?",
	hint2:     "Truncate the log at the first conflicting entry, not after prevLogIndex.",
	certain:   true,
	evidence:  []evidenceFunc{acceptedShorter, acknowledgedMore},
})

var OldAppendTruncates = define("delayed-append-truncates", ruleInfo{
	statement: "A follower deletes entries only if they conflict with new ones, so a delayed AppendEntries that " +
		"matches deletes nothing.",
	source:   "Figure 2, AppendEntries 3 and 4 (5.3)",
	hint1:    "A later request overtook this one. What is in the log by now?",
	hint2:    "Compare each entry of the request with your own before you truncate anything.",
	certain:  true,
	evidence: []evidenceFunc{acceptedShorter, acknowledgedMore},
})

var AcknowledgedLost = define("acknowledged-entries-lost", ruleInfo{
	statement: "A server keeps the entries it has acknowledged, and accepts the same leader's next request.",
	source:    "Figure 2, AppendEntries 2 and 3 (5.3)",
	hint1:     "The leader relies on the acknowledged entries. Did a line drop them, or does your check miss them?",
	hint2: "Find every line that replaces all or part of the log, including the code that restores state after " +
		"a restart.",
	certain:  true,
	evidence: []evidenceFunc{acknowledgedMore},
})

var LogWentBack = define("log-rolled-back", ruleInfo{
	statement: "A server keeps the entries it has acknowledged, unless a leader's entries conflict with them.",
	source:    "Figure 2, AppendEntries 3 (5.3)",
	hint1:     "The server acknowledged more entries than it reports now. Is its log shorter, or only the index?",
	hint2:     "Find every line that shortens or restores the log. After a snapshot, an index includes its offset.",
	certain:   true,
	evidence:  []evidenceFunc{acknowledgedMore},
})

// losesEntries lists the violations after which a follower lacks entries that it has acknowledged. A leader that does
// not back up below matchIndex then makes no progress.
var losesEntries = []Rule{LogNotSaved, HeartbeatTruncates, OldAppendTruncates, AcknowledgedLost, LogWentBack}

var ConflictKept = define("conflict-not-truncated", ruleInfo{
	statement: "A follower deletes an entry that conflicts with a new one, and all entries after it.",
	source:    "Figure 2, AppendEntries 3 and 4 (5.3)",
	hint1: "The follower kept its entry although the leader has a different one at that index. What does your " +
		"loop compare?",
	hint2:    "Two entries at the same index are equal only if their terms are equal.",
	causes:   []Rule{StateMachineSafety},
	trigger:  (*event).isApply,
	evidence: []evidenceFunc{appliedElsewhere},
})

// The rules about committing.

var AppliedUncommitted = define("applied-uncommitted", ruleInfo{
	statement: "A server applies only committed entries.",
	source:    "Figure 2, All servers: if commitIndex > lastApplied (5.3)",
	hint1:     "Who told this server that the entry is committed?",
	hint2:     "Check the value of commitIndex when the entry is sent on applyCh.",
	certain:   true,
	evidence:  []evidenceFunc{learnedCommit},
})

var CommitUnchecked = define("commit-past-last-new-entry", ruleInfo{
	statement: "A follower's commitIndex never passes the last entry that the leader's request has verified.",
	source:    "Figure 2, AppendEntries 5: min(leaderCommit, index of last new entry)",
	hint1:     "The leader has committed this index. Is your server's entry at that index the same as the leader's?",
	hint2:     "Only the entries that this request covers are known to match. What is the last index it covers?",
	certain:   true,
	evidence:  []evidenceFunc{learnedCommit},
})

var CommitWithoutMajority = define("committed-without-majority", ruleInfo{
	statement: "An entry is committed only when a majority has acknowledged it in the leader's term.",
	source:    "Figure 2, Leaders: a majority of matchIndex[i] >= N (5.3)",
	hint1:     "Which servers have this entry? The diagram shows their replies.",
	hint2:     "Check each server's matchIndex at this moment, and whether a rejected request can increase it.",
	certain:   true,
	evidence:  []evidenceFunc{learnedCommit},
})

var OldTermCommit = define("old-term-committed-by-counting", ruleInfo{
	statement: "A leader commits an entry by counting replicas only if the entry is from its current term.",
	source:    "Figure 2, Leaders: log[N].term == currentTerm (5.3, 5.4.2, Figure 8)",
	hint1:     "Work through Figure 8 on paper: what happens to this entry if the leader crashes now?",
	hint2:     "Look at the condition for advancing commitIndex. What does it require of the entry's term?",
	certain:   true,
	evidence:  []evidenceFunc{learnedCommit},
})

var NotCommitted = define("majority-not-committed", ruleInfo{
	statement: "A leader commits an entry of its current term as soon as a majority has it, including the leader " +
		"itself.",
	source:   "Figure 2, Leaders: a majority of matchIndex[i] >= N (5.3)",
	hint1:    "Which servers have the entry? Why does the leader not count them?",
	hint2:    "Check when your leader looks at matchIndex, and whether it counts itself.",
	explains: ranks{NoAgreement: 10},
	trigger:  func(e *event) bool { return e.is(replied, appendEntries) && e.reply.yes },
})

var CommitNotSent = define("commit-index-not-sent", ruleInfo{
	statement: "A leader sends its commitIndex in every AppendEntries.",
	source:    "Figure 2, AppendEntries: leaderCommit (5.3)",
	hint1:     "How do followers learn which entries are committed?",
	hint2:     "Look at leaderCommit in the requests in the diagram.",
})

// The rules about applying entries, and about Start.

var StateMachineSafety = define("committed-entry-changed", ruleInfo{
	statement: "No two servers apply different commands at the same index.",
	source:    "Figure 3, State Machine Safety (5.4.3)",
	hint1:     "Two servers have different commands at one index. Which leader wrote each of them?",
	hint2:     "Trace both entries back through the diagram to the first request that should have been rejected.",
	certain:   true,
	trigger:   (*event).isApply,
	evidence:  []evidenceFunc{appliedElsewhere},
})

var AppliedTwice = define("applied-twice", ruleInfo{
	statement: "A server applies each index only once between restarts.",
	source:    "Figure 2, All servers: increment lastApplied (5.3)",
	hint1:     "Can two goroutines send the same entry on applyCh?",
	hint2:     "Apply from a single goroutine, and increment lastApplied where it takes the entry.",
	certain:   true,
	trigger:   (*event).isApply,
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return e.server == trigger.server && e.isApply() && e.index >= trigger.index
	}},
})

var AppliedGap = define("applied-out-of-order", ruleInfo{
	statement: "A server applies entries in log order, without gaps.",
	source:    "Figure 2, All servers: increment lastApplied, apply log[lastApplied] (5.3)",
	hint1:     "In which order do entries reach applyCh, and which goroutines send them?",
	hint2:     "Two goroutines that each send a batch of entries can overtake each other.",
	certain:   true,
	explains:  ranks{ApplyOrder: 3},
	trigger:   (*event).isApply,
	evidence:  []evidenceFunc{atSameServer((*event).isApply)},
})

var NothingApplied = define("committed-not-applied", ruleInfo{
	statement: "A server applies every committed entry.",
	source:    "Figure 2, All servers (5.3)",
	hint1:     "Has commitIndex reached this entry? If so, what wakes up the goroutine that applies it?",
	hint2:     "Look at every line that advances commitIndex.",
})

var EntryWithoutStart = define("entry-without-start", ruleInfo{
	statement: "The log contains only commands that were passed to Start, because the course's tests count indexes.",
	source:    "the lab's requirements; a production Raft does need the no-op entry of section 8",
	hint1:     "Which entry is at this index, and who added it?",
	hint2: "In the lab, a new leader adds no entry. Entries from earlier terms are committed with the next " +
		"command.",
	explains: ranks{NoAgreement: 1, BadState: 1, ApplyOrder: 1, ApplyDiffers: 1, UnexpectedCommit: 1,
		LostCommand: 1},
})

var StartIndex = define("wrong-start-index", ruleInfo{
	statement: "Start returns the index at which the command will be applied.",
	source:    "the lab's requirements",
	hint1:     "At which index did the command end up?",
	hint2:     "Indexes start at 1. After a snapshot, your slice starts at a later index.",
	explains:  ranks{NoAgreement: 11, BadState: 2},
	evidence: []evidenceFunc{func(trigger, e *event) bool {
		return e.server == trigger.server && e.kind == started && e.command == trigger.command
	}},
})

var WrongTermReturned = define("wrong-term-returned", ruleInfo{
	statement: "Start and GetState return the server's current term.",
	source:    "the lab's requirements",
	hint1:     "Which value does this method return as the term?",
	hint2:     "The skeleton begins with a placeholder. Tests and services compare this result with later terms.",
	explains:  ranks{Unstable: 1, BadState: 1, TwoLeaders: 1},
	trigger:   func(e *event) bool { return e.kind == started || e.kind == stateSeen },
})

var StartWaits = define("start-blocks", ruleInfo{
	statement: "Start returns immediately.",
	source:    "the lab's requirements",
	hint1:     "What is Start waiting for?",
	hint2:     "The service learns about the commit from applyCh, not from Start.",
	explains:  ranks{NoAgreement: 21, Timeout: 1, Blocked: 1},
	trigger:   func(e *event) bool { return e.kind == started },
})

var StartUnwritten = define("start-not-implemented", ruleInfo{
	statement: "From part B on, Start must be implemented: only the leader accepts a command.",
	source:    "the lab's requirements",
	hint1:     "Is Start still the stub from the skeleton? Part A works without it, but part B does not.",
	hint2:     "What must Start do on the leader, and what on the other servers?",
	certain:   true,
})

// The rules about restarts and snapshots.

var AppliedNotRestored = define("lastapplied-not-restored", ruleInfo{
	statement: "After a restart, a server resumes applying after the last index of its snapshot.",
	source:    "section 7: lastApplied and commitIndex start at the snapshot's last included index",
	hint1:     "After a restart, the service already has the snapshot's state. What are lastApplied and commitIndex?",
	hint2:     "Look at what Make does after it has read the persisted state.",
	certain:   true,
	trigger:   (*event).isApply,
	evidence:  []evidenceFunc{atSameServer(func(e *event) bool { return e.kind == restarted })},
})

var SnapshotRollback = define("snapshot-rolls-back", ruleInfo{
	statement: "A server ignores a snapshot that is older than the entries it has applied.",
	source:    "Figure 13, InstallSnapshot (7)",
	hint1:     "What has this server already applied when the snapshot arrives?",
	hint2:     "Compare the snapshot's last index with your own indexes before you use it.",
	certain:   true,
	trigger:   (*event).isApply,
	evidence:  []evidenceFunc{atSameServer((*event).isApply)},
})

var SnapshotContent = define("wrong-snapshot-content", ruleInfo{
	statement: "A server delivers a snapshot exactly as the service created it, with the matching index.",
	source:    "Figure 13 (7)",
	hint1:     "Which bytes and which index did the service pass to Snapshot?",
	hint2:     "A snapshot belongs to the index at which it was taken, not to the latest index.",
	certain:   true,
	trigger:   (*event).isApply,
})

var SnapshotLost = define("snapshot-lost", ruleInfo{
	statement: "Every save includes the current snapshot.",
	source:    "section 7; Persister.Save replaces both",
	hint1:     "Save replaces both the state and the snapshot. What do you pass as the snapshot?",
	hint2:     "Look at every call to Save, including those that have nothing to do with snapshots.",
	certain:   true,
	explains:  ranks{ApplyOrder: 2, NoAgreement: 6},
	causes:    []Rule{AppliedGap},
	evidence: []evidenceFunc{func(trigger, e *event) bool { // a trigger with a snapshot is itself the wrong save
		return !trigger.hasSnapshot && e.server == trigger.server && e.kind == saved && !e.hasSnapshot
	}},
})

var LogNotCompacted = define("log-not-compacted", ruleInfo{
	statement: "A snapshot replaces the log up to its index, in the persisted state as well.",
	source:    "section 7",
	hint1:     "What is left in your log after Snapshot, and what is in the persisted state?",
	hint2:     "Reslicing keeps the whole underlying array, and the persisted log only shrinks when you save again.",
	explains:  ranks{LogTooLarge: 1},
	trigger:   func(e *event) bool { return e.kind == saved },
})
