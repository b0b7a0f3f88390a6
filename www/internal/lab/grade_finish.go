package lab

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"tabraft/raft/lab/tool/grade"
)

// grade_finish.go: the files and the summary that `tabraft lab grade` writes at the end.

// removeUploads deletes the upload files of an earlier run, so that an interrupted run leaves no stale grades that
// could be uploaded by mistake.
func (c *gradedClass) removeUploads() error {
	err := os.Remove(filepath.Join(c.options.Folder, grade.FeedbackFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if c.table == "" {
		return nil
	}
	tables := grade.Tables(c.dir)
	return cmp.Or(tables.Remove(c.tableCopy(filepath.Ext(c.table)), c.tableAssignment),
		tables.Remove(c.tableCopy(".csv"), c.tableAssignment))
}

// listKeptTables reminds the teacher of the tables that this run or an earlier one has renamed.
func (c *gradedClass) listKeptTables() {
	edited, earlier, previous := grade.Tables(c.dir).Kept()
	if len(previous) > 0 {
		fmt.Fprintln(c.out)
		c.list("Kept under a new name, because they have earlier grades, or those of another assignment", previous)
	}
	if len(edited)+len(earlier) == 0 {
		return
	}
	fmt.Fprintln(c.out)
	c.list("KEPT under a new name, because somebody has edited them", edited)
	c.list("KEPT under a new name, because tabraft cannot tell whether it wrote them as they are", earlier)
	fmt.Fprintln(c.out, "The new tables lack any grades that you typed there. "+
		"Enter those in your platform or gradebook, and then delete the kept files.")
}

// finish prints the grades, and writes the files for the platform.
func (c *gradedClass) finish(all []*grade.Scorecard) error {
	var undecided, zero, copied []string
	for _, m := range all {
		points := fmt.Sprint(m.Points)
		if m.Remedy != "" {
			points, undecided = "-", append(undecided, studentLabel(m.Identity))
		} else if m.Points == 0 {
			zero = append(zero, studentLabel(m.Identity))
		}
		if m.Copied != "" {
			copied = append(copied, studentLabel(m.Identity))
		}
		line := fmt.Sprintf("%8s of %v  %s", points, m.MaxPoints, studentLabel(m.Identity))
		if reason := m.Reason(); reason != "" {
			line += "  " + reason
		}
		fmt.Fprintln(c.out, line)
		c.printAdvice(m.Remedy)
	}
	c.printMistakes(all)
	fmt.Fprintf(c.out, "\nThe grades are in %s. For details, open %s in a browser.\n",
		filepath.Join(c.dir, grade.TableFile), filepath.Join(c.options.Folder, "index.html"))
	if c.similar != "" {
		if err := grade.WriteSimilar(c.similar, c.submissions, c.options.Points); err != nil {
			return err
		}
		fmt.Fprintf(c.out,
			"%s has the submissions and tabraft's own solution, with the starter code in its folder base.\n",
			c.similar)
	}
	// removeUploads has deleted the copy that this run writes. Another one may belong to another section, so it stays.
	c.list("From an earlier run, so their grades may be out of date", grade.Tables(c.dir).Gradebooks())
	filled, err := c.writeTable(all)
	if err == nil {
		err = c.writeFeedback(all)
	}
	c.list("Perhaps copied, with no effect on the points; see their notes", copied)
	c.list("0 points, for the reasons above", zero)
	c.list("NO GRADE yet, for the reasons above", undecided)
	if err == nil {
		c.printInstructions(filled)
	}
	return err
}

// printInstructions says how to upload the files. filled is nil without -table.
func (c *gradedClass) printInstructions(filled *grade.Filled) {
	table := c.tableCopy(filepath.Ext(c.table))
	if filled != nil && filled.CSV != nil {
		table = c.tableCopy(".csv")
	}
	steps := grade.Instructions(c.submissions, filled, table, filepath.Join(c.options.Folder, grade.FeedbackFile))
	for i, step := range steps {
		if i == 0 {
			fmt.Fprintln(c.out, "\nTo upload:")
		}
		fmt.Fprintf(c.out, "  %d. %s\n", i+1, strings.ReplaceAll(step, "\n", "\n     "))
	}
}

// printMistakes prints how many students violated each rule. As on the grades page, the total includes only the
// submissions whose tests ran, because the mistakes of the others are unknown.
func (c *gradedClass) printMistakes(all []*grade.Scorecard) {
	ran := 0
	for _, m := range all {
		if len(m.Tests) > 0 {
			ran++
		}
	}
	for i, mistake := range grade.Mistakes(all) {
		if i == 0 {
			fmt.Fprintln(c.out, "\nBroken rules, and how many of the tested submissions broke each:")
		}
		fmt.Fprintf(c.out, "%d of %d: %q\n", mistake.People, ran, mistake.Rule)
	}
}

// writeTable writes a copy of the gradebook that -table names, with the grades filled in. Without that flag it returns
// nil.
func (c *gradedClass) writeTable(all []*grade.Scorecard) (*grade.Filled, error) {
	if c.table == "" {
		return nil, nil
	}
	filled, err := c.fillTable(all)
	if err != nil {
		return nil, err
	}
	name := c.tableCopy(filepath.Ext(c.table))
	if err := grade.Tables(c.dir).Write(name, filled.Table, c.tableAssignment); err != nil {
		return nil, err
	}
	if filled.CSV != nil {
		if err := grade.Tables(c.dir).Write(c.tableCopy(".csv"), filled.CSV, c.tableAssignment); err != nil {
			return nil, err
		}
	}
	c.printTable(name, filled)
	if repeated := c.uploads.Repeated(filled); repeated > 0 {
		fmt.Fprintf(c.out, "An earlier file had a grade for %d of these students too. If you have uploaded that one "+
			"and corrected a grade since, export the table again before you upload.\n", repeated)
	}
	c.list("Already filled, and kept, although this run gives another grade "+
		"(correct these cells yourself, or replace them all with -overwrite)", filled.Disagreements)
	c.listRows(filled)
	return filled, c.uploads.Add(filled)
}

// printTable says what the file with the given name holds.
func (c *gradedClass) printTable(name string, filled *grade.Filled) {
	content, next := "is a copy of your table, with", ""
	if filled.IsUpload && filled.CSV == nil {
		content = "has only the"
	}
	switch {
	case filled.Platform == "":
	case !filled.IsUpload:
		next = fmt.Sprintf(" %s does not import this table, so enter the grades there yourself.", filled.Platform)
	case filled.Written == 0:
		content, next = "has", " There is nothing to upload."
	case filled.CSV != nil:
		next = fmt.Sprintf(" %s has only these grades.", c.tableCopy(".csv"))
	}
	fmt.Fprintf(c.out, "%s %s %s in the column %q.%s\n",
		name, content, countWithNoun(filled.Written, "new grade"), filled.Column, next)
}

func (c *gradedClass) writeFeedback(all []*grade.Scorecard) error {
	archive, undelivered, err := grade.Feedback(c.submissions, all, c.options, reportPage)
	if err != nil {
		return err
	}
	name := filepath.Join(c.options.Folder, grade.FeedbackFile)
	if err := os.WriteFile(name, archive, 0o644); err != nil {
		return err
	}
	fmt.Fprintf(c.out, "%s has a page for each graded student. %s\n", name,
		cmp.Or(c.disclose.Words(time.Now()), "The pages show everything; -disclose limits that."))
	pages := c.options.Folder
	if c.disclose != nil {
		pages = filepath.Join(pages, grade.StudentsFolder)
		fmt.Fprintf(c.out, "%s has the same pages.\n", pages)
	}
	c.list("Not in the archive, because the platform could not assign their pages; send those yourself, from "+pages,
		undelivered)
	return nil
}
