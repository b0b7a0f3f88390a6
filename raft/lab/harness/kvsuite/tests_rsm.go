package kvsuite

import (
	"encoding/binary"
	"sync"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/suite"
)

// rsm.go: the tests of a replicated state machine. The service on it is a counter.

func rsmTests(year course.Year) []test {
	one := func(name, title string, part byte, maxState int, body func(*lab)) test {
		return test{maxState: maxState, body: body, course: suite.Case{
			Name: name, Part: part, Service: true, Year: year, Servers: 3, Title: title + network(false),
		}}
	}
	return []test{
		one("Basic4A", "Test RSM basic", 'A', -1, rsmBasic),
		one("Concurrent4A", "Test concurrent submit", 'A', -1, rsmConcurrent),
		one("LeaderFailure4A", "Test Leader Failure", 'A', -1, rsmLeaderFailure),
		one("LeaderPartition4A", "Test Leader Partition", 'A', -1, rsmLeaderPartition),
		one("RestartReplay4A", "Test Restart", 'A', -1, rsmRestartReplay),
		one("Shutdown4A", "Test Shutdown", 'A', -1, rsmShutdown),
		one("RestartSubmit4A", "Test Restart and submit", 'A', -1, rsmRestartSubmit),
		one("Snapshot4C", "Test creating and restoring snapshot", 'C', maxState, rsmSnapshot),
	}
}

// A Step is an operation of the counter. It is exported for gob.
type Step struct{ By int }

// Sum is the result of a Step.
type Sum struct{ N int }

// A counter is the service on each server. It implements the StateMachine of every rsm.
type counter struct {
	l  *lab
	mu sync.Mutex
	n  int
	// For package causes:
	done     int
	restored bool
}

// machines says what the counters have done.
func (l *lab) machines() []causes.Machine {
	var all []causes.Machine
	for _, s := range l.group().servers {
		if r := s.run.Load(); r != nil && r.program.counter != nil {
			c := r.program.counter
			c.mu.Lock()
			all = append(all, causes.Machine{Server: s.number, Done: c.done, Restored: c.restored, Waiting: int(s.submits.Load())})
			c.mu.Unlock()
		}
	}
	return all
}

