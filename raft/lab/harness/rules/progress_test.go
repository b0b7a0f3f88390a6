package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/labrpc"
)

// A run that stops after any step of an agreement is diagnosed with the next step.
func TestEveryStallHasItsFirstMissingStep(t *testing.T) {
	vote := func(term int, granted bool) func(*scenario) {
		return func(p *scenario) { p.rpc(0, 1, "RequestVote", &voteArgs{Term: term}, &voteReply{term, granted}) }
	}
	send := func(args appendArgs, accepted bool) func(*scenario) {
		return func(p *scenario) {
			args.Term = 2
			p.rpc(0, 1, "AppendEntries", &args, &appendReply{2, accepted})
			p.rpc(0, 2, "AppendEntries", &args, &appendReply{2, accepted})
		}
	}
	apply := func(id int) func(*scenario) { return func(p *scenario) { p.Applied(id, 1, 1, 101) } }
	steps := []struct {
		missing string
		take    func(*scenario)
	}{
		{"server 0 has asked no other server for a vote", vote(1, false)},
		{"server 1 did not grant server 0 its vote in term 1", vote(2, true)},
		{"server 0 did not act as leader of term 2", func(p *scenario) {
			send(appendArgs{}, true)(p)
			p.StartReturned(0, 1, 0, 101, -1, 2, false, p.Now(), 0)
		}},
		{"its Start returned false", func(p *scenario) { p.start(0, 1, 2) }},
		{"has sent server 1 no AppendEntries", send(appendArgs{}, true)},
		{"server 0 did not replicate index 1 to server 1", send(appendArgs{Entries: []entry{{2}}}, false)},
		{"server 1 rejected AppendEntries from server 0", send(appendArgs{Entries: []entry{{2}}}, true)},
		{"server 0 has not applied index 1", apply(0)},
		{"1 entry, leaderCommit 0", send(appendArgs{PrevLogIndex: 1, PrevLogTerm: 2, LeaderCommit: 1}, true)},
		{"server 1 has not applied index 1", apply(1)},
		{"server 2 has not applied index 1", apply(2)},
	}
	for taken := range len(steps) + 1 {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			for i, step := range steps[:taken] {
				step.take(p)
				if i >= 2 { // correct rejections of stale requests change nothing
					p.rpc(0, 1, "RequestVote", &voteArgs{Term: 1}, &voteReply{2, false})
				}
			}
			time.Sleep(2 * time.Second)
			p.Stop()
			switch d := p.Explain(NoAgreement).Diagnosis; {
			case taken == len(steps) && d != nil:
				t.Errorf("a complete agreement has the diagnosis %q", d.Text)
			case taken < len(steps) && (d == nil || !strings.Contains(d.Text, steps[taken].missing)):
				t.Errorf("want %q, got %+v", steps[taken].missing, d)
			}
		})
	}
}

// Whatever happens after Start, a command that some server has not applied gets a diagnosis.
func TestEveryUnappliedCommandHasADiagnosis(t *testing.T) {
	type opaqueReply struct{ Term, Outcome int }
	args := &appendArgs{Term: 1, Entries: []entry{{1}}}
	events := []func(*scenario){
		func(p *scenario) { p.rpc(0, 1, "AppendEntries", args, &opaqueReply{1, 2}) },
		func(p *scenario) { p.rpc(0, 2, "AppendEntries", args, &appendReply{1, true}) },
		func(p *scenario) { p.rpc(0, 1, "Gossip", &struct{ News int }{}, &appendReply{}) },
		func(p *scenario) { p.elect(2, 5) },
		func(p *scenario) {
			for range maxEvents {
				p.save(1)
			}
		},
		func(p *scenario) { time.Sleep(2 * time.Second) },
	}
	for subset := range 1 << len(events) {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			p.elect(0, 1)
			p.start(0, 1, 1)
			for i, happen := range events {
				if subset>>i&1 == 1 {
					happen(p)
				}
			}
			p.Stop()
			if p.Explain(NoAgreement).Diagnosis == nil {
				t.Errorf("no diagnosis after the events %06b", subset)
			}
		})
	}
}

