package recovery

import (
	"slices"
	"testing"
)

// Each change is a write to the disk, so an exchange of full lists must come to an end.
func TestServersAgreeOnTheLatestDismissals(t *testing.T) {
	var all []Dismissal
	for i := range maxDismissals + 3 {
		all = append(all, Dismissal{Joiner: JoinID(100 - i), Commit: uint64(i)})
	}
	var behind, ahead History
	behind.NoteDismissals(all[:maxDismissals]...)
	ahead.NoteDismissals(all...)
	if ahead.NoteDismissals(behind.Dismissals...) {
		t.Errorf("older dismissals have changed the list to %v", ahead.Dismissals)
	}
	if !behind.NoteDismissals(ahead.Dismissals...) || !slices.Equal(behind.Dismissals, all[3:]) {
		t.Errorf("the list is %v, want %v", behind.Dismissals, all[3:])
	}
}

func TestServerThatHasCaughtUpIsNoDismissedJoiner(t *testing.T) {
	var h History
	h.NoteJoiner(4, 7)
	h.NoteJoiner(4, 0)
	if h.NoteDismissals(Dismissal{Joiner: h.Joiners[4]}) || h.IsDismissed(0) || h.Encode() != "{}" {
		t.Errorf("the history is %s", h.Encode())
	}
}
