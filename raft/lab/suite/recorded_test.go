package suite

import (
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
)

func TestRecordedDeadlockIsNoLongerAGuess(t *testing.T) {
	blocked := func(r *rules.Recording) *Failure {
		return &Failure{Kind: rules.Blocked, Message: "Start has not returned", Timeline: &rules.Timeline{Recording: r},
			Finding: rules.NewFinding(rules.LockNotReleased, "1", "raft.Start")}
	}
	f := blocked(nil)
	f.TakeRecording(blocked(&rules.Recording{Summary: "Start locks twice", Label: "Deadlock"}))
	text := Result{Verdict: Failed, Failure: f}.Text("")
	if !strings.Contains(text, "Deadlock: A lock is released") ||
		!strings.Contains(text, "Start locks twice") || strings.Contains(text, "Perhaps") {
		t.Error(text)
	}
}

func TestUnconfirmedGuessIsNoCause(t *testing.T) {
	failure := func(digest string, r *rules.Recording) *Failure {
		return &Failure{Kind: rules.NoLeader, Message: "no leader", Code: &rules.Code{File: "guess.go"},
			Timeline: &rules.Timeline{Digest: digest, Recording: r},
			Finding:  rules.NewFinding(rules.TimerResetByOld, "1", "")}
	}
	f := failure("a", nil)
	f.TakeRecording(failure("b", &rules.Recording{Unconfirmed: []rules.Rule{rules.TimerResetByOld}}))
	text := Result{Verdict: Failed, Failure: f}.Text("")
	if strings.Contains(text, "Perhaps") || strings.Contains(text, "guess.go") || !strings.Contains(text, "unknown") ||
		!strings.Contains(text, "from another run") {
		t.Error(text)
	}
}
