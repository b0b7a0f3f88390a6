package rules

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/labrpc"
)

// unconfirmedScenario returns a scenario in which the observer has confirmed none of its assumptions about what the
// RPCs' fields mean.
func unconfirmedScenario() *scenario {
	p := newScenario()
	p.confirmed = assumeNothing
	return p
}

func (p *scenario) twoVotes() {
	p.rpc(0, 1, "RequestVote", voteArgs{1, 0, 0, 0}, &voteReply{1, true})
	p.rpc(2, 1, "RequestVote", voteArgs{1, 2, 0, 0}, &voteReply{1, true})
}

// Once a positive reply has completed an election, such replies are known to be votes, and earlier findings become
// certain.
func TestVotesAreCertainOnceTheyMadeALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := unconfirmedScenario()
		p.twoVotes()
		p.expect(t, "")
		if e := p.Explain(TwoLeaders); e.Finding == nil || e.Finding.Rule != DoubleVote || e.Finding.Certain {
			t.Errorf("not confirmed: %+v", e.Finding)
		}
		p.elect(0, 2)
		p.GetStateReturned(0, 1, 2, true)
		p.expect(t, DoubleVote)
	})
}

// A Raft with pre-vote has two kinds of positive replies. Only one field distinguishes them, and it can have any name.
func TestPreVotesAreNotVotes(t *testing.T) {
	type trialArgs struct {
		Term, CandidateId, LastLogIndex, LastLogTerm int
		Trial                                        bool
	}
	synctest.Test(t, func(t *testing.T) {
		p := unconfirmedScenario()
		p.rpc(0, 1, "RequestVote", trialArgs{1, 0, 0, 0, true}, &voteReply{0, true})
		p.rpc(2, 1, "RequestVote", trialArgs{1, 2, 0, 0, true}, &voteReply{0, true})
		p.save(2)
		p.rpc(2, 1, "RequestVote", trialArgs{1, 2, 0, 0, false}, &voteReply{1, true})
		p.GetStateReturned(2, 1, 1, true)
		p.expect(t, "")
	})
}

// A pre-vote changes no term, so its sender may repeat it, and its receiver stays behind.
func TestPreVoteUnderAnotherNameBreaksNoRuleAboutTerms(t *testing.T) {
	for _, method := range []string{"RequestVote", "PreVote", "Canvass", "StrawVote"} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.elect(0, 1)
			for range 20 {
				time.Sleep(time.Second)
				p.rpc(2, 1, method, voteArgs{2, 2, 0, 0}, &voteReply{1, false})
			}
			for _, rule := range []Rule{ElectionInOldTerm, TermNotAdopted} {
				isFound := slices.ContainsFunc(p.findings, func(f Finding) bool { return f.Rule == rule })
				if isFound != (method == "RequestVote") {
					t.Errorf("%s: %s is found: %t", method, rule, isFound)
				}
			}
		})
	}
}

// The observer trusts the log indexes in RPCs once a leader sends a command at the index that Start returned for that
// command.
func TestIndexesAreConfirmedByCommands(t *testing.T) {
	type entry struct {
		Term    int
		Command any
	}
	type args struct {
		Term, LeaderId, PrevLogIndex, PrevLogTerm int
		Entries                                   []entry
	}
	for shift, want := range map[int]assumptions{0: assumeIndexes, 1: assumeNothing} {
		synctest.Test(t, func(t *testing.T) {
			p := unconfirmedScenario()
			p.elect(0, 1)
			p.start(0, 1, 1)
			p.rpc(0, 1, "AppendEntries", args{Term: 1, PrevLogIndex: shift, Entries: []entry{{1, 101}}}, &appendReply{1, true})
			if p.confirmed&assumeIndexes != want || p.refuted&assumeIndexes == want {
				t.Errorf("an index %d too high: confirmed %b, refuted %b", shift, p.confirmed, p.refuted)
			}
		})
	}
}

// An RPC that is not in the paper may mean anything, so no finding is certain after it.
func TestNoFindingIsCertainAfterAnUnknownRPC(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.rpc(0, 1, "Gossip", struct{ Round int }{1}, &struct{}{})
		p.twoVotes()
		p.expect(t, "")
		if len(p.findings) > 0 {
			t.Errorf("%+v", p.findings)
		}
	})
}

// The timeline ends with the finding, which refers to the events that prove it.
func TestTimelineProvesTheFinding(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.twoVotes()
		events := p.Explain(RuleBroken).Timeline.Events
		broken := events[len(events)-1]
		proof, _ := broken["proof"].([]int)
		if broken["rule"] != "double-vote" || len(proof) != 2 {
			t.Fatalf("%v", broken)
		}
		for _, place := range proof {
			if e := events[place]; e["kind"] != "sent" || e["reply"] != true || e["yes"] != true || e["from"] != 1 {
				t.Errorf("event %d proves nothing: %v", place, e)
			}
		}
	})
}

// The timeline has a request's log indexes and terms as numeric fields.
func TestTimelineHasNumericFields(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.rpc(0, 1, "RequestVote", voteArgs{4, 0, 7, 3}, &voteReply{4, true})
		for _, e := range p.Explain(RuleBroken).Timeline.Events {
			if e["kind"] == "sent" && e["reply"] == nil && e["term"] == 4 && (e["index"] != 7 || e["indexTerm"] != 3) {
				t.Errorf("%v", e)
			}
		}
	})
}

// The observer's model ignores lastLogTerm if the log is empty, but the timeline shows what was sent.
func TestTimelineHasTheLastLogTermAsSent(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.rpc(0, 1, "RequestVote", voteArgs{4, 0, 0, 3}, &voteReply{4, true})
		if !slices.ContainsFunc(p.timeline(nil, maxShown).Events, func(e TimelineEvent) bool {
			return e["term"] == 4 && e["index"] == 0 && e["indexTerm"] == 3
		}) {
			t.Error("no request has index 0 and term 3")
		}
	})
}

// A trace ends where the test failed, and shows the term even in narrow columns.
func TestTraceEndsWithTheFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := New(Config{Servers: 7, StartTime: time.Now(), Virtual: true})
		w.ServerStarted(0, 0, 0)
		call := func(number uint64, step labrpc.Step, args any) {
			w.RPC(labrpc.Event{Call: number, Step: step, Why: labrpc.Closed, End: labrpc.Link{From: 0, To: int(number)}, Method: "Raft.RequestVote", Args: args})
		}
		for to := range uint64(6) {
			call(to+1, labrpc.Sent, voteArgs{Term: 12, LastLogIndex: 345, LastLogTerm: 11})
		}
		w.Stop()
		for to := range uint64(6) {
			call(to+1, labrpc.Lost, nil)
		}
		trace := w.Explain(Timeout).Trace
		if strings.Count(trace, "\n") != 4 || !strings.Contains(trace, "→all T12 vote? ") {
			t.Errorf("\n%s", trace)
		}
	})
}
