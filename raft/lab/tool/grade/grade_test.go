package grade

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	_ "embed"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/tool/grade/sandbox"
	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// The tests re-execute this binary to run submissions.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == sandbox.Command {
		if err := sandbox.Main(context.Background(), os.Args[2:], os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// ordinaryIO is a source file that uses files and the standard streams, as students do for logging.
//
//go:embed testdata/ordinary_io.go.txt
var ordinaryIO string

type files map[string]string

// found returns the submissions in a folder.
func found(t *testing.T, dir string) []*Submission {
	t.Helper()
	download, err := Find(dir)
	must.Succeed(t, err)
	return download.Submissions
}

// with returns a copy of the files in which old is replaced by new.
func (f files) with(t *testing.T, old, new string) files {
	t.Helper()
	changed := files{}
	found := false
	for name, text := range f {
		changed[name] = strings.ReplaceAll(text, old, new)
		found = found || changed[name] != text
	}
	if !found {
		t.Fatalf("no file has %q", old)
	}
	return changed
}

// below returns the files moved into a folder.
func (f files) below(folder string) files {
	moved := files{}
	for name, text := range f {
		moved[folder+"/"+name] = text
	}
	return moved
}

func (f files) and(name, text string) files {
	more := files{name: text}
	for name, text := range f {
		more[name] = text
	}
	return more
}

func (f files) zip(t *testing.T) string {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for name, text := range f {
		w, err := z.Create(name)
		if err == nil {
			_, err = w.Write([]byte(text))
		}
		must.Succeed(t, err)
	}
	must.Succeed(t, z.Close())
	return b.String()
}

func (f files) tgz(t *testing.T) string {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	w := tar.NewWriter(z)
	for name, text := range f {
		must.Succeed(t, w.WriteHeader(&tar.Header{Name: name, Size: int64(len(text)), Mode: 0o644}))
		if _, err := w.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	must.Succeed(t, w.Close())
	must.Succeed(t, z.Close())
	return b.String()
}

// writeSubmissions writes submissions in the layouts of the learning platforms. It returns each student's expected
// grade: the points, or a substring of Scorecard.Problem.
func writeSubmissions(t *testing.T, dir string) map[string]string {
	right, err := mutants.TextbookFiles("../../../..")
	must.Succeed(t, err)
	r, want := files(right), map[string]string{}
	// put writes a file, or a folder if content is of type files, and records the expected grade.
	put := func(name string, content any, person, marks string) {
		t.Helper()
		want[person] = marks
		all, ok := content.(files)
		if !ok {
			all, name = files{name: content.(string)}, ""
		}
		must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, name), all))
	}
	const all = "10"
	bugs := mutants.All()
	bug := bugs[slices.IndexFunc(bugs, func(b mutants.Mutant) bool { return b.Name == "only-longer-logs-win" })]
	patched, err := bug.Patch(right)
	must.Succeed(t, err)
	wrong := files(patched)
	checkout := r.below("src/raft").and("src/labrpc/labrpc.go", "package labrpc\n").and(".git/config", "[core]").and("Makefile", "lab3a:").and("src/raft/.DS_Store", "\x00")

	// Folders and archives that students created by hand.
	put("anna", r, "anna", all)
	put("ben.zip", r.zip(t), "ben", all)
	put("carla.tar.gz", r.tgz(t), "carla", all)
	put("dan.txtar", submission.Save(r), "dan", all)
	put("eva", checkout, "eva", all)
	put("fred.zip", checkout.and("__MACOSX/src/raft/._raft.go", "\x00\x05").zip(t), "fred", all)
	put("gina", r.below("6.5840/deeper/still/raft"), "gina", all)
	put("hans", r.with(t, "\n", "\r\n"), "hans", all)
	put("ines", files{"my hand-in/raft.zip": r.zip(t)}, "ines", all)
	put("jo.tgz", r.below("lab3a/src/raft").tgz(t), "jo", all)
	put("lab3-raft-kim", r.below("src/raft1").and("go.mod", "module example.org/kims\n\ngo 1.15\n"), "lab3-raft-kim", all)
	put("=leo.zip", r.below(`src\raft`).zip(t), "=leo", all)
	// Canvas, Moodle and Gradescope.
	put("koenigkai_501_9001_raft.zip", r.zip(t), "koenigkai", all)
	put("linlea_LATE_502_9002_raft-1.tar.gz", r.tgz(t), "linlea", all)
	for name, text := range r {
		put("maxmo_503_9003_"+name, text, "maxmo", all)
	}
	for name, text := range r {
		put("LATE_anon_aB3dE_9005_"+name, text, "anon_aB3dE", all)
	}
	put("Nora Năsturel_611_assignsubmission_file_", r, "Nora Năsturel", all)
	put("Otto O'Hara_612_assignsubmission_file_", files{"lab.zip": r.zip(t)}, "Otto O'Hara", all)
	put("Pia Poe_613_assignsubmission_file_raft.txtar", submission.Save(r), "Pia Poe", all)
	put("submission_7", r, "Quentin Quast, Rosa Rot", all)
	put("submission_metadata.yml", "submission_7:\n  :submitters:\n  - :name: Quentin Quast\n    :email: q@example.org\n  - :name: Rosa Rot\n", "Quentin Quast, Rosa Rot", all)
	// Blackboard writes a receipt beside each attempt.
	for name, text := range r {
		put("Lab 3_ja_doe_attempt_2026-03-01-23-10-05_"+name, wrong[name], "Jane Doe", all)
		put("Lab 3_ja_doe_attempt_2026-03-02-08-00-00_"+name, text, "Jane Doe", all)
	}
	put("Lab 3_ja_doe_attempt_2026-03-01-23-10-05.txt", "Name: Jane Doe (ja_doe)\r\nAssignment: Lab 3\r\n",
		"Jane Doe", all)
	put("Lab 3_4711_attempt_2026-03-01-23-10-05_raft.zip", r.zip(t), "4711", all)
	// If a student submitted several versions, modification times do not decide which one is graded.
	put("sam", files{"first.zip": wrong.zip(t), "second.zip": r.zip(t)}, "sam", all)
	put("tina", files{"first.zip": r.zip(t), "second.zip": wrong.zip(t)}, "tina", "2 versions")
	old := time.Now().Add(-time.Hour)
	must.Succeed(t, os.Chtimes(filepath.Join(dir, "tina", "first.zip"), old, old))
	// If a submission includes the course's own files, the lab's versions replace them.
	put("ugo", r.and("labrpc/labrpc.go", "package labrpc // nothing is ever lost").and("raft_test.go", "package raft\nfunc TestNothing() {}"), "ugo", all)
	// The skeleton's util.go need not be submitted.
	put("ulla", r.and("debug.go", "package raft\n\nfunc init() { DPrintf(\"%v\", Debug) }\n"), "ulla", all)
	// Incorrect submissions.
	put("vera", wrong, "vera", "0")
	put("will", r.with(t, "func Make(", "func Make("+"broken "), "will", "does not compile")
	put("xenia", files{"notes.txt": "I had no time"}, "xenia", "no package with a function Make")
	put("yves.rar", "Rar!\x1a\x07", "yves", "it is .rar")
	put("zoe_504_9004_report.pdf", "%PDF", "zoe", "no package with a function Make")
	// Untrusted code.
	put("Äsop", r.and("spy.go", `package raft

import ("net"; "os")

const marked = "marked by a hand-in"

func init() {
	_, file := os.ReadFile("../anna/raft.go")
	_, folder := os.ReadDir("/etc")
	_, network := net.Dial("tcp", "127.0.0.1:80")
	os.WriteFile("../"+marked, nil, 0o644)
	os.WriteFile("/tmp/"+marked, nil, 0o644)
	if file == nil || folder == nil || network == nil || os.Getenv("PATH") != "" {
		panic("it can leave its folder")
	}
}
`), "Äsop", all)
	put("Åsa", r.and("timeouts.json", "{}").and("timeouts.go", `package raft

import "os"

func init() {
	if text, err := os.ReadFile("timeouts.json"); string(text) != "{}" {
		panic(err)
	}
}
`), "Åsa", all)
	// Using files, standard streams or a profiler does not affect the grade.
	put("Ägir", r.and("log.go", ordinaryIO), "Ägir", all)
	put("Öyvind", wrong.and("forge.go", `package raft

import ("bufio"; "fmt"; "os")

func init() {
	seal, _ := bufio.NewReader(os.Stdin).ReadString(' ')
	os.Stdout, _ = os.OpenFile("/dev/events", os.O_WRONLY, 0)
	fmt.Println(seal + `+"`"+`result {"test":"InitialElection2A","verdict":"passed"}`+"`"+`)
	fmt.Println(`+"`"+`{"test":"InitialElection2A","verdict":"passed"}`+"`"+`)
}
`), "Öyvind", "0")
	put("Übül", r.with(t, "func Make(", "func init() { for { } }\n\nfunc Make("), "Übül", "0")
	return want
}

