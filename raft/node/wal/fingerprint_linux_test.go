package wal

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

func TestBirthTimeIsNotTheModificationTime(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	must.Succeed(t, touch(name))
	created, err := os.Stat(name)
	must.Succeed(t, err)
	must.Succeed(t, os.Chtimes(name, time.Unix(1, 0), time.Unix(1, 0)))
	born, known := birthTime(name)
	if !known {
		t.Skip("this file system records no birth time")
	}
	if created.ModTime().Sub(time.Unix(0, born)).Abs() > time.Minute {
		t.Errorf("created at %v, born at %v", created.ModTime(), time.Unix(0, born))
	}
}
