package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A testRun runs the tests of a tier and counts their results.
type testRun struct {
	*shell
	all []test
	// pattern and folder are the settings RUN and PKG, which select a subset of the tests.
	pattern, folder string
	seed            string
	nightly         bool // tests run their longer, nightly variants
	verbose         bool // print all output, not only that of failures

	passed, skipped int
	failed          []string
	reasons         map[string][]string // by failed test: see reasonsIn
	seconds         map[string]float64  // how long each test took
}

// gateSeed is the seed of every tier except the nightly one, unless SEED is set.
const gateSeed = "1"

// tierTarget returns the target that runs some tests and ends with a summary.
func tierTarget(name string, tests func(*testRun) error) func(*shell) error {
	return func(sh *shell) error {
		began := time.Now()
		all, err := inventory(os.DirFS("."))
		if err != nil {
			return err
		}
		r := &testRun{shell: sh, all: all, pattern: os.Getenv("RUN"), folder: filepath.ToSlash(os.Getenv("PKG")),
			seed: setting("SEED", gateSeed), verbose: os.Getenv("VERBOSE") != ""}
		if _, err := strconv.ParseUint(r.seed, 10, 64); err != nil {
			return fmt.Errorf("SEED=%s is not a number", r.seed)
		}
		if _, err := regexp.Compile(r.pattern); err != nil {
			return fmt.Errorf("RUN is a regular expression: %w", err)
		}
		if r.folder != "" && !exists(path.Clean(strings.TrimSuffix(r.folder, "..."))) {
			return fmt.Errorf("PKG=%s is no folder: name one, such as ./raft/lab/... or ./raft/kv", r.folder)
		}
		if err := cmp.Or(tests(r), sh.ctx.Err()); err != nil {
			return err
		}
		if r.passed+r.skipped+len(r.failed) == 0 && r.pattern+r.folder != "" {
			return r.noMatch(name)
		}
		sh.say("")
		r.saySlowest()
		for _, what := range r.failed {
			sh.say("failed: %s", what)
			for _, reason := range r.reasons[what] {
				sh.say("failed: \t%s", reason)
			}
			if command := r.repeat(what); name == "nightly" && command != "" {
				sh.say("\t%s", command)
			}
		}
		sh.say("%v, with SEED=%s", time.Since(began).Round(time.Second), r.seed)
		sh.say("%s: %d passed, %d failed, %d skipped", name, r.passed, len(r.failed), r.skipped)
		if len(r.failed) > 0 {
			return errReported
		}
		return nil
	}
}

// noMatch returns the error for a RUN or PKG that selects no tests. The error names the tiers that do have matching
// tests.
func (r *testRun) noMatch(name string) error {
	text := "no test of the " + name + " tier matches RUN and PKG"
	for _, t := range r.selectTests(func(test) bool { return true }) {
		if hint := "; the " + t.tier + " tier has one"; !strings.Contains(text, hint) {
			text += hint
		}
	}
	return errors.New(text)
}

// selectTests returns the tests that satisfy a predicate and match the settings RUN and PKG.
func (r *testRun) selectTests(such func(test) bool) []test {
	top, _, _ := strings.Cut(r.pattern, "/")
	names, err := regexp.Compile(top)
	return slices.DeleteFunc(slices.Clone(r.all), func(t test) bool {
		return err != nil || !r.isInFolder(t.file) || !names.MatchString(t.name) || !such(t)
	})
}

// isInFolder reports whether the setting PKG selects a file.
func (r *testRun) isInFolder(file string) bool {
	folder, withSubfolders := strings.CutSuffix(r.folder, "...")
	folder = path.Clean(folder)
	return folder == "." || path.Dir(file) == folder || withSubfolders && strings.HasPrefix(file, folder+"/")
}

// goTest runs tests, module by module. A failing test is counted in the summary, and does not cause an error.
func (r *testRun) goTest(sh *shell, tests []test, flags ...string) error {
	modules := map[string][]test{}
	for _, t := range tests {
		modules[t.module] = append(modules[t.module], t)
	}
	for _, module := range slices.Sorted(maps.Keys(modules)) {
		tiers, args, packages := r.arguments(modules[module])
		// go test refuses a package whose files are all for other systems.
		const withTests = "{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}"
		listed, err := sh.in(module).output("go", append([]string{"list", "-e", "-find", "-f", withTests}, packages...)...)
		if err != nil {
			return err
		}
		if packages = strings.Fields(listed); len(packages) == 0 {
			continue
		}
		// Many tests wait for timers and sockets, so more packages run at a time than there are processors. The timeout
		// only detects hangs: on two busy cores, the browser tests alone take 40 minutes.
		common := []string{"test", "-json", "-vet=off", "-timeout=70m", "-p", strconv.Itoa(runtime.NumCPU() + 1)}
		if module != "." { // Go's test cache cannot see the programs and browsers that these tests use
			common = append(common, "-count=1")
		}
		c := sh.in(module).with("TABRAFT_TIERS="+tiers, "TABRAFT_TEST_SEED="+r.seed).
			command("go", slices.Concat(common, args, packages, flags)...)
		c.Stdout = nil
		events, err := c.StdoutPipe()
		if err := cmp.Or(err, c.Start()); err != nil {
			return err
		}
		before := len(r.failed)
		r.report(events, module != ".")
		if err := c.Wait(); err != nil && len(r.failed) == before {
			r.failed = append(r.failed, fmt.Sprintf("go test in %s: %v", module, err))
		}
	}
	return sh.ctx.Err()
}