// The model shifts indexes and terms by those of the first request, but a report quotes what was sent.
func TestFindingsQuoteFieldsAsTheyWereSent(t *testing.T) {
	for _, first := range []voteArgs{{1, 0, 0, 0}, {0, 0, 0, 0}, {1, 0, -1, -1}, {1, 0, 1, 0}} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.rpc(0, 1, "RequestVote", first, &voteReply{first.Term, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 3, PrevLogIndex: 7, PrevLogTerm: 3}, &appendReply{3, true})
			if text := fmt.Sprint(p.findings) + p.Trace(); !strings.Contains(text, "prevLogIndex 7 and prevLogTerm 3") ||
				!strings.Contains(text, fmt.Sprintf("vote? %d:", first.LastLogIndex)) {
				t.Errorf("after %v: %s", first, text)
			}
		})
	}
}

func TestTimeoutIsExplainedOnlyByRepeatedElectionsAgainstAReachableLeader(t *testing.T) {
	for _, c := range []struct {
		elections            int
		reachable, explained bool
	}{{4, true, true}, {1, true, false}, {4, false, false}} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.SetConnected(1, true)
			p.SetConnected(0, c.reachable)
			for term := 1; term < 2*c.elections; term += 2 {
				p.elect(0, term)
				p.rpc(0, 1, "AppendEntries", appendArgs{Term: term}, &appendReply{term, true})
				time.Sleep(time.Second)
				p.elect(1, term+1)
				p.SetConnected(2, true)
			}
			p.Stop()
			d := p.Explain(Timeout).Diagnosis
			if (d != nil) != c.explained || d != nil && !strings.Contains(d.Text, "no AppendEntries between") {
				t.Errorf("%+v: %+v", c, d)
			}
		})
	}
}

// Followers may have the entry while their replies are still in flight.
func TestEarlyCommitIsStatedInTermsOfReceivedReplies(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
		p.start(0, 1, 1)
		p.Applied(0, 1, 1, 101)
		if d := p.Explain(RuleBroken).Diagnosis; d == nil || !strings.Contains(d.Text, "replies that it had received") {
			t.Errorf("%+v", d)
		}
	})
}

// Messages do not show whether the save or the restore has lost some state.
func TestRulesOfPersistenceCoverRestoring(t *testing.T) {
	for _, r := range All() {
		if s, _ := r.Statement(); strings.Contains(s, "server persists") && !strings.Contains(s, "restores") {
			t.Error(s)
		}
	}
}

// The test may complain about terms for another reason, such as a wrong result of Start.
func TestOnlyElectionIsNotBlamedForChangingTerms(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.connectAll()
		p.elect(0, 1)
		for range 10 {
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			time.Sleep(100 * time.Millisecond)
		}
		p.Stop()
		if d := p.Explain(Unstable).Diagnosis; d != nil {
			t.Error(d.Text)
		}
	})
}

func TestBackingUpIsNotBlamedIfAnElectionCutsItShort(t *testing.T) {
	for _, c := range []struct {
		step      int // by which the leader lowers prevLogIndex
		candidate int
		want      string
	}{
		{1, 1, "server 1 asked for votes in term 3"},
		{1, 2, "sent server 2 no AppendEntries"},
		{0, 1, "server 1 rejected AppendEntries"},
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			p.elect(0, 2)
			p.start(0, 20, 2)
			for i := range 7 {
				time.Sleep(100 * time.Millisecond)
				args := appendArgs{Term: 2, PrevLogIndex: 19 - i*c.step, PrevLogTerm: 1}
				p.rpc(0, 1, "AppendEntries", args, &appendReply{2, false})
			}
			p.elect(c.candidate, 3)
			p.Stop()
			if f := p.newProgress().firstMissingStep(NoAgreement); f == nil || !strings.Contains(f.Text, c.want) {
				t.Errorf("want %q, got %+v", c.want, f)
			}
		})
	}
}

func TestAgainIsSaidOnlyOfARepeatedRequest(t *testing.T) {
	for secondPeer, isRepeat := range map[int]bool{1: true, 2: false} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.rpc(0, 1, "RequestVote", voteArgs{Term: 1}, &voteReply{1, false})
			time.Sleep(2 * maxRetryTime)
			p.rpc(0, secondPeer, "RequestVote", voteArgs{Term: 1}, &voteReply{1, false})
			if text := fmt.Sprint(p.findings); strings.Contains(text, "in term 1 again") != isRepeat {
				t.Errorf("after a request to server %d: %s", secondPeer, text)
			}
		})
	}
}

