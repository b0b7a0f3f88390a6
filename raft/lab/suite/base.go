package suite

import (
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"strconv"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
)

// Additions to the course's network. They make runs differ by seed, and give work a cost in virtual
// time.
const (
	// rpcCost is how long a server needs to handle an RPC.
	rpcCost = 50 * time.Microsecond
	// netJitter is the longest random delay of a request or reply on a reliable network.
	netJitter = 500 * time.Microsecond
	// startSpread is the longest random time between the starts of two servers. Some servers seed
	// their random numbers with the clock, so they must not all read the same time.
	startSpread = time.Millisecond

	// MaxRPCs is the number of RPCs at which a test is stopped. With a good Raft, the busiest test
	// makes about 10,000.
	MaxRPCs = 1_000_000
	// maxWarnings is the maximum number of warnings of a test.
	maxWarnings = 20
)

// A Base has what every run of a test needs, whatever it tests: time and chance, the network, calls
// of the student's code, limits, and the first failure. Only goroutines in its bubble may use it.
type Base struct {
	Case
	subject   Subject
	n         int
	seed      uint64
	real      bool
	id        string // marks the goroutines of this run
	began     time.Time
	past      time.Duration // see Options
	mode      Mode          // see Options
	lines     bool          // see Options
	tells     bool          // see Options.Story
	changes   []labrpc.Change
	hears     func(labrpc.Event) // see Options
	onFinding func(Result)

	net   *labrpc.Network
	watch *rules.Observer
	rules rules.Config // of watch
	// explainer, if set, replaces watch in the report of a failure.
	explainer atomic.Pointer[rules.Observer]

	ticks    atomic.Int64 // grows while virtual time passes: see watchdog.go
	bubble   atomic.Pointer[string]
	stop     chan struct{} // closed at the end: services stop receiving
	asTester context.Context
	asServer []context.Context

	opened atomic.Bool // all fields above are set

	coursePassed, inExtraSteps atomic.Bool
	// In a Complete run, hasFinding is set at the first finding, and finding once that has been explained.
	hasFinding atomic.Bool
	finding    atomic.Pointer[Failure]
	harm       atomic.Pointer[string] // the first safety violation that a watch has seen

	// The test's numbers: see measure.
	measured bool
	seconds  time.Duration
	rpcs     int
	bytes    int64
	commits  int
	agreed   int // commands that agree has given, or calls of a service's clients

	mu       sync.Mutex
	rng      *rand.Rand
	calls    map[*studentCall]bool
	gauges   []Gauge
	whole    *rules.Timeline // see Options.Story
	warnings []string
	failure  *Failure
	course   Verdict       // see Result.Course
	failed   chan struct{} // closed with the failure
	ended    bool
}

// A Subject is what a test tests, with the steps of the test. All methods but Report are called in
// the bubble.
type Subject interface {
	// Start starts the servers. Steps is the test itself.
	Start()
	Steps()
	// Observe gets each step of each RPC.
	Observe(e labrpc.Event)
	// ServerOf returns the server that the calls of an end of the network reach, or -1.
	ServerOf(end any) int
	// Kills returns a function for each running server, which ends it. The Base's lock is held.
	Kills() []func()
	// Variables returns the variables of the servers, for the report. The Base's lock is held.
	Variables() []rules.Variables
	// Commits returns the number of applied indexes. The Base's lock is held.
	Commits() int
	// AsOfRaft returns the kind of a failure, as the tests of a Raft would call it. Like Report, it may be called
	// while goroutines of the test still run.
	AsOfRaft(f *Failure) rules.Kind
	// Report adds to a result what only the subject knows.
	Report(r *Result)
}

// A Lab has tests, and makes what they test. Package kvsuite has the labs of services above Raft.
type Lab interface {
	// Check says why the tests cannot call the student's functions.
	Check() error
	Cases() []Case
	// Lacks says what the student's code lacks for a test, or "".
	Lacks(c Case) string
	Subject(b *Base) Subject
}

var runs atomic.Int64

func newBase(c Case, seed uint64, real bool) *Base {
	l := &Base{
		Case: c, n: c.Servers, seed: seed, real: real,
		id:    strconv.FormatInt(runs.Add(1), 10),
		calls: map[*studentCall]bool{},
	}
	h := fold(seed, c.Name)
	l.rng = rand.New(rand.NewPCG(h, h^0x9e3779b97f4a7c15))
	l.asTester = l.label("tester")
	for i := range l.n {
		l.asServer = append(l.asServer, l.label(strconv.Itoa(i)))
	}
	return l
}

