package main

// This file has the targets that run a part of the nightly tier, or a measurement, and print all output.

import (
	"os"
	"path"
	"strings"
)

// testMutants runs the lab's mutation tests: every Raft and service with an injected bug, the correct variants, and the
// wrong answers to the gaps.
func testMutants(r *testRun) error {
	r.verbose, r.nightly = true, true
	for _, folder := range []string{
		"raft/lab/tool/mutants", "raft/lab/internal/variants", "raft/lab/internal/kvmutants", "raft/lab/tool/gaps",
	} {
		flags := []string{"-count=1", "-timeout=3h"}
		if folder == "raft/lab/tool/mutants" {
			flags = append(flags, strings.Fields(os.Getenv("UPDATE"))...)
		}
		tests := r.selectTests(func(t test) bool { return path.Dir(t.file) == folder && native("lab", "nightly")(t) })
		if err := r.goTest(r.shell, tests, flags...); err != nil {
			return err
		}
	}
	return nil
}

// selectByName selects the test with the given name. The setting RUN selects among its subtests, and defaults to parts.
func (r *testRun) selectByName(name, parts string) []test {
	r.verbose, r.pattern = true, "^"+name+"$/"+setting("RUN", parts)
	return r.selectTests(func(test) bool { return true })
}

func testModels(r *testRun) error {
	return r.goTest(r.shell, r.selectByName("TestModelWide", ""), "-count=1", "-timeout=3h")
}

func soak(r *testRun) error {
	r.freshSeed()
	return r.inBrowsers(r.selectByName("TestSoak", ""), r.anySite(),
		"TABRAFT_LONG=1", "MINUTES="+setting("MINUTES", "10"))
}

func bench(r *testRun) error {
	return r.inBrowsers(r.selectByName("TestBench", ""), bestSite, "TABRAFT_BENCH=1")
}

// benchWeak simulates slow computers: it measures with Chromium limited to a half and to a quarter of a core.
func benchWeak(r *testRun) error {
	tests := r.selectByName("TestBench", "^(start|join|lesson|lab|together)$")
	for _, percent := range []string{"50", "25"} {
		if err := r.inBrowsers(tests, bestSite, "TABRAFT_BENCH=1", "TABRAFT_PROCESSOR="+percent); err != nil {
			return err
		}
	}
	return nil
}

func benchNetwork(r *testRun) error {
	return r.inBrowsers(r.selectByName("TestBenchNetwork", ""), bestSite, "TABRAFT_BENCH=1")
}

func screenshot(r *testRun) error {
	return r.inBrowsers(r.selectByName("TestScreenshot", ""), r.anySite(), "TABRAFT_SHOT=1")
}
