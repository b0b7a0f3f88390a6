package raft

import (
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// model_fault_test.go: tests the model checker itself. With each injected bug, the exploration must find a violation in
// the fewest possible steps.

// fault is a bug that is injected into all servers of the model.
type fault struct {
	deliver     func(*Core, *Message)                      // changes a message as it arrives
	after       func(*Core)                                // changes the core after each input
	restart     func(*Stored)                              // changes what a restarted server reads
	reconfigure func(c *Core, voters, learners []ID) error // if set, is called instead of Core.Reconfigure
	early       bool                                       // saves are reported before they are on disk
	// tolerant skips the checks of a single server's disk and messages, so that the cluster-wide checks have to find
	// the bug.
	tolerant bool
	// keepDead keeps messages that would have no effect on correct servers.
	keepDead bool
}

func (f fault) withDefaults() *fault {
	if f.deliver == nil {
		f.deliver = func(*Core, *Message) {}
	}
	if f.after == nil {
		f.after = func(*Core) {}
	}
	if f.restart == nil {
		f.restart = func(*Stored) {}
	}
	if f.reconfigure == nil {
		f.reconfigure = func(c *Core, voters, learners []ID) error {
			_, err := c.Reconfigure(voters, learners)
			return err
		}
	}
	return &f
}

// onReply returns a fault.deliver function that changes arriving messages of one type.
func onReply(t MessageType, change func(*Core, *Message)) func(*Core, *Message) {
	return func(c *Core, m *Message) {
		if m.Type == t {
			change(c, m)
		}
	}
}

// Small models in which the bugs must be found.
var (
	twoElections = model{cfg: plainRaft, voters: 3, maxTerm: 3, sync: true, limits: limits{inTimeout: 3}}
	oneElection  = model{cfg: plainRaft, voters: 3, maxTerm: 3, sync: true, elected: true, limits: limits{inTimeout: 1, inPropose: 1}}
)

func faulty(m model, change func(*model), f fault) *model {
	if change != nil {
		change(&m)
	}
	m.fault = f
	return &m
}

var modelFaults = []struct {
	name  string
	model *model
	what  string // part of the error that the exploration must find
}{
	{"a refusal is taken for a vote", faulty(twoElections, nil, fault{
		deliver: onReply(RequestVoteReply, func(_ *Core, m *Message) { m.Reject = false }),
	}), "both lead in term 2"},

	{"a vote of an earlier term counts", faulty(twoElections, nil, fault{keepDead: true,
		deliver: onReply(RequestVoteReply, func(c *Core, m *Message) { m.Term = max(m.Term, c.currentTerm) }),
	}), "both lead in term 3"},

	{"a vote is forgotten by a crash", faulty(twoElections, func(m *model) { m.limits[inCrash] = 1 }, fault{tolerant: true,
		restart: func(d *Stored) { d.HardState.Vote = None },
	}), "both lead in term 2"},

	{"a save is reported before it is on disk", faulty(twoElections, func(m *model) { m.limits[inCrash] = 1 }, fault{
		early: true, tolerant: true, keepDead: true,
	}), "which only"},

	{"a vote does not ask for the candidate's log", faulty(oneElection, nil, fault{
		deliver: onReply(RequestVote, func(_ *Core, m *Message) { m.LogIndex, m.LogTerm = 99, m.Term-1 }),
	}), "leads in term 3 without entry 3"},

	{"an acknowledgement counts for all that was sent", faulty(oneElection, nil, fault{tolerant: true,
		deliver: onReply(AppendEntriesReply, func(c *Core, m *Message) {
			if c.role == Leader && m.Term == c.currentTerm {
				m.LogIndex = c.log.lastIndex()
			}
		}),
	}), "which only 1 of the voters"},

	{"an entry of an earlier term commits by its replicas", faulty(twoElections, func(m *model) {
		// Figure 8. Each message carries one entry, because otherwise the entry of the leader's term would arrive
		// together with the entry of the old term.
		m.cfg.MaxAppendBytes, m.maxTerm, m.limits = 1, 5, limits{inTimeout: 4}
	}, fault{after: commitOldTerms}), "leads in term 5 without entry 2"},

	{"members change without a joint configuration", faulty(oneElection, func(m *model) {
		m.targets, m.limits = []uint32{0b0010}, limits{inTimeout: 1, inReconfigure: 1}
	}, fault{reconfigure: func(c *Core, voters, _ []ID) error {
		if c.role == Leader {
			c.appendConfiguration(Configuration{Voters: voters})
			c.advanceCommit()
		}
		return nil
	}}), "leads in term 3 without entry 3"},

	{"a read trusts an old acknowledgement", faulty(oneElection, func(m *model) { m.limits[inRead] = 1 },
		fault{keepDead: true,
			deliver: onReply(AppendEntriesReply, func(c *Core, m *Message) { m.Round = c.reads.round }),
		}), "when that was asked for"},

	{"an answer to one of two open rounds counts for both", faulty(oneElection, func(m *model) {
		m.limits = limits{inTimeout: 1, inRead: 2, inOverlap: unlimited}
	}, fault{
		deliver: onReply(AppendEntriesReply, func(c *Core, m *Message) {
			if len(c.reads.asked) > 1 && m.Round == c.reads.asked[0].round {
				m.Round = c.reads.round
			}
		}),
	}), "when that was asked for"},

	{"a snapshot does not bring its last term", faulty(oneElection, func(m *model) {
		m.cfg.RetainedBytes, m.limits = -1, limits{inTimeout: 1, inPropose: 1, inCompact: 1, inHeartbeat: 1}
	}, fault{
		deliver: onReply(InstallSnapshot, func(_ *Core, m *Message) { m.LogTerm = 1 }),
	}), "differs from the committed one"},
}

// commitOldTerms advances commitIndex without the condition "log[N].term == currentTerm" (section 5.4.2).
func commitOldTerms(c *Core) {
	if c.role == Leader {
		c.commitIndex = max(c.commitIndex, c.Configuration().quorumIndex(func(id ID) uint64 {
			if p := c.peer(id); p != nil {
				return p.match
			}
			return c.saves.durableIndex
		}))
	}
}

func TestModelFindsInjectedBugs(t *testing.T) {
	tier.Once(t)
	for _, f := range modelFaults {
		t.Run(strings.ReplaceAll(f.name, " ", "_"), func(t *testing.T) {
			x := newExplorer(f.model)
			v := x.explore(maxStates)
			if v == nil {
				t.Fatalf("no broken rule in %d states", len(x.parents))
			}
			if !strings.Contains(v.what, f.what) {
				t.Fatalf("want %q, found:\n%s", f.what, x.trace(v))
			}
			t.Logf("%s: %s\n%s", f.name, x.summary(), x.trace(v))
		})
	}
}

// A counterexample is printed as a readable trace.
func TestModelTrace(t *testing.T) {
	tier.Once(t)
	x := newExplorer(modelFaults[0].model)
	v := x.explore(maxStates)
	if v == nil {
		t.Fatal("no broken rule")
	}
	trace := x.trace(v)
	lines := strings.Split(trace, "\n")
	if !strings.HasSuffix(lines[0], "both lead in term 2") {
		t.Errorf("%s", lines[0])
	}
	for _, want := range []string{
		"      server 1: follower of term 1, log 1/1, committed 1",
		"   1. server 1: its election timeout passes",
		"      to server 2: RequestVote of term 2, last entry 1/1",
		"      BROKEN: " + lines[0],
	} {
		if !slices.Contains(lines, want) {
			t.Errorf("no line %q in\n%s", want, trace)
		}
	}
}
