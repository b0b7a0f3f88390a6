//go:build !live

package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/grade"
	"tabraft/raft/lab/tells"
	"tabraft/www"
)

const labGradeAbout = `Grade a folder of hand-ins, as a learning platform gives it: a folder or an archive for each
person. Everybody gets the same tests with the same seeds. marks.csv and marks/index.html in the
folder have the result. The same command goes on after Ctrl-C. The manual has a page about it:
docs/grade/ of tabraft serve.`

// pointsFile is the name of the file with the points, beside the hand-ins.
const pointsFile = "points.txt"

// gradeFlags are the flags of `tabraft lab grade`.
type gradeFlags struct {
	points, example, table, column, similar, gradescope, linux, results, lab string
	count, parallel                                                          int
	time                                                                     time.Duration
	tells                                                                    tells.Plan
	exam, download                                                           bool
}

// labGrade is `tabraft lab grade`.
func labGrade(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	f := gradeFlags{parallel: runtime.GOMAXPROCS(0)}
	flags := newFlags("lab grade", labGradeAbout)
	flags.StringVar(&f.points, "points", "",
		"`file` that says what a test is worth (default points.txt in the folder, or that of 6.5840)")
	flags.StringVar(&f.example, "example", "",
		"write points.txt into the folder, and end: "+
			"for a `course`, 6.5840 or COS-418, or for a service, such as kvraft1")
	flags.IntVar(&f.count, "count", 0, "how many times to run each test, instead of what points.txt says")
	flags.StringVar(&f.table, "table", "", "`file` with the table of Moodle or Canvas; a copy of it gets the marks")
	flags.StringVar(&f.column, "column", "", "`name` of its column for the marks, or the beginning of it")
	flags.StringVar(&f.similar, "similar", "",
		"also write the hand-ins into this `folder`, in the form that MOSS and JPlag compare")
	flags.BoolVar(&f.exam, "exam", false,
		"write an exam for each person, with questions about the person's own Raft, to print, and end")
	flags.StringVar(&f.gradescope, "gradescope", "", "write what Gradescope needs into this `folder`, to zip and upload, and end")
	flags.StringVar(&f.linux, "linux", "", "`file` with tabraft for linux/amd64, for -gradescope on another system")
	flags.StringVar(&f.results, "results", "",
		"the folder is one hand-in: write its marks into this `file`, in the form of "+
			"Gradescope, or of Classroom 50 where that runs this")
	flags.DurationVar(&f.time, "time", grade.GradescopeTime, "how much `time` a hand-in has, for -gradescope and -results")
	tellsFlag(flags, &f.tells)
	flags.StringVar(&f.lab, "lab", "http://localhost:8080/lab/", "`address` of the lab's page, for the links that repeat a run")
	flags.IntVar(&f.parallel, "parallel", f.parallel, "how many programs to run at the same time")
	dir := ""
	if status, ok := parseFlags(flags, args, &dir, stdout, stderr); !ok {
		return status
	}
	return ended("lab grade", f.run(ctx, dir, stdout, stderr), stderr)
}

