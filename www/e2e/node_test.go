package e2e

import (
	"os/exec"
	"testing"

	"tabraft/raft/util/tier"
)

// These tests use the npm package in Node. Files of this repository import it by its own name, from build/npm.

// inNode runs Node in the repository, and returns what it prints.
func inNode(t *testing.T, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath("node"); err != nil {
		tier.Missing(t, "Node")
	}
	return output(t, "../..", "node", args...)
}

func TestPackageInNode(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	inNode(t, "--test", "www/e2e/testdata/node/machine.test.js", "www/e2e/testdata/node/watch.test.js",
		"www/examples/snakes.test.js")
}

func TestPackageKeepsTheHistoryOfAMachineUnderFaults(t *testing.T) {
	tier.Nightly(t)
	t.Log(inNode(t, "www/e2e/testdata/node/history.js", "120"))
}
