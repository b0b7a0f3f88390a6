// Package clitest runs the commands of tabraft in a test's process.
package clitest

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/www/internal/command"
)

// WaitTimeout bounds every wait for an event. In a passing test the event comes immediately.
const WaitTimeout = 20 * time.Second

// NoSuchFile is this operating system's error message for a file that does not exist.
var NoSuchFile = func() string {
	_, err := os.Open("missing")
	return errors.Unwrap(err).Error()
}()

// Run runs a command to its end.
func Run(t *testing.T, run command.Func, args ...string) (status int, stdout, stderr string) {
	var out, errs bytes.Buffer
	status = run(t.Context(), args, &out, &errs)
	return status, out.String(), errs.String()
}

// Result is the result of RunOnce.
type Result struct {
	Status         int
	Stdout, Stderr string
}

// RunOnce runs a command with a canceled context, so that a server exits as soon as it has started.
func RunOnce(run command.Func, args ...string) Result {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	var stdout, stderr bytes.Buffer
	status := run(ctx, args, &stdout, &stderr)
	return Result{status, stdout.String(), stderr.String()}
}

// Occurs reports whether got contains want. An empty want means that got must be empty.
func Occurs(want, got string) bool {
	return strings.Contains(got, want) && (want != "" || got == "")
}

// A Server is a `tabraft serve` that runs in this process.
type Server struct {
	Base string
	Stop func() // stops the server as a signal would, and waits for it to exit
}

// StartServer starts `tabraft serve`, which runs until the end of the test.
func StartServer(t *testing.T, run command.Func, args ...string) Server {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	out, stdout := io.Pipe()
	status := make(chan int, 1)
	go func() {
		status <- run(ctx, args, stdout, io.Discard)
		stdout.Close()
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	must.Succeed(t, err)
	go io.Copy(io.Discard, out)
	base := strings.TrimSuffix(strings.TrimPrefix(line, "tabraft: open "), " in three tabs\n")
	stop := sync.OnceFunc(func() {
		cancel()
		select {
		case s := <-status:
			if s != command.ExitOK {
				t.Errorf("serve ended with status %d", s)
			}
		case <-time.After(WaitTimeout):
			t.Error("serve does not end")
		}
	})
	t.Cleanup(stop)
	return Server{base, stop}
}
