package load

import (
	"errors"
	"fmt"
	"runtime"
	"sync"
	"time"
)

// Cluster is a cluster of servers with their own goroutines in this process. They use in-memory storage. Server 0 is
// the leader.
type Cluster interface {
	// Propose proposes a command on the leader without waiting for it to commit. When the leader has applied the
	// command, Answers.Done is called with the number of the client. A client waits for one command at a time.
	Propose(client int, command []byte)
	// Close stops the servers. After it returns, no goroutine uses their Machines.
	Close() error
}

// OpenCluster starts a cluster with one server for each machine. It returns when server 0 leads.
type OpenCluster func(variant string, machines []*Machine, answers *Answers) (Cluster, error)

const (
	// clientRing is how many distinct commands each client cycles through.
	clientRing = 16
	// settleTime is how long the last commands may take to reach all servers. commandTimeout is how long any command
	// may wait for its result.
	settleTime     = 5 * time.Second
	commandTimeout = 20 * time.Second
)

// Client returns the number of the client that proposed a command.
func Client(command []byte) int { return int(Number(command) / clientRing) }

// Answers collects the numbers of the clients whose commands the leader has applied. Its methods may be called from any
// goroutine.
type Answers struct {
	// Clients is the number of clients. They are numbered from 0.
	Clients int

	mu   sync.Mutex
	done []int32
	err  error
	wake chan struct{} // holds a token if there are answers to take
}

// Done is called when the leader has applied a client's command.
func (a *Answers) Done(client int) {
	a.mu.Lock()
	a.done = append(a.done, int32(client))
	a.mu.Unlock()
	a.signal()
}

// Fail ends the run with an error.
func (a *Answers) Fail(err error) {
	a.mu.Lock()
	if a.err == nil {
		a.err = err
	}
	a.mu.Unlock()
	a.signal()
}

func (a *Answers) signal() {
	select {
	case a.wake <- struct{}{}:
	default:
	}
}

// Yield lets other goroutines run, so that a queue fills before it is drained. Every driver that runs its own loop
// around another library calls Yield, because the batching makes those drivers two to three times as fast. tabraft's
// node yields by itself. With a single client there is nothing to batch.
func (a *Answers) Yield() {
	if a.Clients > 1 {
		runtime.Gosched()
	}
}

// take waits for answers and returns all of them. spare becomes the buffer for later answers.
func (a *Answers) take(spare []int32) ([]int32, error) {
	<-a.wake
	a.Yield()
	a.mu.Lock()
	defer a.mu.Unlock()
	all := a.done
	a.done = spare[:0]
	return all, a.err
}

// generator is the closed-loop load generator. One goroutine simulates many clients, as behind a shared connection.
// Each client proposes its next command when its previous command has been answered.
type generator struct {
	cluster  Cluster
	answers  *Answers
	commands [][]byte // clientRing commands for each client
	clients  []client
	latency  histogram

	proposed, answered uint64
	spare              []int32
}

type client struct {
	next uint32 // counts the client's commands, and selects one from its ring
	at   time.Time
}

// ClusterBench returns the benchmark of an implementation's servers.
func ClusterBench(open OpenCluster) Bench {
	return func(req Request) (Result, error) {
		if req.Outstanding < 1 || req.Outstanding > 1<<16 {
			return Result{}, fmt.Errorf("%d outstanding commands", req.Outstanding)
		}
		machines := newMachines(req.Servers)
		g := newGenerator(req)
		var err error
		if g.cluster, err = open(req.Variant, machines, g.answers); err != nil {
			return Result{}, err
		}
		res, err := g.measure(req)
		if err == nil {
			err = settle(machines, g.proposed)
		}
		if closed := g.cluster.Close(); err == nil {
			err = closed
		}
		if err == nil {
			err = g.check(machines)
		}
		return res, err
	}
}

func newGenerator(req Request) *generator {
	g := &generator{
		answers:  &Answers{Clients: req.Outstanding, wake: make(chan struct{}, 1)},
		commands: make([][]byte, req.Outstanding*clientRing),
		clients:  make([]client, req.Outstanding),
	}
	for i := range g.commands {
		g.commands[i] = command(uint64(i), req.Size)
	}
	return g
}

// measure runs the load for a warm-up and for the measured time, and then waits for the last
// answers.
func (g *generator) measure(req Request) (Result, error) {
	limit := time.Duration(max(req.Millis, 1)) * time.Millisecond
	watchdog := time.AfterFunc(limit+limit/5+commandTimeout, func() {
		g.answers.Fail(fmt.Errorf("the commands were not answered within %v", commandTimeout))
	})
	defer watchdog.Stop()

	now := time.Now()
	for i := range g.clients {
		g.propose(i, now)
	}
	if err := g.run(limit / 5); err != nil {
		return Result{}, err
	}
	g.latency, g.answered = histogram{}, 0
	m, err := begin(req)
	if err != nil {
		return Result{}, err
	}
	if err := g.run(limit); err != nil {
		return Result{}, err
	}
	res, err := m.end(req, int(g.answered))
	if err != nil {
		return res, err
	}
	res.P50, res.P99 = int64(g.latency.percentile(0.5)), int64(g.latency.percentile(0.99))
	return res, g.drain()
}

func (g *generator) propose(i int, now time.Time) {
	c := &g.clients[i]
	c.at = now
	c.next++
	g.proposed++
	g.cluster.Propose(i, g.commands[i*clientRing+int(c.next%clientRing)])
}

// run keeps all clients busy until limit has passed.
func (g *generator) run(limit time.Duration) error {
	for end := time.Now().Add(limit); ; {
		done, err := g.answers.take(g.spare)
		if err != nil {
			return err
		}
		now := time.Now()
		for _, i := range done {
			g.latency.add(now.Sub(g.clients[i].at))
			g.propose(int(i), now)
		}
		g.answered += uint64(len(done))
		g.spare = done
		if now.After(end) {
			return nil
		}
	}
}

// drain waits for the remaining answers.
func (g *generator) drain() error {
	for waiting := len(g.clients); waiting > 0; {
		done, err := g.answers.take(g.spare)
		if err != nil {
			return err
		}
		waiting -= len(done)
		g.spare = done
	}
	return nil
}

// settle waits until every server has applied all commands.
func settle(machines []*Machine, commands uint64) error {
	for deadline := time.Now().Add(settleTime); ; time.Sleep(time.Millisecond) {
		behind := 0
		for _, m := range machines {
			if m.Published() < commands {
				behind++
			}
		}
		if behind == 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%d servers have not applied the %d commands after %v", behind, commands, settleTime)
		}
	}
}

// check returns an error unless all servers have applied all commands, in the same order.
func (g *generator) check(machines []*Machine) error {
	if len(g.answers.done) > 0 {
		return errors.New("a command was answered twice")
	}
	for _, m := range machines {
		if err := m.check(g.proposed, machines[0].sum); err != nil {
			return err
		}
	}
	return nil
}

// VerifyCluster runs the node benchmark briefly. It returns an error if a counted command was not committed. It is for
// tests.
func VerifyCluster(open OpenCluster, variant string) error {
	for _, outstanding := range []int{1, 64} {
		res, err := ClusterBench(open)(Request{Variant: variant, Servers: 3, Size: 100, Outstanding: outstanding, Millis: 50})
		if err != nil {
			return fmt.Errorf("%d outstanding: %w", outstanding, err)
		}
		if res.P50 <= 0 || res.P99 < res.P50 {
			return fmt.Errorf("%d outstanding: p50 %d ns, p99 %d ns", outstanding, res.P50, res.P99)
		}
	}
	return nil
}
