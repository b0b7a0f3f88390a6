package rules

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
)

type voteArgs struct{ Term, CandidateId, LastLogIndex, LastLogTerm int }
type voteReply struct {
	Term        int
	VoteGranted bool
}
type entry struct{ Term int }
type appendArgs struct {
	Term, LeaderId, PrevLogIndex, PrevLogTerm int
	Entries                                   []entry
	LeaderCommit                              int
}
type appendReply struct {
	Term    int
	Success bool
}

// A scenario feeds events to an Observer, one RPC after another, with a millisecond for each step.
type scenario struct {
	*Observer
	call        uint64
	incarnation int  // the incarnation of the calling servers
	lazy        bool // servers do not persist before they reply
	broken      []Rule
}

// inScenario runs a test in virtual time with a new scenario.
func inScenario(t *testing.T, test func(t *testing.T, p *scenario)) {
	synctest.Test(t, func(t *testing.T) { test(t, newScenario()) })
}

func newScenario() *scenario {
	p := &scenario{incarnation: 1}
	p.Observer = New(Config{Servers: 3, StartTime: time.Now(), Virtual: true, Persistence: true,
		OnViolation: func(f Finding) { p.broken = append(p.broken, f.Rule) }})
	for i := range 3 {
		p.ServerStarted(i, 1, 0)
		p.save(i)
	}
	p.confirm(assumeAll) // most scenarios do not test assumptions
	return p
}

func (p *scenario) save(server int) {
	time.Sleep(time.Millisecond)
	p.Saved(server, p.incarnation, []byte(time.Now().String()), nil)
}

// rpc simulates an RPC that is delivered and answered. Unless p.lazy is set, the receiver persists its state before it
// replies.
func (p *scenario) rpc(from, to int, method string, args, reply any) {
	p.call++
	e := labrpc.Event{Call: p.call, End: labrpc.Link{From: from, To: to, Life: p.incarnation}, Method: "Raft." + method,
		From: from, To: to}
	for _, step := range []labrpc.Step{labrpc.Sent, labrpc.Delivered, labrpc.Handled, labrpc.Replied} {
		time.Sleep(time.Millisecond)
		if step == labrpc.Handled && !p.lazy {
			p.save(to)
		}
		e.Step, e.Args, e.Reply = step, nil, nil
		switch step {
		case labrpc.Sent, labrpc.Delivered:
			e.Args = args
		case labrpc.Handled:
			e.Reply = reply
		}
		p.RPC(e)
	}
}

// start simulates a leader that accepts and persists the command 100+index.
func (p *scenario) start(leader, index, term int) {
	p.save(leader)
	p.StartReturned(leader, 1, 0, 100+index, index, term, true, p.Now(), 0)
}

func (p *scenario) restart(server int) {
	p.ServerCrashed(server)
	p.ServerStarted(server, 2, 0)
}

func (p *scenario) elect(leader, term int) {
	p.save(leader)
	p.rpc(leader, (leader+1)%3, "RequestVote", voteArgs{term, leader, 0, 0}, &voteReply{term, true})
}

// expect checks that the first violated rule is the expected one.
func (p *scenario) expect(t *testing.T, want Rule) {
	t.Helper()
	if want == "" && len(p.broken) > 0 || want != "" && (len(p.broken) == 0 || p.broken[0] != want) {
		t.Errorf("broken: %v, want %q\n%s", p.broken, want, p.Explain(RuleBroken).Trace)
	}
	if p.panicked != nil {
		t.Error(p.panicked)
	}
}

