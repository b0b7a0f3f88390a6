package lab

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// numberedLines is a student's file that prints consecutive numbers in three ways.
const numberedLines = `package raft

import ("fmt"; "os"; "sync/atomic")

var printed atomic.Int64

func debug() {
	for range 400 {
		fmt.Println("DEBUG", printed.Add(1), "is a line on the standard output, which is long enough to fill a buffer")
		fmt.Fprintln(os.Stderr, "DEBUG", printed.Add(1), "is on the standard error")
		println("DEBUG", printed.Add(1), "is from the builtin function")
	}
}
`

func TestVerboseRunSavesAllThatTheExplainedRunPrinted(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	dir := sample.Checkout(t, "../../..", "").With("src/raft/debug.go", numberedLines).Replace(t,
		"rf.snapshotIndex, rf.log}", "rf.snapshotIndex, rf.log[:1]}",
		"func (rf *Raft) persist() {", "func (rf *Raft) persist() { debug()").Write(t)
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	t.Setenv("TMP", temp)
	numbers, failure := regexp.MustCompile(`(?m)^DEBUG (\d+) `), regexp.MustCompile(`FAILED after .*`)
	t.Setenv("CC", "no-such-compiler") // with -race there is no replay, and the lab's detector keeps the seed's run
	for _, args := range []string{"-run PersistAll", "-run Persist1 -builtin -count 3", "-run PersistAll -race"} {
		line := append(strings.Fields("run -seed 3000003 "+args), dir)
		_, out, errs := lab(t, append(line, "-v")...)
		named := regexp.MustCompile(`Output: .* is in (.*)`).FindStringSubmatch(out)
		if named == nil || !strings.HasPrefix(named[1], temp) || strings.Contains(out, "lines before these") {
			t.Fatalf("%s:\n%s%s", args, out, errs)
		}
		text, err := os.ReadFile(named[1])
		must.Succeed(t, err)
		saved, shown := numbers.FindAllStringSubmatch(string(text), -1), numbers.FindAllStringSubmatch(out, -1)
		if len(shown) == 0 || len(saved) < 3000 || shown[len(shown)-1][1] != fmt.Sprint(len(saved)) {
			t.Errorf("%s: the file has %d lines, and the report is\n%s", args, len(saved), out)
		}
		for i, line := range saved {
			if line[1] != fmt.Sprint(i+1) {
				t.Fatalf("%s: line %d has the number %s", args, i+1, line[1])
			}
		}
		if _, plain, _ := lab(t, line...); failure.FindString(plain) != failure.FindString(out) {
			t.Errorf("%s: -v has changed the run from\n%s\nto\n%s", args, plain, out)
		}
	}
	if left, _ := os.ReadDir(temp); len(left) != 3 {
		t.Errorf("the temporary folder has %v", left)
	}
}

func TestPrintsOfAPassingRunAreKeptOrMentioned(t *testing.T) {
	tier.Lab(t)
	silent := sample.Checkout(t, "../../..", "")
	prints := sample.Checkout(t, "../../..", "").With("src/raft/debug.go", numberedLines).
		Replace(t, "go rf.ticker()", "go rf.ticker(); debug()")
	quiet, loud := filepath.Join(silent.Write(t), "src", "raft"), filepath.Join(prints.Write(t), "src", "raft")
	const note = "-v keeps that output"
	saved := regexp.MustCompile(`(?m)^\w+ passed with seed \d+; .* is in (.*)`)
	for flags, tests := range map[string]int{
		"-run Initial": 1, "-run Initial -json": 1, "-builtin -run Initial|BasicAgree -count 2": 2,
	} {
		temp := t.TempDir()
		t.Setenv("TMPDIR", temp)
		t.Setenv("TMP", temp)
		run := func(more ...string) string {
			status, out, errs := lab(t, slices.Concat(strings.Fields("run -seed 3000003 "+flags), more)...)
			if status != command.ExitOK || strings.Contains(flags, "-json") && !json.Valid([]byte(out)) {
				t.Fatalf("%s %s: status %d\n%s%s", flags, more, status, out, errs)
			}
			return out + errs
		}
		if said := run("-v", quiet); strings.Contains(said, note) || saved.MatchString(said) {
			t.Errorf("%s: the code prints nothing, but:\n%s", flags, said)
		}
		if said := run(loud); strings.Count(said, note) != 1 || strings.Contains(said, "DEBUG") {
			t.Errorf("%s without -v:\n%s", flags, said)
		}
		said := run("-v", loud)
		files := saved.FindAllStringSubmatch(said, -1)
		if left, _ := os.ReadDir(temp); len(files) != tests || len(left) != tests || strings.Contains(said, note) {
			t.Errorf("%s with -v: the temporary folder has %v, after\n%s", flags, left, said)
		}
		for _, file := range files {
			text, err := os.ReadFile(file[1])
			must.Succeed(t, err)
			if lines := strings.Count(string(text), "DEBUG"); lines != 3*1200 {
				t.Errorf("%s: %s has %d lines", flags, file[1], lines)
			}
		}
	}
}
