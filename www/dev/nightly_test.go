package main

import (
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/testkit/baseline"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestNightlyPlanHasEveryTestOnce(t *testing.T) {
	tests, err := inventory(os.DirFS("../.."))
	must.Succeed(t, err)
	planned := map[test]int{}
	for _, p := range plan(tests, 1) {
		for _, x := range p.tests {
			planned[x]++
		}
	}
	names := map[string]bool{}
	for _, x := range tests {
		names[path.Dir(x.file)+" "+x.name] = true
		if x.tier != "manual" && x.file != "www/e2e/smoke_test.go" && planned[x] != 1 {
			t.Errorf("%s %s is planned %d times", x.file, x.name, planned[x])
		}
	}
	for name := range slowTests {
		if !names[name] {
			t.Errorf("slowTests has %s, which does not exist", name)
		}
	}
	if slices.EqualFunc(plan(tests, 1), plan(tests, 2), func(a, b part) bool { return a.name == b.name }) {
		t.Error("the seed does not change the order")
	}
}

func TestNightlyTierKeepsItsBudgetAndContinuesAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		r := &testRun{shell: &shell{ctx: t.Context(), out: &out}}
		parts := []part{{name: "broken", estimate: time.Minute}, {name: "too long", estimate: 9 * time.Minute},
			{name: "short", estimate: 3 * time.Minute}}
		must.Succeed(t, r.runParts(parts, 10*time.Minute, func(p part) error {
			time.Sleep(2 * p.estimate)
			if p.name == "broken" {
				return errors.New("it does not compile")
			}
			r.passed++
			return nil
		}))
		const want = `== summary
FAIL         2m0s  broken: 0 passed
ok           6m0s  short: 1 passed
left out     9m0s  too long
Another seed chooses other parts, and about MINUTES=18 runs everything.
`
		if !strings.HasSuffix(out.String(), want) || !slices.Equal(r.failed, []string{"broken: it does not compile"}) {
			t.Errorf("failed: %q\n%s", r.failed, &out)
		}
		if err := r.runParts(parts, time.Second, nil); err == nil {
			t.Error("a run without any test succeeds")
		}
	})
}

func TestNightlyFailureComesWithItsCommand(t *testing.T) {
	t.Setenv("TABRAFT_LONG", "")
	for failure, want := range map[string]string{
		"tabraft/www/e2e TestChurn":  `make test-nightly PKG=./www/e2e RUN='^TestChurn\b' SEED=7`,
		"tabraft/raft/node":          `make test-nightly PKG=./raft/node RUN=. SEED=7`,
		"the browser tests: no such": "",
	} {
		if got := (&testRun{seed: "7"}).repeat(failure); got != want {
			t.Errorf("%s: %q, want %q", failure, got, want)
		}
	}
}

func TestNightlyPlanBeginsOutsideTheGateAndEndsWithBenchmarks(t *testing.T) {
	tests, err := inventory(os.DirFS("../.."))
	must.Succeed(t, err)
	for seed := range uint64(5) {
		var kinds []string
		for _, p := range plan(tests, seed) {
			for _, x := range p.tests {
				switch {
				case x.name == tabsBenchmark || strings.HasPrefix(x.module, "raft/bench"):
					kinds = append(kinds, "benchmark")
				case x.tier == "nightly":
					kinds = append(kinds, "nightly")
				default:
					kinds = append(kinds, "gate")
				}
			}
		}
		if kinds = slices.Compact(kinds); !slices.Equal(kinds, []string{"nightly", "gate", "benchmark"}) {
			t.Errorf("seed %d: %v", seed, kinds)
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