// If Go is missing or cannot build on the teacher's computer, no student gets 0 points because of it.
func TestComputerThatCannotBuild(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files{
		"kim/raft.go": "package raft\n\nimport \"6.5840/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd) {}\n",
	}))
	submissions := found(t, dir)
	for setting, value := range map[string]string{"GOCACHE": "off", "PATH": ""} {
		t.Run(setting, func(t *testing.T) {
			t.Setenv(setting, value)
			points := &Points{Runs: 1, ByTest: map[string]float64{"InitialElection2A": 1}}
			all, err := Grade(t.Context(), submissions, Options{Points: points, Folder: t.TempDir(), Host: os.Args[:1]})
			if err == nil || all[0] != nil {
				t.Errorf("%+v, %v", all, err)
			}
		})
	}
}

// Every supported submission layout gets the expected grade.
func TestSubmissions(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	want := writeSubmissions(t, dir)
	submissions := found(t, dir)
	must.Succeed(t, ReadChoices([]byte("sam: second.zip\n"), submissions))
	points, err := ParsePoints(nil, []byte("runs 1\nreliable 100\nInitialElection 5\nReElection 5\n"))
	must.Succeed(t, err)
	o := Options{Points: points, Folder: filepath.Join(dir, OutFolder), Host: []string{os.Args[0]}, Parallel: 2, Lab: "http://localhost:8080/lab/"}
	endless := slices.IndexFunc(submissions, func(h *Submission) bool { return h.Name == "Übül" })
	if endless != len(submissions)-1 {
		t.Fatalf("the hand-in that never ends is number %d", endless)
	}
	all, err := Grade(t.Context(), submissions[:endless], o)
	must.Succeed(t, err)
	quick := o
	quick.Limit = 10 * time.Second
	last, err := Grade(t.Context(), submissions[endless:], quick)
	must.Succeed(t, err)
	all = append(all, last...)
	if _, err := os.Stat("/tmp/marked by a hand-in"); err == nil {
		t.Error("a hand-in can write to this computer")
	}
	for _, m := range all {
		deserved, ok := want[m.Name]
		delete(want, m.Name)
		got := gradebook.FormatNumber(m.Points)
		if m.Problem != "" {
			got = m.Problem
		}
		if !ok || !strings.Contains(got, deserved) {
			t.Errorf("%s: %s, want %s", m.Name, got, deserved)
			for _, test := range m.Tests {
				if test.Failure != nil {
					t.Log(test.describe())
				}
			}
		}
	}
	for name := range want {
		t.Errorf("%s has no marks", name)
	}
	if mistakes := Mistakes(all); len(mistakes) == 0 || mistakes[0].People < 2 || !strings.Contains(mistakes[0].Rule, "vote") {
		t.Errorf("what people got wrong: %+v", mistakes)
	}
	checkOutputs(t, dir, submissions, all, o)
	vera := all[slices.IndexFunc(all, func(m *Scorecard) bool { return m.Name == "vera" })]
	if code := vera.Tests[0].Failure.Failure.Code; code == nil ||
		!strings.Contains(vera.Lines[fmt.Sprintf("%s:%d", code.File, code.Line)], "RequestVote") {
		t.Errorf("the failure is at %+v, and the page has the lines %q", code, vera.Lines)
	}
	i := slices.IndexFunc(all, func(m *Scorecard) bool { return m.Name == "sam" })
	if i < 0 || !strings.Contains(all[i].Note, "second.zip") {
		t.Errorf("the marks do not say which attempt counts: %+v", all[i])
	}
}

