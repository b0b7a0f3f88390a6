package engine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/unsent"
	"tabraft/raft/testkit/must"
)

// A source adds one piece of evidence. Each finding's text is the name of its source.
type source func(*Evidence)

func line(function string) *rules.Code { return &rules.Code{File: "raft.go", Line: 1, Func: function} }

func failedWith(kind rules.Kind) source { return func(e *Evidence) { e.Failure.Kind = kind } }

func raftRule(certain bool) source {
	return func(e *Evidence) {
		f := &rules.Finding{Rule: rules.DoubleVote, Text: "raft rule", Certain: certain}
		e.Raft.Diagnosis, e.Raft.Finding, e.Raft.Code = f, f, line("RequestVote")
	}
}

func serviceRule(certain bool) source {
	return func(e *Evidence) {
		e.Service = &rules.Finding{Rule: "of-a-service", Text: "service rule", Certain: certain, Service: true}
	}
}

func firstFinding(rule rules.Rule) source {
	return func(e *Evidence) {
		f := &rules.Finding{Rule: rule, Text: "first finding", Certain: true}
		e.FirstFinding = &Failure{Kind: rules.RuleBroken, Diagnosis: f, Finding: f, Code: line("first")}
	}
}

func raftStall(e *Evidence) {
	e.Raft.Diagnosis, e.Raft.Code = &rules.Finding{Label: rules.LabelStalled, Text: "stall"}, line("ticker")
}

func raftGuess(e *Evidence) { e.Raft.Finding = &rules.Finding{Rule: rules.NotElected, Text: "guess"} }

func lockHolder(e *Evidence) {
	e.Raft.Diagnosis = &rules.Finding{Label: rules.LabelDeadlock, Rule: rules.LockNotReleased, Text: "holder"}
	e.Raft.Timeline.Recording = &rules.Recording{Code: line("holder")}
}

func blockedGoroutines(e *Evidence) {
	finding := &rules.Finding{Rule: rules.LockNotReleased, Text: "blocked"}
	e.Failure.Stacks, e.Failure.blockage = "stacks", &blockage{finding, line("waiter"), "a guess"}
}

func panics(e *Evidence) {
	e.Failure.Kind, e.Failure.Stacks, e.Failure.Code = rules.Panicked, "stacks", line("panics")
}

func lostField(e *Evidence) {
	field := unsent.Field{Type: "raft.Args", Name: "term"}
	e.Failure.Unsent, e.Field = []unsent.Field{field}, &unsent.Declaration{Field: field, File: "raft.go", Line: 1}
}

func slip(name string) *Slip { return &Slip{Text: name, Code: line(name)} }

func shortWait(e *Evidence)   { e.ShortWait = slip("wait") }
func refusedCall(e *Evidence) { e.FailedCall = slip("call") }
func blockedMake(e *Evidence) { e.Failure.blockedMake = slip("Make") }

func unsetTerm(e *Evidence) {
	e.Raft.Diagnosis, e.Raft.Code = &rules.Finding{Label: rules.LabelCause, Text: "term"}, line("startElection")
}

func serviceFact(e *Evidence) {
	e.Service = &rules.Finding{Label: rules.LabelStalled, Text: "service fact"}
}
func waitingClient(e *Evidence) { e.WaitingClient = &rules.Finding{Text: "waiting client"} }
func stuckGroup(e *Evidence)    { e.GroupIsStuck = true }
func unfinished(e *Evidence)    { e.NotYet = &rules.NotYet{Text: "not yet"} }

const fieldText = "the field term of Args starts with a lower-case letter, so RPCs leave it out, and the receiver " +
	"always sees its zero value"

