package grade

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
)

// worker.go: the parent's side of host.go. It enforces the time limits, which count CPU time, so that nobody gets a
// worse grade because the computer is busy.

// A worker runs tests of a submission, one after another.
type worker struct {
	*grading
	program  string
	timeouts *timeouts // shared by the workers of a submission
	host     *host     // nil if the next run needs a new process
}

// timeouts counts the runs of a submission that were stopped. Each one halves the limit that it hit, down to a floor,
// because a bug that stops one test usually stops many.
type timeouts struct{ stalled, overlong atomic.Int32 }

// limits returns the CPU time that the next run may use between two heartbeats, and in all.
func (w *worker) limits() (stall, total time.Duration) {
	stall = w.Limit / 9
	if w.Points != nil && w.Points.Service != "" { // checking a history for linearizability has no heartbeats
		stall = w.Limit / 3
	}
	return stall >> min(w.timeouts.stalled.Load(), 3), w.Limit >> min(w.timeouts.overlong.Load(), 3)
}

// runTest adds runs to a test, with the next seeds, as long as it needs more. After a run that gives no result, the
// remaining ones count as failed, because they would probably not end either.
func (w *worker) runTest(ctx context.Context, t *Test, needsRun func(*Test) bool) error {
	for needsRun(t) && t.Untested == "" {
		seed := uint64(firstSeed + t.Runs)
		r, err := w.judge(ctx, t, seed)
		switch silent := (*silentError)(nil); {
		case errors.As(err, &silent) && w.Points.Course != nil:
			// With several threads, the course's tests tolerate a loop that never waits.
			t.Untested = "in the sandbox, which is slower than go test and has one thread: " + silent.why
		case errors.As(err, &silent):
			t.add(builder.CrashResult(t.ID, seed, silent.why, ""))
			t.Runs, t.silent = w.Points.Runs, true
			return nil
		case err != nil:
			return err
		default:
			if r.Failure != nil && t.Failure == nil || r.Beyond != nil && t.Beyond == nil {
				w.locate(ctx, r)
			}
			t.add(r)
		}
	}
	return nil
}

// judge returns the course's verdict for a seed, and apart from it what the lab has found.
func (w *worker) judge(ctx context.Context, t *Test, seed uint64) (builder.Result, error) {
	r, err := w.run(ctx, runner.Request{Test: t.ID, Seed: seed})
	if w.Points.Course != nil {
		return w.confirm(ctx, t, seed, r, err)
	}
	if err != nil {
		return r, err
	}
	return builder.Judge(r, func(mode suite.Mode) (builder.Result, error) {
		if mode == suite.Aimed && t.Beyond != nil { // only the first finding is shown
			return builder.Result{}, nil
		}
		again, err := w.run(ctx, runner.Request{Test: t.ID, Seed: seed, Mode: mode})
		if silent := (*silentError)(nil); errors.As(err, &silent) && mode == suite.Aimed {
			return builder.Result{}, nil
		}
		return again, err
	})
}

// confirm repeats a failed run of a course's test in real time, until the test has failed there once. If it passes
// there, that result counts, so virtual time alone costs no points. A violation of safety needs no confirmation.
func (w *worker) confirm(ctx context.Context, t *Test, seed uint64, r builder.Result, err error) (builder.Result, error) {
	silent := (*silentError)(nil)
	overlong := errors.As(err, &silent) && silent.overlong
	if !overlong && (err != nil || r.Verdict != suite.Failed || r.Failure.Harm != "" || t.Confirmed) {
		return r, err
	}
	real, realErr := w.run(ctx, runner.Request{Test: t.ID, Seed: seed, Real: true})
	switch {
	case realErr == nil && real.Verdict == suite.Passed:
		t.Overturned++
		return real, nil
	case realErr == nil && !overlong:
		t.Confirmed = real.Verdict == suite.Failed
		return r, nil
	}
	return real, realErr
}

// locate repeats a run with a failure or a finding, to find the line that broke the rule.
func (w *worker) locate(ctx context.Context, r builder.Result) {
	f := cmp.Or(r.Failure, r.Beyond)
	if f.Finding != nil && f.Code == nil {
		again, err := w.run(ctx, runner.Request{Test: r.Test, Seed: r.Seed, Lines: true})
		other := cmp.Or(again.Failure, again.Beyond)
		if err == nil && other != nil && other.Finding != nil && other.Finding.Rule == f.Finding.Rule {
			f.Code = other.Code
		}
	}
	if c := w.Points.Course; c != nil && f.Code != nil {
		f.Code.File = c.Relative(f.Code.File)
	}
}

