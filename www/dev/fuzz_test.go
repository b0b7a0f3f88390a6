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
