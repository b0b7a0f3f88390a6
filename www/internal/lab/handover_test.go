package lab

// These tests give what the product hands out to everything that takes it: the page's export, and the folders of
// `lab new`. TestJourneyOfAStudent in www/e2e does so with a file that a real page has saved.

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/grade"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// A labPart is the Raft or a service of the lab's page.
type labPart struct {
	letter, folder string
	// markedFile gets a constant by which the part is recognized in any layout.
	markedFile string
	// test is a cheap built-in test. ownTest is one of the sample course, if that has the part.
	test, ownTest string
}

var labParts = []labPart{
	{"D", "", "raft.go", "InitialElection3A", "PersistAll1C"},
	{"E", "kvraft", "kvraft/server.go", "Basic4A", "BusyClient"},
	{"F", "shardkv1", "shardkv1/shardgrp/server.go", "StaticOneShardGroup5A", ""},
}

// points returns a points.txt in which the part's cheap test is worth 7 points.
func (p labPart) points(ownTests bool) string {
	switch {
	case ownTests:
		return "runs 1\nTest" + p.ownTest + " 7\n"
	case p.folder == "":
		return "runs 1\nTest" + p.test + " 7\n"
	}
	example, _ := grade.Example(p.folder) // as the course plan says
	return "runs 1\n" + regexp.MustCompile(`service .*\nyear .*\n`).FindString(example) + "Test" + p.test + " 7\n"
}

// withRaft returns the letters of the parts that this part needs.
func (p labPart) withRaft() string { return "D" + strings.TrimPrefix(p.letter, "D") }

// pageFiles returns the page's files with correct answers for the parts with the given letters.
func pageFiles(t *testing.T, letters string) sample.Files {
	parts := slices.DeleteFunc(slices.Clone(labParts), func(p labPart) bool {
		return !strings.Contains(letters, p.letter)
	})
	var services []string
	for _, p := range parts[1:] {
		services = append(services, p.folder)
	}
	files := sample.Page(t, "../../..", services...)
	for _, p := range parts {
		files[p.markedFile] += "\nconst markerOfPart" + p.letter + " = 1\n"
	}
	return files
}

// partsIn returns the letters of the parts that the files have, each as often as it occurs.
func partsIn(files map[string]string) (letters string) {
	all := strings.Join(slices.Collect(maps.Values(files)), "")
	for _, p := range labParts {
		letters += strings.Repeat(p.letter, strings.Count(all, "const markerOfPart"+p.letter))
	}
	return letters
}

// filesBelow returns all files below a folder, with a prefix before their paths.
func filesBelow(t *testing.T, dir, prefix string) sample.Files {
	files := sample.Files{}
	must.Succeed(t, filepath.WalkDir(dir, func(name string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(name)
		files[path.Join(prefix, filepath.ToSlash(name[len(dir)+1:]))] = string(text)
		return err
	}))
	return files
}

// A handout is a file or a folder that the product has made.
type handout struct {
	name, path string
	letters    string // of its parts
}

// handouts makes every form of a student's work. Their folder's name has characters that a pattern would misread.
func handouts(t *testing.T) (all []handout) {
	t.Setenv("GOPROXY", "off")
	home := filepath.Join(t.TempDir(), "Labs [2027]")
	addFile := func(name, letters, content string) string {
		must.Succeed(t, toolchain.WriteFiles(home, map[string]string{name: content}))
		all = append(all, handout{name, filepath.Join(home, name), letters})
		return filepath.Join(home, name)
	}
	addFolder := func(name, letters string) {
		dir := filepath.Join(home, name)
		all = append(all, handout{name, dir, letters})
		addFile(name+"-files.zip", letters, string(filesBelow(t, dir, "").Zip(t)))
		addFile(name+"-folder.zip", letters, string(filesBelow(t, dir, name).Zip(t)))
	}
	labNew := func(name string, flags ...string) {
		status, out, errs := lab(t, slices.Concat([]string{"new"}, flags, []string{filepath.Join(home, name)})...)
		if status != command.ExitOK || strings.Contains(out, "Note:") {
			t.Fatalf("lab new %q: status %d\n%s%s", flags, status, out, errs)
		}
	}
	addFile("week-7.txtar", "D", submission.Save(pageFiles(t, "D")))
	addFile("week-10.txtar", "DE", submission.Save(pageFiles(t, "DE")))
	everything := pageFiles(t, "DEF")
	export := addFile("week-13.txtar", "DEF", submission.Save(everything))

	must.Succeed(t, toolchain.WriteFiles(filepath.Join(home, "unpacked"), everything))
	addFolder("unpacked", "DEF")

	labNew("myraft")
	must.Succeed(t, os.Remove(filepath.Join(home, "myraft", "util.go")))
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(home, "myraft"), everything))
	addFolder("myraft", "DEF")

	labNew("from-all", "-from", export)
	addFolder("from-all", "DEF")
	for _, p := range labParts[1:] {
		labNew("from-"+p.folder, "-from", export+"/"+p.folder)
		addFolder("from-"+p.folder, p.withRaft())
	}
	return all
}

