package suite

import (
	"os/exec"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// If virtual time gets stuck, `go test` reruns the test in a program with the patched runtime, whose clock advances.
func TestBusyWaitForDeadlineEnds(t *testing.T) {
	tier.Lab(t)
	out, err := exec.Command("go", "test", "-v", "-count=1", "./testdata/waits", "-seed", "7").CombinedOutput()
	if err != nil || strings.Count(string(out), "retrying") != 1 || strings.Count(string(out), "... Passed") != 2 {
		t.Errorf("%v\n%s", err, out)
	}
}