// Each scenario violates at most one rule.
func TestScenarios(t *testing.T) {
	for name, tc := range map[string]struct {
		want Rule
		run  func(p *scenario)
	}{
		"an election and a commit": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.start(0, 1, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}}, &appendReply{1, true})
			p.Applied(0, 1, 1, 101)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}, LeaderCommit: 1}, &appendReply{1, true})
			p.Applied(2, 1, 1, 101)
		}},
		"two votes": {DoubleVote, func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			p.rpc(2, 1, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
		}},
		"a candidate that votes for another": {DoubleVote, func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			p.rpc(2, 0, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
			p.GetStateReturned(0, 1, 1, true)
		}},
		"a candidate that steps down and votes for another": {"", func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			p.rpc(2, 0, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
			p.GetStateReturned(2, 1, 1, true)
		}},
		"a leader that votes for another": {DoubleVote, func(p *scenario) {
			p.elect(0, 1)
			p.GetStateReturned(0, 1, 1, true)
			p.rpc(2, 0, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
		}},
		"a vote for the current leader": {"", func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			p.rpc(2, 0, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
			p.rpc(2, 1, "AppendEntries", appendArgs{Term: 1, LeaderId: 2}, &appendReply{1, true})
			p.rpc(2, 1, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
		}},
		"a vote in an old term": {OldTermVote, func(p *scenario) {
			p.elect(0, 5)
			p.rpc(2, 1, "RequestVote", voteArgs{3, 2, 0, 0}, &voteReply{3, true})
		}},
		"an election below the term of an earlier reply": {TermWentBack, func(p *scenario) {
			p.elect(0, 4)
			p.rpc(2, 1, "RequestVote", voteArgs{5, 2, 0, 0}, &voteReply{4, true}) // filled in before adopting the term
			time.Sleep(time.Second)
			p.rpc(1, 0, "RequestVote", voteArgs{3, 1, 0, 0}, &voteReply{4, false})
		}},
		"a leader without votes": {ElectedWithoutMajority, func(p *scenario) {
			p.rpc(1, 2, "RequestVote", voteArgs{1, 1, 0, 0}, &voteReply{1, false})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.GetStateReturned(0, 1, 1, true)
		}},
		"a predetermined first leader": {"", func(p *scenario) {
			p.save(0)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.GetStateReturned(0, 1, 1, true)
			p.rpc(2, 1, "RequestVote", voteArgs{2, 2, 0, 0}, &voteReply{2, true})
			p.GetStateReturned(2, 1, 2, true)
		}},
		"a leader that stays leader after a restart": {"", func(p *scenario) {
			p.elect(0, 1)
			p.GetStateReturned(0, 1, 1, true)
			p.restart(0)
			p.GetStateReturned(0, 2, 1, true)
		}},
		"an election that resumes after a restart": {"", func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			p.restart(0)
			p.GetStateReturned(0, 2, 1, true)
		}},
		"a follower that restarts as leader": {ElectedWithoutMajority, func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, false})
			p.restart(0)
			p.GetStateReturned(0, 2, 1, true)
		}},
		"a vote in the term 0": {DoubleVote, func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{0, 0, 0, 0}, &voteReply{0, true})
			p.rpc(2, 1, "RequestVote", voteArgs{0, 2, 0, 0}, &voteReply{0, true})
		}},
		"a commit of an unreplicated entry": {CommitWithoutMajority, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.start(0, 1, 1)
			p.Applied(0, 1, 1, 101)
		}},
		"a commit by counting an old term's entry": {OldTermCommit, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.start(0, 1, 1)
			p.save(0)
			p.rpc(0, 2, "RequestVote", voteArgs{2, 0, 1, 1}, &voteReply{2, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 2, Entries: []entry{{1}}}, &appendReply{2, true})
			p.Applied(0, 1, 1, 101)
		}},
		"a vote for a stale log": {StaleLogVote, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}}, &appendReply{1, true})
			p.save(2)
			p.rpc(2, 1, "RequestVote", voteArgs{2, 2, 0, 0}, &voteReply{2, true})
		}},
		"a late vote for the leader, after its first entry": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}}, &appendReply{1, true})
			p.rpc(0, 2, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
		}},
		"a late vote for the leader's rival": {StaleLogVote, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}}, &appendReply{1, true})
			p.rpc(1, 2, "RequestVote", voteArgs{1, 1, 0, 0}, &voteReply{1, true})
		}},
		"success despite a log mismatch": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}, {1}}}, &appendReply{1, true})
			p.rpc(2, 1, "AppendEntries", appendArgs{Term: 2, LeaderId: 2, Entries: []entry{{2}}}, &appendReply{2, true})
			// Another field of the reply reports a conflict at index 2.
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 3, PrevLogIndex: 2, PrevLogTerm: 1, Entries: []entry{{3}}}, &appendReply{3, true})
			p.save(2)
			p.rpc(2, 1, "RequestVote", voteArgs{4, 2, 1, 2}, &voteReply{4, true})
		}},
		"a heartbeat that truncates": {HeartbeatTruncates, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}, {1}}}, &appendReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1}, &appendReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 2, PrevLogTerm: 1}, &appendReply{1, false})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: []entry{{1}}}, &appendReply{1, true})
		}},
		"entries that replace others": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}, {1}}}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}, {1}, {1}}}, &appendReply{1, true})
			p.save(2)
			p.rpc(2, 0, "RequestVote", voteArgs{2, 2, 3, 1}, &voteReply{2, true})
			p.rpc(2, 1, "AppendEntries", appendArgs{Term: 2, PrevLogIndex: 1, PrevLogTerm: 1, Entries: []entry{{2}}}, &appendReply{2, true})
			p.save(1)
			p.rpc(1, 0, "RequestVote", voteArgs{3, 1, 2, 2}, &voteReply{3, true})
		}},
		"a repeated vote": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}}, &appendReply{1, true})
			p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
		}},
		"a vote without adopting the term": {TermNotAdopted, func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{5, 0, 0, 0}, &voteReply{4, true})
			p.rpc(2, 1, "RequestVote", voteArgs{5, 2, 0, 0}, &voteReply{4, true})
		}},
		"an election in a term with an earlier vote": {TermNotAdopted, func(p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{5, 0, 0, 0}, &voteReply{4, true})
			p.save(1)
			p.rpc(1, 2, "RequestVote", voteArgs{5, 1, 0, 0}, &voteReply{5, true})
			p.GetStateReturned(1, 1, 5, true)
		}},
		"votes of an old term counted in a new one": {VotesOfOtherTerms, func(p *scenario) {
			p.elect(0, 1)
			p.GetStateReturned(0, 1, 1, true)
			p.rpc(0, 1, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{2, true})
			p.rpc(0, 2, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{3, false})
			p.GetStateReturned(0, 1, 3, true)
		}},
		"a term decreased by a delayed reply": {TermWentBack, func(p *scenario) {
			// This Raft fills in the reply before it adopts the term.
			p.rpc(0, 1, "RequestVote", voteArgs{9, 0, 0, 0}, &voteReply{5, true})
			p.rpc(1, 2, "AppendEntries", appendArgs{Term: 2, LeaderId: 1}, &appendReply{5, false})
			time.Sleep(time.Second)
			p.rpc(1, 2, "RequestVote", voteArgs{6, 1, 0, 0}, &voteReply{6, true})
		}},
		"a commit that a crashed leader announces": {"", func(p *scenario) {
			p.elect(0, 1)
			p.start(0, 1, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}}, &appendReply{1, true})
			p.ServerCrashed(0)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: []entry{{1}}, LeaderCommit: 1}, &appendReply{1, true})
			p.Applied(2, 1, 1, 101)
		}},
		"a term that decreases": {TermWentBack, func(p *scenario) {
			p.GetStateReturned(1, 1, 4, false)
			time.Sleep(time.Millisecond)
			p.GetStateReturned(1, 1, 3, false)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inScenario(t, func(t *testing.T, p *scenario) {
				tc.run(p)
				p.expect(t, tc.want)
			})
		})
	}
}

