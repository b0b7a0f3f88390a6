package lab

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

const textbookFolder = "../../../raft/lab/textbook"

// Only a write to the process's own standard output raises the signal, so the test runs the command in a child.
func TestClosedOutputLeavesNoTemporaryFiles(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	if os.Getenv("RUNS_LAB") != "" {
		os.Exit(Run(t.Context(), []string{"run", "-run", "2A", textbookFolder}, os.Stdout, os.Stderr))
	}
	reader, writer, err := os.Pipe()
	must.Succeed(t, err)
	defer writer.Close()
	must.Succeed(t, reader.Close())
	child, temp, errs := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$"), t.TempDir(), &bytes.Buffer{}
	child.Env = append(child.Environ(), "RUNS_LAB=1", "TMPDIR="+temp, "TMP="+temp)
	child.Stdout, child.Stderr = writer, errs
	err = child.Run()
	if left, _ := os.ReadDir(temp); len(left) > 0 || child.ProcessState.ExitCode() != command.ExitFailed {
		t.Errorf("%v, and the temporary folder has %v\n%s", err, left, errs)
	}
}

func TestInterruptedBuildSaysThatItWasStopped(t *testing.T) {
	tier.Lab(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	errs := &watchedOutput{awaited: "building", then: interrupt}
	status := Run(ctx, []string{"run", textbookFolder}, &bytes.Buffer{}, errs)
	if said := errs.text.String(); status != command.ExitFailed || !strings.HasSuffix(said, "before any test had finished\n") {
		t.Errorf("status %d\n%s", status, said)
	}
}
