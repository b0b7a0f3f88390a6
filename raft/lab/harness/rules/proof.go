package rules

import "slices"

// proof.go: the events that prove that a rule was broken. The last one broke the rule. Usually the
// breach was found at this event. The others are the reasons why it was wrong. They are searched in
// the earlier records.

// prove stores the places of the records that prove a finding, in order, or no places if the
// records are overwritten. If the breach was noticed at once, prove runs during the event that
// broke the rule.
func (w *report) prove(f *Finding) {
	place := f.number - 1
	if fits := rulebook[f.Rule].did; fits != nil {
		place = w.recordBefore(f.number, func(r *record) bool { return int(r.server) == f.Server && fits(r) })
	}
	if place < w.number-len(w.records) || place < 0 {
		return
	}
	did := &w.records[place%maxRecords]
	if did.kind == sent && place == w.number-1 && int(did.server) == f.Server {
		f.creator = w.creator()
	}
	if term := did.leadsIn(); term > 0 && rulebook[f.Rule].elects { // the first such event was already wrong
		for first := place; first >= 0; first = w.recordBefore(first, func(r *record) bool { return r.server == did.server && r.leadsIn() == term }) {
			place = first
		}
		did = &w.records[place%maxRecords]
	}
	f.proof = []int{place}
	for _, fits := range rulebook[f.Rule].because {
		place = w.recordBefore(place, func(r *record) bool { return fits(did, r) })
		if place < 0 {
			break
		}
		f.proof = append(f.proof, place)
	}
	slices.Reverse(f.proof)
}

// recordBefore returns the place of the last record before place for which fits returns true, or
// -1.
func (w *tape) recordBefore(place int, fits func(r *record) bool) int {
	for i := place - 1; i >= max(0, w.number-len(w.records)); i-- {
		if fits(&w.records[i%maxRecords]) {
			return i
		}
	}
	return -1
}

// A reason reports whether an earlier event r makes the event did wrong.
type reason func(did, r *record) bool

func (r *record) is(kind recordKind, rpc rpcKind) bool { return r.kind == kind && r.args.kind == rpc }

func (r *record) applies() bool { return r.kind == applied || r.kind == snapshotApplied }

// resets reports whether an event resets a server's election timer.
func (r *record) resets() bool {
	return r.kind == restarted || r.kind == handled && r.reply.yes || r.is(sent, requestVote)
}

// tookEntries reports whether a server has taken entries, as a follower or by Start.
func (r *record) tookEntries() bool {
	return r.is(handled, appendEntries) && r.reply.yes && r.args.count > 0 || r.kind == started
}

// termTold returns the term that a server tells others or the tester.
func (r *record) termTold() int { return max(r.args.term, r.reply.term, r.term) }

// leadsIn returns the term in which a server acts as the leader, or 0.
func (r *record) leadsIn() int {
	switch {
	case r.kind == started || r.kind == stateSeen && r.yes:
		return r.term
	case r.kind == sent && r.args.kind != requestVote:
		return r.args.term
	}
	return 0
}

// same returns a reason that only accepts events at the same server.
func same(fits func(r *record) bool) reason {
	return func(did, r *record) bool { return r.server == did.server && fits(r) }
}

func sameLink(did, r *record) bool { return r.server == did.server && r.peer == did.peer }

func sentToo(did, r *record) bool { return sameLink(did, r) && r.is(sent, did.args.kind) }

// gotAnswer: the follower has answered an earlier AppendEntries.
func gotAnswer(did, r *record) bool { return sameLink(did, r) && r.is(replied, appendEntries) }

// votedToo: the server has voted for another candidate in the same term, or for itself.
func votedToo(did, r *record) bool {
	return r.server == did.server && r.args.term == did.args.term &&
		(r.is(handled, requestVote) && r.reply.yes && r.peer != did.peer || did.kind == handled && r.is(sent, requestVote))
}

func knewLaterTerm(did, r *record) bool {
	return r.server == did.server && r.kind != lost && r.kind != replied && r.termTold() > did.args.term
}

func gotVote(did, r *record) bool {
	return r.server == did.server && r.is(replied, requestVote) && r.reply.yes
}

// learnedCommit: a leader gets an acknowledgement, or a follower gets a commit index.
func learnedCommit(did, r *record) bool {
	return r.server == did.server && (r.is(replied, appendEntries) && r.reply.yes || r.is(handled, appendEntries) && r.args.commit >= did.index)
}

// left returns the longest log that a server can have after the event.
func (r *record) left() int {
	if r.kind == sent {
		return r.args.index
	}
	return r.args.index - 1
}

// acknowledged: the server has said before that it has more entries than are left.
func acknowledged(did, r *record) bool {
	return r.server == did.server && r.tookEntries() && max(r.index, r.args.index+r.args.count) > did.left()
}

// endedBefore: a request that ended earlier than the log. Some Rafts delete too much after it.
func endedBefore(did, r *record) bool {
	return r.server == did.server && r.is(handled, appendEntries) && r.reply.yes && r.args.index+r.args.count <= did.left()
}

func appliedElsewhere(did, r *record) bool {
	return r.server != did.server && r.kind == applied && r.index == did.index
}
