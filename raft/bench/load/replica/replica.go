// Package replica is the common part of the programs that run one server each, with TLS and fsync: the state machine,
// the load, and the protocol with the program that compares them. Requests and results are lines of JSON on standard
// input and output. Each client is a goroutine in the leader's process that waits for its result.
package replica

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"
)

// Server is a contender's server.
type Server interface {
	// Propose returns when the command is committed and applied.
	Propose(command []byte) error
	// Snapshot returns when a snapshot is durable.
	Snapshot() error
	// Admit adds a new server to the cluster. It is called on the leader.
	Admit(id int, address string) error
	Status() (leads bool, term uint64)
}

// Config configures a server. ID is the 1-based position of the server's address in Servers.
type Config struct {
	ID                    int
	Servers               []string
	Join                  bool
	Dir, Certificate, Key string
}

// Op is the operation that a Request asks for.
type Op string

const (
	Start    Op = "start"    // start the server of Config
	Status   Op = "status"   // only report the server's state
	Load     Op = "load"     // Clients propose commands of 100 bytes for Millis
	Fill     Op = "fill"     // grow the state by Bytes, in values of 4 KiB
	Snapshot Op = "snapshot" // take a snapshot while Clients propose commands of 100 bytes
	Admit    Op = "admit"    // add the server in Config to the cluster
	Await    Op = "await"    // wait until the state's size is Bytes and its checksum is Sum
)

// Request is one instruction from the benchmark to a server's process.
type Request struct {
	Op              Op
	Config          Config
	Clients, Millis int
	Bytes           int64
	Sum             uint32
}

// Result answers a Request.
type Result struct {
	Error string
	// Took is the duration of the request; for Snapshot, it covers only the snapshot itself. Commits counts the
	// commands, and Longest is the latency of the slowest command.
	Took, Longest time.Duration
	Commits       int64
	// Memory is the peak memory of the Go runtime during the request. PeakMemory is the peak since the process started.
	Memory, PeakMemory uint64
	Leads              bool
	Term               uint64
	Bytes              int64
	Sum                uint32
}

const (
	// smallKeys is how many keys the commands of 100 bytes overwrite. Fill writes the keys above those.
	smallKeys  = 1024
	smallValue = 100
	largeValue = 4 << 10
	fillers    = 256
	// margin is how long the load runs before and after a snapshot, which may have late effects.
	margin = 300 * time.Millisecond
)

type program struct {
	open         func(Config, *State) (Server, error)
	server       Server
	state        State
	memory, peak atomic.Uint64
}

// Serve answers requests until standard input ends.
func Serve(open func(Config, *State) (Server, error)) {
	debug.SetGCPercent(100)
	debug.SetMemoryLimit(math.MaxInt64)
	p := &program{open: open}
	go func() {
		for range time.Tick(10 * time.Millisecond) {
			p.measureMemory()
		}
	}()
	in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for {
		var req Request
		err := in.Decode(&req)
		if err == nil {
			err = out.Encode(p.answer(req))
		}
		if err == io.EOF {
			return
		} else if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
}

func (p *program) measureMemory() {
	s := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(s)
	held := s[0].Value.Uint64() - s[1].Value.Uint64()
	raise(&p.memory, held)
	raise(&p.peak, held)
}

func raise(most *atomic.Uint64, to uint64) {
	for old := most.Load(); old < to && !most.CompareAndSwap(old, to); old = most.Load() {
	}
}

func (p *program) answer(req Request) (res Result) {
	if req.Op == Snapshot {
		debug.FreeOSMemory() // so that Memory does not depend on when the last GC ran
	}
	p.memory.Store(0)
	began := time.Now()
	if err := p.run(req, &res); err != nil {
		return Result{Error: err.Error()}
	}
	if res.Took == 0 {
		res.Took = time.Since(began)
	}
	p.measureMemory()
	res.Memory, res.PeakMemory = p.memory.Load(), p.peak.Load()
	res.Leads, res.Term = p.server.Status()
	res.Bytes, res.Sum = p.state.bytes.Load(), p.state.sum.Load()
	return res
}

func (p *program) run(req Request, res *Result) (err error) {
	switch req.Op {
	case Start:
		p.server, err = p.open(req.Config, &p.state)
	case Status:
	case Load:
		end := time.Now().Add(time.Duration(req.Millis) * time.Millisecond)
		err = p.load(req.Clients, smallValue, res, func(n int64) (int64, bool) {
			return n % smallKeys, time.Now().Before(end)
		})
	case Fill:
		first := smallKeys + p.state.bytes.Load()/largeValue
		err = p.load(fillers, largeValue, res, func(n int64) (int64, bool) { return first + n, n*largeValue < req.Bytes })
	case Snapshot:
		err = p.snapshot(req.Clients, res)
	case Admit:
		err = p.server.Admit(req.Config.ID, req.Config.Servers[req.Config.ID-1])
	case Await:
		for p.state.bytes.Load() != req.Bytes || p.state.sum.Load() != req.Sum {
			time.Sleep(time.Millisecond)
		}
	default:
		err = fmt.Errorf("there is no request %q", req.Op)
	}
	return err
}

// load runs concurrent clients that propose values of the given size. The function next returns the key of the nth
// command, or false at the end.
func (p *program) load(clients, size int, res *Result, next func(n int64) (key int64, more bool)) error {
	var begun, commits atomic.Int64
	var longest atomic.Uint64
	var all sync.WaitGroup
	errs := make([]error, clients)
	value := make([]byte, size)
	rand.Read(value)
	for i := range clients {
		all.Go(func() {
			for errs[i] == nil {
				n := begun.Add(1) - 1
				key, more := next(n)
				if !more {
					return
				}
				command := append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+size), uint32(key)), value...)
				binary.BigEndian.PutUint64(command[4:], uint64(n))
				began := time.Now()
				errs[i] = p.server.Propose(command)
				raise(&longest, uint64(time.Since(began)))
				commits.Add(1)
			}
		})
	}
	all.Wait()
	res.Commits, res.Longest = commits.Load(), time.Duration(longest.Load())
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

func (p *program) snapshot(clients int, res *Result) error {
	var over atomic.Bool
	loaded := make(chan error)
	go func() {
		loaded <- p.load(clients, smallValue, res, func(n int64) (int64, bool) { return n % smallKeys, !over.Load() })
	}()
	time.Sleep(margin)
	began := time.Now()
	err := p.server.Snapshot()
	res.Took = time.Since(began)
	time.Sleep(margin)
	over.Store(true)
	return errors.Join(err, <-loaded)
}
