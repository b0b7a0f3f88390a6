package kvsuite

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/suite"
	"tabraft/raft/linearizability"
)

// The ways in which a test of a service fails, beside those of package rules.
const (
	Contradiction            = rules.Contradiction
	WrongAnswer   rules.Kind = "wrong answer of the service"
	NoAnswer      rules.Kind = "no answer"
	Minority      rules.Kind = "an answer without a majority"
	TooSlow       rules.Kind = "too slow"
	TooLarge      rules.Kind = "a snapshot is too large"
	TooMuchMemory rules.Kind = "too much memory"
	TwoHolders    rules.Kind = "two clients hold a lock"
	Uneven        rules.Kind = "servers carried out different operations"
)

// A lab is one run of one test. Only goroutines in its bubble may use it.
type lab struct {
	*suite.Base
	test
	functions functions
	history   *linearizability.Recorder
	calls     *causes.Recorder                        // of the first group
	runs      atomic.Int64                            // how many servers were started
	made      atomic.Int64                            // how many clients were made
	verdict   atomic.Pointer[linearizability.Verdict] // nil before the first check
	holders   [2]int                                  // the clients that have held a lock at the same time

	// shards is nil for a service without shards.
	shards explainer

	mu      sync.Mutex
	groups  []*group              // one, or those that have come in a service with shards
	written map[string]bool       // keys
	replied map[int64]int         // by way.client: the server that answered last
	waits   map[way]time.Duration // since when a server works at a client's request
}

func newLab(b *suite.Base, t test, f functions) *lab {
	return &lab{Base: b, test: t, functions: f, written: map[string]bool{}, replied: map[int64]int{}, waits: map[way]time.Duration{}}
}

// An explainer gets the steps of the clients' calls in place of calls, and explains failures: see sharded.go.
type explainer interface {
	step(way, labrpc.Event)
	asOfRaft(*suite.Failure) rules.Kind
	explain(*suite.Failure, []linearizability.Op, linearizability.Verdict) *rules.Finding
	served() []rules.ShardChange
	stalled() bool
}

// group returns the first group of servers, and the only one of services without shards.
func (l *lab) group() *group { return l.all()[0] }

func (l *lab) all() []*group {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.groups
}

// groupOf returns the last group that was made with an id.
func (l *lab) groupOf(id int) *group {
	groups := l.all()
	last := len(groups) - 1
	for last > 0 && groups[last].id != id {
		last--
	}
	return groups[last]
}

// Start implements suite.Subject.
func (l *lab) Start() {
	l.history, l.calls = linearizability.NewRecorder(l.Now), causes.NewRecorder(l.Servers)
	g := &group{l: l, watch: l.Watch(), calls: l.calls}
	for i := range l.Servers {
		g.add(i)
	}
	l.groups = []*group{g}
	g.startAll()
}

// Steps implements suite.Subject.
func (l *lab) Steps() { l.body(l) }

// A way is the name of an end by which a client reaches a server.
type way struct {
	client int64
	server int
}

// Observe implements suite.Subject.
func (l *lab) Observe(e labrpc.Event) {
	link, byServer := e.End.(labrpc.Link)
	g := l.groupOf(link.Group)
	if byServer {
		g.watch.RPC(e)
	}
	select {
	case <-l.Failed(): // what happens later explains nothing
		g.watch.Stop()
		return
	default:
	}
	switch end := e.End.(type) {
	case labrpc.Link:
		if g.servers[end.From].present.Load() == int64(end.Life) { // goroutines of earlier runs may go on
			g.calls.ByServer(l.Now(), e)
		}
	case way:
		if l.shards != nil {
			l.shards.step(end, e)
			return
		}
		l.calls.ByClient(l.Now(), end.client, end.server, e)
		l.mu.Lock()
		defer l.mu.Unlock()
		switch e.Step {
		case labrpc.Delivered:
			l.waits[end] = l.Now()
		case labrpc.Replied:
			l.replied[end.client] = end.server
			delete(l.waits, end)
		case labrpc.Handled, labrpc.Lost:
			delete(l.waits, end)
		}
	}
}

