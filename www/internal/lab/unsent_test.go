package lab

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/grade"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// textbookWith returns the files of the textbook's Raft, changed by a strings.Replacer with the given pairs.
func textbookWith(t *testing.T, pairs ...string) map[string]string {
	t.Helper()
	names, err := filepath.Glob("../../../raft/lab/textbook/*.go")
	must.Succeed(t, err)
	files := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		must.Succeed(t, err)
		if !strings.HasSuffix(name, "_test.go") {
			files[filepath.Base(name)] = strings.NewReplacer(pairs...).Replace(string(text))
		}
	}
	return files
}

// declarationOf returns the file and the line that declare a field, as in "election.go:20".
func declarationOf(t *testing.T, files map[string]string, field string) string {
	t.Helper()
	for name, text := range files {
		if at := regexp.MustCompile(`(?m)^\t` + field + ` +\w+`).FindStringIndex(text); at != nil {
			return fmt.Sprintf("%s:%d", name, 1+strings.Count(text[:at[0]], "\n"))
		}
	}
	t.Fatalf("no file declares %s", field)
	return ""
}

func TestLowerCaseFieldIsBlamedOnlyForTheFailuresThatItCauses(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	t.Setenv("GOPROXY", "off")
	dir := filepath.Join(t.TempDir(), "mine")
	if status, out, errs := lab(t, "new", dir); status != command.ExitOK {
		t.Fatal(out, errs)
	}
	for _, name := range []string{"util.go", "raft_test.go"} { // the textbook's package has another name
		must.Succeed(t, os.Remove(filepath.Join(dir, name)))
	}
	for _, c := range []struct {
		name, test string
		changes    []string
		blamed     string
	}{
		{"a reply", "InitialElection", []string{"VoteGranted", "voteGranted"}, "voteGranted"},
		{"a request", "BasicAgree", []string{"LeaderCommit", "leaderCommit"}, "leaderCommit"},
		{"another bug, before the field has a value", "InitialElection",
			[]string{"LeaderCommit", "leaderCommit", "lastIndex >= rf.lastIndex()", "lastIndex > rf.lastIndex()"}, ""},
	} {
		files := textbookWith(t, c.changes...)
		must.Succeed(t, toolchain.WriteFiles(dir, files))
		status, out, errs := lab(t, "run", "-seed", "1", "-run", c.test, dir)
		_, report, _ := strings.Cut(out, "Explaining")
		if status != command.ExitFailed || strings.Contains(report, "lower-case") != (c.blamed != "") {
			t.Errorf("%s: status %d\n%s%s", c.name, status, out, errs)
		}
		if c.blamed != "" && !strings.Contains(report, "Code: "+declarationOf(t, files, c.blamed)) {
			t.Errorf("%s: the report does not start at the declaration\n%s", c.name, report)
		}
	}
}

func TestFeedbackNamesALowerCaseField(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	student := textbookWith(t, "VoteGranted", "voteGranted")
	files := map[string]string{"points.txt": "InitialElection 1\n"}
	for name, text := range student {
		files["class/jane/raft/"+name] = text
	}
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	status, out, errs := lab(t, "grade", "-points", filepath.Join(dir, "points.txt"), filepath.Join(dir, "class"))
	pages, _ := filepath.Glob(filepath.Join(dir, "class", grade.OutFolder, "jane*", "index.html"))
	if status != command.ExitOK || len(pages) == 0 {
		t.Fatal(status, out, errs)
	}
	page, err := os.ReadFile(pages[0])
	must.Succeed(t, err)
	for _, want := range []string{"the field voteGranted of RequestVoteReply", declarationOf(t, student, "voteGranted")} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the feedback lacks %q", want)
		}
	}
}

// wrappedGob is a labgob with the names that the courses use.
const wrappedGob = `package labgob

import ("encoding/gob"; "io")

var NewDecoder, Register = gob.NewDecoder, gob.Register

type LabEncoder struct{ inner *gob.Encoder }

func NewEncoder(to io.Writer) *LabEncoder { return &LabEncoder{gob.NewEncoder(to)} }

func (l *LabEncoder) Encode(v interface{}) error { return l.inner.Encode(v) }
`

// snapshotTests are tests of a service that take snapshots. One server then restores its own, or gets the leader's.
const snapshotTests = `
func TestRestart(t *testing.T) { afterSnapshots(t, true) }
func TestInstall(t *testing.T) { afterSnapshots(t, false) }

func afterSnapshots(t *testing.T, restarts bool) {
	net, life := labrpc.MakeNetwork(), 0
	endsOf := func(who int) (ends []*labrpc.ClientEnd) {
		for j := range 3 {
			name := fmt.Sprint(life, who, j)
			ends = append(ends, net.MakeEnd(name))
			net.Connect(name, j)
			net.Enable(name, true)
		}
		return ends
	}
	disks, kvs := []*raft.Persister{{}, {}, {}}, make([]*KVServer, 3)
	start := func(i int) {
		life, disks[i] = life+1, disks[i].Copy()
		kvs[i] = StartKVServer(endsOf(i), i, disks[i], 1000)
		net.AddServer(i, &labrpc.Service{"KVServer": kvs[i], "Raft": kvs[i].rf})
	}
	start(0)
	start(1)
	if restarts {
		start(2)
	}
	ck := MakeClerk(endsOf(3))
	ck.Put("key", "x")
	for i := range 40 {
		ck.Put(fmt.Sprint(i), "x")
	}
	if time.Sleep(time.Second); restarts {
		net.DeleteServer(2)
		kvs[2].Kill()
	}
	start(2)
	if time.Sleep(2 * time.Second); kvs[2].data["key"] != "x" {
		t.Fatal("the key is lost")
	}
}
`

func TestLowerCaseFieldInASnapshotIsTheCauseWithACheckoutsOwnTests(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	files := sample.Checkout(t, "../../..", "").Replace(t,
		"[]any{kv.data, kv.last}", "[]any{state{kv.data, kv.last}}", "[]any{&data, &last}", "[]any{&s}",
		"data, last := map[string]string{}, map[int64]int{}", "s := state{map[string]string{}, map[int64]int{}}",
		"kv.data, kv.last = data, last", "kv.data, kv.last = s.table, s.Last")
	files["src/labgob/labgob.go"] = wrappedGob
	files.With("src/kvraft/server.go", "type state struct {\n\ttable map[string]string\n\tLast map[int64]int\n}\n")
	files.With("src/kvraft/course_test.go", snapshotTests+`func TestAnotherFault(t *testing.T) {
	kv := StartKVServer(nil, 0, &raft.Persister{}, -1)
	kv.data["key"] = "x"
	t.Fatal(len(kv.snapshot()), "bytes are too many")
}`)
	dir := filepath.Join(files.Write(t), "src", "kvraft")
	for test, isCause := range map[string]bool{"TestRestart": true, "TestInstall": true, "AnotherFault": false} {
		status, out, errs := lab(t, "run", "-seed", "3000003", "-run", test, dir)
		if status != command.ExitFailed || strings.Contains(out, "the field table of state") != isCause {
			t.Errorf("%s: status %d\n%s%s", test, status, out, errs)
		}
	}
}
