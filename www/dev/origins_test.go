package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/testkit/must"
)

// httptest picks a random port. If an earlier test had that port, a reused browser still has that test's data, which
// can already exceed the next test's quota.
func TestBrowserTestsDoNotReusePorts(t *testing.T) {
	for _, name := range browserTestFiles(t) {
		source, err := os.ReadFile(name)
		must.Succeed(t, err)
		for _, call := range []string{"httptest.NewServer(", "httptest.NewUnstartedServer("} {
			if bytes.Contains(source, []byte(call)) {
				t.Errorf("%s: call serveHandler instead of %s)", name, call)
			}
		}
	}
}

func browserTestFiles(t *testing.T) []string {
	names, err := filepath.Glob("../e2e/*.go")
	must.Succeed(t, err)
	if len(names) == 0 {
		t.Fatal("found no browser tests")
	}
	return names
}
