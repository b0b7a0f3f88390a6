//go:build !js

package textbook

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"testing"

	"tabraft/raft/testkit/tier"
)

// `go test -run` accepts the test names of every year. The parts are 2A to 2D until 2023, and 3A to 3D since then. In
// COS-418 the names have no suffix.
func TestRunTakesNamesOfEveryYear(t *testing.T) {
	tier.Once(t)
	passed := regexp.MustCompile(`--- PASS: (Test\w+)`)
	for pattern, want := range map[string][]string{
		"3A":                {"TestInitialElection2A", "TestReElection2A", "TestManyElections2A"},
		"TestPersist1$":     {"TestPersist12C"},
		"TestBasicAgree3B$": {"TestBasicAgree2B"},
		"TestLeaderMay":     {"TestLeaderMayPause"},
	} {
		out, err := exec.Command(os.Args[0], "-test.v", "-test.run", pattern).CombinedOutput()
		if err != nil {
			t.Errorf("-run %s: %v\n%s", pattern, err, out)
		}
		var got []string
		for _, m := range passed.FindAllSubmatch(out, -1) {
			got = append(got, string(m[1]))
		}
		if !slices.Equal(got, want) {
			t.Errorf("-run %s runs %v, want %v", pattern, got, want)
		}
	}
}
