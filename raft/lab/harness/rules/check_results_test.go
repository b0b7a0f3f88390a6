package rules

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// takeOver elects a server, which then sends a heartbeat.
func (p *scenario) takeOver(leader, term int) {
	p.elect(leader, term)
	p.rpc(leader, (leader+1)%3, "AppendEntries", appendArgs{Term: term}, &appendReply{term, true})
}

func (p *scenario) suspects(rule Rule) bool {
	return slices.ContainsFunc(p.findings, func(f Finding) bool { return f.Rule == rule })
}

func TestWrongTermFromStartIsItsFaultAndTheRealTermIsUsed(t *testing.T) {
	for _, returned := range []int{-1, 0, 2, 9} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			p.takeOver(0, 3)
			p.start(0, 1, returned)
			p.takeOver(1, 4)
			p.start(1, 1, returned)
			time.Sleep(2 * time.Second)
			p.Stop()
			p.expect(t, "")
			if d := p.Explain(Unstable).Diagnosis; d == nil || d.Rule != WrongTermReturned ||
				!strings.HasSuffix(d.Text, "from Start; it had last acted as leader of term 3") {
				t.Errorf("term %d: a test that compares terms has the diagnosis %+v", returned, d)
			}
			e := p.Explain(NoAgreement)
			if !strings.Contains(e.Diagnosis.Text, "had index 1 as leader of term 4") {
				t.Errorf("term %d: another bug has the diagnosis %q", returned, e.Diagnosis.Text)
			}
			if !slices.ContainsFunc(e.Also, func(f Finding) bool { return f.Rule == WrongTermReturned }) {
				t.Errorf("term %d: the wrong term is not listed", returned)
			}
		})
	}
}

func TestWrongTermFromGetStateIsNotTwoLeaders(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		for leader := range 2 {
			p.takeOver(leader, leader+1)
			p.GetStateReturned(leader, 1, 0, true)
		}
		p.expect(t, "")
		if d := p.Explain(BadState).Diagnosis; d == nil || !strings.Contains(d.Text, "returned term 0 from GetState") {
			t.Errorf("the diagnosis is %+v", d)
		}
	})
}

func TestTermFromGetStateThatNoMessageHadIsNotAFailureToStepDown(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.takeOver(0, 1)
		p.GetStateReturned(0, 1, 2, true)
		p.expect(t, "")
		if d := p.Explain(BadState).Diagnosis; d == nil || !strings.Contains(d.Text, "returned term 2 from GetState") {
			t.Errorf("the diagnosis is %+v", d)
		}
	})
}

func TestOldTermFromAFollowersGetStateIsItsFaultOnlyIfBothHandlersShowTheNewOne(t *testing.T) {
	for hasVoted, want := range map[bool]Rule{true: WrongTermReturned, false: TermNotAdopted} {
		inScenario(t, func(t *testing.T, p *scenario) {
			if hasVoted {
				p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			}
			p.rpc(0, 2, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			time.Sleep(50 * time.Millisecond)
			p.GetStateReturned(1, 1, 0, false)
			if len(p.findings) != 1 || !p.suspects(want) {
				t.Errorf("it has voted: %v, findings: %v", hasVoted, p.findings)
			}
		})
	}
}

// These servers have other bugs or none, and may really be in the term that Start returns.
func TestStartIsNotBlamedForATermThatItsServerMayBeIn(t *testing.T) {
	for name, run := range map[string]func(*scenario){
		"a stale message has lowered its term": func(p *scenario) {
			p.rpc(2, 0, "RequestVote", voteArgs{2, 2, 0, 0}, &voteReply{2, false})
			p.start(0, 1, 2)
		},
		"it has stayed leader in a higher term": func(p *scenario) {
			p.rpc(2, 0, "RequestVote", voteArgs{5, 2, 0, 0}, &voteReply{5, false})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 3}, &appendReply{3, true})
			p.start(0, 1, 5)
		},
		"its result is observed after its next election": func(p *scenario) {
			calledAt := p.Now()
			p.takeOver(0, 4)
			p.StartReturned(0, 1, 0, 101, 1, 3, true, calledAt, 0)
		},
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.takeOver(0, 3)
			run(p)
			if p.suspects(WrongTermReturned) {
				t.Errorf("%s: %v", name, p.findings)
			}
		})
	}
}

func TestRPCWithoutATermIsNamedAndNotGivenOne(t *testing.T) {
	type ballot struct{ Era, Who int }
	inScenario(t, func(t *testing.T, p *scenario) {
		for leader := range 2 {
			p.rpc(leader, 2, "RequestVote", ballot{leader + 1, leader}, &struct{ Yes bool }{true})
			p.start(leader, 1, -1)
		}
		p.expect(t, "")
		e := p.Explain(NoAgreement)
		if !strings.Contains(e.Unread, "cannot tell which field of the arguments of Raft.RequestVote is the term") ||
			strings.Contains(e.Trace, "T0") {
			t.Errorf("%q\n%s", e.Unread, e.Trace)
		}
	})
}

func TestFieldNamedTermIsPreferred(t *testing.T) {
	if r := readRequest("Raft.AppendEntries", struct{ PTerm, Term int }{2, 5}); r.term != 5 {
		t.Errorf("the term is %d", r.term)
	}
}
