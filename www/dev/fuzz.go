package main

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// racedFuzzTargets send their input to running goroutines, so they are fuzzed again with the race detector.
var racedFuzzTargets = []string{"FuzzConnection"}

func isFuzzTarget(t test) bool { return strings.HasPrefix(t.name, "Fuzz") }

func fuzz(r *testRun) error { return fuzzEach(r, r.selectTests(isFuzzTarget)) }

// fuzzEach runs one target after the other, because go test fuzzes only one at a time.
func fuzzEach(r *testRun, targets []test) error {
	each, err := time.ParseDuration(setting("FUZZTIME", "45s"))
	if err != nil || each <= 0 {
		return fmt.Errorf("FUZZTIME=%s is not a duration, such as 30s or 10m", setting("FUZZTIME", ""))
	}
	for _, t := range targets {
		r.fuzzOne(r.shell, t, each)
		if !slices.Contains(racedFuzzTargets, t.name) {
			continue
		}
		sh, err := r.withRaceDetector()
		if err != nil {
			return err
		}
		if sh != nil {
			r.fuzzOne(sh, t, each, "-race")
		}
	}
	return r.ctx.Err()
}

var (
	executions = regexp.MustCompile(`execs: (\d+)`)
	// go test sometimes reports the end of -fuzztime as a failure, without any failing input.
	endOfTime = regexp.MustCompile(`--- FAIL: \w+ \(\S+\)\n +context deadline exceeded\nFAIL\n`)
)

// fuzzOne prints a target's number of executions, or its failure. go test saves a failing input in the package's
// testdata/fuzz, where it is a seed of the fast tier.
func (r *testRun) fuzzOne(sh *shell, t test, duration time.Duration, flags ...string) {
	if r.ctx.Err() != nil {
		return
	}
	name := strings.Join(append([]string{path.Join("tabraft", path.Dir(t.file)), t.name}, flags...), " ")
	// By default, go test may spend a minute on shortening each input that reaches new code.
	args := []string{"test", t.pkg(), "-vet=off", "-run=^$", "-fuzz=^" + t.name + "$", "-fuzzminimizetime=50x",
		"-fuzztime=" + duration.String(), "-timeout=0"}
	// The race detector reports only when a process exits, unless it is told to halt.
	output, err := sh.in(t.module).with("GORACE=halt_on_error=1").output("go", append(args, flags...)...)
	counts := executions.FindAllStringSubmatch(output, -1)
	if err != nil && !endOfTime.MatchString(output) || counts == nil {
		r.say("%s\nFAIL\t%s", output, name)
		r.failed = append(r.failed, name)
		return
	}
	r.passed++
	r.say("ok  \t%s\t%s executions", name, counts[len(counts)-1][1])
}
