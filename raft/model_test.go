package raft

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// model_test.go: a bounded model checker. It explores, breadth first, every state that three real cores can reach
// within bounds. Any message may be delivered at any time, in any order, any number of times or never. Timeouts fire at
// any time. Saves take any time. Servers crash with or without the saves in flight. Disks lose data: see
// model_recovery_test.go.
//
// Each state is checked:
//
//   - Core.CheckInvariants.
//   - Election Safety, Log Matching, Leader Completeness and State Machine Safety (Figure 3).
//   - Committed entries are on the disks of a quorum, and stay there.
//   - The state that a message acknowledges is on disk when the message is sent.
//   - A read sees all entries that were committed when it was requested.
//
// The model bounds the terms and the number of commands, crashes and, in some models, timeouts and heartbeats. A
// request is dropped if its receiver is in a later term, except in the models that set the field stale. States that
// differ only in server IDs are explored once. The model does not cover leases (which depend on clocks), suspensions,
// more than three servers, or a duplicated ReadIndex.
//
// model_fault_test.go shows that the model finds injected bugs.
//
//	go test ./raft -run TestModel         explores the small models in seconds
//	make model                            explores wideModels in minutes

const (
	maxStates     = 2_000_000  // state limit of a small model; a model that exceeds it is probably unbounded
	maxWideStates = 60_000_000 // state limit of a wide model: about 2.5 GB
)

// Settings of the servers. plainRaft is the paper's Raft, without the refinements.
var (
	plainRaft  = Config{DisablePreVote: true, DisableCheckQuorum: true, DisableStickiness: true}
	preVote    = Config{DisableCheckQuorum: true, DisableStickiness: true}
	refined    = Config{}
	compacts   = plainWith(func(c *Config) { c.RetainedBytes, c.SnapshotChunkBytes = -1, 4 })
	smallSteps = plainWith(func(c *Config) { c.MaxAppendBytes = 1 }) // one entry per message
	oneFlight  = plainWith(func(c *Config) { c.MaxInflightMessages = 1 })
	twoSaves   = plainWith(func(c *Config) { c.MaxSaves = 2 })
)

func plainWith(change func(*Config)) Config {
	c := plainRaft
	change(&c)
	return c
}

const (
	serverOne       = 0b0010
	serversOneTwo   = 0b0110
	serversTwoThree = 0b1100
	serversOneThree = 0b1010
	allServers      = 0b1110
)

// blockedByALearner has the logs after the sole voter has sent a promotion to server 2, has lost it in a crash, and has
// sent the first entry of its next term to server 3. Server 2 now needs the vote of server 3, which must refuse.
var blockedByALearner = map[ID]Entry{
	1: noop(2, 2),
	2: configuration(2, 1, Configuration{Voters: []ID{1, 2, 3}, Outgoing: []ID{1}}),
	3: noop(2, 2),
}

