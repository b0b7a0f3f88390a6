package stage

import (
	"slices"
	"strings"
	"testing"
)

func TestRejectionGivesItsReason(t *testing.T) {
	const three = "new 1 2 3 prevote=off stickiness=off checkquorum=off, "
	const deposed = three + "tick 1, settle, cut 1, tick 2, settle, heal, "
	for commands, want := range map[string]string{
		deposed + "tick 1, deliver to=3": "I reject your request. Your term 2 is over: I am in term 3.",
		three + "stored 1 terms=(1 2 2), stored 2 terms=(1 1 1) term=2, tick 1, deliver, deliver, deliver to=2": "" +
			"I reject your request. My entry 3 is of term 1, not 2.",
		three + "stored 1 terms=(1 2 2), tick 1, deliver, deliver, deliver to=2": "" +
			"I reject your request. I have no entry 3. My log ends at 1.",
		three + "tick 1 2, deliver to=3":   "Vote refused in term 2. I have already voted for another server.",
		three + "tick 1 2, deliver to=2":   "Vote refused in term 2. I have already voted for myself.",
		three + "tick 1 2 2, deliver to=2": "Vote refused in term 3. Your term 2 is over: I am in term 3.",
		three + "stored 2 terms=(1 1), storage 2 manual, tick 1, deliver to=2, save 2, delay 9ms": "" +
			"Vote refused in term 2. My log is more up-to-date: it ends with entry 2 of term 1.",
		"new 1 2 3, tick 1, settle, tick 2, deliver to=3": "" +
			"No, I would not vote for you. The current term still has a leader.",
	} {
		s := openScenario(t, strings.ReplaceAll(commands, ", ", "\n"))
		sent := slices.DeleteFunc(read(t, s.events), func(e event) bool { return e.Kind != "sent" })
		if got := sent[len(sent)-1].Text; got != want {
			t.Errorf("after %s\nthe reply says %q, want %q", commands, got, want)
		}
	}
}