var precedenceCases = []struct {
	sources []source
	// diagnosis is the text of the diagnosis, and start the function at which the report starts. Each may be "".
	diagnosis, start string
}{
	{nil, "", ""},
	{[]source{waitingClient}, "waiting client", ""},
	{[]source{waitingClient, serviceFact}, "service fact", ""},
	{[]source{waitingClient, serviceFact, raftGuess}, "waiting client", ""},
	{[]source{waitingClient, serviceFact, raftStall}, "stall", "ticker"},
	{[]source{waitingClient, serviceFact, panics}, "", "panics"},
	{[]source{raftStall, unfinished}, "stall", ""},
	{[]source{panics, unfinished}, "", "panics"},

	{[]source{raftRule(false), serviceRule(false)}, "service rule", ""},
	{[]source{raftRule(false), serviceRule(true), stuckGroup}, "raft rule", "RequestVote"},
	{[]source{raftRule(true), serviceRule(false)}, "raft rule", "RequestVote"},
	{[]source{raftRule(true), serviceRule(true)}, "service rule", ""},
	{[]source{raftRule(true), serviceRule(true), failedWith(rules.RuleBroken)}, "raft rule", "RequestVote"},
	{[]source{raftRule(false), failedWith(rules.Contradiction)}, "", ""},
	{[]source{raftRule(true), failedWith(rules.Contradiction)}, "raft rule", "RequestVote"},
	{[]source{serviceRule(false), failedWith(rules.Contradiction)}, "service rule", ""},
	{[]source{raftRule(false), serviceRule(true), panics}, "raft rule", "panics"},

	{[]source{raftRule(true), serviceRule(true), blockedGoroutines}, "blocked", "waiter"},
	{[]source{blockedGoroutines, unfinished}, "blocked", "waiter"},
	{[]source{blockedGoroutines, lockHolder}, "holder", "holder"},
	{[]source{serviceRule(true), lockHolder, unfinished}, "holder", "holder"},

	{[]source{raftRule(true), firstFinding(rules.DoubleVote)}, "first finding", "first"},
	{[]source{raftRule(true), firstFinding(rules.DoubleVote), panics}, "first finding", "panics"},
	{[]source{raftRule(true), firstFinding(rules.LogNotSaved)}, "raft rule", "RequestVote"},
	{[]source{raftStall, firstFinding(rules.LogNotSaved), failedWith(rules.TooMuchWork)}, "first finding", "first"},

	{[]source{raftRule(false), serviceRule(false), unfinished, refusedCall}, "call", "call"},
	{[]source{raftRule(true), refusedCall}, "raft rule", "RequestVote"},
	{[]source{failedWith(rules.TwoLeaders), refusedCall}, "", ""},
	{[]source{panics, refusedCall}, "", "panics"},
	{[]source{blockedGoroutines, refusedCall}, "blocked", "waiter"},
	{[]source{raftStall, shortWait}, "stall", "ticker"},
	{[]source{raftStall, refusedCall, shortWait, failedWith(rules.TooMuchWork)}, "wait", "wait"},
	{[]source{shortWait, firstFinding(rules.DoubleVote), failedWith(rules.TooMuchWork)}, "first finding", "first"},
	{[]source{blockedMake, failedWith(rules.Blocked)}, "Make", "Make"},
	{[]source{blockedMake, blockedGoroutines}, "blocked", "waiter"},
	{[]source{raftRule(true), firstFinding(rules.DoubleVote), unfinished, unsetTerm}, "term", "startElection"},

	{[]source{raftRule(true), firstFinding(rules.DoubleVote), unfinished, lostField}, fieldText, "Args"},
}

func evidenceFrom(sources []source) Evidence {
	e := Evidence{Failure: Failure{Kind: rules.NoLeader, Message: "it failed"}}
	e.Raft = &rules.Explanation{Timeline: &rules.Timeline{}}
	for _, add := range sources {
		add(&e)
	}
	return e
}

func TestStrongestEvidenceIsTheDiagnosis(t *testing.T) {
	for i, c := range precedenceCases {
		f := Diagnose(evidenceFrom(c.sources))
		var diagnosis, start string
		if f.Diagnosis != nil {
			diagnosis = f.Diagnosis.Text
		}
		if code := f.FirstPlace(); code != nil {
			start = code.Func
		}
		if diagnosis != c.diagnosis || start != c.start {
			t.Errorf("case %d: got %q in %q, want %q in %q", i, diagnosis, start, c.diagnosis, c.start)
		}
	}
}

// The grader and the comparison with the textbook rely on a certain finding.
func TestCauseKeepsOnlyTheCertainFindings(t *testing.T) {
	for _, certain := range []bool{false, true} {
		f := Diagnose(evidenceFrom([]source{raftRule(certain), unsetTerm}))
		if (f.Finding != nil) != certain {
			t.Errorf("with a finding whose Certain is %t, the likeliest rule is %v", certain, f.Finding)
		}
	}
}

