package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/grade"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// textbookWith returns the files of the textbook's Raft, changed by a strings.Replacer with the given pairs.
func textbookWith(t *testing.T, pairs ...string) map[string]string {
	t.Helper()
	names, err := filepath.Glob("../../raft/lab/textbook/*.go")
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
	if status, out, errs := lab(t, "new", dir); status != exitOK {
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
		if status != exitFailed || strings.Contains(report, "lower-case") != (c.blamed != "") {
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
	if status != exitOK || len(pages) == 0 {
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