func TestRequestThatOutlivesItsTermIsNoElection(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.rpc(0, 1, "RequestVote", voteArgs{Term: 1}, &voteReply{1, false})
		p.elect(2, 2)
		time.Sleep(2 * maxRetryTime)
		p.rpc(0, 1, "RequestVote", voteArgs{Term: 1}, &voteReply{1, false})
		if text := fmt.Sprint(p.findings); strings.Contains(text, "in term 1 again") {
			t.Error(text)
		}
	})
}

func TestAgainIsSaidOnlyOfARepeatedApply(t *testing.T) {
	for _, isRepeat := range []bool{true, false} {
		inScenario(t, func(t *testing.T, p *scenario) {
			if isRepeat {
				p.Applied(0, 1, 1, 101)
			}
			p.AppliedSnapshot(0, 1, 5, nil)
			p.Applied(0, 1, 1, 101)
			p.BadApply(0, ApplyOrder, 1, 5)
			if text := fmt.Sprint(p.findings); strings.Contains(text, "applied index 1 again") != isRepeat {
				t.Error(text)
			}
		})
	}
}

// Some testers go on after an index that came too early.
func TestEntriesInAnyOrderWereNotAppliedTwice(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		for _, order := range [][]int{{3, 1}, {3, 1, 2}, {1, 3, 2}, {1, 4, 3, 2}, {1, 3, 2, 4}} {
			inScenario(t, func(t *testing.T, p *scenario) {
				if restarts {
					p.Applied(0, 1, 1, 101)
					p.restart(0)
				}
				for _, index := range order {
					time.Sleep(time.Millisecond)
					p.Applied(0, p.servers[0].incarnation, index, 100+index)
				}
				p.BadApply(0, ApplyOrder, order[len(order)-1], order[len(order)-2])
				if rule := causeOf(p.Explain(ApplyOrder)); rule != AppliedGap {
					t.Errorf("%v, restarts: %t: the cause is %q", order, restarts, rule)
				}
			})
		}
	}
}

func TestKeptTermIsNamedUnlessTheServerMayIgnoreTheRequest(t *testing.T) {
	type flaggedArgs struct {
		Term, LastLogIndex, LastLogTerm int
		Trial                           bool
	}
	ask := func(p *scenario, from, term, replyTerm int) {
		p.rpc(from, 1-from, "RequestVote", voteArgs{term, from, 0, 0}, &voteReply{Term: replyTerm})
	}
	refuse := func(p *scenario) { ask(p, 0, 9, 0) }
	campaign := func(term int) func(*scenario) { return func(p *scenario) { ask(p, 1, term, 0) } }
	for name, c := range map[string]struct {
		first, then func(*scenario)
		isNamed     bool
	}{
		"campaigns in a lower term": {refuse, campaign(4), true},
		"campaigns in that term":    {refuse, campaign(9), true},
		"replies with a lower term": {refuse, func(p *scenario) { ask(p, 0, 10, 3) }, true},
		"campaigns in the next":     {refuse, campaign(10), false},
		"resends an old request":    {refuse, campaign(3), false},
		"replies before it adopts":  {func(p *scenario) { ask(p, 0, 9, 3) }, func(p *scenario) { ask(p, 0, 10, 9) }, false},
		"has just followed a leader": {func(p *scenario) {
			p.rpc(2, 1, "AppendEntries", appendArgs{Term: 3}, &appendReply{3, true})
			p.SetConnected(2, false)
			refuse(p)
		}, campaign(4), false},
		"gets a pre-vote": {func(p *scenario) {
			p.rpc(0, 1, "PreVote", voteArgs{Term: 9}, &voteReply{Term: 3})
		}, campaign(4), false},
		"gets a pre-vote by a flag": {func(p *scenario) {
			p.rpc(0, 1, "RequestVote", flaggedArgs{Term: 9, Trial: true}, &voteReply{Term: 3})
		}, campaign(4), false},
		"has pre-votes, and refuses a real one": {func(p *scenario) {
			p.rpc(0, 2, "PreVote", voteArgs{Term: 9}, &voteReply{8, true})
			refuse(p)
		}, campaign(4), true},
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			p.start(1, 1, 2) // server 1 has the better log
			ask(p, 1, 3, 0)
			p.connectAll()
			c.first(p)
			time.Sleep(time.Second)
			c.then(p)
			p.Stop()
			d := p.newProgress().firstMissingStep(NoLeader)
			if isNamed := d != nil && strings.Contains(d.Text, "its vote in the higher term 9"); isNamed != c.isNamed {
				t.Errorf("a server that %s: %+v", name, d)
			}
		})
	}
}

