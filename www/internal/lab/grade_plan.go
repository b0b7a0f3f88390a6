package lab

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"
	"unicode"

	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/grade"
)

// grade_plan.go: the checks and the plan that `tabraft lab grade` prints before grading.

// A gradedClass holds the state of one run of `tabraft lab grade` on a folder of submissions.
type gradedClass struct {
	*gradeFlags
	dir         string
	options     grade.Options
	out         io.Writer
	submissions []*grade.Submission
	// tableFile is the content of -table. It is read once, because grading takes long.
	tableFile []byte
	// tableAssignment is what the copy of -table gets the grades of.
	tableAssignment grade.Assignment
	uploads         *grade.Uploads
}

// makePlan finds the submissions, validates the inputs, and prints what will be graded. It writes no files.
func (c *gradedClass) makePlan(ctx context.Context) error {
	choices := filepath.Join(c.dir, grade.ChoicesFile)
	own := []string{c.points, c.table, c.similar, filepath.Join(c.dir, pointsFile), choices}
	if course := c.options.Points.Course; course != nil {
		own = append(own, course.Top(c.dir))
	}
	if err := grade.CheckOutputs(c.dir, own...); err != nil {
		return err
	}
	if old, err := os.ReadDir(c.similar); err == nil && len(old) > 0 {
		return fmt.Errorf("the folder %s for -similar is not empty", c.similar)
	}
	download, err := grade.Find(c.dir, own...)
	if err != nil {
		return err
	}
	c.submissions = download.Submissions
	text, err := readChoices(c.dir)
	if err == nil {
		err = grade.ReadChoices(text, c.submissions)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", choices, err)
	}
	var platforms []string
	for _, p := range download.Platforms() {
		platforms = append(platforms, string(p))
	}
	fmt.Fprintf(c.out, "Found %s in %s: %s.\n\n", countWithNoun(len(c.submissions), "submission"), c.dir,
		strings.Join(platforms, "; "))
	var planned []*grade.Scorecard
	for _, h := range c.submissions {
		selection, err := grade.Select(h, c.options.Points)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		// The plan fills the gradebook with a negative dummy score. No real cell holds that value, so every cell that
		// already has a grade is reported as a conflict.
		total := c.options.Points.Total()
		planned = append(planned,
			&grade.Scorecard{Identity: h.Identity, Selection: selection, Points: -total, MaxPoints: total})
	}
	common := grade.Compare(planned, c.options.Points.Service)
	for _, m := range planned {
		c.printSelection(m.Identity, m.Selection)
	}
	fmt.Fprintln(c.out)
	if lines := grade.ClassChoices(planned); len(lines) > 0 {
		fmt.Fprintf(c.out, "To choose for the whole class, put one of these lines into %s:\n  %s\n",
			grade.ChoicesFile, strings.Join(lines, "\n  "))
	}
	c.listSome("Not used, although most submissions have them", common)
	c.listSome("Not used, because they belong to nobody", download.Skipped)
	c.listSome(fmt.Sprintf("Not graded, because the results go into %s (rename that folder if it is a student's)",
		c.options.Folder), grade.ForeignFiles(c.dir, own...))
	c.printPoints()
	if c.table != "" && !c.exam {
		if err := c.planTable(planned); err != nil {
			return err
		}
	}
	fmt.Fprintln(c.out)
	return nil
}

// studentLabel returns a student's name, together with the student's id on the course platform.
func studentLabel(who grade.Identity) string {
	if who.ID == "" || strings.HasSuffix(who.Name, who.ID) {
		return who.Name
	}
	return fmt.Sprintf("%s (%s)", who.Name, who.ID)
}

