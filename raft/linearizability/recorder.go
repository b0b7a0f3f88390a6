package linearizability

import (
	"slices"
	"sync"
	"time"
)

// A Recorder records the operations of concurrent clients. Its methods may be called from any goroutine. In virtual
// time many events happen at the same instant, so a Recorder assigns strictly increasing times.
type Recorder struct {
	now func() time.Duration

	mu   sync.Mutex
	last time.Duration
	ops  []Op
}

// NewRecorder returns a Recorder. now returns the time since the run began.
func NewRecorder(now func() time.Duration) *Recorder { return &Recorder{now: now} }

// Call records an operation just before the client invokes it, and returns the operation's number.
func (r *Recorder) Call(o Op) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	o.Call, o.Return = r.tick(), 0
	r.ops = append(r.ops, o)
	return len(r.ops) - 1
}

// Return records an operation's result just after it has returned. value and version are the results of a Get.
func (r *Recorder) Return(number int, value string, version uint64, err Err) {
	r.mu.Lock()
	defer r.mu.Unlock()
	o := &r.ops[number]
	o.Return, o.Got, o.GotVersion, o.Err = r.tick(), value, version, err
}

// AnsweredBy records the server that replied to an operation, counted from 1.
func (r *Recorder) AnsweredBy(number, server int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ops[number].Server = server
}

func (r *Recorder) tick() time.Duration {
	r.last = max(r.now(), r.last+1)
	return r.last
}

// Ops returns the operations so far, in the order of their calls.
func (r *Recorder) Ops() []Op {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ops)
}
