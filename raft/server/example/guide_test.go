package main

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// guide_test.go: the guide shows the test in owners_test.go, and says what it finds.

func TestManualShowsTheTest(t *testing.T) {
	if code := doctest.Blocks(t)[0]; !strings.Contains(doctest.Read(t, "raft/server/example/owners_test.go"), code) {
		t.Errorf("owners_test.go does not contain:\n%s", code)
	}
}

func TestGuidesTestFindsPlantedBugs(t *testing.T) {
	tier.Lab(t)
	for _, bug := range []struct{ old, new, report string }{
		{"clear(o); ", "", "Restore does not replace the whole state"},
		{"o[name] = owner", `for other := range o { o["latest"] = other }; o[name] = owner`, "order of a map"},
	} {
		dir := t.TempDir()
		edited, overlay := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json")
		source := strings.Replace(doctest.Read(t, "raft/server/example/main.go"), bug.old, bug.new, 1)
		replacements, err := json.Marshal(map[string]any{"Replace": map[string]string{"main.go": edited}})
		must.Succeed(t, err)
		must.Succeed(t, os.WriteFile(edited, []byte(source), 0o600))
		must.Succeed(t, os.WriteFile(overlay, replacements, 0o600))
		out, err := exec.Command("go", "test", "-vet=off", "-overlay", overlay, "-run", "^TestFirstClaimWins$").CombinedOutput()
		if err == nil || !strings.Contains(string(out), bug.report) {
			t.Errorf("with %q for %q, the test ends with %v:\n%s", bug.new, bug.old, err, out)
		}
	}
}
