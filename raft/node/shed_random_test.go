package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// loadBounds are the results that a scenario must have.
type loadBounds struct {
	goodput float64 // under lasting overload, the least share of the capacity that succeeds
	late    float64 // under lasting overload, the largest share of the accepted commands that time out
	refused float64 // the largest share that is refused of a light load, or that times out of a burst that fits
}

// Nearly all scenarios keep usualBounds, but no rule of admission can promise them. With jitter of 30 %, a few calls in
// a row can make a machine look a quarter faster than it is, and a server cannot see that another one is ahead of it
// and accepts commands into its next batch. Refusing earlier would instead waste the capacity at short deadlines.
var (
	usualBounds = loadBounds{goodput: 0.70, late: 0.05}
	worstBounds = loadBounds{goodput: 0.50, late: 0.20, refused: 0.01}
)

const (
	// unusualShare of the judged scenarios may miss usualBounds.
	unusualShare = 0.04
	// refusedBurstShare of the bursts that fit may be refused in part, which is none of the gate's few. A slow flush of a
	// large batch looks like costly commands until the next heavy load.
	refusedBurstShare = 0.04
	// A light load is served in full one deadline plus recoveryTime after a burst, an overload or a slow period.
	// If commands have become slower, a server must also have applied its backlog. The guide to Go states this limit.
	recoveryTime = 5 * time.Second
)

// TestRandomLoads draws state machines and loads, and compares what succeeds with what ideal batches would achieve.
// LOADS sets the number of scenarios, and the subtest's name repeats one.
func TestRandomLoads(t *testing.T) {
	tier.Once(t)
	count := uint64(16)
	if tier.Enabled("nightly") {
		count = 500
	}
	if text := os.Getenv("LOADS"); text != "" {
		var err error
		count, err = strconv.ParseUint(text, 10, 64)
		must.Succeed(t, err)
	}
	worst, first := noResults(), tier.Seed(t)*10_000
	t.Cleanup(func() {
		t.Log(worst)
		if float64(worst.unusual) > 1+unusualShare*float64(worst.judged) {
			t.Errorf("too many scenarios miss %+v", usualBounds)
		}
		if float64(worst.refusedBursts) > refusedBurstShare*float64(worst.bursts) {
			t.Error("too many bursts that fit are refused")
		}
		if worst.exempt > 1+worst.judged/4 {
			t.Error("too many scenarios are exempt")
		}
	})
	run := func(name string, scenario loadScenario, seed uint64) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withWorkers(t, func(t *testing.T, c *workerCluster) {
				worst.add(checkLoad(t, scenario, runLoad(c, scenario, seed)))
			})
		})
	}
	for seed := first; seed < first+count; seed++ {
		run(fmt.Sprint(seed), drawScenario(seed), seed)
		if seed%2 == 0 {
			run(fmt.Sprint("idle-", seed), drawIdleDatabase(seed), seed)
		}
	}
}

// A follower has 400 committed commands to apply when their cost doubles.
func TestRefusalsEndWithTheBacklogOfSlowerCommands(t *testing.T) {
	tier.Once(t)
	const seed = 6825930150
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		checkLoad(t, drawScenario(seed), runLoad(c, drawScenario(seed), seed))
	})
}

// Just after a burst that fits, a server pauses for longer than the burst's deadline.
func TestPauseAfterABurstDelaysOnlyItsOwnServer(t *testing.T) {
	tier.Once(t)
	const seed = 7381820254
	withWorkers(t, func(t *testing.T, c *workerCluster) {
		checkLoad(t, drawScenario(seed), runLoad(c, drawScenario(seed), seed))
	})
}

// With uneven costs, the work in a queue of a given length varies so much that some commands must be late.
func TestOverloadWithRareCostlyCommands(t *testing.T) {
	tier.Once(t)
	machine := speed{onDisk: true, overhead: 40 * time.Millisecond, each: 8500 * time.Microsecond}
	overload := loadPhase{kind: overLoad, speed: machine, duration: 30 * time.Second, deadline: 2 * time.Second,
		rate: 300, servers: []int{0}}
	scenario := loadScenario{isUneven: true, phases: []loadPhase{overload}}
	var succeeded, late float64
	const runs = 6
	for seed := range uint64(runs) {
		withWorkers(t, func(t *testing.T, c *workerCluster) {
			attempts := runLoad(c, scenario, seed)[0]
			r := overloadResults(overload, attempts[len(attempts)/3:])
			succeeded, late = succeeded+r.goodput/runs, late+r.late/runs
		})
	}
	if succeeded < 0.6 || late > 0.25 {
		t.Errorf("%.0f %% of the capacity succeed, and %.0f %% time out", 100*succeeded, 100*late)
	}
}

