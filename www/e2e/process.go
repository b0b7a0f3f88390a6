package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"time"
)

// A process is a program that the harness started, with its output.
type process struct {
	cmd    *exec.Cmd
	output *transcript
	ended  chan struct{}
	err    error // the result of Wait; valid once ended is closed
}

// startProcess starts a program, which is killed at the latest when the test process exits.
func startProcess(name string, args ...string) (*process, error) {
	return startProcessWith(processOptions{}, name, args...)
}

// processOptions are the settings of a process.
type processOptions struct {
	// file, if not nil, becomes file descriptor 3 of the process.
	file *os.File
	// env is the environment. If it is nil, the process has the environment of the tests.
	env []string
	// dir is the working directory. If it is empty, the process runs in the directory of the tests.
	dir string
	// The fields in and out are the standard input and output. If out is nil, the output goes to the transcript.
	in  io.Reader
	out io.Writer
}

func startProcessWith(options processOptions, name string, args ...string) (*process, error) {
	p := &process{cmd: exec.Command(name, args...), output: &transcript{}, ended: make(chan struct{})}
	p.cmd.Stdout, p.cmd.Stderr = p.output, p.output
	p.cmd.Env, p.cmd.Dir = options.env, options.dir
	p.cmd.Stdin = options.in
	if options.out != nil {
		p.cmd.Stdout = options.out
	}
	if options.file != nil {
		p.cmd.ExtraFiles = []*os.File{options.file}
	}
	p.cmd.WaitDelay = outputGrace
	dieWithParent(p.cmd)
	started := make(chan error, 1)
	go func() {
		// The kernel kills a child when the thread that started it exits, so this goroutine stays locked to its thread.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := p.cmd.Start()
		started <- err
		if err == nil {
			p.err = p.cmd.Wait()
			close(p.ended)
		}
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("start %s: %w", name, err)
	}
	return p, nil
}

// kill kills the process, simulating a crash.
func (p *process) kill() {
	p.cmd.Process.Kill()
	<-p.ended
}

// interrupt sends the process SIGINT, and waits for it to exit.
func (p *process) interrupt(limit time.Duration) error {
	if err := p.cmd.Process.Signal(os.Interrupt); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	select {
	case <-p.ended:
		return p.err
	case <-time.After(limit):
		p.kill()
		return fmt.Errorf("did not end within %v of an interrupt", limit)
	}
}

// line waits for a line of output that contains part, and returns the line.
func (p *process) line(part string, limit time.Duration) (string, error) {
	for deadline := time.Now().Add(limit); ; time.Sleep(10 * time.Millisecond) {
		for line := range strings.Lines(p.output.String()) {
			if strings.Contains(line, part) && strings.HasSuffix(line, "\n") {
				return strings.TrimSpace(line), nil
			}
		}
		select {
		case <-p.ended:
			return "", fmt.Errorf("ended (%v) before it said %q:\n%s", p.err, part, p.output)
		default:
		}
		if time.Now().After(deadline) {
			return "", fmt.Errorf("did not say %q within %v:\n%s", part, limit, p.output)
		}
	}
}

// outputGrace is how long to wait for a program's output pipes to close after the program has exited.
const outputGrace = 2 * time.Second

// transcriptKept is how many bytes of a program's output are kept.
const transcriptKept = 4 << 20

// A transcript is a buffer for output. It is safe for concurrent use.
type transcript struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

var _ io.Writer = (*transcript)(nil)

func (t *transcript) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if room := transcriptKept - t.buf.Len(); room > 0 {
		t.buf.Write(p[:min(len(p), room)])
	}
	return len(p), nil
}

func (t *transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.buf.String()
}
