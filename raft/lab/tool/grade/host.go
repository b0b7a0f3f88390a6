package grade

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
	"strings"
	"time"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/experimental/sysfs"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"
	"github.com/tetratelabs/wazero/sys"

	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
)

// host.go: the sandbox process. A submission is a WebAssembly program, which reaches nothing but its own memory, its
// output, a disk in memory (disk.go), and the clock and random numbers made here. Both follow from the seed, as in the
// lab's page (raft/lab/harness/seeded), and there is one thread. So a seed gives the same run on every computer. Only
// runner.Order.Real gives it this computer's clock.

const (
	// memoryPages is how much memory a hand-in may have, in pages of 64 KB.
	memoryPages = 448 << 20 >> 16
	// clockStep is the time that passes each time a hand-in reads the clock.
	clockStep = int64(time.Millisecond) / 1024
	// epoch is the year 2000, at which virtual time begins, in seconds since 1970.
	epoch = 946684800
	// heartbeatReads is how often a submission reads the clock between two heartbeats. Go's scheduler reads it at each
	// switch between goroutines, so a correct Raft gets there in a fraction of a second, and an endless loop never does.
	heartbeatReads = 1 << 10
)

// environment is all that a submission finds in its environment. Without GOMEMLIMIT, garbage alone could fill the
// memory, because the runner makes collections rare.
var environment = [][2]string{
	{"PWD", workDir}, {"HOME", "/home/student"}, {"USER", "student"}, {"GOMEMLIMIT", "300MiB"},
}

// HostCommand is the first argument of a process that is to call Host.
const HostCommand = "host-of-a-hand-in"

// Host runs a hand-in for its parent process, which has started it as
//
//	PROGRAM HostCommand FILE CACHE
//
// FILE is the submission, and CACHE a folder for compiled programs. The files of the folder FILE.data, if there is one,
// are in the submission's working directory. Host writes an empty line when the submission is compiled for this
// computer. Then each line of in is a runner.Order, and Host answers it by a builder.Result, or by the questions of an
// exam, all as JSON. Before the answer come heartbeats: lines with the CPU time of the process, in nanoseconds. The
// first one marks the start of the run.
func Host(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	if len(args) != 2 {
		return errors.New("this command is for tabraft lab grade only")
	}
	program, err := os.ReadFile(args[0])
	if err != nil {
		return err
	}
	data, err := readData(args[0] + dataSuffix)
	if err != nil {
		return err
	}
	cache, err := wazero.NewCompilationCacheWithDir(args[1])
	if err != nil {
		return err
	}
	defer cache.Close(ctx)
	machine := wazero.NewRuntimeWithConfig(ctx, wazero.NewRuntimeConfig().WithCompilationCache(cache).WithMemoryLimitPages(memoryPages))
	defer machine.Close(ctx)
	if _, err := wasi_snapshot_preview1.Instantiate(ctx, machine); err != nil {
		return err
	}
	compiled, err := machine.CompileModule(experimental.WithCompilationWorkers(ctx, runtime.GOMAXPROCS(0)), program)
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(out); err != nil {
		return err
	}
	ctx = experimental.WithMemoryAllocator(ctx, &memory{})
	box := &sandbox{machine: machine, compiled: compiled, data: data}
	box.heartbeat = func() {
		if _, err := fmt.Fprintln(out, int64(cpuTime())); err != nil {
			os.Exit(1) // the parent is gone, and nothing else would end this run
		}
	}
	orders, lines := json.NewDecoder(in), json.NewEncoder(out)
	for {
		var o runner.Request
		switch err := orders.Decode(&o); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
		result, asked := box.run(ctx, o)
		var answer any = result
		if o.Exam {
			answer = asked
		}
		if err := lines.Encode(answer); err != nil {
			return err
		}
	}
}

// memory is the memory of a hand-in. All runs use the same, one after another, since the system needs
// longer to give new memory than it takes to clear the old.
type memory struct {
	all  []byte
	used uint64
}

// Allocate implements experimental.MemoryAllocator.
func (m *memory) Allocate(_, _ uint64) experimental.LinearMemory { return m }

// Reallocate implements experimental.LinearMemory.
func (m *memory) Reallocate(size uint64) []byte {
	if size > uint64(len(m.all)) {
		larger := make([]byte, min(2*size, memoryPages<<16))
		copy(larger, m.all[:m.used])
		m.all = larger
	}
	m.used = max(m.used, size)
	return m.all[:size:size]
}

// Free implements experimental.LinearMemory.
func (m *memory) Free() {
	clear(m.all[:m.used])
	m.used = 0
}