func TestDiagnoseLeavesItsEvidenceAlone(t *testing.T) {
	withRecording := func(sources []source) Evidence {
		e := evidenceFrom(sources)
		e.Raft.Timeline.Recording = &rules.Recording{Code: line("recorded"), Chain: []rules.Remark{{Text: "ran"}}}
		e.Raft.Also = []rules.Finding{{Rule: rules.NoBackup}, {Rule: rules.AppliedGap, Certain: true}}
		return e
	}
	for i, c := range precedenceCases {
		e := withRecording(c.sources)
		Diagnose(e)
		if !reflect.DeepEqual(e, withRecording(c.sources)) {
			t.Errorf("case %d: the evidence has changed", i)
		}
	}
}

// A host gets a failure as JSON, and often has nothing to add.
func TestDiagnosisStandsWithoutNewEvidence(t *testing.T) {
	for i, c := range precedenceCases {
		before, err := json.Marshal(Diagnose(evidenceFrom(c.sources)))
		must.Succeed(t, err)
		var f Failure
		must.Succeed(t, json.Unmarshal(before, &f))
		f.Rediagnose(Evidence{})
		after, err := json.Marshal(f)
		must.Succeed(t, err)
		if string(after) != string(before) {
			t.Errorf("case %d: %s\nbecame %s", i, before, after)
		}
	}
}

// Hosts learn of the source code and of other runs in different orders. The rule of a service is not among these facts,
// because it is added only to a crash that has just been read.
func TestOrderOfLaterEvidenceDoesNotMatter(t *testing.T) {
	field := unsent.Field{Type: "raft.Args", Name: "term"}
	later := map[string]source{
		"field":         func(e *Evidence) { e.Field = &unsent.Declaration{Field: field, File: "raft.go", Line: 1} },
		"loop":          func(e *Evidence) { e.LoopStart = line("loop") },
		"line":          func(e *Evidence) { e.Line = line("traced") },
		"first finding": firstFinding(rules.DoubleVote),
		"other finding": firstFinding(rules.LogNotSaved),
		"aimed": func(e *Evidence) {
			e.Aimed = &Failure{Harm: "two leaders", Finding: &rules.Finding{Rule: rules.DoubleVote}}
		},
	}
	diagnose := func(c []source, names ...string) string {
		e := evidenceFrom(c)
		e.Failure.Unsent = []unsent.Field{field}
		if slices.Contains(names, "loop") {
			e.Failure.Loop = &Loop{}
		}
		f := Diagnose(e)
		for _, name := range names {
			var more Evidence
			later[name](&more)
			f.Rediagnose(more)
		}
		diagnosis := cmp.Or(f.Diagnosis, &rules.Finding{})
		return fmt.Sprintf("%q at %v, harm %q", diagnosis.Text, f.FirstPlace(), f.Harm)
	}
	for i, c := range precedenceCases {
		for one := range later {
			for other := range later {
				// A failed run gets one first finding, and only a run that has passed gets an aimed one.
				isOfOtherRun := func(name string) bool { return name == "aimed" || strings.HasSuffix(name, "finding") }
				if one >= other || isOfOtherRun(one) && isOfOtherRun(other) {
					continue
				}
				if a, b := diagnose(c.sources, one, other), diagnose(c.sources, other, one); a != b {
					t.Errorf("case %d: %s and then %s gives %s, but the other order %s", i, one, other, a, b)
				}
			}
		}
	}
}

func TestWatchedLinesAreNoPlaceToStart(t *testing.T) {
	e := evidenceFrom([]source{raftStall})
	e.Raft.Timeline.Recording = &rules.Recording{Chain: []rules.Remark{{Text: "ran", Code: line("ticker")}}}
	f := Diagnose(e)
	if report := (Result{Failure: f}).Report(""); f.FirstPlace() != nil || !strings.Contains(report, "Watched:") {
		t.Error(report)
	}
}

func TestGuessAboutALockEndsTheMessageUnlessTheHolderIsKnown(t *testing.T) {
	for want, sources := range map[string][]source{
		"Start: stuck: a guess": {blockedGoroutines},
		"Start: stuck":          {blockedGoroutines, lockHolder},
	} {
		e := evidenceFrom(sources)
		e.Failure.Kind, e.Failure.Message = rules.Blocked, "Start: stuck"
		if got := Diagnose(e).Message; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
