package main

import (
	"log/slog"
	"testing"

	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
)

// A restarted server finds its last saved state, but not that of another program.
func TestSavedStateSurvivesARestart(t *testing.T) {
	path := t.TempDir()
	open := func() (*saved, *wal.Dir) {
		t.Helper()
		dir, err := wal.OpenDir(path, slog.Default())
		must.Succeed(t, err)
		s, err := openSaved(dir)
		must.Succeed(t, err)
		return s, dir
	}
	s, dir := open()
	if state, snapshot := s.load(7); len(state)+len(snapshot) > 0 {
		t.Errorf("a new server finds %q and %q", state, snapshot)
	}
	for _, state := range []string{"first", "second"} {
		must.Succeed(t, s.save(7, []byte(state), []byte("snapshot")))
	}
	if err := s.save(7, make([]byte, maxSaved), []byte("x")); err == nil {
		t.Error("it saved too much")
	}
	dir.Close()
	s, dir = open()
	defer dir.Close()
	if state, snapshot := s.load(7); string(state) != "second" || string(snapshot) != "snapshot" {
		t.Errorf("it finds %q and %q", state, snapshot)
	}
	if state, snapshot := s.load(8); len(state)+len(snapshot) > 0 {
		t.Errorf("another program finds %q and %q", state, snapshot)
	}
}

func TestRestartIsKnownAlthoughNothingWasSaved(t *testing.T) {
	path := t.TempDir()
	for i, c := range []struct {
		program   uint64
		restarted bool
	}{{7, false}, {7, true}, {8, false}, {8, true}} {
		dir, err := wal.OpenDir(path, slog.Default())
		must.Succeed(t, err)
		s, err := openSaved(dir)
		must.Succeed(t, err)
		restarted, err := s.noteStart(c.program)
		must.Succeed(t, err)
		if restarted != c.restarted {
			t.Errorf("start %d, of program %d: restarted is %v", i+1, c.program, restarted)
		}
		dir.Close()
	}
}
