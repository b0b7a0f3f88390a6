package wal

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

func TestSnapshotsKeepOnlyFinishedFiles(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{logNames[0], partialPrefix + "of-a-crash"} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o600))
	}
	s, err := OpenSnapshots(dir)
	must.Succeed(t, err)
	content := slices.Repeat([]byte("state"), syncEvery)
	failed := errors.New("the state machine fails")
	for name, want := range map[string]error{"snapshot-1": nil, "snapshot-2": nil, "snapshot-3": failed} {
		err := s.Create(func(w io.Writer) (string, error) {
			for part := range slices.Chunk(content, syncEvery) {
				_, err := w.Write(part)
				must.Succeed(t, err)
			}
			return name, want
		})
		if !errors.Is(err, want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	must.Succeed(t, s.RemoveBefore("snapshot-2"))
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	if want := []string{filepath.Join(dir, logNames[0]), filepath.Join(dir, "snapshot-2")}; !slices.Equal(files, want) {
		t.Errorf("the directory has %v, %v", files, err)
	}
	if _, err := s.Open("snapshot-1"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a removed file: %v", err)
	}
	f, err := s.Open("snapshot-2")
	must.Succeed(t, err)
	defer f.Close()
	if got, err := io.ReadAll(io.NewSectionReader(f, 0, 1<<40)); err != nil || !slices.Equal(got, content) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
}

func TestFilesDoNotFollowTheWorkingDirectory(t *testing.T) {
	first, second := t.TempDir(), t.TempDir()
	t.Chdir(first)
	dir, err := OpenDir("data", node.NoLog{})
	must.Succeed(t, err)
	snapshots, err := OpenSnapshots("data")
	must.Succeed(t, err)

	t.Chdir(second)
	must.Succeed(t, os.Mkdir("data", 0o700))
	must.Succeed(t, snapshots.Create(func(io.Writer) (string, error) { return "snapshot-1", nil }))
	log, err := Open(dir)
	must.Succeed(t, err)
	must.Succeed(t, log.Close())
	must.Succeed(t, dir.Close())
	if strays, err := os.ReadDir("data"); len(strays) > 0 || err != nil {
		t.Errorf("the other directory has %v, %v", strays, err)
	}
}