// handIn returns a folder of submissions with each handout that has a part. The students are named after them.
func handIn(t *testing.T, all []handout, p labPart, points string) (dir string, students map[string]handout) {
	dir, students = t.TempDir(), map[string]handout{}
	files := sample.Files{pointsFile: points}
	for _, h := range all {
		if !strings.Contains(h.letters, p.letter) {
			continue
		}
		student := strings.ReplaceAll(h.name, ".", "-")
		students[student] = h
		if content, err := os.ReadFile(h.path); err == nil {
			files[student+"/"+h.name] = string(content)
		} else {
			maps.Copy(files, filesBelow(t, h.path, student+"/"+h.name))
		}
	}
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	return dir, students
}

// plannedPaths returns the path that the grader's plan prints for each student, from the top of the submission.
func plannedPaths(t *testing.T, dir string, students map[string]handout, flags ...string) map[string]string {
	_, out, errs := lab(t, slices.Concat([]string{"grade", "-plan"}, flags, []string{dir})...)
	paths := map[string]string{}
	for student, h := range students {
		line := regexp.MustCompile(`(?m)^  ` + student + `: (.*)$`).FindStringSubmatch(out)
		if line == nil || !strings.HasPrefix(line[1], h.name) {
			t.Errorf("the plan for %s is %q\n%s", student, line, errs)
			continue
		}
		paths[student] = filepath.Join(dir, student, line[1])
	}
	// The student's Raft is used, and does not give way to the course's.
	wrong := regexp.MustCompile(`(?i)not used.*(election\.go|/raft\b)|taken from the course.*/raft\.go`)
	if line := wrong.FindString(out); line != "" {
		t.Errorf("the plan says: %s", line)
	}
	return paths
}

// wantPageFiles checks that the page gets exactly the given parts, in its own layout.
func wantPageFiles(t *testing.T, what string, files map[string]string, letters string) {
	t.Helper()
	names, want := slices.Sorted(maps.Keys(files)), slices.Sorted(maps.Keys(pageFiles(t, letters)))
	if partsIn(files) != letters || !slices.Equal(names, want) {
		t.Errorf("%s: the page gets the parts %q, want %q: %v", what, partsIn(files), letters, names)
	}
}

func servedFiles(at string) map[string]string {
	files := map[string]string{}
	for _, f := range (&labFolder{dir: at}).read().Files {
		files[f.Name] = f.Text
	}
	return files
}

func uploadedFiles(t *testing.T, content []byte) map[string]string {
	files := map[string]string{}
	b, err := submission.ReadUpload([]txtar.File{{Name: "upload.zip", Data: content}})
	if err != nil {
		t.Error(err)
		return nil
	}
	for _, f := range b.Files {
		files[f.Name] = string(f.Data)
	}
	return files
}

func TestEveryCommandChoosesTheSameParts(t *testing.T) {
	tier.Lab(t)
	all, clean := handouts(t), sample.Clean(t, "../../..").Write(t)
	for _, h := range all {
		wantPageFiles(t, "lab serve "+h.name, servedFiles(h.path), h.letters)
		if content, err := os.ReadFile(h.path); err == nil {
			wantPageFiles(t, "the import of "+h.name, uploadedFiles(t, content), h.letters)
		}
	}
	for _, p := range labParts {
		dir, students := handIn(t, all, p, p.points(false))
		submissions, err := grade.Find(dir, filepath.Join(dir, pointsFile))
		must.Succeed(t, err)
		points, err := grade.ParsePoints(nil, []byte(p.points(false)))
		must.Succeed(t, err)
		graded := t.TempDir()
		must.Succeed(t, grade.WriteSimilar(graded, submissions.Submissions, points))

		paths := plannedPaths(t, dir, students)
		for student, at := range paths {
			if got := partsIn(filesBelow(t, filepath.Join(graded, "hand-ins", student), "")); got != p.withRaft() {
				t.Errorf("part %s of %s: the grader takes the parts %q", p.letter, student, got)
			}
			if files, err := sample.Imported(at); partsIn(files) != p.withRaft() {
				t.Errorf("part %s of %s: lab run takes the parts %q; %v", p.letter, student, partsIn(files), err)
			}
			if p.folder != "" {
				wantPageFiles(t, "lab serve for part "+p.letter+" of "+student, servedFiles(at), p.withRaft())
			}
		}
		if p.ownTest != "" {
			must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{pointsFile: p.points(true)}))
			if own := plannedPaths(t, dir, students, "-course", p.courseFolder(clean)); !maps.Equal(own, paths) {
				t.Errorf("part %s: with -course the plan has\n%v\nand without\n%v", p.letter, own, paths)
			}
		}
	}
	// TestEveryHandoutGetsFullPoints runs all pairs.
	few := slices.DeleteFunc(all, func(h handout) bool { return h.name != "week-13.txtar" })
	wantFullPoints(t, few, labParts[2])
	wantRunPasses(t, filepath.Join(filepath.Dir(few[0].path), "from-all-folder.zip", "from-all", "kvraft"), labParts[1])
}

