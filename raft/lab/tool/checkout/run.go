package checkout

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/probe"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
)

// A Program is a result of Build for this computer.
type Program struct {
	Path string
	// Dir is the folder in which the tests run, as with go test.
	Dir string
	// Real makes all runs use real time.
	Real bool

	standsStill atomic.Bool // virtual time has not passed in a run, and will not in the next one
}

// Run runs a test once. If the code under test keeps virtual time from passing, as a loop does that never waits, the
// test runs in real time instead, and a warning says so.
func (p *Program) Run(ctx context.Context, test string, seed uint64) (builder.Result, error) {
	order := probe.Request{Test: test, Seed: seed, Real: p.Real || p.standsStill.Load()}
	r, err := p.once(ctx, order)
	if err != nil || order.Real || r.Verdict != suite.Untested {
		return r, err
	}
	why, which := strings.ReplaceAll(r.Why, "\n", " "), "this test runs"
	if r.Why != probe.TooSlow {
		p.standsStill.Store(true)
		which = "this test and the following ones run"
	}
	order.Real = true
	r, err = p.once(ctx, order)
	r.Warnings = append(r.Warnings, fmt.Sprintf("%s in real time, as virtual time did not work: %s", which, why))
	return r, err
}

// maxOutput is how many bytes of a program's standard output are read. The probe cuts what the tests print.
const maxOutput = 64 << 20

func (p *Program) once(ctx context.Context, o probe.Request) (builder.Result, error) {
	order, err := json.Marshal(o)
	if err != nil {
		return builder.Result{}, err
	}
	seal, began := rand.Text(), time.Now()
	c := exec.CommandContext(ctx, p.Path)
	var said builder.Tail
	c.Dir, c.Stdin, c.Stderr = p.Dir, strings.NewReader(fmt.Sprintf("%s\n%s\n", seal, order)), &said
	stdout, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		return builder.Result{}, err
	}
	out, _ := io.ReadAll(io.LimitReader(stdout, maxOutput)) // without a result, the program has died
	stdout.Close()
	err = c.Wait()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) || interrupted(ctx, c) {
		return builder.Result{}, cmp.Or(ctx.Err(), err)
	}
	var r builder.Result
	printed, result, _ := bytes.Cut(out, []byte("\n"+seal+" result "))
	if json.NewDecoder(bytes.NewReader(result)).Decode(&r.Result) != nil {
		r = builder.CrashResult(o.Test, o.Seed, cmp.Or(said.String(), c.ProcessState.String()), string(printed))
		r.Lines = "=== RUN   Test" + o.Test + "\n"
		if r.Failure != nil {
			r.Course = suite.Failed
		}
	} else if r.Verdict != suite.Passed {
		r.Output = builder.LastLines(string(printed) + said.String())
	}
	r.RealSeconds, r.RealTime = time.Since(began).Seconds(), o.Real
	return r, nil
}

// interrupted reports whether the context has ended. Ctrl-C reaches all programs of a terminal, and may end the test's
// program a moment before this one notices it.
func interrupted(ctx context.Context, c *exec.Cmd) bool {
	if !c.ProcessState.Success() {
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
	return ctx.Err() != nil
}
