package grade

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"

	"tabraft/raft/lab/tool/builder"
)

// computer.go: recognizes the failures that the grading computer has caused. They say nothing about a submission, so a
// check that they end neither passes nor fails.

// These match texts, because most such failures are reported by other processes.
var (
	diskFull = regexp.MustCompile(`(?i)no space left on device|disk quota exceeded|not enough space on the disk`)
	killed   = regexp.MustCompile(
		`signal: (killed|terminated)|cannot allocate memory|fatal error: (runtime: )?out of memory`)
)

const gradeAgain = "grade again, with a smaller -parallel if memory is low"

// isComputersFault reports whether a build or a sandbox has ended without a verdict, and not at one of its limits.
func isComputersFault(err error) bool {
	noResult, built, system := (*noResultError)(nil), (*builder.BuildError)(nil), (*fs.PathError)(nil)
	switch {
	case errors.As(err, &noResult):
		return noResult.crashed
	case errors.As(err, &built): // a go command that is killed prints nothing
		return built.Lines == "" || killed.MatchString(built.Lines) || diskFull.MatchString(built.Lines)
	}
	return errors.As(err, &system)
}

// abandon leaves a test without a grade, because the computer has ended a check on which its points depend.
func (j *job) abandon(t *Test, check string, err error) {
	t.Untested = fmt.Sprintf("%s did not finish: %v", check, err)
	j.interrupted.Store(t.ID, true)
}

// freeDiskSpace returns the remedy for a full disk.
func freeDiskSpace() string {
	return fmt.Sprintf("free some disk space, and grade again; the temporary files are in %s, or where TMPDIR says",
		os.TempDir())
}

// WithRemedy adds the remedy to an error that a full disk has caused. It returns other errors as they are.
func WithRemedy(err error) error {
	if err != nil && diskFull.MatchString(err.Error()) {
		return fmt.Errorf("%w\nThe disk is full: %s", err, freeDiskSpace())
	}
	return err
}
