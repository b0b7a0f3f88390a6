package grade

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// smallRaft returns the smallest source file that is recognized as a Raft. Different versions give different code.
func smallRaft(version int) string {
	const text = "package raft\n\nimport \"6.5840/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd) { _ = %d }\n"
	return fmt.Sprintf(text, version)
}

// plan describes what would be graded in a download: one line for each submission, and one line for the files that
// belong to no student.
func plan(t *testing.T, download files, choices string) string {
	t.Helper()
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, download))
	d, err := Find(dir, filepath.Join(dir, "points.txt"))
	must.Succeed(t, err)
	must.Succeed(t, ReadChoices([]byte(choices), d.Submissions))
	var lines []string
	for _, s := range d.Submissions {
		selection, err := Select(s, &Points{})
		must.Succeed(t, err)
		line := gradebook.FolderOf(s) + ": " + selection.Source
		if selection.Remedy != "" {
			line += "no grade, " + selection.Problem
		} else if selection.Problem != "" {
			line += "0, " + selection.Problem
		}
		if len(selection.Unused) > 0 {
			line += " without " + strings.Join(selection.Unused, ", ")
		}
		lines = append(lines, line)
	}
	if len(d.Skipped) > 0 {
		lines = append(lines, "skipped "+strings.Join(d.Skipped, ", "))
	}
	return strings.Join(lines, "\n")
}

func TestEveryStudentIsFoundOnce(t *testing.T) {
	r := smallRaft(1)
	packed := files{"raft.go": r}.zip(t)
	for _, test := range []struct {
		name     string
		download files
		want     string
	}{
		{"Gradescope's folder beside the points and its archive", files{
			"points.txt": "", "export.zip": packed, "export/submission_1/raft.go": r,
			"export/submission_metadata.yml": "submission_1:\n  :submitters:\n  - :name: Ann\n" +
				"submission_2:\n  :submitters:\n  - :name: Bo\n",
		}, "Ann submission_1: .\nBo submission_2: no grade, its folder is missing from the download\nskipped export.zip"},
		{"repositories in a folder", files{
			"points.txt": "", "roster.csv": "", "lab3/lab3-ann/src/raft/raft.go": r, "lab3/lab3-bo/src/raft/raft.go": r,
		}, "lab3-ann: src/raft\nlab3-bo: src/raft\nskipped roster.csv"},
		{"one person with a folder around the Raft", files{"ann/project/raft.go": r}, "ann: project"},
		{"two sections of Moodle", files{
			"a/Ann_1_assignsubmission_file/raft.go": r, "b/Bo_2_assignsubmission_file_/raft.go": r,
			"b/Bo_2_assignsubmission_onlinetext_/onlinetext.html": "Hello",
		}, "Ann 1: .\nBo 2: . without onlinetext.html"},
		{"anonymous Moodle", files{
			"Participant_101_assignsubmission_file/raft.go": r, "Participant_102_assignsubmission_file/raft.go": r,
		}, "Participant 101: .\nParticipant 102: ."},
		{"underscores and numbers in Canvas", files{
			"team_a_506_9100_raft.go": r, "team_a_506_9100_log.go": "package raft\n\nvar log int\n",
			"group_2_1235_9003_raft.zip": packed, "doe_LATE_55_9001_2026_03_01.zip": packed,
		}, "doe 55: 2026_03_01.zip\ngroup_2 1235: raft.zip\nteam_a 506: ."},
		{"names that only look like Canvas's", files{"lab_3_2026_ann.zip": packed, "lab_3_2026_bo.zip": packed},
			"lab_3_2026_ann: lab_3_2026_ann.zip\nlab_3_2026_bo: lab_3_2026_bo.zip"},
		{"only a link or a text", files{
			"two_502_link.html": "<a href=x>", "Lab 3_s3_attempt_2026-03-01-10-00-00.txt": "Name: Three (s3)\n",
		}, "Three s3: 0, only a text was submitted, no files\n" +
			"two 502: no grade, a link was submitted, but no code without link.html"},
		{"links in texts", files{
			"Ann_1_assignsubmission_onlinetext/onlinetext.html": "<p>https://example.org/ann/raft</p>",
			"Bo_2_assignsubmission_file/report.pdf":             "%PDF-1.7 http://example.org/metadata",
			"Lab 3_s3_attempt_2026-03-01-10-00-00.txt":          "Name: Three (s3)\ngit@example.org:s3/raft\n",
		}, "Ann 1: no grade, a link was submitted, but no code without onlinetext.html\n" +
			"Bo 2: 0, there is no package with a function Make, which starts a server of Raft without report.pdf\n" +
			"Three s3: no grade, a link was submitted, but no code"},
		{"a name in base64", files{
			"submission_1/raft.go":    r,
			"submission_metadata.yml": "submission_1:\n  :submitters:\n  - :name: !binary |-\n      Wm/Dqw==\n    :sid: 7\n",
		}, "Zoë submission_1: ."},
		{"names that differ only in case", files{"ann.zip": packed, "Ann.tgz": files{"raft.go": r}.tgz(t), "ann.pdf": ""},
			"Ann: Ann.tgz\nann (2): ann.zip without ann.pdf"},
	} {
		if got := plan(t, test.download, ""); got != test.want {
			t.Errorf("%s:\n%s\nwant\n%s", test.name, got, test.want)
		}
	}
}

