package main

import (
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/baseline"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestEveryNightlyTestIsInOneGroupOfTheWorkflow(t *testing.T) {
	tests, err := inventory(os.DirFS("../.."))
	must.Succeed(t, err)
	for _, x := range tests {
		in := slices.DeleteFunc(slices.Clone(groups), func(g group) bool { return !g.has(x) })
		if x.tier == "nightly" && len(in) != 1 {
			t.Errorf("%s of %s is in %d groups", x.name, x.file, len(in))
		}
	}
	for _, name := range slices.Concat(clusterPackages, longLabTests, browserBenchmarks, installations, racedFuzzTargets) {
		if !slices.ContainsFunc(tests, func(x test) bool { return x.name == name || path.Dir(x.file) == name }) {
			t.Errorf("there is no %s", name)
		}
	}
	for _, g := range groups {
		if !strings.Contains(doctest.Read(t, ".github/workflows/nightly.yml"), "GROUP="+g.name+" ") {
			t.Errorf("the workflow does not run the group %s", g.name)
		}
	}
}

func TestGroupRunsCompletelyOrFails(t *testing.T) {
	all := func(test) bool { return true }
	some := []group{
		{"breaks", all, func(*testRun, []test) error { return io.EOF }},
		{"skips", all, func(r *testRun, _ []test) error { r.skipped++; return nil }},
		{"passes", all, func(r *testRun, _ []test) error { r.passed++; return nil }},
	}
	for name, want := range map[string][2]int{"": {1, 2}, "skips": {0, 1}, "passes": {1, 0}, "unknown": {}} {
		r := &testRun{shell: &shell{ctx: t.Context(), out: io.Discard}, all: []test{{}}}
		err := r.runGroups(some, name)
		if [2]int{r.passed, len(r.failed)} != want || (err != nil) != (name == "unknown") {
			t.Errorf("GROUP=%s: %d passed, failed: %q, %v", name, r.passed, r.failed, err)
		}
	}
}

func TestNightlyFailureComesWithItsCommand(t *testing.T) {
	t.Setenv("TABRAFT_LONG", "")
	for failure, want := range map[string]string{
		"tabraft/www/e2e TestChurn":  `make test-nightly PKG=./www/e2e RUN="^TestChurn\b" SEED=7`,
		"tabraft/raft/node":          `make test-nightly PKG=./raft/node RUN=. SEED=7`,
		"tabraft/raft FuzzA -race":   `make fuzz PKG=./raft RUN=FuzzA`,
		"the browser tests: no such": "",
	} {
		if got := (&testRun{seed: "7"}).repeat(failure); got != want {
			t.Errorf("%s: %q, want %q", failure, got, want)
		}
	}
}

func TestExamplesOfTheREADMEAreInTheGate(t *testing.T) {
	tests, err := inventory(os.DirFS("../.."))
	must.Succeed(t, err)
	for _, block := range doctest.All(t) {
		isGated := func(x test) bool { return x.name == block.Test && x.tier != "nightly" && x.tier != "manual" }
		if block.File == "README.md" && block.Test != "" && !slices.ContainsFunc(tests, isGated) {
			t.Errorf("%s tests the README, so it must be in the gate", block.Test)
		}
	}
}

func TestBaselineIsTheSourceOfTheLastRelease(t *testing.T) {
	tier.Long(t)
	t.Chdir(t.TempDir())
	sh := &shell{ctx: t.Context(), err: t.Output()}
	git := func(args ...string) {
		identity := []string{"-c", "user.name=test", "-c", "user.email=test@example.org"}
		must.Succeed(t, sh.with("GIT_CONFIG_GLOBAL="+os.DevNull).run("git", append(identity, args...)...))
	}
	commit := func(mod string) {
		must.Succeed(t, writeFile("go.mod", mod))
		git("add", "go.mod")
		git("commit", "-qm", "change")
	}
	git("init", "-qb", "main")
	previous := untaggedRelease
	for _, tag := range []string{"v1.9.0", "v1.10.0-rc.1", "v1.10.0", "v1.11.0"} {
		source := "module tabraft\n// " + tag
		commit(source)
		git("checkout", "-q", "--detach")
		commit("module example.org/tabraft\n")
		git("tag", "-am", "release", tag)
		git("checkout", "-q", "main")
		if got := sh.lastRelease(); got != previous {
			t.Errorf("the source of %s is compared with %s, want %s", tag, got, previous)
		}
		folder, err := baseline.CheckOut(".", tag)
		must.Succeed(t, err)
		if got, err := os.ReadFile(folder + "/go.mod"); string(got) != source {
			t.Errorf("%s is built from %q (%v)", tag, got, err)
		}
		previous = tag
	}
}
