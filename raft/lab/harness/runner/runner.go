// Package runner is the program around a student's package. It runs the suite and writes each
// result as a line of JSON. `tabraft lab run` builds the program with the student's package and
// starts it once for each core. In a page, a Worker runs one test with it (see Order).
package runner

import (
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"runtime/metrics"
	"slices"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/suite"
)

// Exit statuses of the program. A panic gives 2.
const (
	// Passed: all tests that ran passed.
	Passed = 0
	// Failed: at least one test failed.
	Failed = 1
	// Misused: no test ran.
	Misused = 10
	// Aborted: a goroutine of a test cannot be stopped, so the remaining tests did not run.
	Aborted = 11
	// OutOfMemory: the program used more than MaxMemory.
	OutOfMemory = 12
)

// MaxMemory is how many bytes the program may use.
const MaxMemory = 2 << 30

// ModeVariable is the environment variable with the suite.Mode of the runs. It is no flag, because folders of
// `tabraft lab new` keep an older copy of this package, which would refuse an unknown flag.
const ModeVariable = "TABRAFT_LAB_MODE"

// memoryInterval is the time between checks of MaxMemory.
const memoryInterval = 100 * time.Millisecond

// Main runs the tests that the command line selects, with a student's Make in the form of any year.
// services are the student's services on that Raft, each as a kvsuite.Lab. Main does not return.
//
//	-run PATTERN   which tests, as go test's -run: those of the Raft, or else those of a service
//	-seed N        of the first run
//	-count N       runs of each test, with seeds N, N+1, ...
//	-real          in real time
//	-past TIME     how long a run goes on after a rule was broken
//	-rows GAPS     try the rows of these gaps instead, as 1,2 or all, and write one gapcases.Answers for each gap
//	-results FD    the file descriptor (on Windows, the handle) for the results; the default is the standard
//	               output, which the student's code also writes to
//
// Under GOOS=js, if the host has set tabraftLab, Main carries out its order instead: see Order.
//
// This package must not import database. Otherwise the programs of all students would contain it, also
// of those who have no service.
func Main(makeRaft any, services ...suite.Lab) {
	if served(makeRaft, services) {
		os.Exit(Passed)
	}
	o := suite.Options{Mode: suite.Mode(os.Getenv(ModeVariable))}
	flag.StringVar(&o.Run, "run", "", "which tests, as go test's -run")
	flag.Uint64Var(&o.Seed, "seed", 0, "seed of the first run")
	flag.IntVar(&o.Count, "count", 1, "runs of each test")
	flag.BoolVar(&o.Real, "real", false, "in real time")
	flag.DurationVar(&o.Past, "past", 0, "how long to go on after a rule was broken")
	inRows := flag.String("rows", "", "try the rows of these gaps instead, as 1,2 or all")
	results := flag.Uint("results", 1, "file descriptor for the results")
	flag.Parse()
	o.Make = tested(makeRaft, services, o.Run)

	// Ctrl-C reaches all programs of a terminal. The program that started this one stops it, and
	// must not report a crash of the Raft.
	signal.Ignore(os.Interrupt)
	var running atomic.Pointer[string]
	go watchMemory(&running)
	out := json.NewEncoder(os.Stdout)
	if *results != 1 {
		out = json.NewEncoder(os.NewFile(uintptr(*results), "results"))
	}
	if *inRows != "" {
		var gaps []int
		if *inRows != "all" {
			if err := json.Unmarshal([]byte("["+*inRows+"]"), &gaps); err != nil {
				end(Misused, err.Error())
			}
		}
		gapcases.Ask(makeRaft, func(a gapcases.Answers) { out.Encode(a) }, gaps...)
		os.Exit(Passed)
	}
	o.Before = func(c suite.Case, seed uint64) {
		what := fmt.Sprintf("test %s with seed %d", c.ID(), seed)
		running.Store(&what)
	}
	o.After = func(r suite.Result) {
		if err := out.Encode(r); err != nil {
			end(Misused, err.Error())
		}
	}
	report, err := suite.Run(o)
	switch {
	case err != nil:
		end(Misused, err.Error())
	case report.Aborted != "":
		end(Aborted, report.Aborted)
	case !report.Passed():
		os.Exit(Failed)
	}
	os.Exit(Passed)
}

// tested returns what has the tests that a pattern matches: the student's Make, or one of the services.
func tested(makeRaft any, services []suite.Lab, pattern string) any {
	if _, err := suite.Select(pattern); err != nil {
		for _, s := range append(slices.Clip(services), suite.Scenes(makeRaft)) {
			if _, err := suite.SelectFrom(s.Cases(), pattern); err == nil {
				return s
			}
		}
	}
	return makeRaft
}

func end(status int, why string) {
	fmt.Fprintln(os.Stderr, why)
	os.Exit(status)
}

// watchMemory ends the program before it uses all memory of the machine. It also runs while another
// goroutine never waits, except under GOOS=js. There the page checks the memory, too.
func watchMemory(running *atomic.Pointer[string]) {
	held := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for {
		time.Sleep(memoryInterval)
		if metrics.Read(held); held[0].Value.Uint64() > MaxMemory {
			what := "the program"
			if p := running.Load(); p != nil {
				what = *p
			}
			end(OutOfMemory, fmt.Sprintf("%s holds more than %d MiB of memory", what, MaxMemory>>20))
		}
	}
}
