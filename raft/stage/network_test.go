package stage

import (
	"strings"
	"testing"
)

// The picture labels the servers that were cut off, and no others. Exactly their links are cut.
func TestCutOffServersReachNobody(t *testing.T) {
	for commands, want := range map[string]string{
		"cut 1, cut 2, heal 1":          "S2",
		"cut 1, cut 2, cut 3":           "S1, S2 and S3",
		"cut 1 2 3 4 5, heal 4 5":       "S1, S2 and S3",
		"cut 1 2, heal":                 "",
		"cut 1, join 6":                 "S1",
		"cut 1, crash 1, restart 1":     "S1",
		"partition 1,2 3,4,5, heal 1 2": "",
	} {
		s := openScenario(t, "new 1 2 3 4 5\n"+strings.ReplaceAll(commands, ", ", "\n"))
		if got := enumerate(s.names(func(h *host) bool { return h.shown.cut })); got != want {
			t.Errorf("after %s, the picture labels %q as cut off", commands, got)
		}
		for _, a := range s.hosts {
			for _, b := range s.hosts {
				if isCut := s.isCut(a.id, b.id); a != b && isCut != (a.shown.cut || b.shown.cut) {
					t.Errorf("after %s, the link from S%d to S%d is cut: %v", commands, a.id, b.id, isCut)
				}
			}
		}
	}
}

func TestMinorityIsDrawnAsCutOff(t *testing.T) {
	s := openScenario(t, "new 1 2 3 4 5\npartition 1,2 3,4,5")
	if got := enumerate(s.names(func(h *host) bool { return h.shown.cut })); got != "S1 and S2" {
		t.Errorf("the picture labels %q as cut off", got)
	}
}

func TestReplyOfStoppedServerCanBeDelayedAndDuplicated(t *testing.T) {
	for _, command := range []string{"delay from=2 50ms", "repeat from=2"} {
		s := openScenario(t, "new 1 2 3\ntick 1\nsettle\npropose 1 x=1\ndeliver to=2\ncrash 2")
		if out, err := s.Do(s.at, command); err != nil || !strings.Contains(out, "AppendEntriesReply") {
			t.Errorf("%s: %q, %v", command, out, err)
		}
	}
}