// courseFolder returns the folder of the part in the sample course.
func (p labPart) courseFolder(course string) string {
	if p.folder == "" {
		return filepath.Join(course, "src", "raft")
	}
	return filepath.Join(course, "src", p.folder)
}

// wantFullPoints grades a part of the handouts, and returns the scorecards.
func wantFullPoints(t *testing.T, all []handout, p labPart, flags ...string) []grade.Scorecard {
	dir, students := handIn(t, all, p, p.points(slices.Contains(flags, "-course")))
	_, out, errs := lab(t, slices.Concat([]string{"grade"}, flags, []string{dir})...)
	var cards []grade.Scorecard
	for student := range students {
		if !strings.Contains(out, " 7 of 7  "+student+"\n") {
			t.Fatalf("part %s of %s, %q:\n%s%s", p.letter, student, flags, out, errs)
		}
		var card grade.Scorecard
		saved, err := os.ReadFile(filepath.Join(dir, grade.OutFolder, student, "marks.json"))
		must.Succeed(t, err)
		must.Succeed(t, json.Unmarshal(saved, &card))
		cards = append(cards, card)
	}
	return cards
}

func wantRunPasses(t *testing.T, at string, p labPart) {
	status, out, errs := lab(t, "run", "-seed", "1", "-run", "^Test"+p.test+"$", at)
	if status != command.ExitOK || !strings.Contains(out, "1 run passed") {
		t.Errorf("lab run for part %s of %s: status %d\n%s%s", p.letter, at, status, out, errs)
	}
}

func TestEveryHandoutGetsFullPoints(t *testing.T) {
	tier.Nightly(t)
	all, clean := handouts(t), sample.Clean(t, "../../..").Write(t)
	for _, p := range labParts {
		for _, card := range wantFullPoints(t, all, p) {
			wantPageFiles(t, "the feedback link of "+card.Name, uploadedFiles(t, []byte(card.Link)), p.withRaft())
		}
		dir, students := handIn(t, all, p, p.points(false))
		for student, at := range plannedPaths(t, dir, students) {
			wantRunPasses(t, at, p)
			// Gradescope unpacks a zip itself.
			if filepath.Ext(students[student].name) != ".zip" {
				wantFullPointsOnGradescope(t, p, filepath.Join(dir, student))
			}
		}
		if p.ownTest != "" {
			wantFullPoints(t, all, p, "-course", p.courseFolder(clean))
			wantFullPointsOnGradescope(t, p, filepath.Join(dir, "week-13-txtar"), "-course", p.courseFolder(clean))
		}
	}
	for _, p := range labParts[1:] {
		points := filepath.Join(t.TempDir(), pointsFile)
		must.Succeed(t, os.WriteFile(points, []byte(p.points(false)+"raft ours\n"), 0o644))
		wantFullPoints(t, all, p, "-points", points)
	}
}

// wantFullPointsOnGradescope runs the autograder's own script on a submission, below another folder than /autograder.
func wantFullPointsOnGradescope(t *testing.T, p labPart, submitted string, flags ...string) {
	needLinuxProgram(t)
	top := sample.Files{pointsFile: p.points(len(flags) > 0), "results/.keep": ""}.Write(t)
	must.Succeed(t, os.CopyFS(filepath.Join(top, "submission"), os.DirFS(submitted)))
	source := filepath.Join(top, "source")
	status, out, errs := lab(t, slices.Concat([]string{"grade", "-gradescope", source}, flags, []string{top})...)
	script, err := os.ReadFile(filepath.Join(source, "run_autograder"))
	if status != command.ExitOK || err != nil {
		t.Fatal(err, out, errs)
	}
	moved := strings.NewReplacer("/autograder/", top+"/", "HOME=/root", "").Replace(string(script))
	said, err := exec.CommandContext(t.Context(), "bash", "-c", moved).CombinedOutput()
	var result struct{ Score float64 }
	saved, _ := os.ReadFile(filepath.Join(top, "results", "results.json"))
	if json.Unmarshal(saved, &result) != nil || result.Score != 7 || strings.Contains(string(saved), "election.go") {
		t.Errorf("part %s of %s on Gradescope, %q: %v\n%s%s", p.letter, submitted, flags, err, said, saved)
	}
}

