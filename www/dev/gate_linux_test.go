package main

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The gate runs with a Makefile in which one target fails, and the target beside it would not end for an hour.
func TestGateEndsAtItsFirstFailure(t *testing.T) {
	tier.Long(t)
	const later = "test-long test-lab test-race test-browser"
	gate := doctest.Read(t, ".ci/run")
	t.Chdir(t.TempDir())
	t.Setenv("MAKEFLAGS", "")
	must.Succeed(t, writeFile(".ci/run", gate))
	must.Succeed(t, os.WriteFile(".ci/install", []byte("#!/bin/sh\n"), 0o755))
	for _, c := range []struct{ fails, hangs, runs, omits string }{
		{"none", "neither", "lint test " + later, ""},
		{"lint", "test", "", later},
		{"test", "lint", "", later},
		{"test-long", "test-browser", "lint test", "test-lab"},
		{"test-race", "test-browser", "lint test test-long", "test-lab"},
		{"test-lab", "test-browser", "lint test test-long test-race", ""},
		{"test-browser", "test-long", "lint test", "test-lab"},
	} {
		must.Succeed(t, writeFile("Makefile", c.fails+":; @false\n"+c.hangs+":; @sleep 3600\n%:; @echo ran $@.\n"))
		out, err := exec.Command("bash", ".ci/run").CombinedOutput() // waits for all processes that have the pipe
		if (err == nil) != (c.fails == "none") {
			t.Errorf("%s fails: %v\n%s", c.fails, err, out)
		}
		for targets, want := range map[string]bool{c.runs: true, c.omits: false} {
			for target := range strings.FieldsSeq(targets) {
				if strings.Contains(string(out), "ran "+target+".") != want {
					t.Errorf("%s fails, and %s ran: %v\n%s", c.fails, target, !want, out)
				}
			}
		}
	}
}
