package grade

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io/fs"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// feedback returns the files of the feedback archive for a class in which every submission failed with seed 4711 and
// the message "secret". It also returns the submissions whose feedback cannot be delivered.
func feedback(t *testing.T, download files, worksheet, step string) (contents files, undelivered []string) {
	t.Helper()
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, download))
	submissions := found(t, dir)
	failure := &suite.Failure{Message: "secret"}
	var all []*Scorecard
	for _, h := range submissions {
		all = append(all, &Scorecard{Identity: h.Identity, Lines: map[string]string{"raft.go:1": "secret"}, Tests: []*Test{{
			Runs: 2, Failure: &builder.Result{Result: suite.Result{Seed: 4711, Verdict: suite.Failed, Failure: failure}},
			Beyond: &builder.Result{Result: suite.Result{Seed: 4711, Verdict: suite.Passed, Beyond: failure}},
		}}})
	}
	plan, err := disclosure.Parse(step, time.UTC)
	must.Succeed(t, err)
	var table *Filled
	if worksheet != "" {
		table, err = FillTable([]byte(worksheet), TableOptions{}, all)
		must.Succeed(t, err)
	}
	archive, undelivered, err := Feedback(submissions, all, table, Options{Disclosure: plan}, json.Marshal)
	must.Succeed(t, err)
	return unzipped(t, string(archive)), undelivered
}

func unzipped(t *testing.T, archive string) files {
	t.Helper()
	z, err := zip.NewReader(bytes.NewReader([]byte(archive)), int64(len(archive)))
	must.Succeed(t, err)
	contents := files{}
	for _, f := range z.File {
		text, err := fs.ReadFile(z, f.Name)
		must.Succeed(t, err)
		contents[f.Name] = string(text)
	}
	return contents
}

func TestFeedbackGoesToEachMemberOfAMoodleTeam(t *testing.T) {
	const worksheet = "Identifier,Full name,Group,Grade,Maximum Grade\n" +
		"Participant 12,Mia,Team_B,,100.00\nParticipant 13,Tom,Team_B,,100.00\nParticipant 7,Sue,Team C,,100.00\n"
	got, undelivered := feedback(t, files{
		"Team_B_7_assignsubmission_file/raft.go": "", "Team D_13_assignsubmission_file/raft.go": "",
	}, worksheet, "everything")
	for _, name := range []string{"Team B_12_assignsubmission_file_", "Team B_13_assignsubmission_file_"} {
		if page := got[name+"/feedback.html"]; !strings.Contains(page, "Team_B") || !strings.Contains(page, "4711") {
			t.Errorf("%s: %q", name, page)
		}
	}
	if len(got) != 2 || len(undelivered) != 1 || undelivered[0] != "Team D" {
		t.Errorf("%d files, and by hand %q", len(got), undelivered)
	}
}

func TestFeedbackForCanvasOmitsUndisclosedSteps(t *testing.T) {
	got, undelivered := feedback(t, files{
		"doe_LATE_55_9001_raft.zip": "", "group_2_1235_9003_raft.go": "", "roe_56_link.html": "",
	}, "", "result")
	for _, page := range []string{unzipped(t, got["doe_55_9001_raft.zip"])["feedback.html"],
		got["group2_1235_9003_raft.go"]} {
		if !strings.Contains(page, `"runs":2`) || strings.Contains(page, "secret") || strings.Contains(page, "4711") {
			t.Errorf("%q", page)
		}
	}
	if len(got) != 2 || len(undelivered) != 1 || undelivered[0] != "roe" {
		t.Errorf("%d files, and by hand %q", len(got), undelivered)
	}
}
