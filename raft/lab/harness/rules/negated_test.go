package rules

import "testing"

func TestNegatedReplyFieldIsReadAsRejection(t *testing.T) {
	type refusal struct {
		Term    int
		Refused bool
	}
	type both struct {
		Term              int
		Conflict, Success bool
	}
	type noConflict struct {
		Term       int
		NoConflict bool
	}
	for reply, want := range map[any]bool{
		refusal{1, true}: false, refusal{1, false}: true, both{1, false, true}: true, both{1, false, false}: false,
		noConflict{1, true}: true,
	} {
		if got := readReply(reply, 0); got.yes != want || got.no == want {
			t.Errorf("%+v is read as %+v", reply, got)
		}
	}
}
