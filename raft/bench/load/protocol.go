package load

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"runtime/debug"
)

// Request asks a contender's program for one benchmark run.
type Request struct {
	// Bench is a name that the program passed to Serve: core or node.
	Bench string
	// Variant selects a configuration of the implementation. Each program defines its own variants. Empty means the
	// program's default.
	Variant string `json:",omitempty"`
	// Load is the load of the core benchmark; see the Load constants.
	Load string `json:",omitempty"`
	// Servers is the size of the cluster, and Size the size of a command in bytes.
	Servers, Size int
	// Outstanding is the number of commands in flight in the node benchmark.
	Outstanding int `json:",omitempty"`
	// Millis is how long to measure; the warm-up takes a fifth of it in addition. If Millis is 0,
	// the run ends after Ops commands.
	Millis int `json:",omitempty"`
	Ops    int `json:",omitempty"`
	// Profile is a file for the CPU profile of the run, and AllocProfile a file for its
	// allocations. Empty means no profile.
	Profile, AllocProfile string `json:",omitempty"`
}

// Loads of the core bench.
const (
	// LoadOne proposes one command and delivers messages until every server has applied it. Then it
	// proposes the next one.
	LoadOne = "one"
	// LoadAnswered waits only until the leader has applied the command. This is when a client gets
	// its answer.
	LoadAnswered = "answered"
	// LoadSeparate proposes Batch commands with one call for each, and then delivers messages until
	// every server has applied them all.
	LoadSeparate = "separate"
)

// Batch is how many commands LoadSeparate proposes at once.
const Batch = 64

// Result answers a Request.
type Result struct {
	// Ops is the number of completed commands, and Nanos the time that they took.
	Ops   int   `json:",omitempty"`
	Nanos int64 `json:",omitempty"`
	// CPUNanos is the processor time of the whole process, on all processors, or 0 if it is not
	// known.
	CPUNanos int64 `json:",omitempty"`
	// Allocs and AllocBytes are the allocations of the whole process in this time.
	Allocs     uint64 `json:",omitempty"`
	AllocBytes uint64 `json:",omitempty"`
	// P50 and P99 are percentiles of the commit latency, in nanoseconds (node benchmark).
	P50, P99 int64 `json:",omitempty"`
	// Error is the reason if there is no result.
	Error string `json:",omitempty"`
}

// OpsPerSecond returns the throughput.
func (r Result) OpsPerSecond() float64 { return float64(r.Ops) * 1e9 / float64(max(r.Nanos, 1)) }

// NanosPerOp returns how long one command took on average.
func (r Result) NanosPerOp() float64 { return float64(r.Nanos) / float64(max(r.Ops, 1)) }

// Bench carries out one request.
type Bench func(Request) (Result, error)

// Serve answers requests until standard input ends. The garbage collector runs with its default
// settings (GOGC=100, no memory limit), even if the environment has others.
func Serve(benches map[string]Bench) {
	debug.SetGCPercent(100)
	debug.SetMemoryLimit(math.MaxInt64)
	if err := serve(os.Stdin, os.Stdout, benches); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func serve(r io.Reader, w io.Writer, benches map[string]Bench) error {
	in := bufio.NewScanner(r)
	out := json.NewEncoder(w)
	for in.Scan() {
		var req Request
		if err := json.Unmarshal(in.Bytes(), &req); err != nil {
			return fmt.Errorf("a request that is none: %w", err)
		}
		res, err := run(benches, req)
		if err != nil {
			res = Result{Error: err.Error()}
		}
		if err := out.Encode(res); err != nil {
			return err
		}
	}
	return in.Err()
}

func run(benches map[string]Bench, req Request) (res Result, err error) {
	bench := benches[req.Bench]
	switch {
	case bench == nil:
		return res, fmt.Errorf("this program has no bench %q", req.Bench)
	case req.Servers < 1 || req.Servers > 64:
		return res, fmt.Errorf("%d servers", req.Servers)
	case req.Size < minCommand || req.Size > 1<<20:
		return res, fmt.Errorf("commands of %d bytes", req.Size)
	case req.Millis <= 0 && req.Ops <= 0:
		return res, fmt.Errorf("neither a time nor a number of commands to measure")
	}
	return bench(req)
}
