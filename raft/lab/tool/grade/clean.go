package grade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/submission"
)

// clean.go: checks that the teacher's course holds no solution. The files that a student does not submit are taken
// from the course, so a solution there would earn points for everybody.

// cleanCopy tells the teacher what -course needs.
const cleanCopy = "-course needs a clean copy: the tests and the starter code as students receive them, " +
	"without any file of your solution"

// cleanLimit limits the real time of one test on the starter code, which may wait forever for an answer.
const cleanLimit = time.Minute

// CheckClean returns an error if the course's own files pass a test that is worth points, or do not compile. The
// teacher's files are trusted, so they run outside the sandbox, which saves compiling them to WebAssembly.
func (c *Course) CheckClean(ctx context.Context, p *Points) error {
	temp, err := os.MkdirTemp("", "tabraft-course-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	program := &checkout.Program{Path: toolchain.Executable(temp, "tests"), Dir: temp}
	_, err = c.Build(ctx, "", program.Path)
	if built := (*builder.BuildError)(nil); errors.As(err, &built) {
		if rafts, _ := submission.Rafts(c.files); len(rafts) == 0 {
			return nil // the copy of a service's lab may leave the whole Raft to the students
		}
		return fmt.Errorf("%s does not compile by itself, so it may hold a part of a solution. %s.\n%s",
			c.Dir, cleanCopy, built.Lines)
	}
	if err != nil {
		return err
	}
	for _, test := range c.cases {
		if p.ByTest[test.ID()] == 0 {
			continue
		}
		limited, stop := context.WithTimeout(ctx, cleanLimit)
		r, err := program.Run(limited, test.Name, firstSeed)
		if stop(); ctx.Err() != nil || err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return cmp.Or(ctx.Err(), err)
		}
		if r.Verdict == suite.Passed {
			return fmt.Errorf("%s already passes Test%s, so its files would earn points for students who omit them. %s. "+
				"If the starter code is meant to pass this test, give the test 0 points", c.Dir, test.Name, cleanCopy)
		}
	}
	return nil
}
