package rules

import (
	"slices"
	"strings"
	"testing"
	"time"
)

var allKinds = []Kind{NoLeader, TwoLeaders, UnexpectedLeader, NoAgreement, UnexpectedCommit, LostCommand, ApplyOrder,
	ApplyDiffers, BadSnapshot, BadState, Unstable, TooManyRPCs, TooManyBytes, LogTooLarge, Timeout, Blocked, Deadlock,
	Spin, Panicked, Contradiction, Stalled}

func causeOf(e Explanation) Rule {
	if e.Finding == nil {
		return ""
	}
	return e.Finding.Rule
}

func TestUnsavedStateExplainsNothingWithoutARestart(t *testing.T) {
	for _, rule := range []Rule{VoteNotSaved, TermNotSaved, LogNotSaved} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.observe(func() { p.violation(rule, assumeNothing, 1, "did not save") })
			p.restart(2) // not the server that violated the rule
			for _, kind := range allKinds {
				e := p.Explain(kind)
				apart := slices.ContainsFunc(e.Also, func(f Finding) bool { return f.Rule == rule && f.Unrelated })
				if causeOf(e) == rule || !apart {
					t.Errorf("%s, %q: the cause is %q, and the others are %+v", rule, kind, causeOf(e), e.Also)
				}
			}
		})
	}
}

func TestUnsavedVoteExplainsTwoLeadersAfterARestart(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.lazy = true
		p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
		p.restart(1)
		for kind, want := range map[Kind]Rule{
			TwoLeaders: VoteNotSaved, ApplyDiffers: "", ApplyOrder: "", Panicked: "",
		} {
			if got := causeOf(p.Explain(kind)); got != want {
				t.Errorf("%q: the cause is %q, want %q", kind, got, want)
			}
		}
	})
}

func TestTwoLeadersComeBeforeAnyStall(t *testing.T) {
	for _, how := range []string{"claim", "send", "lose"} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			for _, id := range []int{0, 2} {
				p.save(id)
				p.rpc(id, 1, "RequestVote", voteArgs{1, id, 0, 0}, &voteReply{1, true})
				if how == "claim" {
					p.GetStateReturned(id, 1, 1, true)
				} else if how == "send" || id == 0 {
					p.rpc(id, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
				}
			}
			time.Sleep(time.Minute)
			p.Stop()
			for _, kind := range stalls {
				d := p.Explain(kind).Diagnosis
				if startsAtVote := d != nil && d.Rule == DoubleVote; startsAtVote != (how != "lose") {
					t.Errorf("%s, %q: the diagnosis is %+v", how, kind, d)
				}
			}
		})
	}
}

// Before any election has confirmed the meaning of votes, and with two kinds of RequestVote, no violation is certain.
func TestGetStateIsNotBlamedAfterTwoLeaders(t *testing.T) {
	for _, knowsVotes := range []bool{true, false} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.confirmed = assumeGetState
			if !knowsVotes {
				p.abandon(assumeVotes)
			}
			p.connectAll()
			for _, id := range []int{0, 2} {
				p.save(id)
				p.rpc(id, 1, "RequestVote", voteArgs{1, id, 0, 0}, &voteReply{1, true})
			}
			for range 30 {
				time.Sleep(100 * time.Millisecond)
				p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
				p.rpc(2, 0, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
				time.Sleep(time.Millisecond)
				p.GetStateReturned(0, 1, 1, false)
				p.GetStateReturned(2, 1, 1, false)
			}
			p.Stop()
			want := map[bool]string{true: "voted twice", false: "and so had server 0"}[knowsVotes]
			if d := p.Explain(NoLeader).Diagnosis; d == nil || !strings.Contains(d.Text, want) {
				t.Errorf("want %q, got %+v", want, d)
			}
		})
	}
}