// smallModels are explored in every test run.
var smallModels = []*model{
	{name: "election", cfg: plainRaft, voters: 3, maxTerm: 3,
		limits: limits{inTimeout: 2, inCrash: 1}, covers: "elections,depositions,crashes,saves lost,conflicts"},
	{name: "replication", cfg: plainRaft, voters: 3, maxTerm: 3,
		limits: limits{inTimeout: 2, inPropose: 1}, covers: "elections,commits,conflicts,refusals,ahead of the save"},
	{name: "crash", cfg: plainRaft, voters: 3, maxTerm: 2,
		limits: limits{inTimeout: unlimited, inPropose: 1, inCrash: 1}, covers: "elections,commits,crashes,saves lost"},
	{name: "stale", cfg: plainRaft, voters: 3, maxTerm: 3, sync: true, stale: true,
		limits: limits{inTimeout: 2, inPropose: 1, inCrash: 1}, covers: "elections,depositions,crashes,conflicts"},
	{name: "Figure 8", cfg: smallSteps, voters: 3, maxTerm: 5, sync: true,
		limits: limits{inTimeout: 4}, covers: "elections,commits,conflicts,refusals"},
	{name: "lazy", cfg: plainRaft, voters: 3, maxTerm: 2, lazy: true,
		limits: limits{inTimeout: 2}, covers: "elections,commits"},
	{name: "pre-vote", cfg: preVote, voters: 3, maxTerm: 3, sync: true,
		limits: limits{inTimeout: 2, inPropose: 1}, covers: "elections,pre-votes,commits"},
	{name: "refined", cfg: refined, voters: 3, maxTerm: 3, sync: true, elected: true,
		limits: limits{inTimeout: 1, inPropose: 1, inLapse: unlimited},
		covers: "elections,pre-votes,ignored candidates,commits"},
	{name: "three to two", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, targets: []uint32{serversOneTwo},
		limits: limits{inTimeout: unlimited, inReconfigure: 1}, covers: "elections,joint,joint undone,C_new"},
	{name: "three to one", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, targets: []uint32{serverOne}, sync: true,
		limits: limits{inTimeout: unlimited, inReconfigure: 1, inCrash: 1},
		covers: "elections,joint,joint undone,C_new,depositions"},
	{name: "the leader leaves", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, targets: []uint32{serversTwoThree}, sync: true, distinct: true,
		limits: limits{inTimeout: unlimited, inReconfigure: 1, inCrash: 1},
		covers: "elections,joint,joint undone,C_new,depositions"},
	{name: "two to three", cfg: plainRaft, voters: 2, maxTerm: 3, elected: true, targets: []uint32{allServers},
		limits: limits{inTimeout: unlimited, inReconfigure: 1}, covers: "elections,joint,C_new"},
	{name: "one for another", cfg: plainRaft, voters: 2, maxTerm: 3, elected: true, targets: []uint32{serversOneThree, serversTwoThree}, sync: true, distinct: true,
		limits: limits{inTimeout: unlimited, inReconfigure: 1, inCrash: 1},
		covers: "elections,joint,C_new,depositions"},
	{name: "a learner is promoted", cfg: plainRaft, voters: 2, learners: true, maxTerm: 3, elected: true, targets: []uint32{allServers}, sync: true,
		limits: limits{inTimeout: unlimited, inReconfigure: 1, inCrash: 1}, covers: "elections,joint,C_new"},
	{name: "a learner campaigns", cfg: plainRaft, voters: 1, learners: true, tails: blockedByALearner, maxTerm: 4, sync: true, distinct: true,
		limits: limits{inTimeout: 3, inCrash: 1}, covers: "learners elected,joint undone,commits"},
	{name: "snapshot", cfg: compacts, voters: 3, maxTerm: 3, elected: true, sync: true,
		limits: limits{inTimeout: 1, inPropose: 1, inCompact: 1}, covers: "compactions,installed,elections"},
	{name: "snapshot, saves under way", cfg: compacts, voters: 3, maxTerm: 3, elected: true,
		limits: limits{inTimeout: 1, inPropose: 1, inCompact: 1}, covers: "compactions,installed,elections,conflicts"},
	{name: "transfer", cfg: refined, voters: 3, maxTerm: 3, elected: true, sync: true,
		limits: limits{inTimeout: 1, inPropose: 1, inTransfer: 1, inGiveUp: unlimited},
		covers: "takeovers,elections,commits"},
	{name: "read", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, sync: true,
		limits: limits{inTimeout: 1, inRead: 1}, covers: "reads,elections,commits"},
	{name: "narrow rounds", cfg: plainRaft, voters: 3, maxTerm: 3, elected: true, sync: true, fast: true, distinct: true,
		limits: limits{inTimeout: 1, inRead: 1, inOverlap: unlimited}, covers: "narrow rounds,rounds after narrow ones,elections,commits"},
	{name: "overlapping reads", cfg: plainRaft, voters: 2, maxTerm: 3, elected: true, sync: true,
		limits: limits{inTimeout: 1, inPropose: 1, inRead: 2, inOverlap: unlimited}, covers: "reads of an earlier round,elections,commits"},
}

// modelsWhereSlow are the only models explored under GOOS=js and -race, where tests run slowly.
var modelsWhereSlow = []string{"crash", "three to two"}

func TestModel(t *testing.T) {
	tier.Once(t)
	for _, m := range smallModels {
		t.Run(m.name, func(t *testing.T) {
			if slow := runtime.GOOS == "js" || raceEnabled; slow && !slices.Contains(modelsWhereSlow, m.name) {
				t.Skip("explored natively, without the race detector")
			}
			exploreAll(t, m, maxStates)
		})
	}
}

func TestModelWide(t *testing.T) {
	tier.Nightly(t)
	for _, m := range wideModels {
		t.Run(m.name, func(t *testing.T) {
			exploreAll(t, m, maxWideStates)
			runtime.GC() // frees the tables of this model
		})
	}
}

func exploreAll(t *testing.T, m *model, most int) {
	t.Helper()
	x := newExplorer(m)
	v := x.explore(most)
	if v != nil {
		t.Fatalf("after %d states: %s", len(x.parents), x.trace(v))
	}
	t.Log(x.summary())
	if !x.complete() {
		t.Fatalf("not all states visited within %d states", most)
	}
	for what := range strings.SplitSeq(m.covers, ",") {
		if what != "" && x.met[what] == 0 {
			t.Errorf("the model has met no %s", what)
		}
	}
}