// A double vote explains two leaders even if no election has confirmed the meaning of the replies.
func TestDoubleVoteExplainsTwoLeaders(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.confirmed = assumeNothing
		for _, candidate := range []int{0, 1} {
			p.rpc(candidate, 2, "RequestVote", voteArgs{1, candidate, 0, 0}, &voteReply{1, true})
			p.rpc(candidate, 1-candidate, "RequestVote", voteArgs{1, candidate, 0, 0}, &voteReply{1, false})
		}
		p.GetStateReturned(0, 1, 1, true)
		p.GetStateReturned(1, 1, 1, true)
		if e := p.Explain(TwoLeaders); e.Finding.Rule != DoubleVote || e.Also[0].Rule != TwoLeadersInTerm {
			t.Errorf("%+v, also %+v", e.Finding, e.Also)
		}
	})
}

func TestReportSaysOnWhichSideOfARestartALeaderVoted(t *testing.T) {
	lead := func(p *scenario) {
		p.elect(0, 1)
		p.GetStateReturned(0, p.incarnation, 1, true)
	}
	vote := func(p *scenario) { p.rpc(2, 0, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true}) }
	for want, steps := range map[string][2]func(*scenario){
		"before a restart": {vote, lead},
		"after a restart":  {lead, vote},
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			steps[0](p)
			for server := range 3 {
				p.restart(server)
			}
			p.incarnation++
			steps[1](p)
			if f := p.Explain(RuleBroken).Finding; f == nil || f.Rule != TermNotSaved || !strings.HasSuffix(f.Text, want) {
				t.Errorf("want a vote %s, but the finding is %+v", want, f)
			}
		})
	}
}

// Many consecutive applied entries take one row of the diagram.
func TestManyAppliedEntriesAreOneRow(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.abandon(assumeAll) // the entries were never committed
		for i := range 100 {
			p.Applied(0, 1, i+1, i)
			p.Applied(1, 1, i+1, i)
		}
		if trace := p.Explain(NoAgreement).Trace; strings.Count(trace, "applies 1 to 100") != 2 ||
			!strings.Contains(trace, "START") {
			t.Error(trace)
		}
	})
}

