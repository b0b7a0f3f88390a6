package grade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The textbook Raft makes up for this bug, which must not turn the blame on the student's correct Raft.
func TestServiceThatForgetsItsSnapshotGetsNoBlameOnItsRaft(t *testing.T) {
	tier.Nightly(t) // it builds two programs for the sandbox
	forgetful := sample.Services(t, moduleRoot).Replace(t, "persister.ReadSnapshot(); len", "[]byte(nil); len")
	dir := sample.Files(files(forgetful).below("ada")).Write(t)
	points := parsePoints(t, nil, "runs 2\nservice kvraft1\nyear 2025\nTestSnapshotRecover4C 1\n")
	o := Options{Points: points, Folder: filepath.Join(dir, OutFolder), Host: os.Args[:1], Parallel: 2}
	cards, err := Grade(t.Context(), found(t, dir), o)
	must.Succeed(t, err)
	b := cards[0].Tests[0].Blame
	if b == nil || b.Fault != runner.Unknown || !strings.Contains(b.Text, "call ReadSnapshot") {
		t.Errorf("%+v\n%s", b, cards[0].Tests[0].Failure.Report(""))
	}
}
