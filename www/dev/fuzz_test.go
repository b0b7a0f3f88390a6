package main

import (
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestFuzzingFindsAnInputThatNoSeedHas(t *testing.T) {
	tier.Lab(t)
	t.Chdir(t.TempDir())
	t.Setenv("PKG", "")
	t.Setenv("RUN", "")
	t.Setenv("FUZZTIME", "10m") // a finding ends the run
	must.Succeed(t, writeFile("go.mod", "module tabraft\n\ngo 1.26\n"))
	must.Succeed(t, writeFile("raft/a_test.go", "package a\n\nimport \"testing\"\n\nfunc FuzzLong(f *testing.F) {\n"+
		"\tf.Fuzz(func(t *testing.T, b []byte) { _ = [3]int{}[len(b)] })\n}\n"))
	out, err := runTarget(t, "fuzz")
	saved, _ := filepath.Glob("raft/testdata/fuzz/FuzzLong/*")
	if err == nil || !strings.Contains(out, "failed: tabraft/raft FuzzLong") || len(saved) != 1 {
		t.Errorf("%v, saved: %q\n%s", err, saved, out)
	}
}

func TestOnlyTheEndOfTheFuzzingTimeIsNoFinding(t *testing.T) {
	const failed, deadline = "--- FAIL: FuzzA (25.89s)\n", "    context deadline exceeded\n"
	const saved = "    Failing input written to testdata/fuzz/FuzzA/7b93\n"
	for output, want := range map[string]bool{
		failed + deadline + "FAIL\n":         true,
		failed + deadline + saved + "FAIL\n": false,
		failed + "    --- FAIL: FuzzA (0.00s)\n        a_test.go:9: context deadline exceeded\nFAIL\n": false,
	} {
		if got := endOfTime.MatchString(output); got != want {
			t.Errorf("%q counts as the end of the time: %v", output, got)
		}
	}
}