// drawnMachine is a state machine that only takes time.
type drawnMachine struct {
	speed  *atomic.Pointer[speed]
	jitter float64
	sigma  float64
	random *rand.Rand
	pause  atomic.Int64 // added to the next call
}

// drawnCosts has the cost of some commands, as a multiple of the mean cost.
var drawnCosts = map[string]float64{"cheap": 0.1 / 0.95, "costly": 0.9 / 0.05}

func (m *drawnMachine) work(commands ...Command) {
	cost := 0.0
	for _, c := range commands {
		cost += cmp.Or(drawnCosts[string(c.Data)], 1)
	}
	usual := float64(m.speed.Load().batch(cost))
	if m.sigma > 0 {
		usual *= math.Exp(m.sigma * m.random.NormFloat64())
	}
	time.Sleep(time.Duration(usual*(1+m.jitter*(2*m.random.Float64()-1))) + time.Duration(m.pause.Swap(0)))
}

func (m *drawnMachine) Apply(_ uint64, data []byte) []byte { m.work(Command{Data: data}); return nil }
func (m *drawnMachine) Snapshot() ([]byte, error)          { return nil, nil }
func (m *drawnMachine) Restore([]byte) error               { return nil }

type drawnDatabase struct{ *drawnMachine }

func (drawnDatabase) Checkpoint() ([]byte, error) { return nil, nil }
func (drawnDatabase) Reset() error                { return nil }

func (m drawnDatabase) ApplyBatch(commands []Command, _ []byte) ([][]byte, error) {
	m.work(commands...)
	return make([][]byte, len(commands)), nil
}

// attempt is a command of a scenario.
type attempt struct {
	at      time.Duration // since the scenario's start
	server  int           // as in loadPhase.servers
	refused bool
	late    bool
	// isBehind is set for a light load if this command and the committed ones take three quarters of the deadline.
	isBehind bool
}

// runLoad runs a scenario on three servers, and returns the commands of each phase.
func runLoad(c *workerCluster, s loadScenario, seed uint64) (attempts [][]*attempt) {
	var now atomic.Pointer[speed]
	now.Store(&s.phases[0].speed)
	var machines []*drawnMachine
	c.launch = func(cfg Config) (*Node, error) {
		random := rand.New(rand.NewPCG(seed, uint64(cfg.ID)))
		m := &drawnMachine{speed: &now, jitter: s.jitter, sigma: s.sigma, random: random}
		machines, cfg.Machine = append(machines, m), m
		if now.Load().onDisk {
			cfg.Machine = drawnDatabase{m}
		}
		return StartConcurrent(cfg, &memorySnapshots{files: map[string][]byte{}})
	}
	c.formWithin(3, time.Minute)
	c.exchangeReports()
	for _, server := range c.running() {
		c.propose(server, "opens a session")
	}
	var all sync.WaitGroup
	start, gaps := time.Now(), rand.New(rand.NewPCG(seed, 4))
	for _, p := range s.phases {
		now.Store(&p.speed)
		time.AfterFunc(p.pauseAt, func() { machines[p.servers[0]].pause.Add(int64(p.pause)) })
		var own []*attempt
		end := time.Now().Add(p.duration)
		for p.kind != noLoad && time.Now().Before(end) {
			a := &attempt{at: time.Since(start), server: p.servers[len(own)%len(p.servers)]}
			n := c.servers[raft.ID(1+a.server)].Node
			own = append(own, a)
			if p.kind == lightLoad {
				st := n.Status()
				a.isBehind = p.batch(float64(st.CommitIndex-st.LastApplied+1)) > p.deadline*3/4
			}
			command := s.drawCommand(gaps)
			all.Go(func() {
				ctx, cancel := context.WithTimeout(c.t.Context(), p.deadline)
				defer cancel()
				_, err := n.Propose(ctx, []byte(command))
				a.refused = errors.Is(err, ErrOverloaded)
				a.late = err != nil && !a.refused
			})
			time.Sleep(min(time.Until(end), time.Duration((0.5+gaps.Float64())/p.rate*float64(time.Second))))
		}
		time.Sleep(time.Until(end))
		attempts = append(attempts, own)
	}
	all.Wait()
	return attempts
}