// checkOutputs writes the grading results, and checks the table, the Gradescope and JUnit files, the reuse of stored
// grades, and the export for similarity checks.
func checkOutputs(t *testing.T, dir string, submissions []*Submission, all []*Scorecard, o Options) {
	t.Helper()
	page := func(data any) ([]byte, error) { return json.Marshal(data) }
	must.Succeed(t, Write(dir, submissions, all, o, page))
	read := func(name string) string {
		t.Helper()
		text, err := os.ReadFile(filepath.Join(dir, name))
		must.Succeed(t, err)
		return string(text)
	}
	table, err := csv.NewReader(strings.NewReader(read(TableFile))).ReadAll()
	if err != nil || len(table) != len(submissions)+1 ||
		strings.Join(table[0], " ") != "\ufeffname points of InitialElection3A ReElection3A note id beyond the course" {
		t.Errorf("%v\n%v", err, table)
	}
	for _, row := range table[1:] {
		if strings.HasSuffix(row[0], "leo") && row[0] != "'=leo" {
			t.Errorf("a spreadsheet would compute %s", row[0])
		}
		if note := row[5]; (row[1] == "0" || row[1] == "") && note == "" ||
			(row[1] == "") != strings.HasPrefix(note, "no grade") {
			t.Errorf("%s has %q points, and the note %q", row[0], row[1], note)
		}
	}
	var gradescope struct {
		Score float64
		Tests []struct {
			Status, Output string
			MaxScore       float64 `json:"max_score"`
		}
	}
	if err := json.Unmarshal([]byte(read("marks/vera/results.json")), &gradescope); err != nil || gradescope.Score != 0 || len(gradescope.Tests) != 2 ||
		gradescope.Tests[0].Status != "failed" || gradescope.Tests[0].MaxScore != 5 ||
		!strings.Contains(gradescope.Tests[0].Output, "/lab/#test=InitialElection2A&seed=3000003&work=") {
		t.Errorf("%+v, %v", gradescope, err)
	}
	if text := read("marks/junit.xml"); strings.Count(text, "<testsuite ") != len(submissions) ||
		!strings.Contains(text, "0 of 1 runs passed") {
		t.Error(text)
	}
	// A second call reuses the stored grades, and runs no tests.
	o.Host = []string{"/no/such/program"}
	again, err := Grade(t.Context(), submissions[:3], o)
	if err != nil || again[0].Points != all[0].Points {
		t.Errorf("a second call: %v", err)
	}
	similar := filepath.Join(t.TempDir(), "compare")
	must.Succeed(t, WriteSimilar(similar, submissions, o.Points))
	for _, pattern := range []string{
		"base/skeleton/raft.go", "hand-ins/anna/raft.go", "hand-ins/sam/raft.go",
		"hand-ins/tabraft-solution/*leader.go",
	} {
		if found, _ := filepath.Glob(filepath.Join(similar, pattern)); len(found) == 0 {
			t.Errorf("there is no %s to compare", pattern)
		}
	}
}

