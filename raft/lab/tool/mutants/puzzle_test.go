package mutants

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/must"
)

// minEventsAfter is the minimum number of events that must follow the violation in a puzzle's timeline.
const minEventsAfter = 10

// checkPuzzles checks each puzzle: the timeline shows the event that broke the rule and its server,
// the event is not at the end, and the code differs from the textbook's.
func checkPuzzles(t *testing.T, programs, textbook map[string]string) {
	t.Helper()
	all, err := record(t.Context(), programs, textbook)
	must.Succeed(t, err)
	for i, p := range all {
		if why := checkOpeningEvent(p.Finding.Rule, p.Timeline); why != "" {
			t.Errorf("puzzle %d, %s: %s", i+1, puzzles[i][0], why)
			continue
		}
		if earlier := earlierViolation(p.Timeline); earlier != "" {
			t.Errorf("puzzle %d, %s: before the step to be found, %s", i+1, puzzles[i][0], earlier)
		}
		events := p.Timeline.Events
		proof := events[len(events)-1]["proof"].([]any)
		if left := len(events) - 1 - int(proof[len(proof)-1].(float64)); left < minEventsAfter {
			t.Errorf("puzzle %d, %s: it ends %d events after the one to be found", i+1, puzzles[i][0], left)
		}
		if wrong := p.Code.Lines[p.Code.From:p.Code.To]; fmt.Sprint(wrong) == fmt.Sprint(p.Code.Right) {
			t.Errorf("puzzle %d, %s: no line is wrong", i+1, puzzles[i][0])
		}
	}
}