// loadResults has the worst results of some phases.
type loadResults struct {
	mu sync.Mutex
	loadBounds
	recovery time.Duration // beyond one deadline
	// These count scenarios: those that miss usualBounds, all that were judged, and the others.
	unusual, judged, exempt int
	// These count the bursts that fit, and those of which a command was refused.
	bursts, refusedBursts int
}

func noResults() *loadResults { return &loadResults{loadBounds: loadBounds{goodput: 1}} }

func (r *loadResults) add(other *loadResults) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.goodput, r.late, r.refused = min(r.goodput, other.goodput), max(r.late, other.late), max(r.refused, other.refused)
	r.recovery = max(r.recovery, other.recovery)
	r.unusual, r.judged, r.exempt = r.unusual+other.unusual, r.judged+other.judged, r.exempt+other.exempt
	r.bursts, r.refusedBursts = r.bursts+other.bursts, r.refusedBursts+other.refusedBursts
}

func (r *loadResults) keeps(b loadBounds) bool {
	return r.goodput >= b.goodput && r.late < b.late && r.refused <= b.refused
}

func (r *loadResults) String() string {
	return fmt.Sprintf("under overload, %.0f %% of the capacity succeed and %.1f %% time out; "+
		"%.1f %% of a load that fits fail; service is back after a deadline plus %v; "+
		"%d of %d judged scenarios are unusual, and %d others are exempt; %d of %d bursts that fit are refused",
		100*r.goodput, 100*r.late, 100*r.refused, r.recovery.Round(time.Millisecond), r.unusual, r.judged, r.exempt,
		r.refusedBursts, r.bursts)
}

// period is a time in which commands start.
type period struct{ from, to time.Duration }

func (p period) has(at time.Duration) bool { return p.from <= at && at < p.to }

func checkLoad(t *testing.T, s loadScenario, attempts [][]*attempt) *loadResults {
	results := noResults()
	unknown, recoveries := s.exemptions(slices.Concat(attempts...))
	isJudged := map[loadKind]bool{}
	for i, p := range s.phases {
		known := slices.DeleteFunc(slices.Clone(attempts[i]), func(a *attempt) bool {
			// A pause or a change of speed also delays the commands that are in flight when it begins.
			return slices.ContainsFunc(unknown, func(u period) bool { return u.from < a.at+p.deadline && a.at < u.to })
		})
		switch {
		case p.kind == overLoad && p.isLasting(known):
			results.add(overloadResults(p, known))
		case p.kind == lightLoad && len(known) > 0:
			if i > 0 && p.each > s.phases[i-1].each {
				known = slices.DeleteFunc(known, func(a *attempt) bool { return a.refused && a.isBehind })
			}
			results.add(lightLoadResults(known, recoveries))
		case p.kind == burstLoad && s.burstFits(i):
			results.add(s.burstResults(attempts[i], p.deadline))
		default:
			continue
		}
		isJudged[p.kind] = true
	}
	// A scenario must not count as met because of its light load, if all its overload is exempt.
	hasOverload := slices.ContainsFunc(s.phases, func(p loadPhase) bool { return p.kind == overLoad })
	if len(isJudged) == 0 || hasOverload && !isJudged[overLoad] {
		results.exempt = 1
	} else {
		results.judged = 1
	}
	if !results.keeps(usualBounds) || results.refusedBursts > 0 {
		results.unusual = 1
		t.Logf("%v, with jitter of %.2f in these phases:", results, s.jitter)
		for _, p := range s.phases {
			t.Log(p)
		}
	}
	if !results.keeps(worstBounds) {
		t.Errorf("the scenario misses %+v", worstBounds)
	}
	return results
}

