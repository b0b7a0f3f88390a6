// Package sandbox is the process in which the grader runs a submission. The submission runs in wazero, and can access
// only its own memory, its standard streams and an in-memory disk (disk.go). Its clock and random numbers are derived
// from the seed, as in the browser (raft/lab/harness/seeded), so runs are deterministic. Only a request for real time
// uses this computer's clock.
//
// This package is no API for other modules.
package sandbox

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/experimental/sysfs"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/tool/builder"
)

const (
	// maxMemory is the memory limit of a submission in bytes, and memoryPages the same in pages of 64 KiB.
	maxMemory   = 448 << 20
	memoryPages = maxMemory >> 16
	// clockStep is how far the clock advances on each read, in nanoseconds.
	clockStep = int64(time.Millisecond) / 1024
	// epoch is the start of virtual time, 1 January 2000, in Unix seconds.
	epoch = 946684800
	// heartbeatInterval is the least real time between two heartbeats. They are sent when virtual time advances, which
	// the program reports by sched_yield (the toolchain's patches/sandbox), so an endless loop sends none.
	heartbeatInterval = 100 * time.Millisecond
)

// environment is the complete environment of a submission. Without GOMEMLIMIT, garbage alone could exhaust the memory,
// because the runner makes collections rare.
var environment = [][2]string{
	{"PWD", workDir}, {"HOME", "/home/student"}, {"USER", "student"}, {"GOMEMLIMIT", "300MiB"},
}

// Command is the hidden subcommand that calls Main.
const Command = "grade-sandbox"

// Main is the main function of a sandbox process, which its parent starts as
//
//	PROGRAM Command FILE CACHE
//
// FILE is the compiled submission, and CACHE is wazero's compilation cache. The files in the optional folder FILE.data
// appear in the submission's working directory.
//
// Main writes an empty line when it is ready. It then reads one runner.Request per line, and replies with a
// builder.Result or with exam questions, all as JSON. Each reply is preceded by heartbeats, which are lines with the
// process's CPU time in nanoseconds. The first heartbeat marks the start of the run.
func Main(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	if len(args) != 2 {
		return errors.New("this command is for tabraft lab grade only")
	}
	// Allocate this buffer first: Go does not clear fresh memory, so the OS commits only the pages that are used. The
	// buffer counts as live heap, so even a low GC percentage keeps collections rare.
	linear := &memory{all: make([]byte, memoryPages<<16)}
	debug.SetGCPercent(15)
	program, err := os.ReadFile(args[0])
	if err != nil {
		return err
	}
	data, err := readData(args[0] + DataSuffix)
	if err != nil {
		return err
	}
	cache, err := wazero.NewCompilationCacheWithDir(args[1])
	if err != nil {
		return err
	}
	defer cache.Close(ctx)
	config := wazero.NewRuntimeConfig().WithCompilationCache(cache).WithMemoryLimitPages(memoryPages)
	wasm := wazero.NewRuntimeWithConfig(ctx, config)
	defer wasm.Close(ctx)
	if _, err := wasi_snapshot_preview1.Instantiate(ctx, wasm); err != nil {
		return err
	}
	compiled, err := wasm.CompileModule(experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0)), program)
	if err != nil {
		return err
	}
	// Release the compiler's garbage, which together with a large run would exceed Gradescope's memory limit.
	debug.FreeOSMemory()
	if _, err := fmt.Fprintln(out); err != nil {
		return err
	}
	ctx = experimental.WithMemoryAllocator(ctx, linear)
	box := &sandbox{wasm: wasm, compiled: compiled, data: data}
	box.heartbeat = func() {
		if _, err := fmt.Fprintln(out, int64(cpuTime())); err != nil {
			os.Exit(1) // the parent is gone, and nothing else would end this run
		}
	}
	requests, lines := json.NewDecoder(in), json.NewEncoder(out)
	for {
		var o runner.Request
		switch err := requests.Decode(&o); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		result, questions := box.run(ctx, o)
		var answer any = result
		if o.Exam {
			answer = questions
		}
		if err := lines.Encode(answer); err != nil {
			return err
		}
	}
}

// memory is the linear memory of a submission. All runs reuse one buffer, because clearing it is faster than faulting
// in new pages.
type memory struct {
	all  []byte
	used uint64
}

// Allocate implements experimental.MemoryAllocator.
func (m *memory) Allocate(_, _ uint64) experimental.LinearMemory { return m }

// Reallocate implements experimental.LinearMemory. wazero has checked size against memoryPages.
func (m *memory) Reallocate(size uint64) []byte {
	m.used = max(m.used, size)
	return m.all[:size:size]
}

// Free implements experimental.LinearMemory.
func (m *memory) Free() {
	clear(m.all[:m.used])
	m.used = 0
}

// A sandbox runs a compiled submission, in a new instance for each request.
type sandbox struct {
	wasm      wazero.Runtime
	compiled  wazero.CompiledModule
	data      map[string][]byte // the files in the working directory
	heartbeat func()
}

