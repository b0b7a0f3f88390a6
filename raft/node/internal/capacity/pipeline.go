package capacity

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
	// MaxPendingBytes limits the commands of this server's clients that have no outcome, even without deadlines.
	MaxPendingBytes = 64 << 20
	// The rate covers about memoryDeadlines times the deadline of the last command that has timed out, and at least
	// leastMemory. Congestion outlasts its last sign by as much.
	memoryDeadlines = 2
	leastMemory     = 100 * time.Millisecond
)

// Verdict says whether a command is accepted, or why not.
type Verdict uint8

const (
	Accepted     Verdict = iota
	TooManyBytes         // it would exceed MaxPendingBytes
	TooLate              // the commands ahead of it would take most of the time until its deadline
)

// Admission describes an accepted command.
type Admission struct {
	Bytes int
	// Allowed is the time from at until its deadline. Without a deadline, both are 0.
	Allowed, at time.Duration
	alone       bool // no other command was pending
}

// Pipeline measures the pending commands. Any goroutine may call its methods.
type Pipeline struct {
	Now func() time.Duration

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

// Enter counts a command as pending and completes its Admission, unless it must be refused.
func (p *Pipeline) Enter(a *Admission) Verdict {
	p.mu.Lock()
	defer p.mu.Unlock()
	if a.Allowed > 0 {
		a.at = p.Now()
	}
	a.alone = p.pending == 0
	switch {
	case a.alone:
		p.sampledAt = p.Now()
	case p.pending+a.Bytes > MaxPendingBytes:
		return TooManyBytes
	case a.Allowed > 0:
		p.sample(a.at)
		if a.at < p.congestedUntil && p.wouldBeLate(a) {
			return TooLate
		}
	}
	p.pending += a.Bytes
	return Accepted
}

// wouldBeLate reports whether the queue would take most of the time that the latency leaves of a command's deadline.
func (p *Pipeline) wouldBeLate(a *Admission) bool {
	if p.finished == 0 {
		return false
	}
	wait := time.Duration(float64(p.busy) * float64(p.pending+a.Bytes) / float64(p.finished))
	latency := min(p.latency, a.Allowed)
	return wait > latency+Usable(a.Allowed-latency)
}

// sample adds the fresh bytes to the rate. A time in which nothing has finished is added only with the next bytes, so
// an election does not make a server refuse everything.
func (p *Pipeline) sample(now time.Duration) {
	if p.fresh == 0 {
		return
	}
	if p.busy > max(p.memory, leastMemory) {
		p.finished, p.busy = p.finished/2, p.busy/2
	}
	p.finished, p.busy = p.finished+p.fresh, p.busy+now-p.sampledAt
	p.fresh, p.sampledAt = 0, now
}

// Leave is called when a command has an outcome.
func (p *Pipeline) Leave(a Admission, executed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.pending -= a.Bytes
	if executed {
		p.fresh += a.Bytes
	}
	if p.pending == 0 {
		p.sample(p.Now())
	}
	if !executed || a.Allowed == 0 {
		return
	}
	now := p.Now()
	took := now - a.at
	if a.alone || p.latency == 0 || took < p.latency {
		p.latency = took
	}
	if hasQueued := took > p.latency+(a.Allowed-p.latency)/4; hasQueued && now < p.congestedUntil {
		p.congestedUntil = now + p.memory
	}
}

// NoteTimeout begins a congestion.
func (p *Pipeline) NoteTimeout(a Admission) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.memory = max(memoryDeadlines*a.Allowed, leastMemory)
	p.congestedUntil = p.Now() + p.memory
}

// Forget drops the measurements, because another leader has another speed and distance.
func (p *Pipeline) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.finished, p.fresh, p.busy, p.sampledAt = 0, 0, 0, p.Now()
	p.latency, p.congestedUntil = 0, 0
}
