package rules

import (
	"fmt"
	"time"

	"tabraft/raft/lab/labrpc"
)

type recordKind uint8

const (
	sent recordKind = iota + 1
	handled
	replied
	lost
	started
	applied
	snapshotApplied
	snapshotTaken
	stateSeen
	crashed
	restarted
	cut
	connected
	saved
	noted
)

// A tape has the last events of the test.
type tape struct {
	cfg     Config
	records []record // a ring
	number  int      // of the next record
	digest  uint64
	names   commandNames
	// shift is the difference between the lab's log indexes, which begin at 1, and the student's. termShift is
	// the same for terms: see first.go. The first request shows both, since all logs are empty then.
	shift, termShift int
	begun            bool // there was a request
}

// A record is an event of the test.
type record struct {
	at           time.Duration
	kind         recordKind
	server, peer int8
	why          labrpc.Reason
	yes          bool // GetState: it leads; lost call: it was answered; save: it has a snapshot
	call         uint64
	args         args
	entries      []int // their terms, after they have arrived
	reply        answer
	term         int    // of GetState
	index        int    // of Start or of the applied entry; of a save: the size of Raft's state
	label        string // the name of a command, or the text of a note
	code         stack  // the student's code that caused the event
}

// heartbeat reports whether a record is a step of an AppendEntries without entries that was not
// refused. There are many, and they say little.
func (r *record) heartbeat() bool {
	return r.args.kind == appendEntries && r.args.count == 0 && !r.reply.no
}

// text describes the record in few words, since it must fit into a column. draw adds the receivers
// of a request.
func (r *record) text() string {
	a := r.args
	switch r.kind {
	case sent:
		switch {
		case a.kind == requestVote && a.hasLog:
			return fmt.Sprintf("T%d vote? %d:T%d", a.term, a.index, a.shown)
		case a.kind == appendEntries && a.hasLog:
			return fmt.Sprintf("T%d %d:T%d+%d c%d", a.term, a.index, a.shown, a.count, a.commit)
		case a.kind == installSnapshot:
			return fmt.Sprintf("T%d snapshot %d:T%d", a.term, a.index, a.shown)
		}
		return fmt.Sprintf("T%d %v", a.term, a.kind)
	case handled:
		switch a.kind {
		case requestVote:
			return fmt.Sprintf("vote for %d T%d%s", r.peer, a.term, r.says("yes"))
		case appendEntries:
			if a.hasLog {
				return fmt.Sprintf("%d's %d+%d T%d%s", r.peer, a.index, a.count, a.term, r.says("ok"))
			}
			return fmt.Sprintf("%d's append T%d%s", r.peer, a.term, r.says("ok"))
		case installSnapshot:
			return fmt.Sprintf("%d's snapshot %d T%d%s", r.peer, a.index, a.term, r.says("ok"))
		}
		return fmt.Sprintf("%d's %v T%d", r.peer, a.kind, a.term)
	case replied:
		switch {
		case a.kind == requestVote:
			return fmt.Sprintf("←%d vote T%d%s", r.peer, a.term, r.says("yes"))
		case a.kind == appendEntries && r.reply.yes && a.hasLog:
			return fmt.Sprintf("←%d has %d T%d", r.peer, a.index+a.count, a.term)
		case a.kind == appendEntries:
			return fmt.Sprintf("←%d %d T%d%s", r.peer, a.index, a.term, r.says("ok"))
		}
		return fmt.Sprintf("←%d %v T%d%s", r.peer, a.kind, a.term, r.says("ok"))
	case lost:
		return fmt.Sprintf("×%d %v: %v", r.peer, a.kind, r.why)
	case started:
		return fmt.Sprintf("Start %s = %d:T%d", r.label, r.index, r.term)
	case applied:
		return fmt.Sprintf("applies %d: %s", r.index, r.label)
	case snapshotApplied:
		return fmt.Sprintf("applies snapshot %d", r.index)
	case snapshotTaken:
		return fmt.Sprintf("Snapshot(%d)", r.index)
	case stateSeen:
		if r.yes {
			return fmt.Sprintf("leads T%d", r.term)
		}
		return fmt.Sprintf("follows T%d", r.term)
	case crashed:
		return "CRASH"
	case restarted:
		return "START"
	case cut:
		return "CUT OFF"
	case connected:
		return "CONNECTED"
	case saved:
		if r.yes {
			return fmt.Sprintf("saves %d bytes, snapshot", r.index)
		}
		return fmt.Sprintf("saves %d bytes, no snapshot", r.index)
	case noted:
		return r.label
	}
	return "?"
}

// says describes a reply, as far as it is known. It includes the term if the request had another
// one.
func (r *record) says(yes string) string {
	text := ""
	switch {
	case r.reply.yes:
		text = ": " + yes
	case r.reply.no:
		text = ": no"
	}
	if t := r.reply.term; t != 0 && t != r.args.term {
		text += fmt.Sprintf(" (T%d)", t)
	}
	return text
}
