package seeds

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/testkit/must"
)

var update = flag.Bool("update", false, "rewrite the pinned runs in testdata")

const updateCommand = "TABRAFT_TIERS=lab go test ./raft/lab/internal/seeds -run Pinned -update"

// describe returns a line for each run, which differs if the run does. A digest covers only the events of Rafts, so the
// RPCs and their bytes stand for the clients of a service.
func describe(t *testing.T, results []engine.Result) string {
	t.Helper()
	var lines strings.Builder
	for _, r := range results {
		if r.Verdict != engine.Passed || r.Digest == "" {
			t.Fatalf("seed %d: %s", r.Seed, r.Text(""))
		}
		fmt.Fprintf(&lines, "%s seed=%d digest=%s rpcs=%d bytes=%d\n", r.Test, r.Seed, r.Digest, r.RPCs, r.Bytes)
	}
	return lines.String()
}

// checkSameAsInTerminal compares another host's runs with those of a terminal. Both are results of describe.
func checkSameAsInTerminal(t *testing.T, got, inTerminal string) {
	t.Helper()
	if got != inTerminal {
		t.Errorf("this host has the runs\n%sbut a terminal has\n%sAll hosts must agree, so -update does not help.",
			got, inTerminal)
	}
}

// checkPinned compares runs with a file in testdata. With -update it rewrites the file, unless the test has failed.
func checkPinned(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		if !t.Failed() {
			must.Succeed(t, os.WriteFile(file, []byte(got), 0o644))
		}
		return
	}
	pinned, err := os.ReadFile(file)
	must.Succeed(t, err)
	if got != string(pinned) {
		t.Errorf("the runs have changed. They are\n%sbut %s has\n%s"+
			"If that is intended, the commit must say that runs changed. Rewrite the file with\n\t%s",
			got, file, pinned, updateCommand)
	}
}
