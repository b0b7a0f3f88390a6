package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const (
	// pollEvery and pollSlowly are the initial and the longest interval between checks of a condition. waitFor backs
	// off, because each check takes CPU time from the work that it waits for.
	pollEvery, pollSlowly = 50 * time.Millisecond, 250 * time.Millisecond
	// loadTimeout bounds the loading of a page and the start of its program,
	// on a busy machine.
	loadTimeout = 2 * time.Minute
)

// waitFor polls condition until it returns nil, and returns how long that took. The condition's error describes what is
// missing. If the limit passes, the test fails with the last error. Waits longer than half the limit are logged.
func waitFor(t testing.TB, what string, limit time.Duration, condition func() error) time.Duration {
	t.Helper()
	start := time.Now()
	for {
		err := condition()
		took := time.Since(start)
		if err == nil {
			if took > limit/2 {
				t.Logf("nearly too late: waited %v of %v for %s", took.Round(time.Millisecond), limit, what)
			}
			return took
		}
		if took > limit {
			t.Fatalf("waited %v for %s: %v", limit, what, err)
		}
		time.Sleep(min(max(pollEvery, took/5), pollSlowly))
	}
}

// waitState waits until the state of every tab satisfies a condition.
func waitState[T anyTab](
	t testing.TB, what string, limit time.Duration, wanted func(s State) bool, tabs ...T,
) time.Duration {
	t.Helper()
	return waitFor(t, what, limit, func() error {
		for _, tb := range tabs {
			if s, err := tb.tryState(); err != nil || !wanted(s) {
				return fmt.Errorf("%v has %+v (%v)", tb, s, err)
			}
		}
		return nil
	})
}

// waitTrue waits until a JavaScript expression is true. Any other value is reported as the reason for a failure.
func waitTrue(t testing.TB, tb evaluator, what string, limit time.Duration, condition string) {
	t.Helper()
	waitFor(t, fmt.Sprintf("%v: %s", tb, what), limit, func() error {
		var is any
		if err := tb.evalWithin(callTimeout, condition, &is); err != nil || is != true {
			return fmt.Errorf("%.200v (%v)", is, err)
		}
		return nil
	})
}

// contains is a case-insensitive strings.Contains.
func contains(text, part string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(part))
}
