package lab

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
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/tool/grade"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/www"
	"tabraft/www/internal/command"
)

const labGradeAbout = `Grade a folder of submissions downloaded from a learning platform, with a folder or an archive
per student. The command first prints its plan; -plan stops there. Every submission gets the same
tests and seeds. The results are marks.csv and marks/index.html in the folder. After Ctrl-C, the
same command resumes. See docs/teach/grading/ in tabraft serve.`

// pointsFile is the name of the file with the points, beside the submissions.
const pointsFile = "points.txt"

// localLab is the default of -lab.
const localLab = "http://localhost:8080/lab/"

// gradeFlags are the flags of `tabraft lab grade`.
type gradeFlags struct {
	points, example, table, similar, gradescope, linux, results, lab string
	course                                                           string
	count, parallel                                                  int
	time                                                             time.Duration
	disclose                                                         disclosure.Plan
	exam, download, plan                                             bool
	fill                                                             grade.TableOptions
	tests                                                            *grade.Course // the tests that -course names
}

// labGrade is `tabraft lab grade`.
func labGrade(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	ctx = toolchain.WithPortedGo(ctx)
	f := gradeFlags{parallel: runtime.GOMAXPROCS(0)}
	flags := command.NewFlags("lab grade", labGradeAbout)
	flags.StringVar(&f.points, "points", "",
		"`file` with the points of each test (default points.txt in the folder, or those of 6.5840)")
	flags.StringVar(&f.course, "course", "",
		"grade with the tests in this `folder` of your clean copy of the course, such as src/raft")
	flags.StringVar(&f.example, "example", "",
		"write an example points.txt and exit; `name` is 6.5840, COS-418, kvraft for the page's part E, shardkv1 for "+
			"part F, another service's folder, or course for the tests of -course")
	flags.BoolVar(&f.plan, "plan", false, "print what would be graded and written, and exit")
	flags.IntVar(&f.count, "count", 0, "run each test this many times, overriding points.txt")
	flags.StringVar(&f.table, "table", "",
		"gradebook `file` from your platform, or your own list, as CSV or .xlsx; the grades go into a copy")
	flags.StringVar(&f.fill.Column, "column", "", "`name` or prefix of the grade column in -table")
	flags.StringVar(&f.fill.Sheet, "sheet", "", "`name` of the sheet in -table, if several have a grade column")
	flags.Float64Var(&f.fill.Max, "max", 0,
		"the `grade` for full points in -table; pass it unless a platform's export states it")
	flags.BoolVar(&f.fill.Overwrite, "overwrite", false, "replace existing grades in the copy of -table")
	flags.BoolVar(&f.download, "download", false, "let Go download the modules that submissions require")
	flags.StringVar(&f.similar, "similar", "",
		"also write the submissions into this `folder`, laid out for MOSS and JPlag")
	flags.BoolVar(&f.exam, "exam", false,
		"write a printable exam per student, with questions about the student's own Raft, and exit")
	flags.StringVar(&f.gradescope, "gradescope", "", "write a Gradescope autograder into this `folder` and exit")
	flags.StringVar(&f.linux, "linux", "", "`file` with tabraft for linux/amd64, for -gradescope on another system")
	flags.StringVar(&f.results, "results", "",
		"grade the folder as one submission, and write the result to this `file` for Gradescope or Classroom 50")
	flags.DurationVar(&f.time, "time", grade.GradescopeTime,
		"time limit per submission, such as 20m, for -gradescope and -results")
	discloseFlag(flags, &f.disclose)
	flags.StringVar(&f.lab, "lab", localLab,
		"`URL` of the browser lab, for the links that reproduce a run")
	flags.IntVar(&f.parallel, "parallel", f.parallel, "number of builds and sandboxes to run in parallel")
	dir := ""
	if status, ok := command.ParseFlags(flags, args, &dir, stdout, stderr); !ok {
		return status
	}
	return command.ExitStatus("lab grade", grade.WithRemedy(f.run(ctx, dir, stdout, stderr)), stderr)
}