// run makes one run. If it returns an error, the process has ended.
func (w *worker) run(ctx context.Context, o runner.Request) (r builder.Result, err error) {
	answer, err := w.ask(ctx, o)
	if err != nil {
		return r, err
	}
	if err := json.Unmarshal(answer, &r); err != nil {
		w.end()
		return r, &silentError{why: fmt.Sprintf("a result cannot be read: %v", err)}
	}
	return r, nil
}

// ask sends an order to the process, and returns its answer.
//
// A process in an endless loop sends no heartbeats, and its CPU time is only known once it has been killed. If it turns
// out to have had less than the limit, the run is repeated with as much more real time as that suggests.
func (w *worker) ask(ctx context.Context, o runner.Request) (answer []byte, err error) {
	stall, total := w.limits()
	for {
		if w.host == nil {
			if w.host, err = w.startHost(ctx, w.program); err != nil {
				return nil, err
			}
		}
		h, wait := w.host, time.Duration(float64(stall)*max(1.2, float64(w.slowdown.Load())/100))
		json.NewEncoder(h.in).Encode(o) // if the process has ended, answer says so
		if answer, err = h.answer(wait, total); err == nil {
			return answer, nil
		}
		w.end()
		if errors.Is(err, errOverlong) {
			w.timeouts.overlong.Add(1)
			return nil, &silentError{overlong: true, why: fmt.Sprintf(
				"the run was stopped after %v of CPU time: the Raft computes, sends or prints far too much", total)}
		}
		if !errors.Is(err, errSilent) {
			return nil, err
		}
		used := h.process.ProcessState.UserTime() + h.process.ProcessState.SystemTime() - h.cpu
		w.slowdown.Store(int64(130 * float64(wait) / float64(max(used, stall/4))))
		if used >= stall {
			w.timeouts.stalled.Add(1)
			return nil, &silentError{why: fmt.Sprintf(
				"an endless loop: a goroutine ran for %v of CPU time without waiting for anything", stall)}
		}
	}
}

func (w *worker) end() {
	if w.host != nil {
		w.host.stop(nil)
		w.host.process.Wait()
		w.host = nil
	}
}

// A silentError says why a submission gave no result.
type silentError struct {
	why      string
	overlong bool // it made progress, but too slowly
}

func (e *silentError) Error() string { return e.why }

// The reasons for which a process is killed.
var (
	errSilent   = errors.New("the sandbox does not answer")
	errOverlong = errors.New("the run takes too long")
)

// A host is a process that calls Host.
type host struct {
	ctx     context.Context
	stop    context.CancelCauseFunc
	process *exec.Cmd
	in      io.Writer
	out     *bufio.Scanner
	said    builder.Tail
	cpu     time.Duration // at the last heartbeat
}

// startHost starts a process, and waits until it has compiled the program.
func (g *grading) startHost(ctx context.Context, program string) (*host, error) {
	h := &host{}
	h.ctx, h.stop = context.WithCancelCause(ctx)
	args := append(g.Host[1:len(g.Host):len(g.Host)], HostCommand, program, filepath.Join(g.temp, "cache"))
	h.process = exec.CommandContext(h.ctx, g.Host[0], args...)
	h.process.Env = []string{"PATH=" + os.Getenv("PATH")}
	h.process.Stderr = &h.said
	in, err := h.process.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := h.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	h.in, h.out = in, bufio.NewScanner(out)
	h.out.Buffer(nil, 2*maxLine)
	if err := h.process.Start(); err != nil {
		return nil, err
	}
	if _, err := h.line(compileLimit); err != nil {
		h.stop(nil)
		h.process.Wait()
		if errors.Is(err, errSilent) {
			err = &silentError{why: fmt.Sprintf("compiling it took more than %v", compileLimit)}
		}
		return nil, err
	}
	return h, nil
}

// answer reads heartbeats until the answer comes. It waits that long for each line, and allows the run a total of CPU
// time.
func (h *host) answer(wait, total time.Duration) ([]byte, error) {
	for start := time.Duration(-1); ; {
		line, err := h.line(wait)
		if err != nil {
			return nil, err
		}
		cpu, err := strconv.ParseInt(string(line[:min(len(line), 20)]), 10, 64)
		if err != nil {
			return line, nil
		}
		if h.cpu = time.Duration(cpu); start < 0 {
			start = h.cpu
		}
		if h.cpu-start > total {
			return nil, errOverlong
		}
	}
}

// line returns the next line of the process. If none comes within the limit, it kills the process.
func (h *host) line(limit time.Duration) ([]byte, error) {
	silence := time.AfterFunc(limit, func() { h.stop(errSilent) })
	defer silence.Stop()
	if h.out.Scan() {
		return h.out.Bytes(), nil
	}
	if h.ctx.Err() != nil {
		return nil, context.Cause(h.ctx)
	}
	err := h.process.Wait()
	return nil, &silentError{why: fmt.Sprintf("its process ended: %v\n%s", err, h.said.String())}
}
