package e2e

import (
	"os/exec"
	"regexp"
	"testing"

	"tabraft/raft/testkit/tier"
)

// Bug reports need to identify the build.
func TestVersionNamesTheCommit(t *testing.T) {
	tier.Browser(t)
	if exec.Command("git", "--git-dir=../../.git", "rev-parse", "HEAD").Run() != nil {
		t.Skip("these files are no checkout of git")
	}
	said, err := exec.Command(program(t), "version").Output()
	if err != nil || !regexp.MustCompile(`^tabraft .*\b[0-9a-f]{12}\b`).Match(said) {
		t.Errorf("%s (%v)", said, err)
	}
}