// A sandbox runs a compiled submission, each time from its start.
type sandbox struct {
	machine   wazero.Runtime
	compiled  wazero.CompiledModule
	data      map[string][]byte // the files in the working directory
	heartbeat func()
}

// run runs a test with one seed, or makes an exam.
func (s *sandbox) run(ctx context.Context, o runner.Request) (builder.Result, json.RawMessage) {
	s.heartbeat()
	order, err := json.Marshal(o)
	if err != nil {
		return builder.CrashResult(o.Test, o.Seed, err.Error(), ""), nil
	}
	seal := rand.Text()
	var stdout, stderr builder.Tail
	events, chance := &sealed{seal: []byte(seal + " ")}, chance(o.Seed)
	var clock, reads int64
	began, lastBeat := time.Now(), time.Now()
	sleep := func(ns int64) {
		if clock += max(0, ns); o.Real {
			time.Sleep(min(time.Duration(ns), time.Second)) // Go sleeps again if it wakes too early
		}
		if o.Real && time.Since(lastBeat) > time.Second/10 {
			lastBeat = time.Now()
			s.heartbeat()
		}
	}
	now := func() int64 {
		if reads++; reads%heartbeatReads == 0 {
			s.heartbeat()
		}
		if clock += clockStep; o.Real {
			clock = int64(time.Since(began)) + 1
		}
		return clock
	}
	disk := newDisk(s.data, map[string]io.Writer{
		"events": events, "null": io.Discard, "stdout": &stdout, "tty": &stdout, "stderr": &stderr,
	})
	config := wazero.NewModuleConfig().WithName("").WithArgs("raft").
		WithFSConfig(wazero.NewFSConfig().(sysfs.FSConfig).WithSysFSMount(disk, "/")).
		WithStdin(strings.NewReader(seal+"\n"+string(order)+"\n")).WithStdout(&stdout).WithStderr(&stderr).
		WithRandSource(&chance).WithNanosleep(sleep).WithNanotime(now, 1).
		WithWalltime(func() (int64, int32) { ns := now(); return epoch + ns/1e9, int32(ns % 1e9) }, 1)
	for _, variable := range environment {
		config = config.WithEnv(variable[0], variable[1])
	}
	module, err := s.machine.InstantiateModule(ctx, s.compiled, config)
	if module != nil {
		module.Close(ctx)
	}
	if events.result == nil {
		return builder.CrashResult(o.Test, o.Seed, whyEnded(stderr.String(), err), stdout.String()), events.asked
	}
	r := builder.Result{Result: events.result.Result}
	if r.Verdict == suite.Failed {
		r.Output = strings.TrimSpace(stdout.String() + stderr.String())
	}
	return r, nil
}

// whyEnded returns the standard error of a program that ended without a result. Its last line is the reason.
func whyEnded(stderr string, err error) string {
	status := uint32(0)
	if exit := (*sys.ExitError)(nil); errors.As(err, &exit) {
		status = exit.ExitCode()
	} else if err != nil { // a trap
		return stderr + "\n" + FirstLine(err.Error())
	}
	if strings.TrimSpace(stderr) == "" {
		return fmt.Sprintf("exit status %d before the test was over", status)
	}
	return stderr
}

// chance is the source of random bytes, as in seeded.js.
type chance uint64

func (c *chance) Read(b []byte) (int, error) {
	for i := range b { // splitmix64
		*c += 0x9e3779b97f4a7c15
		z := uint64(*c)
		z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
		z = (z ^ z>>27) * 0x94d049bb133111eb
		b[i] = byte(z ^ z>>31)
	}
	return len(b), nil
}

// sealed is the file /dev/events. Lines that begin with the seal are events of the program around the submission: see
// raft/lab/harness/runner/host.go. It ignores all others.
type sealed struct {
	seal   []byte
	line   []byte
	result *runner.Result
	asked  json.RawMessage // the questions of an exam
}

// maxLine bounds a line, in bytes. A result has the story of a run.
const maxLine = 64 << 20

func (s *sealed) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		s.line = append(s.line, line...)
		if s.line[len(s.line)-1] != '\n' && len(s.line) < maxLine {
			break // the rest of the line comes with the next call
		}
		if event, ok := bytes.CutPrefix(s.line, s.seal); ok {
			s.hear(event)
		}
		s.line = s.line[:0]
	}
	return len(p), nil
}

func (s *sealed) hear(event []byte) {
	kind, text, _ := bytes.Cut(bytes.TrimSpace(event), []byte(" "))
	told := &runner.Result{}
	switch string(kind) {
	case "exam":
		if json.Valid(text) {
			s.asked = bytes.Clone(text)
		}
	case "result":
		if json.Unmarshal(text, told) == nil {
			s.result = told
		}
	}
}
