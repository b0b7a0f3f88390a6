package machine

import (
	"cmp"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/capacity"
)

// runner.go: the state machine's goroutine, and the queues between it and the event loop.

const (
	// reportInterval is how often a Runner wakes the event loop while it has more to apply.
	reportInterval = 5 * time.Millisecond
	// A batch ends with the entry that exceeds maxBatchBytes.
	maxBatchBytes = 4 << 20

	never = time.Duration(math.MaxInt64)
)

// Config is all that a Runner knows about its node.
type Config struct {
	Machine  StateMachine
	Database *Database // nil unless Machine is a DiskMachine
	Store    SnapshotStore
	// Evicted is the last entry that was left in storage at the start, or 0. ReadEvicted returns the next entries up to
	// that one.
	Evicted     uint64
	ReadEvicted func() ([]raft.Entry, error)

	Now func() time.Duration
	// WakeLoop makes the event loop call Outcomes, and AwaitRound returns when the loop's current round has ended.
	WakeLoop, AwaitRound func()
}

// Runner runs a state machine on its own goroutine. Any goroutine may call its methods.
type Runner struct {
	cfg     Config
	quit    chan struct{} // closed by Stop
	running sync.WaitGroup
	// resumedAt is the last entry that a database had at the start, if it was resumed. led, if set, is closed when the
	// server first knows a leader.
	resumedAt uint64
	led       chan struct{}
	backlog   atomic.Int64 // bytes of entries that are queued
	// These values are as in Activity.
	calledAt, readAt atomic.Int64
	restoring        atomic.Pointer[Snapshot]

	mu        sync.Mutex
	wake      sync.Cond
	restores  *Snapshot // a snapshot to restore before the queue is applied
	queue     [][]raft.Entry
	calls     []func(Position, error)
	outcomes  []Outcome
	busySince time.Duration // set to never while the Runner is idle
	cost      capacity.Cost
	// awaitsCollection is set while queueEvicted waits for a call of Outcomes.
	awaitsCollection bool
	err              error // once set, the state machine gets no more calls

	// Only the Runner's goroutine uses these fields.
	applier
	spareCalls []func(Position, error) // reused buffer for calls
	batch      []Outcome               // reused buffer for the entries of one call
}

// Run starts a Runner.
func Run(cfg Config) *Runner {
	r := &Runner{cfg: cfg, quit: make(chan struct{})}
	r.applier = applier{machine: cfg.Machine, disk: cfg.Database, sessions: sessionTable{}}
	r.wake.L = &r.mu
	r.calledAt.Store(int64(never))
	if d := cfg.Database; d != nil {
		r.cost.InBatches = true
		if d.trusted {
			r.at, r.sessions, r.resumedAt = d.found.at, d.found.sessions, d.found.at.Index
		}
		if d.mayBeLastCopy() {
			r.led = make(chan struct{})
		}
	}
	r.running.Go(r.run)
	return r
}

// Stop waits for the state machine's current call, and for the snapshots that are being written. Later callers of
// BetweenEntries get the given error.
func (r *Runner) Stop(why error) {
	r.mu.Lock()
	r.err = cmp.Or(r.err, why)
	r.mu.Unlock()
	r.wake.Signal()
	close(r.quit)
	r.running.Wait()
}

// Apply queues committed entries.
func (r *Runner) Apply(entries []raft.Entry) {
	bytes := 0
	for i := range entries {
		bytes += EntrySize(&entries[i])
	}
	r.backlog.Add(int64(bytes))
	r.mu.Lock()
	r.queue = append(r.queue, entries)
	r.mu.Unlock()
	r.wake.Signal()
}

// BetweenEntries calls f on the Runner's goroutine before the next entry is applied, with the position of the last
// applied entry. If the state machine has failed or stopped, f gets the error.
func (r *Runner) BetweenEntries(f func(Position, error)) {
	r.mu.Lock()
	err := r.err
	if err == nil {
		r.calls = append(r.calls, f)
	}
	r.mu.Unlock()
	if err != nil {
		f(Position{}, err)
	}
	r.wake.Signal()
}

// Outcomes returns the outcomes since the last call, and the time at which the Runner became busy. It takes over spare,
// an empty slice, for the next ones.
func (r *Runner) Outcomes(spare []Outcome) (outcomes []Outcome, busySince time.Duration) {
	r.mu.Lock()
	outcomes, busySince, r.outcomes = r.outcomes, r.busySince, spare
	mayWait := r.awaitsCollection
	r.mu.Unlock()
	if mayWait {
		r.wake.Signal()
	}
	return outcomes, busySince
}

