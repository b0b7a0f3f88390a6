package rules

import (
	"slices"
	"time"
)

var StateMachineSafety = rule("committed-entry-changed", about{
	sentence: "No two servers apply different commands at one index.",
	where:    "Figure 3, State Machine Safety (5.4.3)",
	certain:  true,
	question: "Two servers have different commands at one index. Which leader wrote each of them?",
	look:     "Follow both entries back in the diagram, to the first step that should have been refused.",
	did:      (*record).applies,
	because:  []reason{appliedElsewhere},
})

var ConflictKept = rule("conflict-kept", about{
	sentence: "An entry that conflicts with a new one is deleted, with all that follow it.",
	where:    "Figure 2, AppendEntries 3 and 4 (5.3)",
	question: "The entry stayed although the leader has another one there. What did your loop compare?",
	look:     "Two entries at one index are the same only if their terms are the same.",
	causes:   []Rule{StateMachineSafety},
	did:      (*record).applies,
	because:  []reason{appliedElsewhere},
})

var AppliedTwice = rule("applied-twice", about{
	sentence: "Each index is applied once between restarts.",
	where:    "Figure 2, All servers: increment lastApplied (5.3)",
	certain:  true,
	question: "Which two goroutines can send the same entry on applyCh?",
	look:     "Let one goroutine apply, and raise lastApplied where it takes the entry.",
	did:      (*record).applies,
	because:  []reason{func(did, r *record) bool { return r.server == did.server && r.applies() && r.index >= did.index }},
})

var AppliedGap = rule("applied-out-of-order", about{
	sentence: "Entries are applied in the order of the log, none left out, by one sender.",
	where:    "Figure 2, All servers: increment lastApplied, apply log[lastApplied] (5.3)",
	certain:  true,
	question: "In which order do the entries reach applyCh, and who sends them?",
	look:     "Two goroutines that each send a few entries can overtake one another.",
	did:      (*record).applies,
	because:  []reason{same((*record).applies)},
})

var NothingApplied = rule("committed-not-applied", about{
	sentence: "What is committed is applied.",
	where:    "Figure 2, All servers (5.3)",
	question: "The server knows that the entry is committed. What wakes the goroutine that applies?",
	look:     "Look at every line that raises commitIndex.",
	explains: ranks{NoAgreement: 20},
	did: func(r *record) bool {
		return r.is(handled, appendEntries) && r.args.commit > 0 || r.is(replied, appendEntries)
	},
})

var AppliedNotRestored = rule("lastapplied-not-restored", about{
	sentence: "After a restart, applying goes on behind the saved snapshot.",
	where:    "lastApplied and commitIndex begin at the snapshot's last included index (7)",
	certain:  true,
	question: "After a restart the service has what was in the snapshot. What do lastApplied and commitIndex say?",
	look:     "Look at what Make does after it has read the saved state.",
	did:      (*record).applies,
	because:  []reason{same(func(r *record) bool { return r.kind == restarted })},
})

var SnapshotRollback = rule("snapshot-rolls-back", about{
	sentence: "A snapshot older than what was applied is ignored.",
	where:    "Figure 13, InstallSnapshot (7)",
	certain:  true,
	question: "What has this server applied already when the snapshot arrives?",
	look:     "Compare the snapshot's last index with your own indexes before you use it.",
	did:      (*record).applies,
	because:  []reason{same((*record).applies)},
})

var SnapshotContent = rule("snapshot-content", about{
	sentence: "A snapshot comes back as the service gave it, with its own index.",
	where:    "Figure 13 (7)",
	certain:  true,
	question: "Which bytes and which index did the service give to Snapshot?",
	look:     "The snapshot belongs to the index that it was taken for, not to the newest one.",
	did:      (*record).applies,
})

var EntryWithoutStart = rule("entry-without-start", about{
	sentence: "The log has only commands that were given to Start: the course's tests count its indexes.",
	where:    "the lab's rule; section 8 of the paper lets a new leader add an empty entry, and a real Raft needs that",
	question: "Which entry is at this index, and who added it?",
	look:     "In the lab, a new leader adds nothing. Entries of earlier terms are committed with the next command.",
	explains: ranks{NoAgreement: 1, BadState: 1, ApplyOrder: 1, ApplyDiffers: 1, UnexpectedCommit: 1, LostCommand: 1},
})

var StartIndex = rule("start-index", about{
	sentence: "Start returns the index at which the command will be applied.",
	where:    "the lab's rule",
	question: "At which index did the command end up?",
	look:     "Indexes begin with 1. After a snapshot your slice begins later.",
	explains: ranks{NoAgreement: 11, BadState: 2},
	because:  []reason{func(did, r *record) bool { return r.server == did.server && r.kind == started && r.label == did.label }},
})

