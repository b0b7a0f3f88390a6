package main

// This file has the targets that run a part of the nightly tier, or a measurement, and print all output.

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"tabraft/raft/testkit/baseline"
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

// selectByName selects the test with the given name. The setting RUN selects among its subtests. If RUN is not set, the
// pattern parts does.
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

// bench measures tabs. PACK=-fast saves minutes of compression, which matters only for the times of downloads.
func bench(r *testRun) error {
	site := bestSite
	if os.Getenv("PACK") == "-fast" {
		site = quickSite
	}
	return r.benchmark(r.selectByName("TestBench", ""), site, os.Getenv("BASE"))
}

// benchWeak measures with Chromium limited to half a core.
func benchWeak(r *testRun) error {
	r.shell = r.with("TABRAFT_HALF_CORE=1")
	return r.benchmark(r.selectByName("TestBench", "^(lesson|lab)$"), bestSite, os.Getenv("BASE"))
}

// benchmark runs benchmarks in browsers, for this build and for the builds of the commits in bases, a comma-separated
// list.
func (r *testRun) benchmark(tests []test, site *artifact, bases string) error {
	programs := ""
	for name := range strings.FieldsFuncSeq(bases, func(c rune) bool { return c == ',' || c == ' ' }) {
		program, err := r.buildCommit(name, strings.Join(site.settings, " "))
		if err != nil {
			return fmt.Errorf("BASE=%s: %w", name, err)
		}
		programs += name + "=" + program + "\n"
	}
	return r.inBrowsers(tests, site, "TABRAFT_BENCH=1", "TABRAFT_BASES="+programs)
}

// buildCommit builds the tabraft of another commit with that commit's Makefile, and returns the program's path. The
// program is kept for later runs.
func (sh *shell) buildCommit(name, pack string) (string, error) {
	source, err := baseline.CheckOut(sh.root, name)
	if err != nil {
		return "", err
	}
	kept := filepath.Join(source, "build", "base"+pack)
	if exists(kept) {
		return kept, nil
	}
	sh.say("building %s, which takes some minutes, once", name)
	if err := sh.in(source).with("MAKEFLAGS=").run("make", "build", "PACK="+pack); err != nil {
		return "", err
	}
	return kept, os.Rename(filepath.Join(source, program), kept)
}

func screenshot(r *testRun) error {
	return r.inBrowsers(r.selectByName("TestScreenshot", ""), r.anySite(), "TABRAFT_SHOT=1")
}
