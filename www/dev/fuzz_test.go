package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestFuzzingFindsAnInputThatNoSeedHas(t *testing.T) {
	tier.Lab(t)
	t.Chdir(t.TempDir())
	t.Setenv("FUZZTIME", "10m") // a finding ends the run
	must.Succeed(t, writeFile("go.mod", "module tabraft\n\ngo 1.26\n"))
	must.Succeed(t, writeFile("raft/a_test.go", "package a\n\nimport \"testing\"\n\nfunc FuzzLong(f *testing.F) {\n"+
		"\tf.Fuzz(func(t *testing.T, b []byte) { _ = [3]int{}[len(b)] })\n}\n"))
	sh, err := newShell(t.Context())
	must.Succeed(t, err)
	var out strings.Builder
	sh.out = &out
	r := &testRun{shell: sh}
	r.all, err = inventory(os.DirFS("."))
	must.Succeed(t, err)
	must.Succeed(t, fuzz(r))
	saved, _ := filepath.Glob("raft/testdata/fuzz/FuzzLong/*")
	if !slices.Equal(r.failed, []string{"tabraft/raft FuzzLong"}) || len(saved) != 1 {
		t.Errorf("failed: %q, saved: %q\n%s", r.failed, saved, &out)
	}
}
