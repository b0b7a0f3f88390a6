// Package must fails a test at the first unexpected error.
//
// This package is no API for other modules.
package must

import (
	"testing"
	"time"
)

// Succeed ends the test if err is not nil.
func Succeed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Eventually polls until ok returns true, and ends the test if that takes a minute. It is for tests with real sockets.
// Use it only to wait for a stable state, such as a freed resource, because polling can miss a transient state.
func Eventually(t testing.TB, what string, ok func() bool) {
	t.Helper()
	for hang := time.Now().Add(time.Minute); !ok(); time.Sleep(time.Millisecond) {
		if time.Now().After(hang) {
			t.Fatalf("timed out waiting for: %s", what)
		}
	}
}
