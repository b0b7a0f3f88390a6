package rules

import (
	"cmp"
	"slices"
	"time"
)

// A guess is an assumption about the meaning of a Raft's messages, since students choose the names
// of fields and methods. A set of guesses is a set of bits.
//
// Some events are unlikely if a guess is wrong. They confirm it. Such events use data that needs no
// guess: the results of Start and GetState, and the applied commands. Before that, an event that
// contradicts the guess refutes it for ever. A finding that depends on guesses waits. When all its
// guesses are confirmed, it fails the test. When one of them is refuted, it is deleted.
type guess uint8

const (
	// votes: a yes to a request for a vote is a vote in the request's term. It is confirmed when a
	// server leads that had just enough of these votes, and the last reply was one of them. See
	// judgeElection.
	votes guess = 1 << iota
	// indexes: AppendEntries has entries, the index before them, and their terms. It is confirmed
	// when a command is sent at the index that Start returned for it. See locate.
	indexes
	// acks: a yes to AppendEntries says that the entries are in the log. It is confirmed when,
	// after a yes, a leader continues with the next entries. See goesOn.
	acks

	none guess = 0
	all  guess = votes | indexes | acks
)

// A report has what was found.
type report struct {
	tape
	confirmed, refuted guess
	findings           []Finding    // in the order in which the rules were first broken
	certain            []Finding    // not yet passed to Config.Broken
	times              map[Rule]int // counts events that break a rule only if repeated
}

// confirm records that guesses are right, unless they were refuted.
func (w *report) confirm(g guess) {
	if g &^= w.refuted | w.confirmed; g == 0 {
		return
	}
	w.confirmed |= g
	for i := range w.findings {
		w.settle(&w.findings[i])
	}
}

// refute records that guesses are wrong, unless they were confirmed.
func (w *report) refute(g guess) {
	if g &^= w.confirmed; g&^w.refuted == 0 {
		return
	}
	w.refuted |= g
	w.findings = slices.DeleteFunc(w.findings, func(f Finding) bool { return !f.Certain && f.rests&g != 0 })
}

// giveUp refutes guesses even if they were confirmed. It is called for messages of a new form: they
// may tell a server anything, and change the meaning of other messages.
func (w *report) giveUp(g guess) {
	w.confirmed &^= g
	w.refute(g)
}

// settle marks a finding as certain if all its guesses are confirmed, and queues it for
// Config.Broken.
func (w *report) settle(f *Finding) {
	if !f.Certain && f.breach && f.rests&^w.confirmed == 0 {
		f.Certain = true
		w.certain = append(w.certain, *f)
	}
}

// certainly records the breach of a rule that a correct Raft cannot break, if the guesses in rests
// are right.
func (w *report) certainly(rule Rule, rests guess, now time.Duration, server int, format string, args ...any) {
	w.find(w.breachOf(rule, rests, now, server, format, args...))
}

func (w *report) breachOf(rule Rule, rests guess, now time.Duration, server int, format string, args ...any) Finding {
	f := makeFinding(rule, now, server, w.say(format, args...))
	f.breach, f.rests = rulebook[rule].certain, rests
	return f
}

// likely records a possible cause of a later failure, if the guesses in rests are right.
func (w *report) likely(rule Rule, rests guess, now time.Duration, server int, format string, args ...any) {
	f := makeFinding(rule, now, server, w.say(format, args...))
	f.rests = rests
	w.find(f)
}

// maxFindings is the maximum number of findings of a run.
const maxFindings = 128

func (w *report) findAll(all []Finding) {
	for _, f := range all {
		w.find(f)
	}
}

// find records a finding, unless there is one for the same rule that is at least as certain.
func (w *report) find(f Finding) {
	if f.rests&w.refuted != 0 || len(w.findings) >= maxFindings {
		return
	}
	if f.number == 0 {
		f.number, f.first = w.number, w.number
	}
	for i := range w.findings {
		old := &w.findings[i]
		if old.Rule != f.Rule || !old.Certain && !(old.breach == f.breach && old.rests&^f.rests == 0) && !(old.breach && !f.breach) {
			continue
		}
		if old.breach == f.breach && !old.Certain && f.number-old.number > maxRecords-maxStory {
			// The records of the first time are nearly all overwritten, so the story shows this
			// time.
			f.first, f.rests = old.first, old.rests
			w.prove(&f)
			*old = f
		}
		return
	}
	w.prove(&f)
	w.settle(&f)
	w.findings = append(w.findings, f)
	slices.SortStableFunc(w.findings, func(a, b Finding) int { return cmp.Compare(a.first, b.first) })
}