// label returns a context with the labels for goroutines of a server, or of anybody else.
func (l *Base) label(who string) context.Context {
	return pprof.WithLabels(context.Background(), pprof.Labels("lab", l.id, "test", l.ID(), "seed", strconv.FormatUint(l.seed, 10), "server", who))
}

// nameOf returns the name of a server: "2", or "1 of group 3".
func nameOf(asServer context.Context) string {
	name, _ := pprof.Label(asServer, "server")
	return name
}

// fold mixes a test's name into a seed, so that the tests of one run differ.
func fold(seed uint64, name string) uint64 {
	h := seed ^ 0xcbf29ce484222325
	for i := range len(name) {
		h = (h ^ uint64(name[i])) * 0x100000001b3
	}
	return h
}

// open creates the network and the watch, which must be created inside the bubble.
func (l *Base) open() {
	l.stop, l.failed = make(chan struct{}), make(chan struct{})
	time.Sleep(time.Duration(l.randUint64() % uint64(time.Second)))
	l.began = time.Now()
	cfg := labrpc.Config{
		Seed:     l.randUint64(),
		Changes:  l.changes,
		Observe:  l.observe,
		Complain: func(err error) { l.warnf("%v", err) },
		Panicked: l.handlerPanicked,
	}
	if !l.real {
		cfg.Cost, cfg.Jitter = rpcCost, netJitter
	}
	l.net = labrpc.NewNetwork(cfg)
	l.net.Reliable(!l.Unreliable)
	l.rules = rules.Config{
		Servers: l.n, StartTime: l.began, Virtual: !l.real,
		Persistence: l.Service || l.Part >= 'C',
		OnViolation: func(f rules.Finding) { l.ruleBroken(nil, f) }, KeepAfterViolation: l.past > 0, RecordStacks: l.lines,
	}
	l.watch = rules.New(l.rules)
}

// observe is called at each step of each RPC. It labels a handler's goroutine, and all goroutines
// that it starts, with the server.
func (l *Base) observe(e labrpc.Event) {
	if e.Step == labrpc.Delivered {
		if to := l.subject.ServerOf(e.End); to >= 0 {
			pprof.SetGoroutineLabels(l.asServer[to])
		}
	}
	if l.hears != nil {
		l.hears(e)
	}
	l.subject.Observe(e)
}

// now returns the time since the test began.
func (l *Base) now() time.Duration { return time.Since(l.began) }

// rand returns a command, or any other number that fits into 31 bits.
func (l *Base) rand() int { return int(l.randUint64() >> 33) }

func (l *Base) intn(n int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rng.IntN(n)
}

func (l *Base) perm(n int) []int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rng.Perm(n)
}

func (l *Base) randUint64() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rng.Uint64()
}

// randText returns a command of n bytes.
func (l *Base) randText(n int) string {
	const digits = "abcdefghijklmnopqrstuvwxyz0123456789"
	b := make([]byte, n)
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range b {
		b[i] = digits[l.rng.IntN(len(digits))]
	}
	return string(b)
}

// stopped is the panic that ends a goroutine of a test that has failed.
type stopped struct{}

// unlessStopped, deferred in a goroutine of the test, recovers from the panic stopped and from no
// other.
func unlessStopped() {
	if v := recover(); v != nil {
		if _, ok := v.(stopped); !ok {
			panic(v)
		}
	}
}

// fail records the first reason why the test failed. It ignores later ones.
func (l *Base) fail(kind rules.Kind, message string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.failure != nil || l.ended {
		return
	}
	l.failure = &Failure{Kind: kind, Message: message, At: l.now().Seconds()}
	l.course = l.courseVerdict(kind)
	l.look()
	l.watch.Stop()
	close(l.failed)
}

// failf fails the test and ends the calling goroutine, which must belong to the test.
func (l *Base) failf(kind rules.Kind, format string, args ...any) {
	l.fail(kind, fmt.Sprintf(format, args...))
	panic(stopped{})
}

// check ends the calling goroutine of the test if the test has failed.
func (l *Base) check() {
	select {
	case <-l.failed:
		panic(stopped{})
	default:
	}
}

