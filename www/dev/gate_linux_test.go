package main

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The gate runs with a Makefile in which some targets fail at once, and the others take a moment.
func TestGateShowsAllFailures(t *testing.T) {
	tier.Long(t)
	targets := []string{"lint", "test", "test-long", "test-lab", "test-race", "test-browser"}
	gate := doctest.Read(t, ".ci/run")
	t.Chdir(t.TempDir())
	t.Setenv("MAKEFLAGS", "")
	must.Succeed(t, writeFile(".ci/run", gate))
	must.Succeed(t, os.WriteFile(".ci/install", []byte("#!/bin/sh\n"), 0o755))
	for _, failing := range append([]string{"none", "lint test-long test-browser"}, targets...) {
		must.Succeed(t, writeFile("Makefile", failing+":; @false\n%:; @sleep 0.05; echo ran $@.\n"))
		out, err := exec.Command("bash", ".ci/run").CombinedOutput()
		if (err == nil) != (failing == "none") {
			t.Errorf("%s fails: %v\n%s", failing, err, out)
		}
		for _, target := range targets {
			want := "ran " + target + `\.`
			if slices.Contains(strings.Fields(failing), target) {
				want = "FAILED: .*make " + target + `\s`
			}
			if !regexp.MustCompile(want).Match(out) {
				t.Errorf("%s fails, and the output lacks %q:\n%s", failing, want, out)
			}
		}
	}
}