func (f *gradeFlags) run(ctx context.Context, dir string, stdout, stderr io.Writer) error {
	if f.example != "" {
		return f.writeExample(dir, stdout)
	}
	points, text, err := f.readPoints(dir, stderr)
	if err != nil {
		return err
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if f.gradescope != "" {
		return f.writeGradescope(cmp.Or(f.linux, program), points, text, stdout)
	}
	progress := newProgress(stderr)
	o := grade.Options{
		Points: points, Folder: filepath.Join(dir, grade.OutFolder), Host: []string{program}, Parallel: max(1, f.parallel), Lab: f.lab, Version: version(),
		Tells: f.tells, Download: f.download,
		Said: func(_ string, done, of int) { progress.show(done, of) },
	}
	if f.results != "" {
		ctx, stop := context.WithTimeout(ctx, f.time*9/10)
		defer stop()
		return grade.One(ctx, dir, f.results, o)
	}
	hands, err := grade.Find(dir)
	if err != nil {
		return err
	}
	if f.exam {
		return f.writeExams(ctx, hands, o, stdout)
	}
	if f.table != "" {
		// Marking takes hours, so a wrong table is refused before it. If it is stopped, no older marks stay to
		// be uploaded by mistake.
		if _, err := f.fill(nil); err != nil {
			return err
		}
		if err := os.Remove(f.filled(dir)); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	fmt.Fprintf(stderr, "%d submissions, %d tests. The first one takes longer, because Go compiles its own packages.\n",
		len(hands), len(points.Of))
	all, stopped := grade.Grade(ctx, hands, o)
	progress.clear()
	if stopped != nil && !errors.Is(stopped, context.Canceled) {
		return stopped
	}
	page := func(data any) ([]byte, error) { return www.Site().Standalone("lab/report/", data) }
	var finished []*grade.Submission
	for i, m := range all {
		if m != nil {
			finished = append(finished, hands[i])
		}
	}
	all = slices.DeleteFunc(all, func(m *grade.Marks) bool { return m == nil })
	if err := grade.Write(dir, finished, all, o, page); err != nil {
		return err
	}
	if stopped != nil {
		return fmt.Errorf("stopped after %d of %d hand-ins; the same command goes on from there", len(all), len(hands))
	}
	if f.similar != "" {
		if err := grade.WriteSimilar(f.similar, hands, points.Service); err != nil {
			return err
		}
		fmt.Fprintf(stdout, "%s has the hand-ins, and in base what everybody was given. People judge.\n", f.similar)
	}
	tell(stdout, dir, all)
	if f.tells != nil {
		fmt.Fprintf(stdout, "%s has a page for each student. There stands: %s\n",
			filepath.Join(dir, grade.OutFolder, grade.StudentsFolder), cmp.Or(f.tells.Words(time.Now()), "everything."))
	}
	if f.table != "" {
		return f.fillTable(dir, all, stdout)
	}
	return nil
}

func (f *gradeFlags) writeGradescope(program string, points *grade.Points, text []byte, stdout io.Writer) error {
	runs := f.count
	if runs == 0 {
		runs = grade.GradescopeRuns(points, f.time)
	}
	if needs := grade.GradescopeNeeds(points, runs); needs > f.time {
		return fmt.Errorf("%d runs of each test take about %v there, and what has not run by then gets no points: give "+
			"hand-ins more time in Gradescope's settings, at most 40 minutes, and say so here: -time 40m", runs, needs)
	}
	if err := grade.WriteGradescope(f.gradescope, program, text, runs, f.time, f.tells); err != nil {
		return err
	}
	if runs != points.Runs {
		fmt.Fprintf(stdout, "Each test runs %d times there, not %d, since a hand-in has %v and half a processor. "+
			"-count sets another number.\n", runs, points.Runs, f.time)
	}
	fmt.Fprintf(stdout, "Zip the files in %s, not the folder itself, and upload the zip as the autograder.\n",
		f.gradescope)
	return nil
}

// writeExams writes a page with an exam for each person.
func (f *gradeFlags) writeExams(ctx context.Context, hands []*grade.Submission, o grade.Options, stdout io.Writer) error {
	sheets, others, err := grade.Exams(ctx, hands, o)
	if err != nil {
		return err
	}
	page, err := www.Site().Standalone("lab/exam/", map[string]any{"sheets": sheets})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(o.Folder, 0o755); err != nil {
		return err
	}
	name := filepath.Join(o.Folder, grade.ExamFile)
	if err := os.WriteFile(name, page, 0o644); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "%s has %d exams, a sheet for each person, and the answers at the end. "+
		"Open it in a browser and print it.\n", name, len(sheets))
	if len(others) > 0 {
		fmt.Fprintf(stdout, "These get questions about another Raft, since theirs does not pass enough short runs: %s.\n",
			strings.Join(others, "; "))
	}
	return nil
}

// tell prints the marks.
func tell(w io.Writer, dir string, all []*grade.Marks) {
	for _, m := range all {
		fmt.Fprintf(w, "%8s of %v  %s%s\n", fmt.Sprint(m.Points), m.Of, m.Name, strings.TrimRight("  "+grade.FirstLine(m.Why), " "))
	}
	for _, mistake := range grade.Mistakes(all) {
		fmt.Fprintf(w, "%d of %d: %q\n", mistake.People, len(all), mistake.Rule)
	}
	fmt.Fprintf(w, "%s is the table; open %s in a browser.\n", filepath.Join(dir, grade.MarksFile), filepath.Join(dir, grade.OutFolder, "index.html"))
}

func (f *gradeFlags) writeExample(dir string, stdout io.Writer) error {
	text, err := grade.Example(f.example)
	if err != nil {
		return err
	}
	name := filepath.Join(dir, pointsFile)
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err // it does not replace somebody's file
	}
	_, err = io.WriteString(file, text)
	if err = errors.Join(err, file.Close()); err == nil {
		fmt.Fprintf(stdout, "%s says what each test is worth. Change it, then: tabraft lab grade %s\n", name, dir)
	}
	return err
}