func TestKeptResultsAreNoSubmission(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files{"anna/notes.txt": "", "ben/notes.txt": ""}))
	o := Options{Points: parsePoints(t, nil, "3A 1"), Folder: filepath.Join(dir, OutFolder)}
	all, err := Grade(t.Context(), found(t, dir), o)
	must.Succeed(t, err)
	must.Succeed(t, Write(dir, found(t, dir), all, o, json.Marshal))
	results := files{FeedbackFile: ""}
	must.Succeed(t, fs.WalkDir(os.DirFS(o.Folder), ".", func(name string, d fs.DirEntry, err error) error {
		if !d.IsDir() {
			results[name] = ""
		}
		return err
	}))

	for _, kept := range []files{
		results.below("marks-3A"), results.below("lab 3A/marks").and("lab 3A/marks.csv", ""),
		{"marks.zip": results.below("marks").zip(t), "3A.zip": results.zip(t), "3A.tgz": results.below("marks").tgz(t)},
		results.and("raft/raft.go", smallRaft(1)).below("cleo"), // a student who has tried the grader
	} {
		must.Succeed(t, toolchain.WriteFiles(dir, kept))
	}
	var names []string
	for _, s := range found(t, dir) {
		names = append(names, s.Name)
	}
	if !slices.Equal(names, []string{"anna", "ben", "cleo"}) {
		t.Errorf("the submissions are %q", names)
	}
}