func TestCommitOfAnOldTermsEntryOutweighsALaterStall(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.connectAll()
		p.elect(0, 1)
		p.start(0, 1, 1)
		p.elect(0, 2)
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 2, Entries: []entry{{1}}}, &appendReply{2, true})
		p.Applied(0, 1, 1, 101)
		time.Sleep(time.Minute)
		p.start(0, 2, 2)
		time.Sleep(2 * time.Second)
		p.Stop()
		for _, kind := range []Kind{NoAgreement, Stalled, Timeout} {
			if d := p.Explain(kind).Diagnosis; d == nil || d.Rule != OldTermCommit {
				t.Errorf("%q: %+v", kind, d)
			}
		}
	})
}

func (p *scenario) connectAll() {
	for id := range p.servers {
		p.SetConnected(id, true)
	}
}

func TestOnlyALeaderThatIsStillBackingUpSinglyIsCalledSlow(t *testing.T) {
	for _, c := range []struct {
		step    int
		thenFor time.Duration
		want    string
	}{
		{1, 0, "lowered prevLogIndex for server 1 one entry at a time"},
		{2, 0, "rejected AppendEntries"},
		{1, 2 * settleTime, "rejected AppendEntries"},
	} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.connectAll()
			p.takeOver(0, 2)
			p.start(0, 100, 2)
			for i := range 20 {
				time.Sleep(100 * time.Millisecond)
				args := appendArgs{Term: 2, PrevLogIndex: 99 - c.step*i, PrevLogTerm: 2, Entries: []entry{{2}}}
				p.rpc(0, 1, "AppendEntries", args, &appendReply{2, false})
			}
			time.Sleep(c.thenFor)
			p.Stop()
			if d := p.Explain(NoAgreement).Diagnosis; !strings.Contains(d.Text, c.want) {
				t.Errorf("%+v: %s", c, d.Text)
			}
		})
	}
}

func TestPeerThatWasNeverAskedIsNamedWithTheCallThatWaits(t *testing.T) {
	for _, asksAll := range []bool{false, true} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.SetConnected(0, true)
			p.SetConnected(2, true)
			p.RPC(labrpc.Event{Call: 99, End: labrpc.Link{From: 0, To: 1, Life: 1}, Method: "Raft.RequestVote",
				Step: labrpc.Sent, Args: voteArgs{Term: 1}})
			if asksAll {
				p.rpc(0, 2, "RequestVote", voteArgs{Term: 1}, &voteReply{})
			}
			time.Sleep(time.Second)
			p.Stop()
			const want = "server 0 never asked server 2 for a vote during term 1; its RequestVote to server 1"
			if d := p.Explain(NoLeader).Diagnosis; strings.HasPrefix(d.Text, want) == asksAll {
				t.Errorf("asks all: %t: %s", asksAll, d.Text)
			}
		})
	}
}

func TestCandidateMayRefuseARivalAfterTheNetworkHasChanged(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.rpc(0, 2, "RequestVote", voteArgs{Term: 1}, &voteReply{Term: 1})
		p.connectAll()
		p.rpc(1, 0, "RequestVote", voteArgs{1, 1, 0, 0}, &voteReply{Term: 1})
		time.Sleep(2 * settleTime)
		p.Stop()
		if d := p.Explain(NoLeader).Diagnosis; !strings.Contains(d.Text, "has asked no other server for a vote") {
			t.Error(d.Text)
		}
	})
}