// readPoints reads points.txt. Without one, it is that of 6.5840.
func (f *gradeFlags) readPoints(dir string, stderr io.Writer) (*grade.Points, []byte, error) {
	name := f.points
	if name == "" {
		name = filepath.Join(dir, pointsFile)
	}
	text, err := os.ReadFile(name)
	if f.points == "" && f.results != "" {
		err = os.ErrNotExist // in a hand-in it would be the student's
	}
	if f.points == "" && errors.Is(err, os.ErrNotExist) {
		fmt.Fprintf(stderr, "there is no %s: the 4 parts of 6.5840 count 25 points each; -example writes the file\n", name)
		example, _ := grade.Example("6.5840")
		text, err = []byte(example), nil
	}
	if err != nil {
		return nil, nil, err
	}
	points, err := grade.ParsePoints(text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	if f.count != 0 {
		points.Runs, points.Adaptive = f.count, false
	}
	if points.Runs < 1 || points.Runs > grade.MaxRuns {
		return nil, nil, fmt.Errorf("-count is from 1 to %d", grade.MaxRuns)
	}
	return points, text, nil
}

// fill returns the platform's table with the marks.
func (f *gradeFlags) fill(all []*grade.Marks) (*grade.Filled, error) {
	table, err := os.ReadFile(f.table)
	if err != nil {
		return nil, err
	}
	filled, err := grade.FillTable(table, f.column, all)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.table, err)
	}
	return filled, nil
}

// filled returns the name of the table with the marks.
func (f *gradeFlags) filled(dir string) string {
	return filepath.Join(dir, grade.OutFolder, filepath.Base(f.table))
}

// fillTable writes a copy of the platform's table with the marks.
func (f *gradeFlags) fillTable(dir string, all []*grade.Marks, stdout io.Writer) error {
	filled, err := f.fill(all)
	if err != nil {
		return err
	}
	name := f.filled(dir)
	if err := os.WriteFile(name, filled.Table, 0o644); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "%s is your table with the marks, to upload.\n", name)
	var untested []string
	for _, m := range all {
		if m.Why != "" {
			untested = append(untested, m.Name)
		}
	}
	for _, list := range []struct {
		says   string
		people []string
	}{
		{"These have 0 points, because their Raft cannot be read or built", untested},
		{"Without a hand-in, and left as they were", filled.Missing},
		{"Look at these yourself. They got no marks, since it is not certain which hand-in is theirs", filled.Doubts},
		{"Not in the table", filled.Unknown},
	} {
		if len(list.people) > 0 {
			fmt.Fprintf(stdout, "%s: %s.\n", list.says, strings.Join(list.people, "; "))
		}
	}
	return nil
}