// exemptions returns the periods in which the servers pay for a cost that they could not know, and those in which they
// may be recovering from a burst, an overload or a slow period.
func (s loadScenario) exemptions(attempts []*attempt) (unknown, recoveries []period) {
	var start time.Duration
	var hasSeenLoad, hasSeenCost bool
	for i, p := range s.phases {
		before, isHeavy := s.phases[max(0, i-1)], p.kind == burstLoad || p.kind == overLoad
		hasSeenLoad = hasSeenLoad && p.speed == before.speed
		// Only large batches show what a command adds to a transaction, so a database's first heavy load is news, too.
		hasSeenCost = hasSeenCost && p.each == before.each
		if !hasSeenLoad || isHeavy && p.onDisk && !hasSeenCost {
			learning := period{start - before.deadline, start + p.deadline}
			drained := start + p.timeForAccepted(attempts, learning) + before.pause + p.pause
			unknown = append(unknown, period{start, max(learning.to, drained)})
			recoveries = append(recoveries, period{start, start + before.deadline + recoveryTime})
		}
		if p.pause > 0 {
			pause := period{start + p.pauseAt, start + p.pauseAt + p.pause + p.deadline}
			unknown, recoveries = append(unknown, pause), append(recoveries, period{pause.from, pause.to + recoveryTime})
		}
		start += p.duration
		hasSeenLoad = hasSeenLoad || p.kind != noLoad
		if isHeavy {
			recoveries = append(recoveries, period{start, start + p.deadline + recoveryTime})
			hasSeenCost = true
		}
	}
	return unknown, recoveries
}

// timeForAccepted returns how long the commands that were accepted in a period take, because they cannot be taken back.
func (p loadPhase) timeForAccepted(attempts []*attempt, in period) time.Duration {
	accepted := 0.0
	for _, a := range attempts {
		if in.has(a.at) && !a.refused {
			accepted++
		}
	}
	return time.Duration(accepted / (usualBounds.goodput * p.capacity(p.deadline)) * float64(time.Second))
}

// isLasting reports whether enough of an overload is left to judge it.
func (p loadPhase) isLasting(known []*attempt) bool {
	return float64(len(known)) >= 0.4*p.rate*p.duration.Seconds()
}

// burstFits reports whether a burst needs under a quarter of its deadline, and meets idle servers that know their
// speed.
func (s loadScenario) burstFits(i int) bool {
	before, burst := s.phases[max(0, i-1)], s.phases[i]
	isIdle := before.kind == lightLoad && before.speed == burst.speed && before.pause+burst.pause == 0
	needs := burst.rate * burst.duration.Seconds() / burst.capacity(burst.deadline)
	return isIdle && needs < burst.deadline.Seconds()/4
}

func overloadResults(p loadPhase, known []*attempt) *loadResults {
	r := noResults()
	var succeeded, late float64
	for _, a := range known {
		if a.late {
			late++
		} else if !a.refused {
			succeeded++
		}
	}
	ideal := float64(len(known)) * min(1, p.capacity(p.deadline)/p.rate)
	r.goodput, r.late = succeeded/ideal, late/max(1, late+succeeded)
	return r
}

// pausesIn reports whether a server's state machine begins a pause in a period.
func (s loadScenario) pausesIn(server int, in period) bool {
	var start time.Duration
	for _, p := range s.phases {
		if p.pause > 0 && p.servers[0] == server && in.has(start+p.pauseAt) {
			return true
		}
		start += p.duration
	}
	return false
}

// burstResults judges a burst that fits. The commands that were accepted must succeed, like a light load, unless their
// server pauses while they wait, which it could not know when it accepted them.
func (s loadScenario) burstResults(all []*attempt, deadline time.Duration) *loadResults {
	accepted := slices.DeleteFunc(slices.Clone(all), func(a *attempt) bool { return a.refused })
	undisturbed := slices.DeleteFunc(slices.Clone(accepted), func(a *attempt) bool {
		return s.pausesIn(a.server, period{a.at, a.at + deadline})
	})
	r := lightLoadResults(undisturbed, nil)
	r.bursts = 1
	if len(accepted) < len(all) {
		r.refusedBursts = 1
	}
	return r
}

// lightLoadResults counts each command that fails outside a recovery as refused, also if it has timed out.
func lightLoadResults(known []*attempt, recoveries []period) *loadResults {
	r := noResults()
	for _, a := range known {
		if !a.refused && !a.late {
			continue
		}
		covering := slices.DeleteFunc(slices.Clone(recoveries), func(recovery period) bool { return !recovery.has(a.at) })
		if len(covering) == 0 {
			r.refused += 1 / float64(len(known))
			continue
		}
		latest := slices.MaxFunc(covering, func(a, b period) int { return cmp.Compare(a.to, b.to) })
		r.recovery = max(r.recovery, a.at-(latest.to-recoveryTime))
	}
	return r
}
