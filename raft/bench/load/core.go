package load

import (
	"fmt"
	"time"
)

// Core is a cluster of an implementation's consensus code, without goroutines: messages are delivered by function
// calls, and storage is in memory. Server 0 is the leader once OpenCore returns.
type Core interface {
	// Propose makes the leader append a command.
	Propose(command []byte) error
	// Deliver processes the servers' output and delivers their messages, until nothing is left to do. Then the leader
	// has applied all proposed commands. If everywhere is set, all servers have applied them.
	Deliver(everywhere bool) error
	// Compact makes the servers drop the entries that all of them have applied.
	Compact() error
}

// OpenCore starts a cluster in which server i applies commands to machines[i].
type OpenCore func(machines []*Machine) (Core, error)

const (
	// compactEvery is the number of commands after which the log is compacted.
	compactEvery = 16384
	// ring is the number of distinct commands, a power of two. The commands are reused, so that the load generator
	// allocates nothing.
	ring = 4096
	// timeCheck is the number of commands between two reads of the clock.
	timeCheck = 64
)

// coreRun is one run of the core bench.
type coreRun struct {
	req      Request
	cluster  Core
	machines []*Machine
	commands [][]byte

	proposed  uint64
	sum       uint64
	compacted uint64
}

// CoreBench returns the benchmark of an implementation's core.
func CoreBench(open OpenCore) Bench {
	return func(req Request) (Result, error) {
		r, err := newCoreRun(req, open)
		if err != nil {
			return Result{}, err
		}
		if err := r.warmUp(); err != nil {
			return Result{}, err
		}
		m, err := begin(req)
		if err != nil {
			return Result{}, err
		}
		ops, err := r.loop(req.Ops, time.Duration(req.Millis)*time.Millisecond)
		if err != nil {
			return Result{}, err
		}
		res, err := m.end(req, ops)
		if err != nil {
			return res, err
		}
		return res, r.check()
	}
}

func newCoreRun(req Request, open OpenCore) (*coreRun, error) {
	r := &coreRun{req: req, machines: newMachines(req.Servers), commands: make([][]byte, ring)}
	for i := range r.commands {
		r.commands[i] = command(uint64(i), req.Size)
	}
	var err error
	r.cluster, err = open(r.machines)
	return r, err
}

func newMachines(n int) []*Machine {
	machines := make([]*Machine, n)
	for i := range machines {
		machines[i] = &Machine{}
	}
	return machines
}

// warmUp fills the caches.
func (r *coreRun) warmUp() error {
	_, err := r.loop(r.req.Ops/5, time.Duration(r.req.Millis)*time.Millisecond/5)
	return err
}

// loop proposes ops commands or, if ops is 0, as many as fit into the time limit. It returns how
// many were done.
func (r *coreRun) loop(ops int, limit time.Duration) (int, error) {
	start, from, checked := time.Now(), r.proposed, uint64(0)
	for {
		done := r.proposed - from
		if ops > 0 && done >= uint64(ops) {
			return int(done), nil
		}
		if ops <= 0 && done >= checked {
			if time.Since(start) >= limit {
				return int(done), nil
			}
			checked = done + timeCheck
		}
		if err := r.round(); err != nil {
			return int(done), err
		}
		if r.proposed-r.compacted >= compactEvery {
			r.compacted = r.proposed
			if err := r.cluster.Deliver(true); err != nil {
				return int(done), err
			}
			if err := r.cluster.Compact(); err != nil {
				return int(done), err
			}
		}
	}
}

// round proposes one command or one batch, and checks that it was applied.
func (r *coreRun) round() error {
	switch r.req.Load {
	case LoadOne, LoadAnswered:
		if err := r.cluster.Propose(r.next()); err != nil {
			return err
		}
	case LoadSeparate:
		for range Batch {
			if err := r.cluster.Propose(r.next()); err != nil {
				return err
			}
		}
	default:
		return fmt.Errorf("there is no load %q", r.req.Load)
	}
	everywhere := r.req.Load != LoadAnswered
	if err := r.cluster.Deliver(everywhere); err != nil {
		return err
	}
	for i, m := range r.machines {
		if m.count != r.proposed && (everywhere || i == 0) {
			return fmt.Errorf("server %d has applied %d commands of %d", i, m.count, r.proposed)
		}
	}
	return nil
}

// next returns the next command, and counts it as proposed.
func (r *coreRun) next() []byte {
	n := r.proposed % ring
	r.proposed++
	r.sum = addToSum(r.sum, n)
	return r.commands[n]
}

// check returns an error unless every server has applied every command, in order.
func (r *coreRun) check() error {
	if err := r.cluster.Deliver(true); err != nil {
		return err
	}
	for _, m := range r.machines {
		if err := m.check(r.proposed, r.sum); err != nil {
			return err
		}
	}
	return nil
}

// VerifyCore runs every load of the core benchmark briefly. It returns an error if a counted command was not committed.
// It is for tests.
func VerifyCore(open OpenCore) error {
	bench := CoreBench(open)
	for _, servers := range []int{1, 3, 5} {
		for _, load := range []string{LoadOne, LoadAnswered, LoadSeparate} {
			const ops = compactEvery + 2*Batch // enough to compact at least once
			req := Request{Load: load, Servers: servers, Size: 100, Ops: ops}
			res, err := bench(req)
			if err != nil {
				return fmt.Errorf("%d servers, load %s: %w", servers, load, err)
			}
			if res.Ops < ops || res.Nanos <= 0 {
				return fmt.Errorf("%d servers, load %s: %d commands in %d ns", servers, load, res.Ops, res.Nanos)
			}
		}
	}
	return nil
}