// summary describes the size of the exploration.
func (x *explorer) summary() string {
	took := time.Since(x.began)
	met := []string{}
	for what, n := range x.met {
		met = append(met, fmt.Sprintf("%s %d", what, n))
	}
	slices.Sort(met)
	extent := fmt.Sprintf("all of them, depth %d", x.depth-1)
	if !x.complete() {
		extent = fmt.Sprintf("complete up to depth %d", x.depth)
	}
	return fmt.Sprintf("%d states (%s), %d transitions, in %.1fs, %.0f states/s\n%s\n%d states of one server, %d messages; met in inputs to one server: %s",
		len(x.parents), extent, x.transitions, took.Seconds(), float64(len(x.parents))/took.Seconds(), x.bounds(),
		len(x.servers), len(x.messages), strings.Join(met, ", "))
}

func (x *explorer) bounds() string {
	b := []string{fmt.Sprintf("terms up to %d", x.maxTerm)}
	for kind, most := range x.limits {
		name := inputNames[kind]
		switch {
		case name == "" || most == 0:
		case most == unlimited:
			b = append(b, "any "+name)
		default:
			b = append(b, fmt.Sprintf("%d %s", most, name))
		}
	}
	for what, on := range map[string]bool{"saves at once": x.sync, "Ready on its own": x.lazy, "stale requests": x.stale, "names distinct": x.distinct, "fast network": x.fast} {
		if on {
			b = append(b, what)
		}
	}
	slices.Sort(b[1:])
	return "bounds: " + strings.Join(b, ", ")
}

// Symmetry reduction must keep exactly one of each set of states that differ only in server IDs.
func TestModelMerging(t *testing.T) {
	tier.Once(t)
	merged := model{cfg: preVote, voters: 3, maxTerm: 2, sync: true, limits: limits{inTimeout: 2, inPropose: 1, inCrash: 1}}
	x := newExplorer(&merged)
	if v := x.explore(maxStates); v != nil || !x.complete() {
		t.Fatal(v)
	}
	y := newExplorer(&merged)
	y.symmetryClasses = &sumTable{}
	y.symmetryClasses.add(y.seen.sums[0])
	y.seen = sumTable{}
	total := y.total(&y.initial)
	y.seen.add(total[0])
	if v := y.explore(maxStates); v != nil || !y.complete() {
		t.Fatal(v)
	}
	if len(x.parents) != len(y.symmetryClasses.sums) || len(y.parents) < 4*len(x.parents) {
		t.Errorf("%d merged states, %d distinct ones that make %d", len(x.parents), len(y.parents),
			len(y.symmetryClasses.sums))
	}
}

// Pruning dead messages must not change the reachable server states.
func TestModelDeadMessages(t *testing.T) {
	tier.Once(t)
	for _, m := range []model{
		{cfg: plainRaft, voters: 3, maxTerm: 2, stale: true, limits: limits{inTimeout: unlimited}},
		{cfg: plainRaft, voters: 3, maxTerm: 3, stale: true, sync: true, limits: limits{inTimeout: 2}},
		{cfg: plainRaft, voters: 3, maxTerm: 2, stale: true, sync: true, limits: limits{inTimeout: 1, inPropose: 1, inHeartbeat: 1}},
		{cfg: plainRaft, voters: 3, maxTerm: 2, stale: true, sync: true, limits: limits{inTimeout: 2, inCrash: 1}},
		{cfg: preVote, voters: 3, maxTerm: 2, stale: true, sync: true, limits: limits{inTimeout: 2}},
		{cfg: refined, voters: 3, maxTerm: 3, stale: true, sync: true, elected: true, limits: limits{inTimeout: 1, inLapse: 1}},
		{cfg: compacts, voters: 3, maxTerm: 2, stale: true, sync: true, elected: true, limits: limits{inPropose: 1, inCompact: 1, inHeartbeat: 1}},
		{cfg: plainRaft, voters: 3, maxTerm: 2, stale: true, sync: true, elected: true, limits: limits{inPropose: 1, inRead: 1}},
	} {
		var states [2]int
		var withoutMessages [2]*sumTable
		for i, keepDead := range []bool{false, true} {
			m.fault.keepDead = keepDead
			x := newExplorer(&m)
			withoutMessages[i] = &sumTable{}
			x.withoutMessages = withoutMessages[i]
			if v := x.explore(maxStates); v != nil || !x.complete() {
				t.Fatal(v)
			}
			states[i] = len(x.parents)
		}
		for _, s := range withoutMessages[1].sums {
			if withoutMessages[0].add(s) {
				t.Fatalf("%+v: without dead messages %d states, with them %d; but some servers' states are reached only with them", m.limits, states[0], states[1])
			}
		}
		t.Logf("%d states, %d with dead messages, %d of the servers alone", states[0], states[1],
			len(withoutMessages[0].sums))
	}
}