// The student pastes each command that the output offers for an untested part.
func TestRunNamesThePartsThatItHasNotTested(t *testing.T) {
	tier.Lab(t)
	t.Setenv("GOPROXY", "off")
	files := pageFiles(t, "DEF")
	files.Replace(t, "func (kv *KVServer) PutAppend(", "func unfinished() {\nfunc (kv *KVServer) PutAppend(")
	files["shardkv1/client.go"] += "\nvar broken int = \"in part F\"\n"
	t.Chdir(sample.Files{"myraft.txtar": submission.Save(files)}.Write(t))
	status, out, errs := lab(t, "run", "-seed", "1", "-run", "InitialElection", "myraft.txtar")
	offered := regexp.MustCompile(`(?m)^ +tabraft lab run (\S+)$`).FindAllStringSubmatch(out, -1)
	if status != command.ExitOK || !strings.Contains(out, "Not tested") || len(offered) != 2 {
		t.Fatalf("status %d\n%s%s", status, out, errs)
	}
	for i, want := range []string{"server.go:", "in part F"} {
		if status, out, errs := lab(t, "run", offered[i][1]); status != command.ExitFailed || !strings.Contains(errs, want) {
			t.Errorf("%s: status %d\n%s%s", offered[i][0], status, out, errs)
		}
	}
}

// The page's link to a failed run has the test and its seed, and all of the student's files.
func TestRunOfALinkTakesThePartWithItsTest(t *testing.T) {
	tier.Lab(t)
	t.Setenv("GOPROXY", "off")
	work, err := submission.Link(pageFiles(t, "DEF"))
	must.Succeed(t, err)
	status, out, errs := lab(t, "run", fmt.Sprintf("%s#test=Basic4A&seed=3&work=%s", localLab, work))
	if status != command.ExitOK || !strings.Contains(out, "1 run passed (seed 3)") {
		t.Errorf("status %d\n%s%s", status, out, errs)
	}
}

// go test runs the tests of each of these checkouts.
func TestCheckoutKeepsItsOwnTestsInAnyLayout(t *testing.T) {
	tier.Lab(t)
	t.Setenv("GOPROXY", "off")
	modulePerPackage := func(inRaft string) sample.Files {
		files := sample.Checkout(t, "../../..", "").Replace(t, `"example.edu/ds/`, `"`)
		delete(files, "src/go.mod")
		for _, name := range []string{"labrpc", "labgob", "raft"} {
			files["src/"+name+"/go.mod"] = "module " + name + "\n\ngo 1.24\n"
		}
		files["src/raft/go.mod"] += inRaft
		return files
	}
	workspace := modulePerPackage("")
	workspace["src/go.work"] = "go 1.24\n\nuse (\n\t./labgob\n\t./labrpc\n\t./raft\n)\n"
	replaced := modulePerPackage("require (\n\tlabrpc v0.0.0\n\tlabgob v0.0.0\n)\n\n" +
		"replace labrpc => ../labrpc\n\nreplace labgob => ../labgob\n")
	folders := map[string]string{
		"go.work": filepath.Join(workspace.Write(t), "src", "raft"),
		"replace": filepath.Join(replaced.Write(t), "src", "raft"),
	}
	if link := filepath.Join(t.TempDir(), "lab3"); os.Symlink(folders["go.work"], link) == nil { // Windows may refuse
		folders["a link to the Raft"] = link
	}
	plain, elsewhere := sample.Checkout(t, "../../..", "").Write(t), filepath.Join(t.TempDir(), "raft")
	must.Succeed(t, os.Rename(filepath.Join(plain, "src", "raft"), elsewhere))
	if os.Symlink(elsewhere, filepath.Join(plain, "src", "raft")) == nil {
		folders["a link in the checkout"] = filepath.Join(plain, "src", "raft")
	}
	for name, folder := range folders {
		status, out, errs := lab(t, "run", "-seed", "1", "-run", "PersistAll", folder)
		if status != command.ExitOK || !strings.Contains(out, "the checkout's own tests") {
			t.Errorf("%s: status %d\n%s%s", name, status, out, errs)
		}
	}
}
