//go:build !live

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/lab/tool/grade"
	"tabraft/www"
)

const labGradeAbout = `Grade a folder of submissions, as a learning platform gives it: a folder or an archive for each
person. It first prints its plan; -plan stops there. Everybody gets the same tests with the same
seeds. marks.csv and marks/index.html in the folder have the result. The same command goes on
after Ctrl-C. The manual has a page about it: docs/teach/grading/ of tabraft serve.`

// pointsFile is the name of the file with the points, beside the submissions.
const pointsFile = "points.txt"

// gradeFlags are the flags of `tabraft lab grade`.
type gradeFlags struct {
	points, example, table, similar, gradescope, linux, results, lab string
	course                                                           string
	count, parallel                                                  int
	time                                                             time.Duration
	tells                                                            disclosure.Plan
	exam, download, plan                                             bool
	fill                                                             grade.TableOptions
	tests                                                            *grade.Course // of -course
}

// labGrade is `tabraft lab grade`.
func labGrade(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	f := gradeFlags{parallel: runtime.GOMAXPROCS(0)}
	flags := newFlags("lab grade", labGradeAbout)
	flags.StringVar(&f.points, "points", "",
		"`file` that says what a test is worth (default points.txt in the folder, or that of 6.5840)")
	flags.StringVar(&f.course, "course", "",
		"`folder` with the tests in your clean copy of the course, such as src/raft, in place of the lab's own tests")
	flags.StringVar(&f.example, "example", "",
		"write points.txt into the folder, and end: "+
			"for a `course`, 6.5840 or COS-418, for a service, such as kvraft1, or the word course for the tests of -course")
	flags.BoolVar(&f.plan, "plan", false, "print what would be graded and written, and end")
	flags.IntVar(&f.count, "count", 0, "how many times to run each test, instead of what points.txt says")
	flags.StringVar(&f.table, "table", "",
		"`file` with the platform's table or your own list, as CSV or .xlsx; a copy of it gets the grades")
	flags.StringVar(&f.fill.Column, "column", "", "`name` of its column for the grades, or the beginning of it")
	flags.StringVar(&f.fill.Sheet, "sheet", "", "`name` of its sheet, if it has several with such a column")
	flags.Float64Var(&f.fill.Max, "max", 0, "the `grade` in that column for full points, instead of what the table says")
	flags.BoolVar(&f.fill.Overwrite, "overwrite", false, "replace the grades that are in that column already")
	flags.BoolVar(&f.download, "download", false, "let Go download the modules that submissions require")
	flags.StringVar(&f.similar, "similar", "",
		"also write the submissions into this `folder`, in the form that MOSS and JPlag compare")
	flags.BoolVar(&f.exam, "exam", false,
		"write an exam for each person, with questions about the person's own Raft, to print, and end")
	flags.StringVar(&f.gradescope, "gradescope", "", "write what Gradescope needs into this `folder`, to zip and upload, and end")
	flags.StringVar(&f.linux, "linux", "", "`file` with tabraft for linux/amd64, for -gradescope on another system")
	flags.StringVar(&f.results, "results", "",
		"the folder is one submission: write its grade into this `file`, in the form of "+
			"Gradescope, or of Classroom 50 where that runs this")
	flags.DurationVar(&f.time, "time", grade.GradescopeTime,
		"how much `time` a submission has, for -gradescope and -results")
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
	switch {
	case f.plan && f.example+f.gradescope+f.results != "":
		return errors.New("-plan does not go together with -example, -gradescope or -results")
	case f.table == "" && f.fill != grade.TableOptions{}:
		return errors.New("-column, -sheet, -max and -overwrite are about a table: name it with -table")
	case !(f.fill.Max >= 0 && f.fill.Max <= 1e6):
		return errors.New("-max is a number above 0")
	}
	if f.course != "" {
		var err error
		if f.tests, err = grade.OpenCourse(ctx, f.course); err != nil {
			return err
		}
	}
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
	o := grade.Options{
		Points: points, Folder: filepath.Join(dir, grade.OutFolder), Host: []string{program}, Parallel: max(1, f.parallel),
		Lab: f.lab, Version: version(), Tells: f.tells, Download: f.download,
	}
	if f.results != "" {
		ctx, stop := context.WithTimeout(ctx, f.time*9/10)
		defer stop()
		return grade.One(ctx, dir, f.results, o)
	}
	c := &gradedClass{gradeFlags: f, dir: dir, options: o, out: printable{stdout}}
	if err := c.makePlan(ctx); err != nil || f.plan {
		return err
	}
	progress := newProgress(stderr)
	c.options.Said = func(_ string, done, of int) { progress.show(done, of) }
	if f.exam {
		defer progress.clear()
		return f.writeExams(ctx, c.hands, c.options, c.out)
	}
	done := 0
	c.options.Graded = func(m *grade.Marks) {
		if done++; !progress.tty {
			fmt.Fprintf(printable{stderr}, "graded %d of %d: %s\n", done, len(c.hands), m.Name)
		}
	}
	if err := c.removeUploads(); err != nil {
		return err
	}
	all, stopped := grade.Grade(ctx, c.hands, c.options)
	progress.clear()
	if stopped != nil && !errors.Is(stopped, context.Canceled) {
		return stopped
	}
	if err := grade.Write(dir, c.hands, all, c.options, reportPage); err != nil {
		return err
	}
	if stopped != nil {
		return fmt.Errorf("stopped after %d of %d submissions; the same command goes on from there", done, len(c.hands))
	}
	return c.finish(all)
}

