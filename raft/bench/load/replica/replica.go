// Package replica is the common part of the programs that run one server each, with TLS and fsync: the state machine,
// the load, and the protocol with the program that compares them. Requests and results are lines of JSON on standard
// input and output. Each client is a goroutine in the leader's process that waits for its result.
package replica

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math"
	mathrand "math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Server is a contender's server.
type Server interface {
	// Propose returns when the command is committed and applied.
	Propose(command []byte) error
	// Read returns when the leader may serve a linearizable read.
	Read() error
	// Leads reports whether the server is the leader.
	Leads() bool
}

// Barrierer is a Server whose Read is weaker than a linearizable read. Barrier is its linearizable one.
type Barrierer interface{ Barrier() error }

// Config configures a server. ID is the 1-based position of the server's address in Servers.
type Config struct {
	ID                    int
	Servers               []string
	Dir, Certificate, Key string
	// Database is set if the server is to keep its state in a database.
	Database bool
	// Listen is set if the address in Servers is that of a proxy, which delays the traffic to Listen.
	Listen string
}

// Op is the operation that a Request asks for.
type Op string

const (
	Start  Op = "start"  // start the server of Config
	Status Op = "status" // only report the server's state
	Load   Op = "load"   // Clients propose commands with values of Bytes for Millis, or until Calls are made
	Read   Op = "read"   // Clients read for Millis
	Strict Op = "strict" // the same, by Barrier if the server has that
	Fill   Op = "fill"   // set the first Keys keys to values of Bytes
	Await  Op = "await"  // wait until the state's size is Bytes and its checksum is Sum
)

// Request is one instruction from the benchmark to a server's process.
type Request struct {
	Op              Op
	Config          Config
	Clients, Millis int
	Calls           int64
	// Pause is the longest random pause of a client before each call.
	Pause time.Duration
	Keys  int
	Bytes int64
	Sum   uint32
}

// Result answers a Request.
type Result struct {
	Error string
	// Took is the duration of the request, Calls counts its commands or reads, and Median is their median duration,
	// which is measured only with a Pause.
	Took, Median time.Duration
	Calls        int64
	Leads        bool
	Bytes        int64
	Sum          uint32
}

// keys is how many keys the commands overwrite.
const keys = 1024

type program struct {
	open   func(Config, *State) (Server, error)
	server Server
	state  State
}

// Serve answers requests until standard input ends.
func Serve(open func(Config, *State) (Server, error)) {
	debug.SetGCPercent(100)
	debug.SetMemoryLimit(math.MaxInt64)
	p := &program{open: open}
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

func (p *program) answer(req Request) (res Result) {
	began := time.Now()
	if err := p.run(req, &res); err != nil {
		return Result{Error: err.Error()}
	}
	res.Took, res.Leads = time.Since(began), p.server.Leads()
	res.Bytes, res.Sum = p.state.bytes.Load(), p.state.sum.Load()
	return res
}

func (p *program) run(req Request, res *Result) (err error) {
	switch req.Op {
	case Start:
		p.server, err = p.open(req.Config, &p.state)
	case Status:
	case Load:
		value := make([]byte, req.Bytes)
		rand.Read(value)
		err = runClients(req, res, func(n int64) error { return p.server.Propose(numberedCommand(n, value)) })
	case Read, Strict:
		read := p.server.Read
		if b, ok := p.server.(Barrierer); ok && req.Op == Strict {
			read = b.Barrier
		}
		err = runClients(req, res, func(int64) error { return read() })
	case Fill:
		err = p.fill(req.Keys, req.Bytes)
	case Await:
		for p.state.bytes.Load() != req.Bytes || p.state.sum.Load() != req.Sum {
			time.Sleep(time.Millisecond)
		}
	default:
		err = fmt.Errorf("there is no request %q", req.Op)
	}
	return err
}

// numberedCommand returns the nth command of a load.
func numberedCommand(n int64, value []byte) []byte {
	command := append(binary.BigEndian.AppendUint32(make([]byte, 0, 4+len(value)), uint32(n%keys)), value...)
	binary.BigEndian.PutUint64(command[4:], uint64(n))
	return command
}

// runClients makes numbered calls from concurrent clients, until the request's time or number of calls is reached.
func runClients(req Request, res *Result, call func(n int64) error) error {
	var calls atomic.Int64
	var all sync.WaitGroup
	errs, durations := make([]error, req.Clients), make([][]time.Duration, req.Clients)
	end := time.Now().Add(time.Duration(req.Millis) * time.Millisecond)
	for i := range req.Clients {
		all.Go(func() {
			for errs[i] == nil && (req.Calls > 0 || time.Now().Before(end)) {
				n := calls.Add(1) - 1
				if req.Calls > 0 && n >= req.Calls {
					return
				}
				if req.Pause == 0 {
					errs[i] = call(n)
					continue
				}
				time.Sleep(mathrand.N(req.Pause))
				began := time.Now()
				errs[i] = call(n)
				durations[i] = append(durations[i], time.Since(began))
			}
		})
	}
	all.Wait()
	res.Calls = cmp.Or(req.Calls, calls.Load())
	if sorted := slices.Sorted(slices.Values(slices.Concat(durations...))); len(sorted) > 0 {
		res.Median = sorted[len(sorted)/2]
	}
	return cmp.Or(errs...)
}

// fill sets the first keys to random values of the given size.
func (p *program) fill(keys int, size int64) error {
	var all sync.WaitGroup
	errs := make([]error, 32)
	for i := range errs {
		all.Go(func() {
			for key := i; key < keys && errs[i] == nil; key += len(errs) {
				command := make([]byte, 4+size)
				rand.Read(command)
				binary.BigEndian.PutUint32(command, uint32(key))
				errs[i] = p.server.Propose(command)
			}
		})
	}
	all.Wait()
	return cmp.Or(errs...)
}