// sleep lets time pass for the test.
func (l *Base) sleep(d time.Duration) {
	l.check()
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-l.failed:
		panic(stopped{})
	}
	if l.now() > TestLimit {
		l.failf(rules.Timeout, "the test has taken longer than %v", TestLimit)
	}
}

// goAs runs f in a goroutine of the test.
func (l *Base) goAs(wg *sync.WaitGroup, f func()) {
	wg.Go(func() {
		defer unlessStopped()
		f()
	})
}

func (l *Base) warnf(format string, args ...any) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.warnings) < maxWarnings {
		l.warnings = append(l.warnings, fmt.Sprintf(format, args...))
	}
}

// measure takes the test's numbers, unless it has done so before.
func (l *Base) measure() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.measured {
		return
	}
	l.measured = true
	l.seconds, l.commits = l.now(), l.subject.Commits()
	if l.net != nil {
		l.rpcs, l.bytes = l.net.GetTotalCount(), l.net.GetTotalBytes()
	}
}

func (l *Base) countAgreement() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.measured {
		l.agreed++
	}
}

// look adds the variables of all running servers to the story. It does so only under GOOS=js, where
// one thread runs all goroutines. Elsewhere another goroutine could write the variables at the same
// time. The caller holds the lock.
func (l *Base) look() {
	if runtime.GOOS == "js" {
		l.watch.SetVariables(l.subject.Variables())
	}
}

// tellAll keeps the story of a run that has passed, with the variables at its end. All other goroutines wait then, so
// nobody writes the variables meanwhile.
func (l *Base) tellAll() {
	calm := runtime.GOOS != "js" && !l.real
	if calm {
		synctest.Wait()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if calm {
		l.watch.SetVariables(l.subject.Variables())
	} else {
		l.look()
	}
	l.whole = l.watch.FullTimeline()
}

// gauge records how near the run came to a limit. Of several values for the same limit, it keeps
// the largest.
func (l *Base) gauge(unit string, value, limit float64, what string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.measured {
		return
	}
	for i := range l.gauges {
		if g := &l.gauges[i]; g.Unit == unit && g.What == what {
			g.Value = max(g.Value, value)
			return
		}
	}
	l.gauges = append(l.gauges, Gauge{What: what, Unit: unit, Value: value, Limit: limit})
}

// A studentCall is a call from the tester into the student's code.
type studentCall struct {
	server int
	what   string
	since  time.Time
}

// callLimit is how long a call into the student's code may take. Calls should return at once. The
// limit leaves time for code that is only slow.
const callLimit = 5 * time.Second

// killLimit is the same limit for Kill. It may wait for calls of servers that cannot be reached, which take up to
// 7 s.
const killLimit = 7*time.Second + callLimit

// call calls the student's code on behalf of a server. A panic fails the test and ends the calling
// goroutine, which must belong to the lab.
func (l *Base) call(i int, what string, f func()) (took time.Duration) {
	c := &studentCall{server: i, what: what, since: time.Now()}
	l.mu.Lock()
	l.calls[c] = true
	l.mu.Unlock()
	defer func() {
		l.mu.Lock()
		delete(l.calls, c)
		l.mu.Unlock()
	}()
	l.callAs(l.asServer[i], nameOf(l.asServer[i]), what, f)
	return time.Since(c.since)
}

// callAs is like call, for anybody. The call may take any time.
func (l *Base) callAs(labels context.Context, who, what string, f func()) {
	pprof.SetGoroutineLabels(labels)
	defer func() {
		pprof.SetGoroutineLabels(l.asTester)
		if v := recover(); v != nil {
			l.panicked(who, what, v, debug.Stack())
			panic(stopped{})
		}
	}()
	f()
}

// slowCall returns a call into the student's code that has taken longer than its limit.
func (l *Base) slowCall() *studentCall {
	l.mu.Lock()
	defer l.mu.Unlock()
	var slow *studentCall
	for c := range l.calls {
		limit := callLimit
		if c.what == "Kill" {
			limit = killLimit
		}
		if time.Since(c.since) > limit && (slow == nil || c.since.Before(slow.since)) {
			slow = c
		}
	}
	return slow
}

func (l *Base) handlerPanicked(end any, method string, v any) {
	who := ""
	if server := l.subject.ServerOf(end); server >= 0 {
		who = nameOf(l.asServer[server])
	}
	l.panicked(who, method, v, debug.Stack())
}