// Neither candidate waits for a vote. They depose each other before the test asks them, and no election follows.
func TestSilenceAfterTwoUnelectedLeadersStartsAtThem(t *testing.T) {
	for _, kind := range []Kind{NoLeader, NoAgreement} {
		for _, isRival := range []bool{true, false} { // a follower may forward its leader's entries
			inScenario(t, func(t *testing.T, p *scenario) {
				p.connectAll()
				p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
				p.rpc(2, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
				p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
				if isRival {
					p.rpc(2, 1, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, false})
				}
				time.Sleep(5 * time.Second)
				p.Stop()
				d := p.Explain(kind).Diagnosis
				if namesBoth := d != nil && strings.Contains(d.Text, "and so had server 0"); namesBoth != isRival {
					t.Errorf("%q, rival: %t: the diagnosis is %+v", kind, isRival, d)
				}
			})
		}
	}
}

func TestTermThatDecreasedExplainsALackOfLeaders(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.connectAll()
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 5}, &appendReply{5, true})
		time.Sleep(time.Second)
		p.elect(1, 2)
		time.Sleep(2 * time.Second)
		p.Stop()
		if d := p.Explain(NoLeader).Diagnosis; d == nil || d.Rule != TermWentBack {
			t.Errorf("the diagnosis is %+v", d)
		}
	})
}

func TestNoEarlierViolationExplainsAPanic(t *testing.T) {
	for _, rule := range All() {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.observe(func() { p.violation(rule, assumeNothing, 1, "did something") })
			time.Sleep(time.Second)
			p.restart(1)
			if got := causeOf(p.Explain(Panicked)); got != "" {
				t.Errorf("%s explains a later panic", got)
			}
		})
	}
}

func TestCauseOfAStallIsRecent(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		slow := func() { p.suspect(SlowBackup, assumeNothing, 1, "backs up slowly") }
		p.observe(slow)
		time.Sleep(20 * time.Second)
		p.save(0)
		if got := causeOf(p.Explain(NoAgreement)); got == SlowBackup {
			t.Error("a violation that ended long ago explains a stall")
		}
		p.observe(slow)
		if got := causeOf(p.Explain(NoAgreement)); got != SlowBackup {
			t.Errorf("the cause is %q", got)
		}
	})
}

func TestTermThatWasNeverAdoptedDidNotDecrease(t *testing.T) {
	for replyTerm, want := range map[int]Rule{1: TermNotAdopted, 5: TermWentBack} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 5}, &appendReply{replyTerm, true})
			time.Sleep(time.Second)
			p.elect(1, 2)
			p.expect(t, want)
		})
	}
}

func TestFollowerThatAppliesAnOldEntryShowsTheLeadersMistake(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.start(0, 1, 1)
		p.save(0)
		p.rpc(0, 1, "RequestVote", voteArgs{2, 0, 1, 1}, &voteReply{2, true})
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 2, Entries: []entry{{1}}}, &appendReply{2, true})
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 2, PrevLogIndex: 1, PrevLogTerm: 1, LeaderCommit: 1},
			&appendReply{2, true})
		p.Applied(1, 1, 1, 101)
		p.expect(t, OldTermCommit)
	})
}

func TestWinnerThatIncreasesItsTermHasNotCountedOldVotes(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.save(0)
		p.rpc(0, 2, "RequestVote", voteArgs{2, 0, 0, 0}, &voteReply{})
		p.GetStateReturned(0, 1, 2, true)
		p.expect(t, StaysLeader)
	})
}

// Some Rafts increase their term when they win, so their two leaders of a term were both elected in the term before.
func TestDoubleVoteExplainsTwoWinnersThatIncreaseTheirTerms(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.confirmed = 0 // no election of such a Raft confirms the meaning of its votes
		for _, id := range []int{0, 2} {
			p.save(id)
			p.rpc(id, 1, "RequestVote", voteArgs{1, id, 0, 0}, &voteReply{1, true})
			time.Sleep(100 * time.Millisecond)
			p.GetStateReturned(id, 1, 2, true)
		}
		if d := p.Explain(TwoLeaders).Diagnosis; d == nil || d.Rule != DoubleVote {
			t.Errorf("the diagnosis is %+v", d)
		}
	})
}