// ServerOf implements suite.Subject.
func (l *lab) ServerOf(end any) int {
	switch end := end.(type) {
	case labrpc.Link:
		return l.groupOf(end.Group).servers[end.To].number
	case way:
		return end.server
	}
	return -1
}

// Kills implements suite.Subject.
func (l *lab) Kills() []func() {
	var kills []func()
	for _, g := range l.all() {
		for _, s := range g.servers {
			if r := s.run.Load(); r != nil {
				kills = append(kills, func() { l.Call(s.number, "Kill", r.program.kill) })
			}
		}
	}
	return kills
}

// Variables implements suite.Subject. The groups of a service with shards have more servers than the story.
func (l *lab) Variables() []rules.Variables {
	all := make([]rules.Variables, l.Servers)
	for _, g := range l.all() {
		for _, s := range g.servers {
			if r := s.run.Load(); r != nil && len(r.program.named) > 0 && s.number < len(all) {
				all[s.number] = suite.VariablesOf(r.program.named[0])
			}
		}
	}
	return all
}

// Commits implements suite.Subject. A service does not show how many entries it has applied.
func (l *lab) Commits() int { return 0 }

// AsOfRaft implements suite.Subject.
func (l *lab) AsOfRaft(f *suite.Failure) rules.Kind {
	if l.shards != nil {
		return l.shards.asOfRaft(f)
	}
	waits := f.Kind == NoAnswer || f.Kind == rules.Timeout
	if waits && l.calls.StandsStill(l.history.Ops(), time.Duration(f.At*float64(time.Second))) {
		return rules.Stalled
	}
	return f.Kind
}

// Report implements suite.Subject. It adds the clients' operations to the story, and those that
// contradict one another to the report.
func (l *lab) Report(r *suite.Result) {
	if r.Failure == nil && r.Story == nil {
		return
	}
	ops, verdict := l.history.Ops(), l.verdict.Load()
	if verdict == nil {
		verdict = &linearizability.Verdict{OK: true}
	}
	if r.Story != nil {
		r.Story.AddClientOps(ops, *verdict, nil)
		l.addShards(r.Story)
	}
	f := r.Failure
	if f == nil {
		return
	}
	if f.Kind == Contradiction && f.Finding != nil && !f.Finding.Certain {
		f.Finding = nil // what the Raft did is only a guess, and the contradiction is certain
	}
	var why *rules.Finding
	if f.Finding == nil || !f.Finding.Certain && f.Stacks == "" {
		if why = l.why(f, ops, *verdict); why != nil {
			f.Finding = why
		}
	}
	if f.Finding != nil && why == nil {
		verdict = &linearizability.Verdict{} // the story ends with what the Raft did
	}
	if l.shards != nil && (f.Finding == nil || why != nil) {
		l.drawGroup(f, why)
	}
	if f.Story != nil {
		if cause := f.Story.AddClientOps(ops, *verdict, why); cause != "" {
			f.Message += " " + cause
		}
	}
	l.addShards(f.Story)
	f.Trace = contradiction(ops, *verdict) + f.Trace
}

func (l *lab) addShards(s *rules.Timeline) {
	if s != nil && l.shards != nil {
		s.Shards = l.shards.served()
	}
}

// why looks for the rule of services that explains a failure.
func (l *lab) why(f *suite.Failure, ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	if l.shards != nil {
		return l.shards.explain(f, ops, verdict)
	}
	if l.functions.Kind == course.RSM && f.Kind != rules.Panicked && f.Kind != rules.LogTooLarge {
		now := time.Duration(f.At * float64(time.Second))
		return l.calls.Machines(l.machines(), now)
	}
	if l.AsOfRaft(f) == rules.Stalled {
		return nil
	}
	switch f.Kind {
	case Contradiction:
		return l.calls.Contradiction(ops, verdict)
	case WrongAnswer:
		return l.calls.Versions(ops)
	case Minority:
		return l.calls.Alone(ops)
	case NoAnswer, rules.Timeout:
		return cmp.Or(l.calls.Unanswered(ops, time.Duration(f.At*float64(time.Second))), l.calls.Slow(ops))
	case TwoHolders:
		return l.calls.TwoHolders(ops, l.holders)
	case TooSlow:
		return l.calls.Slow(ops)
	case rules.LogTooLarge:
		return l.calls.Uncut()
	case rules.Panicked:
		return causes.Panicked(f.Message)
	}
	return nil
}

