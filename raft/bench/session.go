package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"tabraft/raft/bench/load"
)

// answerTimeout is how long a program may take for one request, in addition to the measured time.
const answerTimeout = 90 * time.Second

// session is one run of the benchmark.
type session struct {
	options
	dir      string // the temporary directory for the built programs
	running  map[string]*program
	modfiles map[string]string // keyed by base commit
	speeds   []speed
	failures []string
}

func newSession(o options) (*session, error) {
	if _, err := os.Stat(filepath.Join("etcd36", "go.mod")); err != nil {
		return nil, errors.New("it is to be run in its own folder, as `make bench-core` does")
	}
	dir, err := os.MkdirTemp("", "tabraft-bench-")
	if err != nil {
		return nil, err
	}
	fmt.Printf("%s, %d CPUs, GOGC=100\n", runtime.Version(), runtime.NumCPU())
	s := &session{options: o, dir: dir, running: map[string]*program{}, modfiles: map[string]string{}}
	for i, base := range o.bases {
		if s.modfiles[base], err = modfileFor(base, filepath.Join(dir, fmt.Sprint("base", i))); err != nil {
			s.close()
			return nil, err
		}
	}
	return s, nil
}

func (s *session) close() {
	for _, p := range s.running {
		p.stop()
	}
	os.RemoveAll(s.dir)
}

// program is one contender's process.
type program struct {
	cmd     *exec.Cmd
	in      io.WriteCloser
	answers chan load.Result
	failed  error // why the program cannot take requests
}

// request sends a request to a contender's program, and returns the result. It builds and starts the program if
// necessary.
func (s *session) request(k contender, req load.Request) (load.Result, error) {
	key := k.program + " " + k.base
	p := s.running[key]
	if p == nil {
		var err error
		if p, err = s.start(k); err != nil {
			p = &program{failed: err}
			s.failures = append(s.failures, err.Error())
		}
		s.running[key] = p
	}
	return p.request(req)
}

// build builds a contender's program, and returns its path.
func (s *session) build(k contender) (string, error) {
	dir, err := os.MkdirTemp(s.dir, "program-")
	if err != nil {
		return "", err
	}
	out := filepath.Join(dir, strings.ReplaceAll(k.program, "/", "-")+".exe")
	build := exec.Command("go", "build", "-trimpath", "-o", out) // -trimpath lets Go cache the builds of other commits
	build.Dir = k.program
	if k.base != "" {
		build.Args = append(build.Args, "-mod=mod", "-modfile", s.modfiles[k.base])
	}
	if text, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("building %s for %s: %w\n%s", k.program, k.name, err, text)
	}
	return out, nil
}

func (s *session) start(k contender) (*program, error) {
	out, err := s.build(k)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(out)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	answers, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &program{cmd: cmd, in: in, answers: make(chan load.Result, 1)}
	go p.read(answers)
	return p, nil
}

func (p *program) read(r io.Reader) {
	defer close(p.answers)
	lines := bufio.NewScanner(r)
	for lines.Scan() {
		var res load.Result
		if err := json.Unmarshal(lines.Bytes(), &res); err != nil {
			res = load.Result{Error: "an answer that is none: " + err.Error()}
		}
		p.answers <- res
	}
}

func (p *program) request(req load.Request) (load.Result, error) {
	if p.failed != nil {
		return load.Result{}, p.failed
	}
	if err := json.NewEncoder(p.in).Encode(req); err != nil {
		return load.Result{}, err
	}
	select {
	case res, ok := <-p.answers:
		if !ok {
			p.failed = errors.New("the program has ended")
			return res, p.failed
		}
		if res.Error != "" {
			return res, errors.New(res.Error)
		}
		return res, nil
	case <-time.After(answerTimeout + time.Duration(req.Millis)*time.Millisecond):
		p.failed = fmt.Errorf("no answer after %v", answerTimeout)
		p.stop()
		return load.Result{}, p.failed
	}
}

func (p *program) stop() {
	if p.cmd == nil {
		return
	}
	p.in.Close()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.cmd.Wait()
	}()
	select {
	case <-ended:
	case <-time.After(time.Second):
		p.cmd.Process.Kill()
		<-ended
	}
}