func (c *gradedClass) printSelection(who grade.Identity, s grade.Selection) {
	what := s.Source
	switch {
	case s.Remedy != "":
		what = "NO GRADE: " + grade.FirstLine(s.Problem)
	case s.Problem != "":
		what = "0 points: " + grade.FirstLine(s.Problem)
	case what == ".":
		what = "the Go files in its top folder"
	}
	if who.Late {
		what += " (late)"
	}
	fmt.Fprintf(c.out, "  %s: %s\n", studentLabel(who), what)
	for _, note := range []string{s.Note, s.Copied} {
		if note != "" {
			fmt.Fprintf(c.out, "      %s\n", note)
		}
	}
	if unused := s.NotablyUnused(); len(unused) > 0 {
		fmt.Fprintf(c.out, "      not used: %s\n", someOf(unused, ", ", len(s.Unused) > grade.MaxUnused))
	}
	if len(s.Borrowed) > 0 {
		fmt.Fprintf(c.out, "      taken from the course: %s\n", strings.Join(s.Borrowed, ", "))
	}
	c.printAdvice(s.Remedy)
}

func (c *gradedClass) printAdvice(decide string) {
	if decide != "" {
		fmt.Fprintf(c.out, "      to get a grade, %s\n", strings.ReplaceAll(decide, "\n", "\n        "))
	}
}

func (c *gradedClass) printPoints() {
	p := c.options.Points
	rule := fmt.Sprintf("a test counts if %.4g%% of its runs pass", 100*p.Reliable)
	if p.Reliable == 0 {
		rule = "points are proportional to the passed runs"
	}
	fmt.Fprintf(c.out, "Lab: %s.\n", p.Lab())
	fmt.Fprintf(c.out, "Tests: %d, for %v points; %s.\n", len(p.ByTest), p.Total(), rule)
	c.printRuns()
	if p.Delays {
		fmt.Fprintln(c.out, "Delays count: two of three runs model a busy computer, so code that passes go test can "+
			"lose points.")
	} else {
		fmt.Fprintln(c.out, `No run has delays, as in go test; "delays count" in points.txt adds them.`)
	}
	if p.Course == nil {
		fmt.Fprintln(c.out,
			"These are tabraft's built-in versions of the course's tests; -course uses your own test files.")
		return
	}
	fmt.Fprintf(c.out, "The tests come from %s. Submissions cannot replace these files: %s.\n", p.Course.Dir,
		strings.Join(slices.DeleteFunc(p.Course.TesterFiles(), checkout.IsExtensible), ", "))
}

// printRuns prints how often each test runs, which failure rates that notices, and how long it takes.
func (c *gradedClass) printRuns() {
	p := c.options.Points
	groups, cpu := p.Schedule()
	for i, g := range groups {
		which := strings.Join(g.Tests, ", ")
		if len(groups) == 1 {
			which = "every test"
		} else if i == len(groups)-1 {
			which = "every other test, where faults make failures likelier"
		}
		percent := func(failureRate float64) int { return int(min(99, 100*p.Detection(g.Runs, failureRate)+0.5)) }
		fmt.Fprintf(c.out, "  %s of %s:\n      code that fails 5%%, 20%% or 50%% of its runs loses points "+
			"in %d%%, %d%% or %d%% of cases\n", countWithNoun(g.Runs, "run"), which, percent(0.05), percent(0.2),
			percent(0.5))
	}
	if p.Adaptive {
		fmt.Fprintf(c.out, "  After a failure, a test runs until its points are settled, at most %d times.\n", p.Runs)
	}
	cores := min(c.options.Parallel, runtime.GOMAXPROCS(0))
	fmt.Fprintf(c.out, "Time: roughly %s of CPU time for a slow submission, so up to %s on %s.\n", roughly(cpu),
		roughly(cpu*time.Duration(len(c.submissions))/time.Duration(cores)), countWithNoun(cores, "core"))
}

// roughly formats an estimated duration.
func roughly(d time.Duration) string {
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%.0f s", max(d.Round(10*time.Second).Seconds(), 10))
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", d.Minutes())
	}
	return fmt.Sprintf("%.0f h", d.Hours())
}

