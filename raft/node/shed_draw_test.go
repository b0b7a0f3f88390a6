package node

// This file draws the machines and loads of TestRandomLoads, and computes what ideal batches would achieve.

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"

	"tabraft/raft/node/internal/capacity"
)

const (
	// commitTime is how long a follower's command takes with a state machine that needs no time.
	commitTime = 4*linkDelay + 2*saveDelay
	// These limit the commands per second that the servers must apply, and those of a burst. That bounds the
	// test's CPU time, while refused commands cost little.
	maxRate     = 600.0
	maxCommands = 1500.0
)

// speed is what a state machine needs on average. In memory, each command is a call of its own, without overhead.
type speed struct {
	onDisk         bool
	overhead, each time.Duration
}

func (s speed) batch(commands float64) time.Duration {
	return s.overhead + time.Duration(commands*float64(s.each))
}

// capacity returns the commands per second that can succeed. A command may have to wait for one batch before its own,
// so the ideal batch takes half of the deadline.
func (s speed) capacity(deadline time.Duration) float64 {
	commands := 1.0
	if s.onDisk {
		commands = min(capacity.MaxBatch, math.Floor(float64(deadline/2-s.overhead)/float64(max(s.each, 1))))
	}
	return commands / max(s.batch(commands), 1).Seconds()
}

// latency returns how long a command takes at worst, if each batch has all commands that have arrived at a steady rate.
func (s speed) latency(rate float64) time.Duration {
	if !s.onDisk {
		return commitTime + s.each
	}
	commands := rate * s.overhead.Seconds() / (1 - rate*s.each.Seconds())
	return commitTime + 2*s.batch(max(1, commands))
}

type loadKind string

const (
	lightLoad loadKind = "light load" // at most half of the capacity, with deadlines of ten times the ideal latency
	overLoad  loadKind = "overload"
	burstLoad loadKind = "burst"
	noLoad    loadKind = "silence"
)

// A loadPhase is a period with one load and one speed.
type loadPhase struct {
	kind loadKind
	speed
	duration, deadline time.Duration
	rate               float64
	servers            []int // the positions of the servers that get the commands in turn
	// One call of the state machine takes pause longer, at pauseAt after the phase's start, on the first of servers.
	pauseAt, pause time.Duration
}

func (p loadPhase) String() string {
	return fmt.Sprintf("%s of %.0f/s at %v for %v, with deadlines of %v; %+v; a pause of %v", p.kind, p.rate, p.servers,
		p.duration.Round(time.Millisecond), p.deadline.Round(time.Millisecond), p.speed, p.pause)
}

type loadScenario struct {
	jitter float64 // the share by which a call may be shorter or longer
	sigma  float64 // if set, the duration of a call is log-normal with this spread, as a real disk's flush is
	// If isUneven, one command in twenty has nine tenths of the cost of all.
	isUneven bool
	phases   []loadPhase
}

func (s loadScenario) drawCommand(r *rand.Rand) string {
	switch {
	case !s.isUneven:
		return "x"
	case r.IntN(20) == 0:
		return "costly"
	}
	return "cheap"
}

type loadDrawer struct{ *rand.Rand }

func (r loadDrawer) between(low, high float64) float64 { return low + (high-low)*r.Float64() }

// upTo returns a duration of any order of magnitude up to a limit, and sometimes 0.
func (r loadDrawer) upTo(limit time.Duration) time.Duration {
	share := []float64{0, r.Float64(), r.Float64(), math.Pow(10, r.between(-2.5, 0)), math.Pow(10, r.between(-1, 0))}
	return time.Duration(share[r.IntN(len(share))] * float64(limit)).Round(time.Microsecond)
}

func drawScenario(seed uint64) loadScenario {
	r := loadDrawer{rand.New(rand.NewPCG(seed, 0))}
	now := speed{onDisk: r.IntN(4) > 0, each: r.upTo(20 * time.Millisecond)}
	if now.onDisk {
		now.overhead = r.upTo(300 * time.Millisecond)
	}
	s := loadScenario{jitter: []float64{0, r.between(0, 0.3), r.between(0, 0.3), 0.3}[r.IntN(4)]}
	deadline := time.Duration(r.between(0.5, 3) * float64(time.Second))
	for range 5 {
		if r.IntN(3) == 0 {
			now = r.changed(now)
		}
		// A deadline must leave room for the batches before and after a command's own.
		s.phases = append(s.phases, r.phase(now, max(deadline, 6*now.batch(1))))
	}
	return s
}

// drawIdleDatabase returns a database with an uneven flush and cheap commands, which gets a light load and then a burst
// that fits.
func drawIdleDatabase(seed uint64) loadScenario {
	r := loadDrawer{rand.New(rand.NewPCG(seed, 1))}
	database := speed{onDisk: true, overhead: time.Duration(r.between(3, 20) * float64(time.Millisecond))}
	database.each = r.upTo(20 * time.Microsecond)
	light := loadPhase{kind: lightLoad, speed: database, servers: []int{r.IntN(3)}, deadline: 2 * time.Second,
		duration: 4 * time.Second, rate: r.between(100, 200)}
	burst := light
	burst.kind, burst.duration = burstLoad, time.Millisecond
	burst.rate = r.between(1000, 3000) / burst.duration.Seconds()
	return loadScenario{sigma: r.between(0.3, 0.6), phases: []loadPhase{light, burst}}
}

// changed returns another speed. The disk's flush may become anything, and commands up to three times as costly.
func (r loadDrawer) changed(s speed) speed {
	if s.onDisk && r.IntN(3) > 0 {
		s.overhead = r.upTo(300 * time.Millisecond)
	} else {
		s.each = min(time.Duration(float64(s.each)*math.Pow(3, r.between(-1, 1))), 20*time.Millisecond)
	}
	return s
}

func (r loadDrawer) phase(s speed, deadline time.Duration) loadPhase {
	kinds := []loadKind{lightLoad, lightLoad, lightLoad, overLoad, overLoad, burstLoad, burstLoad, noLoad}
	p := loadPhase{kind: kinds[r.IntN(len(kinds))], speed: s, deadline: deadline,
		servers: [][]int{{0, 1, 2}, {0}, {1}, {2, 0, 1}}[r.IntN(4)]}
	capacity := s.capacity(deadline)
	switch p.kind {
	case lightLoad:
		p.rate = min(capacity*[]float64{0.5, r.between(0.01, 0.5)}[r.IntN(2)], maxRate/6)
		p.deadline, p.duration = 10*s.latency(p.rate), 12*time.Second
	case overLoad:
		p.rate, p.duration = capacity*r.between(1.2, 6), 10*deadline
		if capacity > maxRate { // this machine is too fast to overload for long
			p.rate, p.duration = maxRate, 3*deadline
		}
	case burstLoad:
		p.duration = time.Duration(r.between(0.02, 0.5) * float64(time.Second))
		p.rate = min(capacity*deadline.Seconds()*r.between(1, 8), maxCommands) / p.duration.Seconds()
	case noLoad:
		p.duration = time.Duration(r.between(1, 30) * float64(time.Second))
	}
	if p.kind != noLoad && r.IntN(5) == 0 {
		p.pauseAt = time.Duration(r.Float64() * float64(p.duration))
		p.pause = time.Duration(r.between(0.2, 2) * float64(time.Second))
	}
	return p
}