// contradiction lists the operations that have no order, or returns "".
func contradiction(ops []linearizability.Op, v linearizability.Verdict) string {
	if len(v.Ops) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString("  No order of these operations explains every answer. In seconds, from the question to the answer:\n")
	for _, i := range v.Ops {
		o := ops[i]
		answered := "never"
		if o.Return > 0 {
			answered = fmt.Sprintf("%.4f", o.Return.Seconds())
		}
		fmt.Fprintf(&b, "%10.4f  %10s  client %d: %v: %s\n", o.Call.Seconds(), answered, o.Client, o, o.Answer())
	}
	return b.String()
}

// answerLimit is how long an answer may take while a majority of the servers is up and connected.
const answerLimit = 30 * time.Second

// stallLimit is how long clients wait for a shard that nobody is moving. They poll meanwhile, and every poll grows a
// Raft log, so waiting for the whole answerLimit would take much real time and memory.
const stallLimit = 3 * time.Second

// await waits for clients whose present calls are their last ones.
func (l *lab) await(clients *sync.WaitGroup) {
	done := make(chan struct{})
	go func() {
		clients.Wait()
		close(done)
	}()
	for waited := time.Second; ; waited += time.Second {
		select {
		case <-done:
		case <-l.Failed():
		case <-time.After(time.Second):
			if waited >= answerLimit || l.shards != nil && waited >= stallLimit && l.shards.stalled() {
				l.FailWaiting(NoAnswer, "%s, although %s", l.open(), l.whoIsUp())
			}
			continue
		}
		l.Sleep(0) // ends if the test has failed
		return
	}
}

// whoIsUp says which groups have a server that is down. The tests only wait for groups that can answer.
func (l *lab) whoIsUp() string {
	var down []int
	for _, g := range l.all() {
		if slices.ContainsFunc(g.servers, func(s *server) bool { return s.run.Load() == nil }) && l.groupOf(g.id) == g {
			down = append(down, g.id)
		}
	}
	switch {
	case down == nil:
		return "all servers are up and connected"
	case l.shards == nil:
		return "a majority of the servers is up and connected"
	}
	return fmt.Sprintf("only servers of the groups %v are down, which it does not need", down)
}

// groupNamed matches the first group in the text of a failure of shards.
var groupNamed = regexp.MustCompile(`\bgroups? (\d+)`)

// drawGroup replaces the diagram of the configuration's servers by that of the group that a failure names.
func (l *lab) drawGroup(f *suite.Failure, why *rules.Finding) {
	text := f.Message
	if why != nil {
		text = why.Text + " " + text
	}
	if named := groupNamed.FindStringSubmatch(text); named != nil && !l.HasExplainer() {
		id, _ := strconv.Atoi(named[1])
		if g := l.groupOf(id); g.id > 0 {
			f.Trace, f.Story = g.watch.Trace(), g.watch.Timeline(nil)
		}
	}
}

// open describes the operation that has waited longest for its answer.
func (l *lab) open() string {
	for _, op := range l.history.Ops() {
		if op.Return == 0 {
			return fmt.Sprintf("client %d has waited %.0f s for the answer to %v", op.Client, (l.Now() - op.Call).Seconds(), op)
		}
	}
	return fmt.Sprintf("a call of your code has not returned for %v", answerLimit)
}

// verify reads all keys, and checks that all answers so far fit together.
func (l *lab) verify() {
	reader := l.client(l.clients)
	l.mu.Lock()
	var keys []string
	for key := range l.written {
		keys = append(keys, key)
	}
	l.mu.Unlock()
	slices.SortFunc(keys, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
	var reads sync.WaitGroup
	l.Go(&reads, func() {
		for _, key := range keys {
			reader.get(key)
		}
	})
	l.await(&reads)
	v := linearizability.Check(l.history.Ops())
	l.verdict.Store(&v)
	switch {
	case v.Undecided:
		l.Warnf("%s", v.Text)
	case !v.OK:
		l.Failf(Contradiction, "%s", v.Text)
	}
}

// key returns the name of a numbered key.
func key(n int) string { return strconv.Itoa(n) }
