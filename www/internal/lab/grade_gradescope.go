package lab

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"tabraft/raft/lab/tool/grade"
)

// grade_gradescope.go: writes an autograder, and says which of Gradescope's settings it needs.

// gradingTime returns the part of -time after which grading stops, so that the platform still gets the results.
func gradingTime(limit time.Duration) time.Duration { return limit * 9 / 10 }

// The most that tabraft advises. Gradescope allows no longer timeout.
const (
	maxGradescopeCPUs = 4
	maxGradescopeTime = 40 * time.Minute
)

// gradescopeSettings returns the settings for a submission that needs the given CPU time. They allow for twice that
// time, because a test with a finding gets more runs. The timeout stays as it is if one CPU is then enough.
func gradescopeSettings(cpu, limit time.Duration) (cpus int, timeout time.Duration) {
	if 2*cpu <= gradingTime(limit) {
		return 1, limit
	}
	cpus, timeout = 1, maxGradescopeTime
	for cpus < maxGradescopeCPUs && 2*cpu > time.Duration(cpus)*gradingTime(timeout) {
		cpus *= 2
	}
	return cpus, timeout
}

func (f *gradeFlags) writeGradescope(dir, program string, points *grade.Points, text []byte, stdout io.Writer) error {
	choices, err := readChoices(dir)
	if err != nil {
		return err
	}
	classChoice, ignored, err := grade.ClassChoice(choices)
	if err != nil {
		return fmt.Errorf("%s: %w", filepath.Join(dir, grade.ChoicesFile), err)
	}
	if f.time > maxGradescopeTime {
		f.time = maxGradescopeTime
		fmt.Fprintf(stdout, "Gradescope allows at most %s, so that is the autograder's -time.\n", roughly(f.time))
	}
	_, cpu := points.Schedule()
	cpus, timeout := gradescopeSettings(cpu, f.time)
	autograder := grade.Autograder{
		Program: program, Points: text, Course: points.Course, Runs: f.count, Limit: f.time, Parallel: cpus,
		Lab: f.lab, Disclosure: f.disclose, Download: f.download, Choices: choices,
	}
	if f.lab == localLab {
		autograder.Lab = ""
	}
	if err := autograder.Write(f.gradescope); err != nil {
		return err
	}
	fmt.Fprintf(stdout, "A slow correct submission takes roughly %s on Gradescope's default half CPU. ", roughly(2*cpu))
	fmt.Fprintf(stdout, "For a final score, choose at least %s and a timeout of %s in Gradescope",
		countWithNoun(cpus, "CPU"), roughly(timeout))
	if timeout != f.time {
		fmt.Fprintf(stdout, ", and pass -time %.0fm here", timeout.Minutes())
	}
	fmt.Fprintln(stdout, ".")
	if cpus > 1 {
		fmt.Fprintf(stdout, "It runs %d tests at a time, so a smaller container may also run out of memory.\n", cpus)
	}
	if cpu > time.Duration(cpus)*gradingTime(timeout) {
		fmt.Fprintf(stdout, "Even then its score would be provisional, so ask for fewer runs in %s.\n", pointsFile)
	}
	if classChoice != "" {
		fmt.Fprintf(stdout, "It grades %s, as %s says.\n", classChoice, grade.ChoicesFile)
	}
	if len(ignored) > 0 {
		fmt.Fprintf(stdout, "It does not know who has submitted, so it ignores the lines of %s for: %s.\n",
			grade.ChoicesFile, strings.Join(ignored, "; "))
	}
	if autograder.Lab == "" {
		fmt.Fprintln(stdout, "The results have no links to the browser lab; -lab names a site that students can reach.")
	}
	if now := time.Now(); f.disclose.At(now) != f.disclose.At(now.AddDate(100, 0, 0)) {
		fmt.Fprintln(stdout, "Gradescope stores the results at submission time. "+
			"On each date of -disclose, press Regrade All Submissions to show students more.")
	}
	fmt.Fprintf(stdout, "Zip the files in %s, not the folder itself, and upload the zip as the autograder.\n",
		f.gradescope)
	return nil
}
