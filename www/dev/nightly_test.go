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

	"tabraft/raft/util/must"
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
