package rules

import (
	"time"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/labrpc"
)

type eventKind uint8

const (
	sent    eventKind = iota + 1 // a request left its sender
	handled                      // the receiver's method returned
	replied                      // the reply reached the sender
	lost                         // the request or the reply was lost
	started                      // Start accepted a command
	applied
	snapshotApplied
	snapshotTaken
	stateSeen // GetState returned a new result
	crashed
	restarted
	disconnected
	connected
	saved
	noted
)

// An event is one externally visible step of a server.
type event struct {
	at           time.Duration
	kind         eventKind
	server, peer int8

	// RPCs only:
	call       uint64
	args       request
	entries    []int // the terms of the delivered entries
	reply      reply
	why        labrpc.Reason // why the RPC was lost
	wasHandled bool          // it was lost only after its request had been handled

	term        int    // the term that GetState or Start returned
	isLeader    bool   // the other result of GetState
	index       int    // the index that Start returned, that was applied, or at which a snapshot ends
	command     string // the name of the command that was started or applied
	commandHash int    // a hash of the applied command, for the digest
	stateSize   int    // the size of the saved Raft state in bytes
	hasSnapshot bool   // the save includes a snapshot
	note        string

	snapshotHash  uint64 // of the snapshot that was saved or applied
	hasWrongIndex bool   // a service had created the applied snapshot, but for another index

	code stack // the student's code that caused the event
	mark record.Mark
}

func (e *event) is(kind eventKind, rpc rpcKind) bool { return e.kind == kind && e.args.kind == rpc }

func (e *event) isApply() bool { return e.kind == applied || e.kind == snapshotApplied }

func (e *event) isDelivery() bool { return e.kind == handled || e.kind == replied }

// accepts reports whether the server answered a kind of request with yes.
func (e *event) accepts(rpc rpcKind) bool { return e.is(handled, rpc) && e.reply.yes }

// isAccepted reports whether the server received the answer yes to a kind of request.
func (e *event) isAccepted(rpc rpcKind) bool { return e.is(replied, rpc) && e.reply.yes }

// isHeartbeat reports whether the event is a step of an empty AppendEntries that was not rejected.
func (e *event) isHeartbeat() bool {
	return e.args.kind == appendEntries && e.args.count == 0 && !e.reply.no
}

// appendsEntries reports whether the server appended to its log, as a follower or in Start.
func (e *event) appendsEntries() bool {
	return e.accepts(appendEntries) && e.args.count > 0 || e.kind == started
}

// receivedTerm returns the term in the message that a delivery brought.
func (e *event) receivedTerm() int {
	if e.kind == replied {
		return e.reply.term
	}
	return e.args.term
}

// receivesTermAbove reports whether the event is a delivery that obliges the server to leave a term.
func (e *event) receivesTermAbove(term int) bool {
	return e.isDelivery() && e.args.kind.inPaper() && e.receivedTerm() > term
}

// highestTerm returns the highest term that appears in the event.
func (e *event) highestTerm() int { return max(e.args.term, e.reply.term, e.term) }

// leaderTerm returns the term in which the server acts as leader in this event, or 0.
func (e *event) leaderTerm() int {
	switch {
	case e.kind == started || e.kind == stateSeen && e.isLeader:
		return e.term
	case e.kind == sent && e.args.kind != requestVote:
		return e.args.term
	}
	return 0
}

// maxLastIndex returns an upper bound on the last index of the server's log. The event must be a RequestVote that the
// server sent, or an AppendEntries that it rejected.
func (e *event) maxLastIndex() int {
	if e.kind == sent {
		return e.args.index
	}
	return e.args.index - 1
}

// maxEvents is how many of the most recent events are kept.
const maxEvents = 1 << 13

// An eventLog keeps the most recent events of a run. An event's position counts from the start of the run.
type eventLog struct {
	ring   []event
	next   int    // the position of the next event
	digest uint64 // a hash of all events so far
	names  commandNames

	// numbering is that of the indexes in requests. termShift is added to the student's terms, because the model counts
	// terms from 1. Both are derived from the first request of the run, when all logs are still empty.
	numbering   numbering
	termShift   int
	shiftsKnown bool
}

func (l *eventLog) add(e event) {
	if len(l.ring) < maxEvents {
		l.ring = append(l.ring, e)
	} else {
		l.ring[l.next%maxEvents] = e
	}
	l.next++
	for _, v := range [...]uint64{
		uint64(e.at), uint64(e.kind)<<32 | uint64(uint8(e.server))<<8 | uint64(uint8(e.peer)), e.call,
		uint64(e.args.term)<<32 ^ uint64(e.args.index), uint64(e.args.logTerm)<<32 ^ uint64(e.args.count),
		uint64(e.term+e.commandHash)<<32 ^ uint64(e.index+e.stateSize), // an event has at most one of each pair
	} {
		l.digest = (l.digest ^ v) * 1099511628211
		l.digest ^= l.digest >> 29
	}
	if e.isLeader || e.wasHandled || e.hasSnapshot {
		l.digest++
	}
}

// first returns the position of the oldest event that is still kept.
func (l *eventLog) first() int { return l.next - len(l.ring) }

func (l *eventLog) at(position int) *event { return &l.ring[position%maxEvents] }

// lastBefore returns the position of the last matching event before the given position, or -1.
func (l *eventLog) lastBefore(position int, matches func(*event) bool) int {
	for i := position - 1; i >= l.first(); i-- {
		if matches(l.at(i)) {
			return i
		}
	}
	return -1
}

// shift converts the indexes and terms of a request to the model's numbering.
func (l *eventLog) shift(r *request) {
	if !l.shiftsKnown && r.kind.inPaper() {
		l.shiftsKnown = true
		l.numbering = numberingFrom(r.ownIndex())
		l.termShift = max(0, 1-r.term)
		for i, e := range l.ring {
			if e.kind == stateSeen || e.kind == started {
				l.ring[i].term += l.termShift
			}
		}
	}
	r.index, r.commit = l.numbering.toPaper(r.ownIndex()), l.numbering.toPaper(r.ownCommit())
	r.numbering = l.numbering
	r.rawTerm = r.logTerm
	r.term, r.logTerm = r.term+l.termShift, r.logTerm+l.termShift
	if r.index <= 0 {
		r.logTerm = 0 // for an empty log, some Rafts send 0 and others -1
	}
}

// forDisplay returns a copy of all kept events, with terms converted back to the student's numbering.
func (l *eventLog) forDisplay() []event {
	events := make([]event, len(l.ring))
	for i := range events {
		e := &events[i]
		*e = *l.at(l.first() + i)
		if l.termShift == 0 {
			continue
		}
		if e.kind == stateSeen || e.kind == started {
			e.term -= l.termShift
		}
		e.args.term -= l.termShift
		e.args.logTerm -= l.termShift
		if e.reply.term != 0 {
			e.reply.term -= l.termShift
		}
		terms := make([]int, len(e.entries))
		for i, term := range e.entries {
			terms[i] = term - l.termShift
		}
		e.entries = terms
	}
	return events
}