func (f *gradeFlags) run(ctx context.Context, dir string, stdout, stderr io.Writer) error {
	switch {
	case f.plan && f.example+f.gradescope+f.results != "":
		return errors.New("-plan cannot be combined with -example, -gradescope or -results")
	case f.table == "" && f.fill != grade.TableOptions{}:
		return errors.New("-column, -sheet, -max and -overwrite require -table")
	case !(f.fill.Max >= 0 && f.fill.Max <= 1e6):
		return errors.New("-max must be a positive number")
	}
	began := time.Now()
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
	if f.tests != nil && !f.exam {
		if err := f.tests.CheckClean(ctx, points); err != nil {
			return err
		}
		if f.tests.BuildError != "" {
			fmt.Fprintf(stderr, "%s does not compile by itself (%s), so it may hold a part of a solution: "+
				"a submission that needs one of its files gets no grade\n", f.course, f.tests.BuildError)
		}
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	if f.gradescope != "" {
		return f.writeGradescope(dir, cmp.Or(f.linux, program), points, text, stdout)
	}
	o := grade.Options{
		Points: points, Folder: filepath.Join(dir, grade.OutFolder), Host: []string{program}, Parallel: max(1, f.parallel),
		Lab: f.lab, Version: command.Version(), Disclosure: f.disclose, Download: f.download,
	}
	if f.results != "" {
		ctx, stop := context.WithDeadline(ctx, began.Add(gradingTime(f.time)))
		defer stop()
		if f.points != "" { // never follow a file inside the submission
			if o.Choices, err = readChoices(filepath.Dir(f.points)); err != nil {
				return err
			}
		}
		summary, err := grade.GradeOne(ctx, dir, f.results, o)
		fmt.Fprintln(printable{stdout}, summary) // printed, because Classroom 50's format has no field for the summary
		return err
	}
	c := &gradedClass{gradeFlags: f, dir: dir, options: o, out: printable{stdout}}
	if err := c.makePlan(ctx); err != nil || f.plan {
		return err
	}
	progress := newProgress(stderr)
	c.options.OnProgress = func(_ string, done, of int) { progress.show(done, of) }
	if f.exam {
		defer progress.clear()
		return f.writeExams(ctx, c.submissions, c.options, c.out)
	}
	done := 0
	c.options.OnGraded = func(m *grade.Scorecard) {
		done++
		if !progress.tty {
			fmt.Fprintf(printable{stderr}, "graded %d of %d: %s\n", done, len(c.submissions), m.Name)
		}
	}
	defer c.listKeptTables()
	if err := c.removeUploads(); err != nil {
		return err
	}
	all, stopped := grade.Grade(ctx, c.submissions, c.options)
	progress.clear()
	if stopped != nil && !errors.Is(stopped, context.Canceled) {
		return stopped
	}
	if err := grade.Write(dir, c.submissions, all, c.options, reportPage); err != nil {
		return err
	}
	if stopped != nil {
		return fmt.Errorf("stopped after %d of %d submissions; run the same command to resume", done, len(c.submissions))
	}
	return c.finish(all)
}

var reportPage = func(data any) ([]byte, error) { return www.Site().Standalone("lab/report/", data) }

// writeExams writes a page with an exam for each student.
func (f *gradeFlags) writeExams(ctx context.Context, submissions []*grade.Submission, o grade.Options,
	stdout io.Writer) error {
	sheets, onTextbook, err := grade.Exams(ctx, submissions, o)
	if err != nil {
		return err
	}
	page, err := www.Site().Standalone("lab/exam/", map[string]any{"sheets": sheets})
	if err != nil {
		return err
	}
	renamed, err := grade.WriteExams(o.Folder, page)
	if err != nil {
		return err
	}
	fmt.Fprintf(stdout, "Wrote %s with %s and an answer key. Open it in a browser and print it.\n",
		filepath.Join(o.Folder, grade.ExamFile), countWithNoun(len(sheets), "exam"))
	if renamed != "" {
		fmt.Fprintf(stdout, "Some sheets have changed or are gone. If you have printed them, their answers are in %s.\n",
			renamed)
	}
	if len(onTextbook) > 0 {
		fmt.Fprintf(stdout, "Asked about the textbook Raft, because their own passes too few scenarios: %s.\n",
			strings.Join(onTextbook, "; "))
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
	name, next := cmp.Or(f.points, filepath.Join(dir, pointsFile)), []string{"tabraft", "lab", "grade"}
	if f.course != "" {
		next = append(next, "-course", f.course)
	}
	if f.points != "" {
		next = append(next, "-points", f.points)
	}
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err // an existing file is never replaced
	}
	_, err = io.WriteString(file, text)
	if err = errors.Join(err, file.Close()); err == nil {
		fmt.Fprintf(stdout, "Wrote %s. Edit the points in it, then run: %s\n", name, shell.Line(append(next, dir)...))
	}
	return err
}

// readPoints returns the parsed points.txt and its text, or the default points if the file does not exist.
func (f *gradeFlags) readPoints(dir string, stderr io.Writer) (*grade.Points, []byte, error) {
	name := cmp.Or(f.points, filepath.Join(dir, pointsFile))
	text, err := grade.ReadFile(name, grade.MaxSettings)
	if f.points == "" && f.results != "" {
		err = os.ErrNotExist // ignore a points.txt that is inside a submission
	}
	if f.points == "" && errors.Is(err, os.ErrNotExist) && f.tests != nil {
		fmt.Fprintf(stderr, "there is no %s: each test counts 1 point; -example course writes the file\n", name)
		text, err = []byte(f.tests.DefaultPoints()), nil
	}
	if f.points == "" && errors.Is(err, os.ErrNotExist) {
		fmt.Fprintf(stderr, "there is no %s: the 4 parts of 6.5840 count 25 points each; -example writes the file\n", name)
		example, _ := grade.Example("6.5840")
		text, err = []byte(example), nil
	}
	if err != nil {
		return nil, nil, err
	}
	points, err := grade.ParsePoints(f.tests, text)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", name, err)
	}
	if f.count != 0 {
		points.Runs, points.Adaptive = f.count, false
	}
	if points.Runs < 1 || points.Runs > grade.MaxRuns {
		return nil, nil, fmt.Errorf("-count must be from 1 to %d", grade.MaxRuns)
	}
	return points, text, nil
}

// readChoices returns the content of a folder's choices.txt, which need not exist.
func readChoices(dir string) ([]byte, error) {
	text, err := grade.ReadFile(filepath.Join(dir, grade.ChoicesFile), grade.MaxSettings)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return text, err
}