func TestWhichRaftIsGraded(t *testing.T) {
	one, two := smallRaft(1), smallRaft(2)
	packed := files{"raft.go": one}.zip(t)
	starter := smallRaft(0) + "\nfunc (rf *Raft) RequestVote(args *Args, reply *Reply) {\n\t// Your code here.\n}\n"
	const log = "package raft\n\nfunc (rf *Raft) last() int { return 0 }\n"
	bomb := packed
	for range submission.MaxDepth {
		bomb = files{"a.zip": bomb}.zip(t)
	}
	for _, test := range []struct {
		submission   files
		choice, want string
	}{
		{files{"src/raft/raft.go": one, "src/raft_old/raft.go": two, "src/labrpc/labrpc.go": "package labrpc", "a.pdf": ""},
			"ann: src/raft", "src/raft without src/raft_old, a.pdf"},
		{files{"raft/raft.go": one, "raft_old/raft.go": two}, "",
			"no grade, it has 2 versions that could count (found: raft, raft_old)"},
		{files{"lab/raft.go": starter, "lab - Copy/raft.go": one}, "", "lab - Copy without lab"},
		{files{"raft.go": starter, "raft (1).go": one}, "", ". without raft.go"},
		{files{"raft.go": one, "raft-1.go": one, "log.go": log, "Copy of log.go": log}, "",
			". without Copy of log.go, raft-1.go"},
		{files{"raft.go": one, "log.go": log, "log-1.go": log + "// more\n"}, "",
			".no grade, log-1.go and log.go both declare Raft.last, so one may be a copy of the other"},
		{files{"raft.go": starter}, "", "."},
		{files{"raft.go": starter, "lab3.diff": ""}, "", "no grade, lab3.diff is a patch, not the code itself"},
		{files{"changes.txt": "--- a/raft.go\n+++ b/raft.go\n@@ -1 +1 @@\n"}, "",
			"no grade, changes.txt is a patch, not the code itself without changes.txt"},
		{files{"log.go": log}, "",
			"no grade, log.go holds a part of the work, but its folder has no function that starts it without log.go"},
		{files{"lab/raft.go": starter, "log.go": log}, "",
			"no grade, log.go holds a part of the work, but its folder has no function that starts it"},
		{files{"lab3": files{"raft.go": one}.tgz(t)}, "",
			"no grade, lab3 may hold the work, but is too large or not text without lab3"},
		{files{"raft.go": starter, "all.txt": strings.Repeat(" ", maxSmallFile+1)}, "",
			"no grade, all.txt may hold the work, but is too large or not text"},
		{files{".git/HEAD": "ref: refs/heads/main"}, "",
			"no grade, a Git repository was submitted, but no files are checked out"},
		{files{"old.zip": files{"raft/raft.go": one, "raft copy/raft.go": two}.zip(t)}, "",
			"no grade, it has 2 versions that could count (found: old.zip/raft, old.zip/raft copy)"},
		{files{"raft.go": one, "raft_backup.go": two}, "ann: raft.go", "raft.go without raft_backup.go"},
		{files{"raft/raft.go": one, "raft_final_copy/raft.go": two}, "",
			"no grade, it has 2 versions that could count (found: raft, raft_final_copy)"},
		{files{"raft.go": one, "same.zip": packed}, "", ". without same.zip"},
		{files{"raft.go": one, "final/raft.go": two}, "", "no grade, it has 2 versions that could count (found: ., final)"},
		{files{"raft.go": one, "raft-1.go": two}, "",
			"no grade, it has 2 versions that could count (found: raft-1.go, raft.go)"},
		{files{"v1/raft.go": one, "v2/raft.go": two}, `ann: v1\`, "v1 without v2"},
		{files{"v1/raft.go": one}, "ann: v3", "no grade, choices.txt names v3, where there is nothing to grade (found: v1)"},
		{files{"all.zip": files{"code.zip": packed, "report.pdf": ""}.zip(t)}, "",
			"all.zip/code.zip without all.zip/report.pdf"},
		{files{"raft.go": one, "logs.zip": strings.Repeat("\x00", 600)}, "", ". without logs.zip (it is not an archive)"},
		{files{"raft.go": one, "final.rar": "Rar!"}, "",
			"no grade, final.rar may hold another version, but cannot be read: it is .rar; unpack it, or pack the " +
				"folder as .zip (found: .)"},
		{files{"cut.zip": packed[:len(packed)-30]}, "",
			"no grade, cut.zip cannot be read: it is damaged or cut off (zip: not a valid zip file) without cut.zip"},
		{files{"a.zip": bomb}, "", "no grade, a.zip/a.zip/a.zip/a.zip/a.zip cannot be read: it is inside 4 other archives " +
			"without a.zip/a.zip/a.zip/a.zip/a.zip"},
		{files{"_raft.go": one}, "", "no grade, _raft.go holds the code, but Go ignores it because of its name or its " +
			"build constraint without _raft.go"},
		{files{"raft.go": strings.Replace(one, "func", "<<<<<<< HEAD\nfunc", 1)}, "",
			".0, the package does not compile: raft.go:5:1: expected declaration, found '<<'"},
		{files{"raft.go.txt": one}, "",
			"no grade, raft.go.txt seems to hold the code, but is neither a Go file nor an archive without raft.go.txt"},
		{files{"raft.go": one + "// caf\xe9\n"}, "", ".no grade, raft.go: its letters cannot be read for certain: " +
			"line 6 is not UTF-8; save the file as UTF-8 in your editor"},
	} {
		got, _ := strings.CutSuffix(plan(t, test.submission.below("ann").and("bo/raft.go", one), test.choice), "\nbo: .")
		if got != "ann: "+test.want {
			t.Errorf("%s\nwant %s", got, test.want)
		}
	}
}

// Given the path that the grader reports as Selection.Source, the other commands open the same code that is graded.
func TestWhateverIsGradedCanBeRerun(t *testing.T) {
	one, two := files{"raft.go": smallRaft(1)}, files{"raft.go": smallRaft(2)}
	starter := smallRaft(0) + "\nfunc (rf *Raft) RequestVote(args *Args, reply *Reply) {}\n"
	bzipped, err := os.ReadFile("testdata/raft.tar.bz2")
	must.Succeed(t, err)
	for _, test := range []struct{ archive, choice string }{
		{string(bzipped), ""},
		{files{"inner.tar.gz": one.below("src/raft").tgz(t)}.tgz(t), ""},
		{files{"code.zip": one.zip(t), "report.pdf": "", "logs.zip": ""}.zip(t), ""},
		{one.below(`lab\raft`).and("raft_old/raft.go", smallRaft(1)).zip(t), ""},
		{one.below("copy").and("lab/raft.go", starter).zip(t), ""},
		{files{"raft.go": starter, "raft (1).go": smallRaft(1)}.zip(t), ""},
		{files{"a.zip": two.zip(t), "b.tgz": one.below("raft").tgz(t)}.zip(t), "ann.zip/b.tgz/raft"},
		{files{"in.zip": one.below("v1").and("v2/raft.go", smallRaft(2)).zip(t)}.zip(t), "ann.zip/in.zip/v1"},
	} {
		dir := t.TempDir()
		must.Succeed(t, toolchain.WriteFiles(dir, files{"ann.zip": test.archive}))
		h := found(t, dir)[0]
		h.Choice = test.choice
		graded, selection := stage(h, t.TempDir(), "")
		if graded == nil {
			t.Fatalf("%+v", selection)
		}
		for _, at := range []string{selection.Source, cmp.Or(test.choice, "ann.zip")} {
			rerun, err := sample.Imported(filepath.Join(dir, at))
			if err != nil || !maps.Equal(rerun, graded.files) {
				t.Errorf("%s: %v, %q", at, err, rerun)
			}
		}
	}
}

func TestLastAttemptCounts(t *testing.T) {
	const first, second = "Lab 3_ann_attempt_2026-03-01-10-00-00_", "Lab 3_ann_attempt_2026-03-02-10-00-00_"
	got := plan(t, files{first + "raft.go": smallRaft(1), second + "raft.go": smallRaft(2)}, "")
	if want := "ann ann: 2026-03-02-10-00-00 without 2026-03-01-10-00-00"; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
	got = plan(t, files{first + "raft.go": smallRaft(1), second + "report.pdf": ""}, "")
	if !strings.Contains(got, "no grade, the last attempt") {
		t.Error(got)
	}
}

func TestOneLineChoosesForTheClass(t *testing.T) {
	const third, fourth = "assignment3/src/raft", "assignment4/src/raft"
	repository := files{third + "/raft.go": smallRaft(3), fourth + "/raft.go": smallRaft(4)}
	starter := smallRaft(0) + "\nfunc (rf *Raft) RequestVote(args *Args, reply *Reply) {}\n"
	for _, test := range []struct {
		submission    files
		choices, want string
	}{
		{repository, "*: " + fourth, fourth + " without"},
		{repository, `* : .\assignment4\src\raft\`, fourth + " without"},
		{repository.below("cos418-ann"), "*: " + fourth, "cos418-ann/" + fourth + " without"},
		{files{"v1.zip": repository.below("ann").zip(t)}, "*: " + fourth, "v1.zip/ann/" + fourth + " without"},
		{repository, "*: " + fourth + "\nann: " + third, third + " without"},
		{repository, "ann: " + third + "\n*: " + fourth, third + " without"},
		{repository.and("old/"+fourth+"/raft.go", smallRaft(5)), "*: " + fourth, fourth + " without"},
		{repository.with(t, smallRaft(4), starter), "*: " + fourth, fourth + " without"},
		{repository, "*: src/raft", "no grade, it has 2 versions"},
		{repository, "*: ment4/src/raft", "no grade, choices.txt names"},
		{files{third + "/raft.go": smallRaft(3)}, "*: " + fourth, "no grade, choices.txt names " + fourth + " for the class"},
	} {
		download := test.submission.below("ann").and("bo/raft.go", smallRaft(1))
		if got := plan(t, download, test.choices); !strings.HasPrefix(got, "ann: "+test.want) {
			t.Errorf("%q: %s\nwant %s", test.choices, got, test.want)
		}
	}
}

func TestLineForTheClassChoosesInTheLastAttempt(t *testing.T) {
	const first, second = "Lab 3_ann_attempt_2026-03-01-10-00-00_", "Lab 3_ann_attempt_2026-03-02-10-00-00_"
	repository := files{"a3/raft/raft.go": smallRaft(3), "a4/raft/raft.go": smallRaft(4)}
	later := repository.with(t, smallRaft(4), smallRaft(5))
	got := plan(t, files{first + "lab.zip": repository.zip(t), second + "lab.zip": later.zip(t)}, "*: a4/raft")
	if !strings.HasPrefix(got, "ann ann: 2026-03-02-10-00-00/lab.zip/a4/raft ") {
		t.Error(got)
	}
}

func TestChoicesAreChecked(t *testing.T) {
	for text, want := range map[string]string{
		"ann": "a colon", "cy: raft": "0 submissions", "Bo: raft": "2 submissions", "ann: a\nAnn: b": "line 2",
		"*: a\n*: b": "already chooses for the class", "*": "a colon",
	} {
		all := []*Submission{
			{Identity: Identity{Name: "ann"}}, {Identity: Identity{Name: "Bo", ID: "1"}},
			{Identity: Identity{Name: "Bo", ID: "2"}},
		}
		if err := ReadChoices([]byte(text), all); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestLastAttemptInBrightspaceCounts(t *testing.T) {
	for dates, want := range map[[2]string]string{
		{"Mar 9, 2026 926 PM", "Mar 9, 2026 1002 PM"}:     "second",
		{"Mar 31, 2026 1159 PM", "Apr 1, 2026 1201 AM"}:   "second",
		{"9 March 2026 0926", "10 March 2026 0800"}:       "second",
		{"2026-03-09 9_26 AM", "2026-03-09 12_00 PM"}:     "second",
		{"30 apr 2026 0926", "1 mei 2026 0926"}:           "no grade",
		{"9 mars 2026 09 h 26", "10 mars 2026 08 h 00"}:   "no grade",
		{"Mar 9, 2026 926 PM", "March 10, 2026 12_00 AM"}: "second",
	} {
		const who = "101-77 - Mary-Ann Lee - "
		got := plan(t, files{
			who + dates[0] + "/first/raft.go": smallRaft(1), who + dates[1] + "/second/raft.go": smallRaft(2),
		}, "")
		source, _, _ := strings.Cut(got, " without ")
		isChosen := !strings.Contains(source, "no grade")
		if !strings.HasPrefix(got, "Mary-Ann Lee 101: ") || !strings.Contains(source, want) ||
			isChosen != (want != "no grade") {
			t.Errorf("%q: %s", dates, got)
		}
	}
}

func TestIrregularFileIsReadUnlessItIsALink(t *testing.T) {
	file, link := filepath.Join(t.TempDir(), "raft.go"), filepath.Join(t.TempDir(), "junction")
	must.Succeed(t, os.WriteFile(file, nil, 0o644))
	if !isFile(file, fs.ModeIrregular) || isFile(file, fs.ModeNamedPipe) {
		t.Error("a file in a cloud drive is refused, or a pipe is read")
	}
	if os.Symlink(file, link) == nil && isFile(link, fs.ModeIrregular) { // Windows may forbid links
		t.Error("a link is followed")
	}
}
