package node

import (
	"sync"
	"time"
)

// pipeline.go: limits the pending commands of this server's clients, whatever holds them up. By Little's law, a new
// command waits for the pending bytes divided by the rate at which bytes finish.
//
// That rate shows the capacity only while commands queue. Under a light load it merely equals the load, and would
// refuse a burst that fits. So it counts only during congestion, which begins when a command misses its deadline, and
// lasts for as long as commands take clearly longer than one that has nothing ahead of it.

const (
	// maxPendingBytes limits the commands of this server's clients that have no outcome, even without deadlines.
	maxPendingBytes = 64 << 20
	// The rate covers about memoryDeadlines times the deadline of the last command that has timed out, and at least
	// leastMemory. Congestion outlasts its last sign by as much.
	memoryDeadlines = 2
	leastMemory     = 100 * time.Millisecond
)

// errPendingBytes matches ErrOverloaded in errors.Is.
var errPendingBytes = &Failure{"overloaded",
	"too many bytes of commands are waiting; try again when some have been answered"}

// admission describes an accepted command.
type admission struct {
	bytes int
	// allowed is the time from at until its deadline. Without a deadline, both are 0.
	allowed, at time.Duration
	alone       bool // no other command was pending
}

// pipeline measures the pending commands. Any goroutine may call its methods.
type pipeline struct {
	clock Clock

	mu      sync.Mutex
	pending int // bytes
	// The rate is finished bytes per busy time, which is time in which commands were pending. It does not include the
	// fresh bytes yet, which have finished since sampledAt.
	finished, fresh int
	busy, sampledAt time.Duration
	memory          time.Duration
	// latency is how long a command takes without a queue, or 0 if that is unknown.
	latency        time.Duration
	congestedUntil time.Duration
}

// enter counts a command as pending and completes its admission, or returns the reason to refuse it.
func (p *pipeline) enter(a *admission) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if a.allowed > 0 {
		a.at = p.clock.Now()
	}
	a.alone = p.pending == 0
	switch {
	case a.alone:
		p.sampledAt = p.clock.Now()
	case p.pending+a.bytes > maxPendingBytes:
		return errPendingBytes
	case a.allowed > 0:
		p.sample(a.at)
		if a.at < p.congestedUntil && p.wouldBeLate(a) {
			return errTooLate
		}
	}
	p.pending += a.bytes
	return nil
}

// wouldBeLate reports whether the queue would take most of the time that the latency leaves of a command's deadline.
func (p *pipeline) wouldBeLate(a *admission) bool {
	if p.finished == 0 {
		return false
	}
	wait := time.Duration(float64(p.busy) * float64(p.pending+a.bytes) / float64(p.finished))
	latency := min(p.latency, a.allowed)
	return wait > latency+(a.allowed-latency)/4*usableQuarters
}

// sample adds the fresh bytes to the rate. A time in which nothing has finished is added only with the next bytes, so
// an election does not make a server refuse everything.
func (p *pipeline) sample(now time.Duration) {
	if p.fresh == 0 {
		return
	}
	if p.busy > max(p.memory, leastMemory) {
		p.finished, p.busy = p.finished/2, p.busy/2
	}
	p.finished, p.busy = p.finished+p.fresh, p.busy+now-p.sampledAt
	p.fresh, p.sampledAt = 0, now
}

// leave is called when a command has an outcome.
func (p *pipeline) leave(a admission, executed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending -= a.bytes
	if executed {
		p.fresh += a.bytes
	}
	if p.pending == 0 {
		p.sample(p.clock.Now())
	}
	if !executed || a.allowed == 0 {
		return
	}
	now := p.clock.Now()
	took := now - a.at
	if a.alone || p.latency == 0 || took < p.latency {
		p.latency = took
	}
	if hasQueued := took > p.latency+(a.allowed-p.latency)/4; hasQueued && now < p.congestedUntil {
		p.congestedUntil = now + p.memory
	}
}

// noteTimeout begins a congestion.
func (p *pipeline) noteTimeout(a admission) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.memory = max(memoryDeadlines*a.allowed, leastMemory)
	p.congestedUntil = p.clock.Now() + p.memory
}

// forget drops the measurements, because another leader has another speed and distance.
func (p *pipeline) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.finished, p.fresh, p.busy, p.sampledAt = 0, 0, 0, p.clock.Now()
	p.latency, p.congestedUntil = 0, 0
}
