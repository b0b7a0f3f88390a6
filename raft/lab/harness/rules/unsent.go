package rules

import (
	"maps"
	"slices"
)

// This file has what package engine needs to blame a failure on a field that gob has left out.

// SawRestart reports whether a server has started more than once.
func (o *Observer) SawRestart() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.servers, func(s *server) bool { return s.starts > 1 })
}

var (
	// hintName matches the fields with which a follower speeds up backtracking. Losing them breaks no rule.
	hintName = namePattern{[][]string{{"confl", "xterm", "xindex", "xlen", "hint", "first", "next"}}, nil}
	// lostByRestart lists the rules that a server breaks if it restores a part of its state as zero.
	lostByRestart = []Rule{TermNotSaved, VoteNotSaved, LogNotSaved, TermWentBack, LogWentBack, AcknowledgedLost,
		DoubleVote, SnapshotLost, AppliedNotRestored}
	// aboutElections lists the rules whose evidence is votes and terms alone.
	aboutElections = []Rule{DoubleVote, OldTermVote, TwoLeadersInTerm, ElectedWithoutMajority, VotesOfOtherTerms,
		VoteCountedTwice}
)

// CanFollowFromZero reports whether a certain finding can be the consequence of a field that arrives as zero. saved is
// set for a field of the persistent state.
func (f *Finding) CanFollowFromZero(field string, saved bool) bool {
	name := normalize(field)
	switch {
	case f.Service: // the rules of a service are about requests and replies as a whole
		return true
	case saved:
		return !slices.Contains(aboutElections, f.Rule) || slices.Contains(lostByRestart, f.Rule)
	case hintName.matches(name), slices.Contains(lostByRestart[:3], f.Rule):
		return false
	case slices.Contains(aboutElections, f.Rule):
		return voterName.matches(name)
	}
	return true
}

// voterName matches the field that tells a voter for whom it votes.
var voterName = namePattern{[][]string{{"candi", "from", "sender"}}, nil}

// Clone returns a timeline that StartAt and RemoveLines can change without affecting t, which may be nil.
func (t *Timeline) Clone() *Timeline {
	if t == nil {
		return nil
	}
	clone := *t
	if t.Recording != nil {
		clone.Recording = new(*t.Recording)
	}
	return &clone
}

// StartAt makes a declaration the place to start. It removes the evidence for the previous diagnosis. t may be nil.
func (t *Timeline) StartAt(declaration *Code, remark string) {
	if t == nil {
		return
	}
	t.RemoveLines()
	t.Events = slices.DeleteFunc(t.Events, func(e TimelineEvent) bool {
		return e["kind"] == "broken" || e["kind"] == "note" && e["proof"] == true
	})
	if t.Recording != nil {
		t.Recording.Chain, t.Recording.Code = []Remark{{Text: remark, Code: declaration}}, declaration
	}
}

// RemoveLines removes the lines of code that explain a diagnosis, but not its evidence in messages. t may be nil.
func (t *Timeline) RemoveLines() {
	if t == nil {
		return
	}
	t.Events = slices.Clone(t.Events)
	for i, e := range t.Events {
		if e["remarks"] != nil {
			t.Events[i] = maps.Clone(e)
			delete(t.Events[i], "remarks")
		}
	}
	if r := t.Recording; r != nil {
		r.Chain, r.Code, r.Start, r.Waiters = nil, nil, 0, nil
	}
}
