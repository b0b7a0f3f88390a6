package rules

import (
	"slices"
	"testing"
	"time"
)

// lead simulates a leader that sends heartbeats for the duration d. Both followers accept them.
func (p *scenario) lead(leader, term int, d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		for _, to := range []int{(leader + 1) % 3, (leader + 2) % 3} {
			p.rpc(leader, to, "AppendEntries", appendArgs{Term: term}, &appendReply{term, true})
		}
	}
}

// possibleCauses returns the rules that an explanation presents as possible causes.
func possibleCauses(e Explanation) (found []Rule) {
	for _, f := range e.Also {
		if !f.Unrelated {
			found = append(found, f.Rule)
		}
	}
	return append(found, causeOf(e))
}

func TestElectionProblemBeforeAStableLeaderExplainsNoStall(t *testing.T) {
	for _, rule := range All() {
		if catalog[rule].explains[NoLeader] == 0 || catalog[rule].explains[NoAgreement] == 0 {
			continue
		}
		inScenario(t, func(t *testing.T, p *scenario) {
			occur := func() { p.suspect(rule, assumeNothing, 1, "did something") }
			p.observe(occur)
			p.elect(0, 1)
			p.lead(0, 1, time.Second)
			if !slices.Contains(possibleCauses(p.Explain(NoAgreement)), rule) {
				t.Errorf("%s does not explain a stall right after an election", rule)
			}
			p.lead(0, 1, 4*time.Second)
			if slices.Contains(possibleCauses(p.Explain(NoAgreement)), rule) {
				t.Errorf("%s explains a stall under a later, stable leader", rule)
			}
			p.observe(occur)
			if !slices.Contains(possibleCauses(p.Explain(NoAgreement)), rule) {
				t.Errorf("%s does not explain a stall although it continues", rule)
			}
		})
	}
}

func TestProblemUnderTheLastLeaderExplainsNoStallWithoutALeader(t *testing.T) {
	for _, rule := range All() {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.elect(0, 1)
			p.observe(func() { p.suspect(rule, assumeNothing, 1, "did something once") })
			p.lead(0, 1, time.Second)
			time.Sleep(5 * time.Second)
			p.save(0)
			if catalog[rule].explains[NoLeader] == 0 {
				p.observe(func() { p.suspect(rule, assumeNothing, 1, "did it again") })
			}
			for _, kind := range []Kind{NoLeader, NoAgreement} {
				if e := p.Explain(kind); slices.Contains(possibleCauses(e), rule) {
					t.Errorf("%q is explained by %s", kind, rule)
				}
			}
		})
	}
}

func TestOldTermInARefusalShowsNothingUntilItIsRepeated(t *testing.T) {
	for secondTerm, accused := range map[int]bool{1: true, 2: false} {
		inScenario(t, func(t *testing.T, p *scenario) {
			time.Sleep(time.Second)
			p.rpc(0, 1, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{1, false})
			time.Sleep(300 * time.Millisecond)
			p.rpc(0, 1, "RequestVote", voteArgs{3, 0, 0, 0}, &voteReply{secondTerm, false})
			if _, found := p.occurred[TermNotAdopted]; found != accused {
				t.Errorf("the second reply has term %d, accused: %v", secondTerm, found)
			}
		})
	}
}

func TestLoserThatIncreasesItsTermHasAdoptedNoWrongTerm(t *testing.T) {
	for campaigned, accused := range map[bool]bool{false: true, true: false} {
		inScenario(t, func(t *testing.T, p *scenario) {
			for term := 1; term < 2*maxInventedTerms; term += 2 {
				p.elect(0, term)
				if campaigned {
					p.rpc(2, 1, "RequestVote", voteArgs{term, 2, 0, 0}, &voteReply{term, false})
				}
				p.rpc(0, 2, "AppendEntries", appendArgs{Term: term}, &appendReply{term + 1, false})
			}
			if _, found := p.occurred[TermNotAdopted]; found != accused {
				t.Errorf("it was a candidate: %v, accused: %v", campaigned, found)
			}
		})
	}
}

// The simulated Raft counts indexes from 0. It is unfinished, and does not fill in the log fields of its heartbeats and
// its RequestVote.
func TestFieldsThatAreNeverFilledInSayNothingAboutALog(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.rpc(0, 1, "RequestVote", voteArgs{1, 0, -1, -1}, &voteReply{1, true})
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
		p.start(0, 1, 1)
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: -1, PrevLogTerm: -1, Entries: []entry{{1}}},
			&appendReply{1, true})
		time.Sleep(300 * time.Millisecond)
		p.save(1)
		p.rpc(1, 2, "RequestVote", voteArgs{2, 1, -1, -1}, &voteReply{2, true})
		for _, f := range p.findings {
			t.Error(f.Line())
		}
	})
}

func TestUnsavedStateDoesNotExplainALeaderWithoutAMajority(t *testing.T) {
	for _, rule := range []Rule{VoteNotSaved, TermNotSaved, DoubleVote} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.observe(func() { p.violation(rule, assumeNothing, 1, "did something") })
			p.restart(1)
			p.termForgotten = true
			p.elect(0, 1)
			p.GetStateReturned(0, 1, 1, true)
			p.save(2)
			p.rpc(2, 0, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, false})
			p.GetStateReturned(2, 1, 1, true)
			if got := causeOf(p.Explain(TwoLeaders)); got != ElectedWithoutMajority {
				t.Errorf("with %s, the cause is %q", rule, got)
			}
		})
	}
}
