package suite

import (
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

// A Mode says which checks end a run.
type Mode string

const (
	// Strict ends a run at the first failed check, whether it is the course's or one that the lab adds: a rule, or a
	// step after the course's. This gives the shortest story of a bug, but not always the course's verdict.
	Strict Mode = ""
	// CourseOnly runs the course's steps with the course's checks, and nothing else.
	CourseOnly Mode = "course"
	// Aimed runs, in place of a Raft test's steps, those that turn a broken rule into harm.
	Aimed Mode = "aimed"
)

// Judge separates the two results of a Strict run: Verdict and Failure become the course's alone, and Beyond has what
// the lab found beyond the course's tests. again repeats the run in another mode, and is called only if needed.
func Judge(first Result, again func(Mode) (Result, error)) (Result, error) {
	if first.Verdict != Failed || first.Course == Failed {
		return first, nil
	}
	r, found := first, first.Failure
	if first.Course != Passed {
		var err error
		if r, err = again(CourseOnly); err != nil {
			return first, err
		}
	} else {
		r.Verdict, r.Failure = Passed, nil
	}
	if r.Verdict == Failed && found.Kind == rules.RuleBroken { // the first run ends where the rule was broken
		f := r.Failure
		f.Finding, f.Also, f.Code, f.Trace, f.Story = found.Finding, found.Also, found.Code, found.Trace, found.Story
		if f.Harm == "" {
			f.Harm = found.Harm
		}
	}
	if r.Course = r.Verdict; r.Verdict != Passed {
		return r, nil
	}
	r.Beyond = found
	if found.Harm != "" || found.Finding == nil || r.Service {
		return r, nil
	}
	aimed, err := again(Aimed)
	if err == nil {
		found.TakeHarm(aimed)
	}
	return r, err
}

// TakeHarm takes the harm of an Aimed run for a finding, if that run has broken the same rule.
func (f *Failure) TakeHarm(aimed Result) {
	if other := aimed.Failure; other != nil && other.Harm != "" && other.Names(f.Finding.Rule) {
		f.Harm = "in a second run that was aimed at it, " + other.Harm
	}
}

// Names reports whether a rule is among the findings of the failure.
func (f *Failure) Names(rule rules.Rule) bool {
	return f.Finding != nil && f.Finding.Rule == rule ||
		slices.ContainsFunc(f.Also, func(also rules.Finding) bool { return also.Rule == rule })
}

// Label returns "Broken" if harm was observed, and otherwise "Suspected".
func (f *Failure) Label() string {
	if f.Harm != "" {
		return "Broken"
	}
	return "Suspected"
}

// Summary returns the label and the rule, or else the message, in one line.
func (f *Failure) Summary() string {
	if f.Finding != nil {
		return fmt.Sprintf("%s: %s [%s]", f.Label(), f.Finding.Sentence, f.Finding.Rule)
	}
	message, _, _ := strings.Cut(f.Message, "\n")
	return strings.TrimSuffix(f.Label()+": "+message, ": ")
}

// harmful has the kinds of failures that violate safety, however a Raft or a service is written.
var harmful = []rules.Kind{
	rules.TwoLeaders, rules.ApplyDiffers, rules.LostCommand, rules.ApplyOrder, rules.BadSnapshot, rules.Contradiction,
}

// FindHarm sets Harm if the failure or one of its findings is a violation of safety.
func (f *Failure) FindHarm() {
	if slices.Contains(harmful, f.Kind) {
		f.Harm, _, _ = strings.Cut(f.Message, "\n")
		return
	}
	found := f.Also
	if f.Finding != nil {
		found = append([]rules.Finding{*f.Finding}, found...)
	}
	if i := slices.IndexFunc(found, rules.Finding.IsHarm); i >= 0 {
		f.Harm = found[i].Text
	}
}

// ExtraSteps runs steps that the course's test does not have, in the middle of a test.
func (l *Base) ExtraSteps(steps func()) {
	if l.mode == Strict {
		l.added.Store(true)
		steps()
		l.added.Store(false)
	}
}

// Violation reports that a check of the lab has failed which the course's test does not have. Any goroutine may call it.
func (l *Base) Violation(text string) {
	if l.mode == Strict {
		l.fail(rules.RuleBroken, text)
	}
}

// courseOf returns what the course's steps say if a run fails now, or "" if the lab ends it before they are through.
func (l *Base) courseOf(kind rules.Kind) Verdict {
	switch {
	case l.through.Load():
		return Passed
	case kind == rules.RuleBroken || l.added.Load():
		return ""
	}
	return Failed
}

// HasExtraSteps reports whether the test goes on after the course's steps.
func (c Case) HasExtraSteps() bool { return c.extra != nil }

// aimedServers is the number of servers of an Aimed run. With three, one wrong vote or lost entry decides.
const aimedServers = 3

// aim is the body of an Aimed run. Each step sets up a situation in which a wrong vote, a shortened log or unsaved
// state leads to two leaders or to a lost command, and the agreement after it brings that to light.
func aim(l *lab) {
	steps := []func(*lab){rivals, lateVote, fewVotes, shorterLog, isolatedLeader, lateAppends}
	if l.Part >= 'C' {
		steps = append(steps, rivalsAfterRestart, forgetfulMajority)
	}
	for _, step := range steps {
		l.goOn([]func(*lab){step})
		l.agree(l.rand(), l.n, true)
	}
}

// isolatedLeader: a leader takes a command that reaches nobody, while the others commit another one at that index.
func isolatedLeader(l *lab) {
	leader := l.oneLeader()
	l.disconnect(leader)
	l.start(leader, l.rand())
	l.agree(l.rand(), l.n-1, true)
}

// forgetfulMajority: two servers commit a command. One of them restarts at once and forms a majority with the third.
func forgetfulMajority(l *lab) {
	for _, leaderRestarts := range []bool{false, true} {
		leaves, restarts, third := l.threeServers()
		if leaderRestarts {
			leaves, restarts = restarts, leaves
		}
		l.disconnect(third)
		l.agree(l.rand(), l.n-1, true)
		l.disconnect(leaves)
		l.restart(restarts)
		l.connect(third)
		l.agree(l.rand(), l.n-1, true)
		l.connect(leaves)
		l.agree(l.rand(), l.n, true)
	}
}
