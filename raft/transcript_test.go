package raft_test

import (
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/stage"

	"github.com/cockroachdb/datadriven"
)

// TestTranscripts replays the files in testdata. Each is a scenario: commands for a small cluster, in the language of
// package stage, and the servers' expected output. After changing the core, run
//
//	go test ./raft -run TestTranscripts -rewrite
//
// to update the expected output, and review the diff carefully.
func TestTranscripts(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatal("no stories: ", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			w := stage.New()
			datadriven.RunTest(t, file, func(t *testing.T, d *datadriven.TestData) string {
				line := d.Cmd
				for _, arg := range d.CmdArgs {
					line += " " + arg.Key
					if len(arg.Vals) > 0 {
						line += "=(" + strings.Join(arg.Vals, " ") + ")"
					}
				}
				out, err := w.Run(line)
				if err != nil {
					t.Errorf("%s: %v", d.Pos, err)
				}
				return out
			})
		})
	}
}