func (c *counter) DoOp(req any) any {
	step, ok := req.(Step)
	switch {
	case !ok:
		c.l.Fail(WrongAnswer, "DoOp gets a %T; it must get what was given to Submit, a %T", req, step)
	case step.By < 0:
		c.l.Fail(Minority, "a server carries out an operation that only a leader without a majority was given")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n += step.By
	c.done++
	return Sum{c.n}
}

func (c *counter) Snapshot() []byte {
	return binary.AppendVarint(nil, int64(c.value()))
}

func (c *counter) Restore(snapshot []byte) {
	n, size := binary.Varint(snapshot)
	if size != len(snapshot) || size == 0 {
		c.l.Fail(WrongAnswer, "Restore gets %d bytes that Snapshot has not returned", len(snapshot))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n, c.restored = int(n), true
}

func (c *counter) value() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.n
}

// submitLimit is how long a test looks for a server that takes an operation.
const submitLimit = 10 * time.Second

// submit gives an operation to the servers, one after another, until one has carried it out. some are
// the servers to ask, by default all. It returns -1 if no server has done so within submitLimit.
func (l *lab) submit(by int, some ...int) int {
	if len(some) == 0 {
		some = []int{0, 1, 2}
	}
	for begun := l.Now(); l.Now()-begun < submitLimit; l.Sleep(50 * time.Millisecond) {
		for _, i := range some {
			if n, ok := l.submitTo(i, by); ok {
				return n
			}
		}
	}
	return -1
}

// submitTo gives an operation to one server. It reports whether the server has carried it out.
func (l *lab) submitTo(i, by int) (int, bool) {
	s := l.group().servers[i]
	r := s.run.Load()
	if r == nil || s.alone {
		return 0, false
	}
	return l.submitIn(s, r, by)
}

func (l *lab) submitIn(s *server, r *run, by int) (int, bool) {
	type answer struct {
		err    rpc.Err
		result any
	}
	answered := make(chan answer, 1)
	s.submits.Add(1)
	l.Go(new(sync.WaitGroup), func() {
		defer s.submits.Add(-1)
		var a answer
		l.CallBlocking(s.number, "Submit", func() { a.err, a.result = r.program.submit(Step{by}) })
		answered <- a
	})
	var a answer
	select {
	case a = <-answered:
	case <-r.process:
	case <-l.Failed():
	}
	l.Sleep(0) // ends if the test has failed
	if a.err != rpc.OK {
		return 0, false
	}
	l.CountOperation()
	sum, ok := a.result.(Sum)
	if !ok {
		l.Failf(WrongAnswer, "Submit of server %d returns a %T; it must return the result of DoOp, a %T", s.id, a.result, sum)
	}
	return sum.N, true
}

// increment adds one to the counter, which must then be want.
func (l *lab) increment(want int) {
	switch got := l.submit(1); {
	case got == -1:
		l.FailWaiting(NoAnswer, "no server has carried out an operation within %v", submitLimit)
	case got != want:
		l.Failf(WrongAnswer, "after %d increments the counter is %d", want, got)
	}
}

// count waits until the counter of some servers has a value.
func (l *lab) count(want, servers int) {
	const limit = 30 * time.Second
	var values []int
	for begun := l.Now(); l.Now()-begun < limit; l.Sleep(10 * time.Millisecond) {
		values = nil
		have := 0
		for _, s := range l.group().servers {
			if r := s.run.Load(); r != nil {
				values = append(values, r.program.counter.value())
				if values[len(values)-1] == want {
					have++
				}
			}
		}
		if have >= servers {
			return
		}
	}
	l.Failf(Uneven, "the counter should be %d on %d servers, and is %d: each server must carry out each operation once", want, servers, values)
}

func rsmBasic(l *lab) {
	for i := range 10 {
		l.increment(i + 1)
		l.count(i+1, l.Servers)
	}
}

func rsmConcurrent(l *lab) {
	const n = 50
	l.together(n, func() { l.submit(1) })
	l.count(n, l.Servers)
}

// together runs f in n goroutines, and waits for all.
func (l *lab) together(n int, f func()) {
	var all sync.WaitGroup
	l.begin(&all, n, f)
	if l.within(answerLimit, &all) < 0 {
		l.FailWaiting(NoAnswer, "some calls of Submit have not returned after %v, although all servers are up and connected", answerLimit)
	}
}

func (l *lab) begin(all *sync.WaitGroup, n int, f func()) {
	for range n {
		l.Go(all, f)
	}
}

// rsmLeaderFailure: the others go on without the leader, and it follows when it is back.
func rsmLeaderFailure(l *lab) {
	l.increment(1)
	l.count(1, l.Servers)
	leader, _ := l.group().leader()
	l.group().separate(leader)
	l.increment(2)
	l.count(2, l.Servers-1)
	l.group().heal()
	l.count(2, l.Servers)
}

// rsmLeaderPartition: what a leader without a majority was given is never carried out, and those who
// wait for it learn that soon after the network is whole again.
func rsmLeaderPartition(l *lab) {
	const n = 100
	l.increment(1)
	l.count(1, l.Servers)
	g := l.group()
	leader, others := g.leader()
	old := g.servers[leader].run.Load()
	g.separate(leader)
	var waiting sync.WaitGroup
	l.begin(&waiting, n, func() {
		if _, ok := l.submitIn(g.servers[leader], old, -1); ok {
			l.Failf(Minority, "Submit of a leader that was cut off returns OK: without a majority nothing may be committed")
		}
	})
	l.Sleep(10 * time.Millisecond) // so that the old leader has them in its log
	l.submit(1, others...)
	if l.within(time.Second, &waiting) >= 0 {
		l.Failf(Minority, "all calls of Submit have returned at a leader that was cut off; it cannot know yet what will become of them")
	}
	g.heal()
	if l.within(time.Second, &waiting) < 0 {
		l.FailWaiting(NoAnswer, "some calls of Submit have not returned 1s after their leader was connected again: it leads no more, so they will never have a result")
	}
	l.count(2, l.Servers)
}

// rsmRestartReplay: restarted servers carry out the log again.
func rsmRestartReplay(l *lab) { l.restartAfter(100) }

// restartAfter makes some increments, restarts all servers and makes one more.
func (l *lab) restartAfter(n int) {
	for i := range n {
		l.increment(i + 1)
		l.count(i+1, l.Servers)
	}
	l.group().crashAll()
	l.Sleep(down)
	l.group().startAll()
	l.increment(n + 1)
	l.Sleep(time.Second)
	l.count(n+1, l.Servers)
}

// rsmShutdown: calls of Submit return after their server was killed.
func rsmShutdown(l *lab) { l.killWhileSubmitting() }

func (l *lab) killWhileSubmitting() {
	const n, limit = 100, submitLimit + time.Second
	var waiting sync.WaitGroup
	l.begin(&waiting, n, func() { l.submit(0) })
	l.Sleep(20 * time.Millisecond)
	l.group().crashAll()
	if l.within(limit, &waiting) < 0 {
		l.FailWaiting(NoAnswer, "some calls of Submit have not returned %v after Kill: let Raft close applyCh, or look now and then whether it still leads", limit)
	}
}

// rsmRestartSubmit: operations from before a restart are not taken for those after it.
func rsmRestartSubmit(l *lab) {
	const n = 100
	l.restartAfter(n)
	l.killWhileSubmitting()
	l.group().startAll()
	l.increment(n + 2)
	l.count(n+2, l.Servers)
}

// rsmSnapshot: the log is cut, and restarted servers begin with a snapshot.
func rsmSnapshot(l *lab) {
	const n, factor = 100, 2
	for i := range n {
		l.increment(i + 1)
	}
	l.count(n, l.Servers)
	l.checkSizes(factor * maxState)
	l.group().crashAll()
	l.group().startAll()
	l.increment(n + 1)
	l.count(n+1, l.Servers)
}