// Backlog returns the size of the queued entries.
func (r *Runner) Backlog() int64 { return r.backlog.Load() }

// TimeFor estimates how long the state machine will take for some commands.
func (r *Runner) TimeFor(commands int) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.cost.TimeFor(commands)
}

// Activity says what a Runner is doing.
type Activity struct {
	// CalledAt is when the current call of the state machine began. Without one, it is far in the future.
	CalledAt time.Duration
	// Restoring is the snapshot that the state machine is restoring, or nil, and ReadAt when it last read a part of it.
	Restoring *Snapshot
	ReadAt    time.Duration
	// AwaitsLeader is set while the database must not be replaced yet: see NoteLeader.
	AwaitsLeader bool
}

// Activity never waits for the state machine.
func (r *Runner) Activity() Activity {
	restoring := r.restoring.Load() // first, because the end of a restore sets calledAt before it clears this
	return Activity{time.Duration(r.calledAt.Load()), restoring, time.Duration(r.readAt.Load()), r.awaitsLeader()}
}

// run is the Runner's goroutine.
func (r *Runner) run() {
	reported := r.cfg.Now()
	r.calledAt.Store(int64(reported))
	r.mu.Lock()
	for r.err == nil {
		if len(r.calls) == 0 && len(r.queue) == 0 && r.restores == nil {
			r.busySince = never
			r.cost.NoteIdle()
			r.calledAt.Store(int64(never))
			r.wake.Wait()
			r.busySince = r.cfg.Now()
			r.calledAt.Store(int64(r.busySince))
			continue
		}
		if r.restores == nil && len(r.queue) > 0 && r.queue[0][0].Index > r.at.Index+1 {
			r.queueEvicted()
			continue
		}
		now, hasOutcomes := r.work()
		reportIsDue := len(r.queue) == 0 || now-reported >= reportInterval || r.err != nil
		if hasOutcomes && reportIsDue {
			reported = now
			r.cfg.WakeLoop()
		}
	}
	calls, err := r.calls, r.err
	r.calls = nil
	r.restores.Close()
	r.mu.Unlock()
	for _, f := range calls {
		f(Position{}, err)
	}
}

// work makes the waiting calls, and then restores a snapshot or applies a batch, if there is one. The caller holds mu,
// which work releases meanwhile.
func (r *Runner) work() (now time.Duration, hasOutcomes bool) {
	calls, snapshot := r.calls, r.restores
	r.calls, r.restores = r.spareCalls, nil
	if snapshot == nil {
		r.takeBatch()
	}
	r.mu.Unlock()
	for _, f := range calls {
		f(r.at, nil)
	}
	clear(calls)
	r.spareCalls = calls[:0]
	var err error
	if hasOutcomes = snapshot != nil || len(r.batch) > 0; hasOutcomes {
		err = r.awaitLeader()
	}
	began := time.Duration(r.calledAt.Load())
	if len(calls) > 0 {
		began = r.cfg.Now()
	}
	switch {
	case err != nil:
		snapshot.Close()
	case snapshot != nil:
		err = r.loadSnapshot(snapshot)
	case len(r.batch) > 0:
		err = r.execute(r.batch)
	}
	now = r.cfg.Now()
	r.calledAt.Store(int64(now))
	r.mu.Lock()
	switch {
	case err != nil:
		r.outcomes, r.err = append(r.outcomes, Outcome{Err: err}), cmp.Or(r.err, err)
	case snapshot != nil:
		r.outcomes = append(r.outcomes, Outcome{Restored: snapshot})
	case len(r.batch) > 0:
		r.outcomes = append(r.outcomes, r.batch...)
		r.cost.Note(len(r.batch), now-began)
	}
	clear(r.batch)
	r.batch = r.batch[:0]
	return now, hasOutcomes
}

// takeBatch moves entries from the queue to batch: one, or several for a DiskMachine. The caller holds mu.
func (r *Runner) takeBatch() {
	limit := r.cost.BatchLimit()
	for bytes := 0; len(r.queue) > 0 && len(r.batch) < limit && bytes < maxBatchBytes; {
		e := &r.queue[0][0]
		if len(r.batch) > 0 && !continuesBatch(r.batch[len(r.batch)-1].Entry, e) {
			return
		}
		r.batch = append(r.batch, Outcome{Entry: e})
		bytes += EntrySize(e)
		r.backlog.Add(-int64(EntrySize(e)))
		if r.queue[0] = r.queue[0][1:]; len(r.queue[0]) == 0 {
			r.queue[0], r.queue = nil, r.queue[1:]
		}
	}
}
