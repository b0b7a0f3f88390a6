package lab

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// debugLogs is a student's file that needs its settings and a folder, and adds a line to three logs whenever it starts.
const debugLogs = `package raft

import "os"

func init() {
	line, err := os.ReadFile("../settings.txt")
	for _, name := range []string{"logs/raft.log", "../raft.log", os.TempDir() + "/raft.log"} {
		log, failed := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil || failed != nil {
			panic("the debug log cannot be opened")
		}
		log.Write(line)
	}
}
`

// Between them, the cases make each kind of extra run: a replay, the search for a delay, the lab's version of a test,
// the comparison with the textbook Raft, the aimed run of a finding, and the run with the lab's race detector.
func TestOnlyTheRunThatWasAskedForWritesFiles(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	withFinding := func() sample.Files { return sample.Checkout(t, "../../..", "vote-saved-after-reply") }
	for _, c := range []struct {
		name, folder, args, says string
		files                    sample.Files
	}{
		{"a service", "kvraft", "-seed 3000003 -run Basic3A", "The fault is in the service", withLostAppends(t)},
		{"a delay", "raft", "-seed 3000001 -run Prompt", "10 ms late", withPromptTest(t)},
		{"a finding", "raft", "-seed 1 -run PersistAll", "from a recorded replay", withFinding()},
		{"the lab's tests", "raft", "-seed 1 -run Persist1 -builtin -race", "Explaining", withFinding()},
		{"races", "raft", "-seed 1 -run Initial -race", "lab's race detector", sample.Checkout(t, "../../..", "")},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.files.With("src/raft/debug.go", debugLogs).With("src/settings.txt", "a run\n")
			dir := filepath.Join(c.files.With("src/"+c.folder+"/logs/README", "Logs.").Write(t), "src", c.folder)
			temp := t.TempDir()
			t.Setenv("TMPDIR", temp)
			t.Setenv("TMP", temp)
			t.Setenv("CC", "no-such-compiler")
			t.Chdir(dir)
			_, out, errs := lab(t, append(strings.Fields("run "+c.args), ".")...)
			if !strings.Contains(out, c.says) {
				t.Errorf("no %q in\n%s%s", c.says, out, errs)
			}
			for _, name := range []string{"logs/raft.log", "../raft.log", filepath.Join(temp, "raft.log")} {
				if log, err := os.ReadFile(name); string(log) != "a run\n" {
					t.Errorf("%s has %q (%v)", name, log, err)
				}
			}
			left, err := os.ReadDir(temp)
			must.Succeed(t, err)
			if len(left) != 1 {
				t.Errorf("the temporary folder has %v", left)
			}
		})
	}
}
