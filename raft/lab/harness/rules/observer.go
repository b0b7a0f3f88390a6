package rules

import (
	"fmt"
	"maps"
	"math"
	"runtime"
	"slices"
	"sync"
	"time"

	"tabraft/raft/lab/harness/record"
)

// An Observer observes one Raft group during one run. Its methods may be called from any goroutine.
type Observer struct {
	mu sync.Mutex
	*cluster
	inFlight map[uint64]*call

	leaderChecker *leaderChecker
	voteChecker   *voteChecker
	appendChecker *appendChecker
	backtrack     *backtrackChecker
	floods        *floodChecker
	commitChecker *commitChecker
	snapshots     *snapshotChecker
	timing        *timingChecker
	coverage      *coverageChecker

	instant     time.Duration // the start of the current instant of virtual time
	lastEventAt time.Duration
	stopped     bool // the test has failed, so later events are ignored
	panicked    any  // if not nil, a checker has panicked, and the Observer is disabled
	largestSave int
	unread      []unreadField
}

// New returns an Observer for a test that is starting.
func New(cfg Config) *Observer {
	record.SetEpoch(cfg.StartTime)
	n := cfg.Servers
	c := &cluster{
		cfg: cfg, leaders: map[int]int{}, termBegan: map[int]time.Duration{}, covered: map[CoveragePoint]bool{},
	}
	c.group, c.events.digest = cfg.Name, 14695981039346656037
	c.occurred, c.confirmed = map[Rule]occurrences{}, assumeGetState
	for id := range n {
		c.servers = append(c.servers, newServer(id, n))
	}
	o := &Observer{cluster: c, inFlight: map[uint64]*call{}}
	o.leaderChecker = &leaderChecker{
		cluster: c, candidates: make([]candidate, n), elected: map[voteRequest]election{}, claimed: map[int]int{},
	}
	o.voteChecker = &voteChecker{cluster: c, leaderChecker: o.leaderChecker, forStaleLogs: map[voteRequest]bool{}}
	o.appendChecker = &appendChecker{
		cluster: c, awaiting: matrix[*call](n), rejected: matrix[*call](n), newestSentAt: make([]time.Duration, n),
	}
	o.backtrack = &backtrackChecker{cluster: c, appendChecker: o.appendChecker, searches: matrix[backtrack](n)}
	o.floods = &floodChecker{cluster: c, repetitions: matrix[repetition](n)}
	o.commitChecker = &commitChecker{
		cluster: c, states: make([]commitState, n), startResults: map[any][]entryID{},
		firstApplied: map[int]firstApply{},
	}
	o.snapshots = &snapshotChecker{cluster: c}
	o.timing = &timingChecker{cluster: c, links: matrix[linkTiming](n), shortest: math.MaxInt64}
	o.coverage = &coverageChecker{c, o.timing, o.backtrack, make([]coverageState, n)}
	return o
}

// Now returns the time since the start of the test. It must be called within the test's synctest bubble.
func (o *Observer) Now() time.Duration {
	// The virtual clock advances slightly whenever it is read (see package toolchain), but that says nothing about the
	// order in which goroutines ran. So times this close together count as the same instant.
	const resolution = 10 * time.Microsecond
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Since(o.cfg.StartTime)
	if !o.cfg.Virtual || now >= o.instant+resolution {
		o.instant = now
	}
	return o.instant
}

// observe runs f, which processes an event that is happening now. It does nothing after Stop, because servers with an
// empty Kill method keep running after the test has failed.
func (o *Observer) observe(f func()) {
	now := o.Now()
	o.runChecks(func() {
		if !o.stopped {
			o.now, o.lastEventAt = now, max(o.lastEventAt, now)
			f()
		}
	})
}

// checkAtEnd is like runChecks, with the current time set to that of the last event. Unlike observe, it may be called
// from outside the test's synctest bubble.
func (o *Observer) checkAtEnd(f func()) {
	o.runChecks(func() {
		o.now = o.lastEventAt
		f()
	})
}

// runChecks runs f with the lock held, and then passes new certain findings to Config.OnViolation. f inspects values of
// unknown types, so it may panic. A panic disables the Observer, but does not affect the test.
func (o *Observer) runChecks(f func()) {
	o.mu.Lock()
	if o.panicked == nil {
		func() {
			defer func() { o.panicked = recover() }()
			f()
		}()
	}
	pending := o.pending
	o.pending = nil
	o.mu.Unlock()
	for _, finding := range pending {
		if o.cfg.OnViolation != nil {
			o.cfg.OnViolation(finding)
		}
	}
}

// record adds an event of the given server to the event log.
func (o *Observer) record(server, peer int, e event) {
	e.at, e.server, e.peer, e.mark = o.now, int8(server), int8(peer), markOf(e.kind)
	o.events.add(e)
	o.milestones.add(&e)
}

// callers returns the current stack, or nil unless Config.RecordStacks is set.
func (o *Observer) callers() stack {
	if !o.cfg.RecordStacks {
		return nil
	}
	const maxDepth = 32
	calls := make(stack, maxDepth)
	return calls[:runtime.Callers(1, calls)]
}

// onTermReceived records that a message with the given term has reached s.
func (o *Observer) onTermReceived(s *server, term int) {
	if s.timer.cause == byLeadership && term > s.leaderTerm {
		s.timer.reset(o.now, byLeadership) // the server steps down
	} else if s.timer.cause == byElection && term > s.campaignTerm {
		s.timer.reset(o.now, byHigherTerm)
	}
	if term > s.heard.term {
		if _, known := o.termBegan[term]; !known {
			o.termBegan[term] = o.now
		}
		s.heard = termAt{term, o.now}
	}
}

// onTermAdopted records that the behavior of s shows that it is in the given term or a higher term.
func (o *Observer) onTermAdopted(s *server, term int) {
	if term > s.term {
		s.term, s.termSince = term, o.now
	}
	o.onTermReceived(s, term)
}

// Stop makes the Observer ignore all further events. It is called within the test's synctest bubble when the test has
// failed.
func (o *Observer) Stop() { o.observe(func() { o.stopped = true }) }

// Digest returns a hash of all events and their times. others are the observers of the run's further groups.
func (o *Observer) Digest(others ...*Observer) string {
	const fnvPrime = 0x100000001b3
	digest := o.digest()
	for _, other := range others {
		digest = digest*fnvPrime ^ other.digest()
	}
	return fmt.Sprintf("%016x", digest)
}

func (o *Observer) digest() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.events.digest
}

// Coverage returns the coverage points of the run, sorted.
func (o *Observer) Coverage() []CoveragePoint {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Sorted(maps.Keys(o.covered))
}

// WasStarted reports whether Start has accepted a command.
func (o *Observer) WasStarted(cmd any) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.commitChecker.resultsOf(cmd)) > 0
}

// Command describes one of the test's commands for a failure message, such as "command c (8907)".
func (o *Observer) Command(cmd any) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	if name, value := o.events.names.name(cmd), Brief(cmd); name != value {
		return fmt.Sprintf("command %s (%s)", name, value)
	}
	return "command " + Brief(cmd)
}
