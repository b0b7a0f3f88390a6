package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

func TestTrimKeepsTheNewestFiles(t *testing.T) {
	cache := t.TempDir()
	must.Succeed(t, trim(filepath.Join(cache, "absent"), 0))
	newestFirst := []string{"v2/b", "v2/a", "v1/c", "v2/d"}
	for age, name := range newestFirst {
		path, written := filepath.Join(cache, name), time.Now().Add(-time.Duration(age)*time.Hour)
		must.Succeed(t, writeFile(path, strings.Repeat("x", 10)))
		must.Succeed(t, os.Chtimes(path, written, written))
	}
	must.Succeed(t, trim(cache, 25))
	for age, name := range newestFirst {
		if kept := exists(filepath.Join(cache, name)); kept != (age < 2) {
			t.Errorf("%s is kept: %t", name, kept)
		}
	}
}