// In a run with two Raft groups, each group has an Observer, which receives the events of both.
func TestTwoGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var groups [2]*scenario
		for i := range groups {
			groups[i] = newScenario()
			groups[i].cfg.Group, groups[i].group = i, fmt.Sprintf("group %d", i)
		}
		call := uint64(0)
		vote := func(group, from, to int) {
			call++
			e := labrpc.Event{Call: call, End: labrpc.Link{Group: group, From: from, To: to, Life: 1},
				Method: "Raft.RequestVote", From: from, To: to}
			for e.Step = labrpc.Sent; e.Step <= labrpc.Replied; e.Step++ {
				e.Args, e.Reply = voteArgs{1, from, 0, 0}, &voteReply{1, true}
				if e.Step == labrpc.Handled {
					groups[group].save(to)
				}
				for _, p := range groups {
					p.RPC(e)
				}
			}
		}
		vote(0, 0, 1)
		vote(1, 2, 1) // the same term, but server 1 of the other group
		groups[0].expect(t, "")
		vote(1, 0, 1)
		groups[0].expect(t, "")
		groups[1].expect(t, DoubleVote)
		if f := groups[1].Explain(RuleBroken).Finding; !strings.HasPrefix(f.Text,
			"group 1: server 1 voted twice in term 1; it voted for server 0") {
			t.Error(f.Text)
		}
	})
}

// Granting a vote before it is persisted is a violation.
func TestReplyBeforePersistIsReported(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		e := labrpc.Event{Call: 1, End: labrpc.Link{From: 0, To: 1, Life: 1}, Method: "Raft.RequestVote"}
		p.save(0)
		for _, step := range []labrpc.Step{labrpc.Sent, labrpc.Delivered, labrpc.Handled} {
			time.Sleep(time.Millisecond)
			e.Step, e.Args, e.Reply = step, voteArgs{Term: 1}, &voteReply{0, true}
			p.RPC(e)
		}
		if !slices.Equal(p.broken, []Rule{VoteNotSaved}) {
			t.Error(p.broken)
		}
	})
}

// Some Rafts keep votedFor when they adopt a new term. A vote for the same candidate is then already persisted when it
// is requested.
func TestVoteOfAnEarlierTermIsSaved(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
		p.save(1) // server 1 learns of term 2
		p.lazy = true
		p.rpc(0, 1, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{2, true})
		if len(p.broken) > 0 {
			t.Error(p.broken)
		}
		p.rpc(2, 1, "RequestVote", voteArgs{3, 2, 0, 0}, &voteReply{3, true})
		if !slices.Equal(p.broken, []Rule{VoteNotSaved}) {
			t.Errorf("a vote for another candidate: %v", p.broken)
		}
	})
}

// The observer decodes fields under the various names that students use.
func TestFieldNames(t *testing.T) {
	type own struct {
		CurrentTerm, Candidate_Id int64
		LastIndex, LastTerm       uint
	}
	a := readRequest("Raft.HandleVoteRequest", &own{3, 1, 7, 2})
	if want := (request{kind: requestVote, term: 3, index: 7, logTerm: 2, hasLog: true, variant: a.variant}); a != want {
		t.Errorf("%+v", a)
	}
	for _, odd := range []any{nil, 5, "x", (*own)(nil), struct{}{}, &struct{ Term string }{}} {
		if a := readRequest("Raft.Odd", odd); a.kind != unknownRPC {
			t.Errorf("%v: %+v", odd, a)
		}
		readReply(requestVote, odd, 0)
	}
	type pre struct {
		Term, CandidateId, LastLogIndex, LastLogTerm int
		PreVote                                      bool
	}
	if a := readRequest("Raft.RequestVote", pre{PreVote: true}); a.kind != preVote {
		t.Errorf("%+v", a)
	}
}

// Every rule is stated in a sentence, and cites where it comes from.
func TestRulesHaveStatements(t *testing.T) {
	for _, r := range All() {
		if s, where := r.Statement(); !strings.HasSuffix(s, ".") || where == "" {
			t.Errorf("%s: %q %q", r, s, where)
		}
	}
}

func TestEveryRuleHasHints(t *testing.T) {
	for _, r := range All() {
		for _, hint := range r.Hints() {
			if _, source := r.Statement(); hint == "" && source != "an earlier release of the lab" {
				t.Errorf("%s lacks a hint", r)
			}
		}
	}
}

// In part A, RequestVote often has no fields for the log. If it has unknown ones, they may be the reason for a refusal.
func TestNeedlessRefusalIsFoundWithoutLogFields(t *testing.T) {
	for args, want := range map[any]bool{
		struct{ Term, CandidateId int }{1, 0}:             true,
		struct{ Term, CandidateId, A, B int }{1, 0, 0, 0}: false,
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			time.Sleep(2 * time.Second)
			p.save(0)
			p.rpc(0, 1, "RequestVote", args, &voteReply{Term: 1})
			if found := fmt.Sprint(p.Explain(NoLeader).Finding); strings.Contains(found, "requested no vote") != want {
				t.Errorf("%+v: %s", args, found)
			}
		})
	}
}
