// Package record records what a student's program does during a replay: the lines that each goroutine runs, the changes
// of each server's variables, what the program prints, and who holds its locks. Package instrument inserts the calls to
// this package, and package rules turns the recording into a report.
//
// A server's variables are the fields of its Raft and of its service, and of the structs that those contain or point
// to. After each statement that may write, the variables are compared with their previous values. So a write through an
// alias or by a library is found too, and the layout of the student's types does not matter.
//
// Recording does not change a run. Every hook leaves the test's synctest bubble, so that it neither moves virtual time
// nor draws random numbers. That needs the runtime of package toolchain; with any other runtime nothing is recorded.
//
//	record.go     starting and inspecting a recording
//	sites.go      the statements of the source, and call stacks
//	hooks.go      the calls in instrumented code
//	operands.go   the expressions in a statement
//	executions.go the recent executions of statements, with their values and the conditions that guarded them
//	flow.go       links each value to its source, through calls, channels and RPCs
//	memory.go     the last write to each address
//	variables.go  finding changed variables; text.go formats their values, and logs.go summarizes logs
//	locks.go      the holders of locks, and the goroutines that wait for them
//	submits.go    the calls of an rsm's Submit that have not returned
//	spin.go       loops that poll without sleeping
//	aside.go      looking at any run without changing it
//
// This package is no API for other modules.
package record

import (
	"cmp"
	"maps"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unsafe"
)

const (
	// maxSteps is the number of steps after which a Server drops the older half.
	maxSteps = 40_000
	// maxMemory is the heap size at which the garbage collector starts. Garbage collection reorders goroutines, so it
	// must not start earlier in the replay than in the original run.
	maxMemory = 512 << 20
	// maxPageMemory replaces maxMemory in a page, which also holds the compiler.
	maxPageMemory = 160 << 20
)

// These variables are defined in toolchain's patches/virtualtime/7-record.patch.
var (
	//go:linkname hooks runtime.recordHooks
	hooks struct {
		leave  func() (bubble unsafe.Pointer, now int64, id uint64, local *unsafe.Pointer)
		rejoin func(bubble unsafe.Pointer)
		label  func(key string) string
	}
	//go:linkname onWrite os.recordWrite
	onWrite func(text string)
)

// A Recording holds everything that was recorded. It may be read only within Inspect.
type Recording struct {
	// Servers has the servers by the label of their goroutines, such as "2", "1 of group 3" or "client 0".
	Servers map[string]*Server
	// Panic is the last line of the first goroutine that panicked, or nil. A statement can span several lines, so
	// PanicLine has the exact one.
	Panic     *Line
	PanicLine int
	// HasPanicked is also set for a panic outside the student's code.
	HasPanicked bool
	// Until is the time at which the recording stops, or 0 if it lasts as long as the test.
	Until time.Duration

	mu      sync.Mutex
	stopped bool
	epoch   time.Time
	now     time.Duration
	seq     int // counts hooks, and so orders events that have the same time
	roots   map[any]*root
	locks   []*lock
	dirty   *goroutine // the goroutine whose current statement may have written a variable
	values  printer

	lastWrites map[cell]int32 // the number of the Value that was last written to each cell
	variables  map[cell]*Variable
	offers     map[unsafe.Pointer][]Ref // the sends on each channel that have not been received
	calls      map[uint64]rpc
	submits    map[*goroutine]time.Duration // when each goroutine that is in Submit has called it

	spinningLoop  *Site // the loop that was last seen to spin
	spinningLines int   // the number of lines that such loops have run
}

// A Server is one server of a test, across its restarts.
type Server struct {
	Name string
	// Steps has the recent steps that had an effect, such as a write or an RPC, in the order in which the effects were
	// noticed.
	Steps []*Step
	// Variables has the last write of each variable, in the order of declaration.
	Variables []*Variable

	roots []*root // the Raft and the service of the current incarnation
}

// A Step is what one goroutine does from the moment at which it starts or wakes until it returns, sleeps or sends an
// RPC. Waiting for a lock does not end a step.
type Step struct {
	Server *Server // nil if the goroutine belongs to no running server
	// At is the time of the step's last line, and End is the sequence number of that line.
	At  time.Duration
	End int
	// Last is the last line that began. Its Stack is nil if there is none.
	Last    Line
	Writes  []*Write
	Printed []string
	// Origin is the go statement that started the goroutine, or nil.
	Origin *Line
	// OfService is set if some of the step's lines belong to a service.
	OfService bool

	listed bool // the step has been added to Server.Steps
}

// A Line is one execution of a statement.
type Line struct {
	*Stack
	Step *Step
	ID
}

var active atomic.Pointer[Recording]

// Start begins to record. It does nothing unless the program has the patched runtime. It restricts the process to one
// core, because variables are read without the student's locks. until sets Recording.Until.
func Start(until time.Duration) {
	if hooks.leave == nil {
		return
	}
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(maxMemory)
	if runtime.GOARCH == "wasm" {
		debug.SetMemoryLimit(maxPageMemory)
	}
	inspect(&Recording{Until: until}, func(r *Recording, _ caller) {
		r.Servers, r.roots = map[string]*Server{}, map[any]*root{}
		r.lastWrites, r.variables = map[cell]int32{}, map[cell]*Variable{}
		r.offers, r.calls = map[unsafe.Pointer][]Ref{}, map[uint64]rpc{}
		r.submits = map[*goroutine]time.Duration{}
		active.Store(r)
	})
	onWrite = printed
}

