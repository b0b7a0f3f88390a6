package main

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// slowestShown is how many tests a tier's summary lists.
const slowestShown = 10

// noteDuration records how long a test or one of its direct subtests took. A test counts as the sum of its subtests if
// that is longer, because go test leaves parallel subtests out of their parent's time.
func (r *testRun) noteDuration(name string, isSubtest bool, seconds float64) {
	if r.seconds == nil {
		r.seconds = map[string]float64{}
	}
	if isSubtest {
		r.seconds[name] += seconds
	} else {
		r.seconds[name] = max(r.seconds[name], seconds)
	}
}

// tapDuration matches the name and the duration of a top-level test in the output of Node's test runner.
var tapDuration = regexp.MustCompile(`(?m)^(?:not )?ok \d+ - (.*)\n  ---\n  duration_ms: ([\d.]+)`)

func (r *testRun) notePageDurations(tap string) {
	for _, match := range tapDuration.FindAllStringSubmatch(tap, -1) {
		milliseconds, _ := strconv.ParseFloat(match[2], 64)
		r.noteDuration("www: "+match[1], false, milliseconds/1000)
	}
}

// saySlowest prints the tests that took longest. The times are real ones, so other work on the computer lengthens them.
func (r *testRun) saySlowest() {
	names := slices.SortedFunc(maps.Keys(r.seconds), func(a, b string) int {
		return cmp.Or(cmp.Compare(r.seconds[b], r.seconds[a]), cmp.Compare(a, b))
	})
	if len(names) < 2 {
		return
	}
	r.say("the slowest tests:")
	for _, name := range names[:min(len(names), slowestShown)] {
		r.say("%8.1fs  %s", r.seconds[name], name)
	}
}