func (c *gradedClass) planTable(planned []*grade.Scorecard) error {
	var err error
	if c.tableFile, err = grade.ReadFile(c.table, grade.MaxTable); err != nil {
		return err
	}
	filled, err := c.fillTable(planned)
	if err != nil {
		return err
	}
	c.uploads = grade.ReadUploads(c.dir, c.submissions)
	if err := c.uploads.Check(c.table, filled); err != nil {
		return err
	}
	c.tableAssignment = grade.AssignmentOf(c.options.Points, c.submissions, filled.Column)
	scale := fmt.Sprintf("%v for the full %v points, as %s says",
		filled.Max, c.options.Points.Total(), filled.MaxSource)
	fmt.Fprintf(c.out, "Table: %s (%s, %s) has %s.\n  Its copy %s gets, in the column %q, %s.\n", c.table,
		cmp.Or(filled.Export, "your own list"), filled.Format, countWithNoun(filled.Rows, "row"),
		c.tableCopy(filepath.Ext(c.table)), filled.Column, scale)
	if filled.Contradiction != "" {
		fmt.Fprintf(c.out, "  %s\n", filled.Contradiction)
	}
	c.printExample(filled.Example)
	c.listSome("Already filled, and kept (-overwrite replaces them)", filled.Kept)
	c.listRows(filled)
	return nil
}

// printExample shows one student's cell, so that the teacher can check the scale before any work starts.
func (c *gradedClass) printExample(e grade.ExampleCell) {
	if e.Cell == "" {
		return
	}
	meaning := fmt.Sprintf("which means %v %s", e.Grade, e.Unit)
	if e.Unit == "" {
		meaning = "in a unit that the table does not state"
	}
	total := c.options.Points.Total()
	fmt.Fprintf(c.out, "  With %v of %v points, %s would get the cell %q, %s.\n",
		total, total, e.Student, e.Cell, meaning)
}

func (c *gradedClass) fillTable(all []*grade.Scorecard) (*grade.Filled, error) {
	filled, err := grade.FillTable(c.tableFile, c.fill, all)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.table, err)
	}
	return filled, nil
}

// tableCopy returns the path for the filled-in copy of -table. The path never names an input file.
func (c *gradedClass) tableCopy(extension string) string {
	name := filepath.Join(c.options.Folder, strings.TrimSuffix(filepath.Base(c.table), filepath.Ext(c.table)))
	for grade.SameFile(name+extension, c.table) || grade.SameFile(name+extension, c.points) {
		name += "-graded"
	}
	return name + extension
}

// listRows names the rows and submissions that the teacher should look at.
func (c *gradedClass) listRows(filled *grade.Filled) {
	c.list("Already filled, and replaced", filled.Replaced)
	c.list("Left unchanged, because the match with a submission is ambiguous "+
		"(fill these cells yourself, or correct the names in the table)", filled.Doubts)
	c.listSome("Left unchanged, because no submission matches them", filled.Missing)
	c.list("Submitted, but not found in the table "+
		"(fill these cells yourself, or rename the submission to a name or login in the table)", filled.Unknown)
}

// maxInLine is the number of names in one line of the output.
const maxInLine = 10

// list prints all items, because the teacher has to act on each.
func (c *gradedClass) list(title string, items []string) {
	if len(items) > maxInLine {
		fmt.Fprintf(c.out, "%s:\n  %s\n", title, strings.Join(items, "\n  "))
	} else {
		c.listSome(title, items)
	}
}

// listSome prints the first items, and counts the others.
func (c *gradedClass) listSome(title string, items []string) {
	if len(items) > 0 {
		fmt.Fprintf(c.out, "%s: %s.\n", title, someOf(items, "; ", false))
	}
}

// someOf joins the first items, and counts the others. isCut is set if the list is incomplete itself.
func someOf(items []string, separator string, isCut bool) string {
	if len(items) <= maxInLine {
		return strings.Join(items, separator)
	}
	more := fmt.Sprint(len(items) - maxInLine)
	if isCut {
		more = "at least " + more
	}
	return fmt.Sprintf("%s%sand %s more", strings.Join(items[:maxInLine], separator), separator, more)
}

func countWithNoun(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// printable replaces control characters, so that students' file names cannot inject terminal escape sequences.
type printable struct{ io.Writer }

func (p printable) Write(text []byte) (int, error) {
	_, err := io.WriteString(p.Writer, strings.Map(func(r rune) rune {
		if r != '\n' && unicode.IsControl(r) {
			return '?'
		}
		return r
	}, string(text)))
	return len(text), err
}