func reportPage(data any) ([]byte, error) { return www.Site().Standalone("lab/report/", data) }

func (f *gradeFlags) writeGradescope(program string, points *grade.Points, text []byte, stdout io.Writer) error {
	runs := f.count
	if runs == 0 {
		runs = grade.GradescopeRuns(points, f.time)
	}
	if needs := grade.GradescopeNeeds(points, runs); needs > f.time {
		return fmt.Errorf("%d runs of each test take about %v there, and what has not run by then gets no points: give "+
			"submissions more time in Gradescope's settings, at most 40 minutes, and say so here: -time 40m", runs, needs)
	}
	autograder := grade.Autograder{
		Program: program, Points: text, Course: points.Course, Runs: runs, Limit: f.time,
		Disclosure: f.tells, Download: f.download,
	}
	if err := autograder.Write(f.gradescope); err != nil {
		return err
	}
	if runs != points.Runs {
		fmt.Fprintf(stdout, "Each test runs %d times there, not %d, since a submission has %v and half a processor. "+
			"-count sets another number.\n", runs, points.Runs, f.time)
	}
	if now := time.Now(); f.tells.At(now) != f.tells.At(now.AddDate(100, 0, 0)) {
		fmt.Fprintln(stdout, "Gradescope keeps the results that it got at submission. "+
			"On each day of -tells, press Regrade All Submissions there, or nothing more opens.")
	}
	fmt.Fprintf(stdout, "Zip the files in %s, not the folder itself, and upload the zip as the autograder.\n",
		f.gradescope)
	return nil
}

// writeExams writes a page with an exam for each person.
func (f *gradeFlags) writeExams(ctx context.Context, hands []*grade.Submission, o grade.Options,
	stdout io.Writer) error {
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

func (f *gradeFlags) writeExample(dir string, stdout io.Writer) error {
	text, err := grade.Example(f.example)
	if f.tests != nil && f.example == "course" {
		text, err = f.tests.Example(), nil
	}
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
	name := cmp.Or(f.points, filepath.Join(dir, pointsFile))
	text, err := os.ReadFile(name)
	if f.points == "" && f.results != "" {
		err = os.ErrNotExist // in a submission it would be the student's
	}
	if f.points == "" && errors.Is(err, os.ErrNotExist) && f.tests != nil {
		fmt.Fprintf(stderr, "there is no %s: each test counts 1 point; -example course writes the file\n", name)
		text, err = []byte(f.tests.Example()), nil
	}
	if f.points == "" && errors.Is(err, os.ErrNotExist) {
		fmt.Fprintf(stderr, "there is no %s: the 4 parts of 6.5840 count 25 points each; -example writes the file\n", name)
		example, _ := grade.Example("6.5840")
		text, err = []byte(example), nil
	}
	if err != nil {
		return nil, nil, err
	}
	points, err := grade.ParsePointsOf(f.tests, text)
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
