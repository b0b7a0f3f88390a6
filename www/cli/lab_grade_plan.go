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
	"strings"
	"unicode"

	"tabraft/raft/lab/tool/grade"
)

// lab_grade_plan.go: what `tabraft lab grade` checks and says before it grades.

// A gradedClass is a folder of submissions while it is graded.
type gradedClass struct {
	*gradeFlags
	dir     string
	options grade.Options
	out     io.Writer
	hands   []*grade.Submission
	// tableFile is the content of -table. It is read once, because grading takes long.
	tableFile []byte
}

// makePlan finds the submissions, checks all that can be checked without grading, and prints it. It writes no file.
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
	c.hands = download.Submissions
	text, err := os.ReadFile(choices)
	if err == nil {
		err = grade.ReadChoices(text, c.hands)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("%s: %w", choices, err)
	}
	var platforms []string
	for _, p := range download.Platforms() {
		platforms = append(platforms, string(p))
	}
	fmt.Fprintf(c.out, "Found %s in %s: %s.\n\n", counted(len(c.hands), "submission"), c.dir,
		strings.Join(platforms, "; "))
	var planned []*grade.Marks
	for _, h := range c.hands {
		selection, err := grade.Select(h, c.options.Points.Service)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		// No cell has this grade, so the table names all that are filled.
		planned = append(planned, &grade.Marks{Identity: h.Identity, Selection: selection, Points: -1})
		c.printSelection(h.Identity, selection)
	}
	fmt.Fprintln(c.out)
	c.list("Not used, because they belong to nobody", download.Skipped)
	c.printPoints()
	if c.table != "" && !c.exam {
		if err := c.planTable(planned); err != nil {
			return err
		}
	}
	fmt.Fprintln(c.out)
	return nil
}

// label returns the name of a person with the platform's number.
func label(who grade.Identity) string {
	if who.ID == "" || strings.HasSuffix(who.Name, who.ID) {
		return who.Name
	}
	return fmt.Sprintf("%s (%s)", who.Name, who.ID)
}

func (c *gradedClass) printSelection(who grade.Identity, s grade.Selection) {
	what := s.Source
	switch {
	case s.Decide != "":
		what = "NO GRADE: " + grade.FirstLine(s.Why)
	case s.Why != "":
		what = "0 points: " + grade.FirstLine(s.Why)
	case what == ".":
		what = "the Go files at its top"
	}
	if who.Late {
		what += " (late)"
	}
	fmt.Fprintf(c.out, "  %s: %s\n", label(who), what)
	if s.Note != "" {
		fmt.Fprintf(c.out, "      %s\n", s.Note)
	}
	if len(s.Unused) > 0 {
		fmt.Fprintf(c.out, "      not used: %s\n", strings.Join(s.Unused, ", "))
	}
	c.printAdvice(s.Decide)
}

func (c *gradedClass) printAdvice(decide string) {
	if decide != "" {
		fmt.Fprintf(c.out, "      to get a grade, %s\n", strings.ReplaceAll(decide, "\n", "\n        "))
	}
}

func (c *gradedClass) printPoints() {
	p := c.options.Points
	runs := fmt.Sprintf("%s of each", counted(p.Runs, "run"))
	if p.Adaptive {
		runs = fmt.Sprintf("up to %s, fewer while they agree", runs)
	}
	rule := fmt.Sprintf("a test counts if %.4g%% of its runs pass", 100*p.Reliable)
	if p.Reliable == 0 {
		rule = "each run that passes gives its share"
	}
	fmt.Fprintf(c.out, "Tests: %d, for %v points; %s; %s.\n", len(p.Of), p.Most(), runs, rule)
	if p.Course == nil {
		fmt.Fprintln(c.out, "They are the course's steps in the lab's own tests; -course uses your own test files.")
		return
	}
	fmt.Fprintf(c.out, "They are those in %s. No submission can change: %s.\n", p.Course.Dir,
		strings.Join(p.Course.TesterFiles(), ", "))
}

func (c *gradedClass) planTable(planned []*grade.Marks) error {
	file, err := os.Open(c.table)
	if err != nil {
		return err
	}
	defer file.Close()
	if c.tableFile, err = io.ReadAll(io.LimitReader(file, grade.MaxTable+1)); err != nil {
		return err
	}
	filled, err := c.fillTable(planned)
	if err != nil {
		return err
	}
	scale := "the points as they are, because the table names no maximum (-max sets one)"
	if filled.Max > 0 {
		scale = fmt.Sprintf("%v for the full %v points", filled.Max, c.options.Points.Most())
	}
	fmt.Fprintf(c.out, "Table: %s (%s, %s) has %s. Its copy %s gets, in the column %q, %s.\n", c.table,
		cmp.Or(string(filled.Platform), "your own list"), filled.Format, counted(filled.Rows, "row"),
		c.tableCopy(filepath.Ext(c.table)), filled.Column, scale)
	c.listRows(filled)
	return nil
}

func (c *gradedClass) fillTable(all []*grade.Marks) (*grade.Filled, error) {
	filled, err := grade.FillTable(c.tableFile, c.fill, all)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", c.table, err)
	}
	return filled, nil
}

// tableCopy returns the name of the table with the grades. It is never that of the teacher's own.
func (c *gradedClass) tableCopy(extension string) string {
	name := filepath.Join(c.options.Folder, strings.TrimSuffix(filepath.Base(c.table), filepath.Ext(c.table)))
	for grade.SameFile(name+extension, c.table) || grade.SameFile(name+extension, c.points) {
		name += "-graded"
	}
	return name + extension
}

// listRows names the rows and submissions that the teacher should look at.
func (c *gradedClass) listRows(filled *grade.Filled) {
	c.list("Filled already, and left as they are (-overwrite replaces them)", filled.Kept)
	c.list("Filled already, and replaced", filled.Replaced)
	c.list("Left as they are, because it is not certain which submission is theirs "+
		"(fill these cells yourself, or correct the names in the table)", filled.Doubts)
	c.list("Without a submission, and left as they are", filled.Missing)
	c.list("Submitted, but not in the table", filled.Unknown)
}

func (c *gradedClass) list(title string, items []string) {
	if len(items) > 0 {
		fmt.Fprintf(c.out, "%s: %s.\n", title, strings.Join(items, "; "))
	}
}

func counted(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}

// printable keeps the names of students' files from controlling the terminal.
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