// SetEpoch sets the time at which the test began. All recorded times count from it.
func SetEpoch(t time.Time) { Inspect(func(r *Recording) { r.epoch, r.values.epoch = t, t }) }

// Stop ends the recording, which can still be inspected. It is called when the test has failed.
func Stop() {
	Inspect(func(r *Recording) {
		r.flush()
		r.stopped = true
	})
}

// Time returns the time of the last recorded event.
func (r *Recording) Time() time.Duration { return r.now }

// SortedServers returns the servers, ordered by group and number.
func (r *Recording) SortedServers() []*Server {
	return slices.SortedFunc(maps.Values(r.Servers), func(a, b *Server) int {
		_, groupA, _ := strings.Cut(a.Name, " ")
		_, groupB, _ := strings.Cut(b.Name, " ")
		return cmp.Or(cmp.Compare(groupA, groupB), cmp.Compare(a.Name, b.Name))
	})
}

// Inspect calls f with the recording, if there is one. Nothing that f does affects the run, but f must not block.
func Inspect(f func(*Recording)) {
	inspect(active.Load(), func(r *Recording, _ caller) { f(r) })
}

// A caller identifies the goroutine that has called a hook.
type caller struct {
	id       uint64
	local    **inheritance
	inBubble bool
}

// inspect calls f outside the caller's synctest bubble, with the lock held. f reads values of unknown types, so it may
// panic. Such a panic ends the recording, but not the test.
func inspect(r *Recording, f func(*Recording, caller)) {
	if r == nil {
		return
	}
	bubble, now, id, local := hooks.leave()
	r.mu.Lock()
	defer func() {
		if recover() != nil {
			active.Store(nil)
		}
		r.mu.Unlock()
		hooks.rejoin(bubble)
	}()
	r.seq++
	if bubble != nil && !r.epoch.IsZero() && !r.stopped {
		if elapsed := time.Duration(now - r.epoch.UnixNano()); r.Until == 0 || elapsed <= r.Until {
			r.now = elapsed
		} else {
			r.flush()
			r.stopped = true
		}
	}
	f(r, caller{id, (**inheritance)(unsafe.Pointer(local)), bubble != nil})
}

// A Mark locates an event in the recording, by its sequence number and the step that caused or handles the event.
type Mark struct {
	Seq  int
	Step *Step // nil if there is none
	// Message is the request or the reply that the step sent.
	Message Ref
}

// Now marks an event that the calling goroutine did not cause.
func Now() (m Mark) {
	Inspect(func(r *Recording) {
		r.flush()
		m.Seq = r.seq
	})
	return m
}

// EndStep marks an event that ends the calling goroutine's step, such as a request or the return from a handler.
func EndStep() (m Mark) {
	hook(func(r *Recording, g *goroutine) {
		m, g.stepEnded = Mark{r.seq, g.step, g.message}, true
		g.step.addToServer()
	})
	return m
}

// BeginStep marks an event that the calling goroutine is about to handle, such as a reply.
func BeginStep() (m Mark) {
	hook(func(r *Recording, g *goroutine) {
		g.stepEnded = true
		m = Mark{Seq: r.seq, Step: r.stepOf(g)}
		m.Step.addToServer()
	})
	return m
}

// Panicked notes that the calling goroutine is panicking.
func Panicked() {
	hook(func(r *Recording, g *goroutine) {
		r.HasPanicked = true
		if r.Panic == nil && g.last != nil {
			stack, line := panicking()
			if stack == nil {
				stack, line = g.last, g.last.Line
			}
			r.Panic, r.PanicLine = &Line{Stack: stack, Step: g.step}, line
			if e := r.lastExecutionOf(r.Panic.Site, g); e != nil {
				r.Panic.ID, r.Panic.Step = e.ID, e.Step
			}
			r.Panic.Step.addToServer()
		}
	})
}

// lastExecutionOf returns the execution of a site at which g has panicked, or nil. It is in an earlier step if a test's
// deferred cleanup has since called a server's Kill.
func (r *Recording) lastExecutionOf(site *Site, g *goroutine) (last *Execution) {
	for e := range Executions(r.seq) {
		if e.File != site.File || e.Site.Line != site.Line {
			continue
		}
		if e.Step == g.step {
			return e
		}
		last = cmp.Or(last, e)
	}
	return last
}

// addToServer adds a step to its server's Steps.
func (s *Step) addToServer() {
	if s == nil || s.listed || s.Server == nil {
		return
	}
	steps := &s.Server.Steps
	if len(*steps) == maxSteps {
		*steps = append([]*Step(nil), (*steps)[maxSteps/2:]...)
	}
	*steps, s.listed = append(*steps, s), true
}