// run executes a test with one seed, or generates exam questions.
func (s *sandbox) run(ctx context.Context, o runner.Request) (builder.Result, json.RawMessage) {
	s.heartbeat()
	request, err := json.Marshal(o)
	if err != nil {
		return builder.CrashResult(o.Test, o.Seed, err.Error(), ""), nil
	}
	token := rand.Text()
	var stdout, stderr builder.Tail
	events, random := &eventFile{token: []byte(token + " ")}, seededRandom(o.Seed)
	var clock int64
	began, lastBeat := time.Now(), time.Now()
	sleep := func(ns int64) {
		clock += max(0, ns)
		if o.Real {
			time.Sleep(min(time.Duration(ns), time.Second)) // Go sleeps again if it wakes too early
		}
	}
	noteProgress := func() {
		if time.Since(lastBeat) > heartbeatInterval {
			lastBeat = time.Now()
			s.heartbeat()
		}
	}
	now := func() int64 {
		clock += clockStep
		if o.Real {
			noteProgress() // there is no virtual time, and the test's own timeouts end it while the clock is read
			clock = int64(time.Since(began)) + 1
		}
		return clock
	}
	disk := newDisk(s.data, map[string]io.Writer{
		"events": events, "null": io.Discard, "stdout": &stdout, "tty": &stdout, "stderr": &stderr,
	})
	config := wazero.NewModuleConfig().WithName("").WithArgs("raft").
		WithFSConfig(wazero.NewFSConfig().(sysfs.FSConfig).WithSysFSMount(disk, "/")).
		WithStdin(strings.NewReader(token+"\n"+string(request)+"\n")).WithStdout(&stdout).WithStderr(&stderr).
		WithRandSource(&random).WithNanosleep(sleep).WithNanotime(now, 1).WithOsyield(noteProgress).
		WithWalltime(func() (int64, int32) { ns := now(); return epoch + ns/1e9, int32(ns % 1e9) }, 1)
	for _, variable := range environment {
		config = config.WithEnv(variable[0], variable[1])
	}
	module, err := s.wasm.InstantiateModule(ctx, s.compiled, config)
	if module != nil {
		module.Close(ctx)
	}
	if events.refusal != "" {
		r := engine.Result{Test: o.Test, Seed: o.Seed, Verdict: engine.Untested, Why: engine.Unfit(events.refusal)}
		return builder.Result{Result: r}, events.questions
	}
	if events.result == nil {
		return builder.CrashResult(o.Test, o.Seed, crashOutput(stderr.String(), err), stdout.String()), events.questions
	}
	r := builder.Result{Result: events.result.Result}
	if r.Verdict == engine.Failed {
		r.Output = strings.TrimSpace(stdout.String() + stderr.String())
	}
	return r, nil
}

// crashOutput returns the standard error of a program that exited without a result. Its last line is the reason.
func crashOutput(stderr string, err error) string {
	status := uint32(0)
	if exit := (*sys.ExitError)(nil); errors.As(err, &exit) {
		status = exit.ExitCode()
	} else if err != nil { // a WebAssembly trap
		trap, _, _ := strings.Cut(err.Error(), "\n")
		return stderr + "\n" + trap
	}
	if strings.TrimSpace(stderr) == "" {
		return fmt.Sprintf("exit status %d before the test was over", status)
	}
	return stderr
}

// seededRandom is a deterministic source of random bytes, identical to the one in seeded.js.
type seededRandom uint64

func (c *seededRandom) Read(b []byte) (int, error) {
	for i := range b { // splitmix64
		*c += 0x9e3779b97f4a7c15
		z := uint64(*c)
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		b[i] = byte(z ^ z>>31)
	}
	return len(b), nil
}

// eventFile implements /dev/events. It accepts only lines that begin with a secret token, which the lab's runner knows
// and the student's code does not.
type eventFile struct {
	token     []byte
	line      []byte
	result    *runner.Result
	questions json.RawMessage // the questions of an exam
	refusal   string          // why the program has not started the student's code
}

// MaxLine limits the length of an event, in bytes. Results are long, because they include the timeline of a run.
const MaxLine = 64 << 20

func (s *eventFile) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		s.line = append(s.line, line...)
		if s.line[len(s.line)-1] != '\n' && len(s.line) < MaxLine {
			break // the rest of the line comes with the next call
		}
		if event, ok := bytes.CutPrefix(s.line, s.token); ok {
			s.handle(event)
		}
		s.line = s.line[:0]
	}
	return len(p), nil
}

func (s *eventFile) handle(event []byte) {
	kind, text, _ := bytes.Cut(bytes.TrimSpace(event), []byte(" "))
	result := &runner.Result{}
	switch string(kind) {
	case "exam":
		if json.Valid(text) {
			s.questions = bytes.Clone(text)
		}
	case runner.RefusedEvent:
		_ = json.Unmarshal(text, &s.refusal) // the runner has encoded it
	case "result":
		if json.Unmarshal(text, result) == nil {
			s.result = result
		}
	}
}