// Applied records that a server applies a command.
func (w *Observer) Applied(id, life, index int, cmd any) {
	w.locked(func(now time.Duration) {
		s := w.servers[id]
		w.record(record{at: now, kind: applied, server: int8(id), peer: -1, index: index, term: hash(cmd), label: w.names.name(cmd)})
		if s.life != life || !s.up {
			return
		}
		w.checkCommit(now, s, index)
		w.tryApply(now, s, index)
		switch cmd.(type) {
		case int, string:
		default: // the tests give no other commands
			w.likely(EntryWithoutStart, none, now, id, "server %d applies %s at index %d, which nobody has given to Start", id, Brief(cmd), index)
		}
		if at := w.startedAt(cmd); len(at) > 0 && !slices.ContainsFunc(at, func(k entryKey) bool { return k.index == index }) {
			w.likely(StartIndex, none, now, s.id, "server %d applies command %s at index %d; Start had returned index %d for it", s.id, w.names.name(cmd), index, at[0].index)
		}
		if index > s.applied {
			s.applied, s.appliedAt = index, now
		}
		if _, known := w.appliedBy[index]; !known && s.log.at(index) != unknownTerm {
			w.appliedBy[index] = appliedFirst{id, s.log.at(index)}
		}
	})
}

// AppliedSnapshot records that a server applies a snapshot.
func (w *Observer) AppliedSnapshot(id, life, index int) {
	w.locked(func(now time.Duration) {
		s := w.servers[id]
		w.record(record{at: now, kind: snapshotApplied, server: int8(id), peer: -1, index: index})
		if s.life != life || !s.up {
			return
		}
		s.applied = max(s.applied, index)
		s.snapshot = max(s.snapshot, index)
	})
}

// BadApply records that a server applied a wrong command or snapshot. kind is the error. before is
// the last index that the server had applied.
func (w *Observer) BadApply(id int, kind Kind, index, before int) {
	w.mu.Lock()
	latest := w.latest
	w.mu.Unlock()
	w.lockedAt(latest, func(now time.Duration) { // the test has just failed by it
		s := w.servers[id]
		first, known := w.appliedBy[index]
		broken := func(rule Rule, format string, args ...any) { w.certainly(rule, none, now, id, format, args...) }
		switch {
		case s.restored > 0 && before == s.restored && index <= before && w.lastApply(id) == applied:
			broken(AppliedNotRestored, "server %d applies index %d after a restart, but the snapshot that it had saved goes up to index %d", id, index, before)
		case kind == ApplyOrder && index > before+1 && s.restored == 0 && before == 0 && s.snapshot > 0:
			broken(SnapshotLost, "server %d goes on with index %d after a restart, but its service found no snapshot to begin with: Save was not given the one up to index %d as its second argument",
				id, index, s.snapshot)
		case kind == ApplyDiffers && known && !w.snapshots && first.server != id && s.log.at(index) == first.term &&
			s.given.entries[entryKey{index, first.term}] && w.servers[first.server].given.entries[entryKey{index, first.term}] &&
			(s.given.another(index, first.term) || w.servers[first.server].given.another(index, first.term)):
			w.likely(ConflictKept, none, now, id, "server %d applies another command at index %d than server %d did, although both have acknowledged the entry of term %d there: one of them has kept what it had before",
				id, index, first.server, first.term)
			fallthrough
		case kind == ApplyDiffers:
			broken(StateMachineSafety, "server %d applies another command at index %d than was applied there before", id, index)
		case kind == BadSnapshot:
			broken(SnapshotContent, "server %d applies a snapshot for index %d that is not what the service had given for it", id, index)
		case w.lastApply(id) == snapshotApplied && index < before:
			broken(SnapshotRollback, "server %d applies a snapshot up to index %d after it has applied index %d", id, index, before)
		case index <= before && index > 0:
			broken(AppliedTwice, "server %d applies index %d after it has applied index %d", id, index, before)
		default:
			broken(AppliedGap, "server %d applies index %d after index %d", id, index, before)
		}
	})
}

// appliedFirst has the server that applied an index first, and the term of its entry.
type appliedFirst struct{ server, term int }

// lastApply returns the kind of the server's last apply: applied or snapshotApplied.
func (w *tape) lastApply(id int) recordKind {
	for i := w.number - 1; i >= 0 && i >= w.number-len(w.records); i-- {
		if r := &w.records[i%maxRecords]; int(r.server) == id && (r.kind == applied || r.kind == snapshotApplied) {
			return r.kind
		}
	}
	return 0
}

// unapplied finds servers that know of committed entries and do not apply them.
func (w *commits) unapplied(now time.Duration) {
	for _, s := range w.servers {
		if known := max(s.sure, s.shown); s.up && known > s.applied && now-s.sureAt > newsTime {
			w.likely(NothingApplied, indexes, now, s.id, "server %d knows that index %d is committed, has it in its log, and has applied index %d only", s.id, known, s.applied)
		}
	}
}