// arguments returns what go test needs to run the given tests of one module: the tiers to enable, the flags, and the
// packages.
func (r *testRun) arguments(tests []test) (tiers string, args, packages []string) {
	enabled, folders, names := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, t := range tests {
		enabled[t.tier], folders[t.pkg()], names[t.name] = true, true, true
	}
	// The list of all fast tests is too long for a command line, and they run by default anyway.
	if !enabled["fast"] || r.pattern != "" {
		pattern := "^(" + strings.Join(slices.Sorted(maps.Keys(names)), "|") + ")$"
		if _, subtests, ok := strings.Cut(r.pattern, "/"); ok {
			pattern += "/" + subtests
		}
		args = []string{"-run", pattern}
		if r.nightly { // enable the tier only with -run, or all nightly tests of the packages would run
			enabled["nightly"] = true
		}
	}
	return strings.Join(slices.Sorted(maps.Keys(enabled)), ","), args, slices.Sorted(maps.Keys(folders))
}

// disabledTierMessage is a substring of the message that package tier prints when it skips a test of a disabled tier.
const disabledTierMessage = "not in this tier"

// report prints the events of go test -json as they arrive. It prints one line per package, or per test if eachTest is
// set, and the output of every failure.
func (r *testRun) report(events io.Reader, eachTest bool) {
	type key struct{ pkg, test string }
	output := map[key][]string{}   // output of the packages and top-level tests that are still running
	explained := map[string]bool{} // packages that fail only because of tests that are already counted
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		var e struct {
			Action, Package, Test, Output string
			Elapsed                       float64
		}
		if json.Unmarshal(line, &e) != nil {
			e.Action, e.Output = "build-output", string(line)
		}
		top, below, subtest := strings.Cut(e.Test, "/")
		at := key{e.Package, top}
		if e.Test != "" && e.Elapsed > 0 && !strings.Contains(below, "/") {
			r.noteDuration(e.Package+" "+top, subtest, e.Elapsed)
		}
		switch {
		case e.Action == "build-output", e.Action == "output" && r.verbose:
			fmt.Fprint(r.out, e.Output)
			if strings.Contains(e.Output, disabledTierMessage) {
				output[at] = append(output[at], e.Output)
			}
		case e.Action == "output" && !strings.HasPrefix(e.Output, "=== "):
			output[at] = append(output[at], e.Output)
		case subtest || e.Action != "pass" && e.Action != "fail" && e.Action != "skip":
		case e.Test != "":
			explained[e.Package] = explained[e.Package] || e.Action == "fail"
			r.testEnded(e.Action, e.Package+" "+e.Test, e.Elapsed, output[at], eachTest)
			delete(output, at)
		case e.Action == "pass" && !r.verbose && len(output[at]) > 0:
			// Print go test's own line, which shows whether the result is cached.
			fmt.Fprint(r.out, output[at][len(output[at])-1])
		case e.Action == "fail":
			for unfinished, text := range output { // a panic or a timeout ends a package in the middle of a test
				if unfinished.pkg == e.Package && unfinished.test != "" {
					fmt.Fprint(r.out, strings.Join(text, ""))
					explained[e.Package] = false
				}
			}
			fmt.Fprint(r.out, strings.Join(output[at], ""))
			if !explained[e.Package] {
				r.failed = append(r.failed, e.Package)
			}
		}
	}
}

func (r *testRun) testEnded(action, name string, seconds float64, output []string, printPass bool) {
	text := strings.Join(output, "")
	switch {
	case action == "fail":
		r.failed = append(r.failed, name)
		if r.reasons == nil {
			r.reasons = map[string][]string{}
		}
		r.reasons[name] = reasonsIn(text)
		fmt.Fprint(r.out, text)
	case action == "pass":
		r.passed++
		if printPass && !r.verbose {
			r.say("ok  \t%s\t%.1fs", name, seconds)
		}
	case !strings.Contains(text, disabledTierMessage):
		r.skipped++
		if n := len(output); n >= 2 { // the reason precedes "--- SKIP"
			r.say("skip\t%s\t%s", name, strings.TrimSpace(output[n-2]))
		}
	}
}

// testMessage matches the first line of what a test has logged or reported.
var testMessage = regexp.MustCompile(`(?m)^ +(\w+\.go:\d+: .{0,300})`)

// reasonsIn returns the first lines of a failed test's last messages. The summary repeats them, because the output of a
// whole run is too long to be kept everywhere.
func reasonsIn(output string) (reasons []string) {
	const most = 8
	for _, match := range testMessage.FindAllStringSubmatch(output, -1) {
		reasons = append(reasons, match[1])
	}
	return reasons[max(0, len(reasons)-most):]
}
