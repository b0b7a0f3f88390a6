package rules

import (
	"strings"
	"testing"
	"time"
)

type snapshotArgs struct{ Term, LeaderId, LastIncludedIndex, LastIncludedTerm int }

// install simulates an InstallSnapshot RPC that is delivered.
func (p *scenario) install(from, to, term, index, logTerm int) {
	p.rpc(from, to, "InstallSnapshot", snapshotArgs{term, from, index, logTerm}, &struct{ Term int }{term})
}

// A server may advertise, count and apply only entries that it has received.
func TestLogScenarios(t *testing.T) {
	one, two := []entry{{1}}, []entry{{1}, {1}}
	for name, tc := range map[string]struct {
		want Rule
		run  func(p *scenario)
	}{
		"advertised entry was never received": {LogMisstated, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.save(1)
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 3, 1}, &voteReply{2, true})
		}},
		"entry term above the request's term": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.save(1)
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 2, 1}, &voteReply{2, true})
			p.rpc(1, 2, "AppendEntries", appendArgs{Term: 2, LeaderId: 1, PrevLogIndex: 1, PrevLogTerm: 0, Entries: one}, &appendReply{2, false})
		}},
		"missing entry at prevLogIndex": {LogNotChecked, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 2, PrevLogTerm: 1}, &appendReply{1, true})
		}},
		"positive reply that the leader treats as a rejection": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
		}},
		"rejected, then resent from the start": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, false})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
		}},
		"entries after a snapshot": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.SnapshotTaken(0, 2, nil)
			p.install(0, 2, 1, 2, 1)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 2, PrevLogTerm: 1, Entries: one}, &appendReply{1, true})
			p.save(2)
			p.rpc(2, 1, "RequestVote", voteArgs{2, 2, 3, 1}, &voteReply{2, true})
			p.rpc(2, 1, "AppendEntries", appendArgs{Term: 2, LeaderId: 2, PrevLogIndex: 2, PrevLogTerm: 1, Entries: one}, &appendReply{2, true})
		}},
		"shorter log after a delayed request": {OldAppendTruncates, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: one}, &appendReply{1, true})
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 1, 1}, &voteReply{2, false})
		}},
		"shorter log after a delayed request and a snapshot": {LogWentBack, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: one}, &appendReply{1, true})
			p.SnapshotTaken(1, 1, nil)
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 1, 1}, &voteReply{2, false})
		}},
		"shorter log after a snapshot and a restart": {LogWentBack, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.SnapshotTaken(1, 1, nil)
			time.Sleep(time.Millisecond)
			p.restart(1)
			p.incarnation = 2
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 1, 1}, &voteReply{2, false})
		}},
		"commit index past the verified entries": {CommitUnchecked, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 2, 1}, &voteReply{2, true})
			p.rpc(1, 2, "AppendEntries", appendArgs{Term: 2, LeaderId: 1, PrevLogIndex: 1, PrevLogTerm: 1, LeaderCommit: 2}, &appendReply{2, true})
			p.Applied(2, 1, 1, 101)
			p.Applied(2, 1, 2, 102)
		}},
		"commit index past the request, within the verified entries": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, LeaderCommit: 2}, &appendReply{1, true})
			p.Applied(2, 1, 2, 102)
		}},
		"appended, then rejected because of a higher term": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two, LeaderCommit: 2}, &appendReply{2, false})
			p.Applied(2, 1, 1, 101)
			p.Applied(2, 1, 2, 102)
			p.rpc(2, 1, "RequestVote", voteArgs{3, 2, 2, 1}, &voteReply{3, true})
		}},
		"rejected in a later term, but applied": {CommitUnchecked, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 2, 1}, &voteReply{2, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two, LeaderCommit: 2}, &appendReply{2, false})
			p.Applied(2, 1, 1, 101)
		}},
		"leader's own copy not persisted": {LogNotSaved, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			time.Sleep(time.Millisecond)
			p.StartReturned(0, 1, 0, 101, 1, 1, true, p.Now(), 0)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: one}, &appendReply{1, true})
			p.Applied(0, 1, 1, 101)
		}},
		"leader stays leader in a new term": {StaysLeader, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.save(0)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1}, &appendReply{2, false})
			p.GetStateReturned(0, 1, 2, true)
		}},
		"snapshot saved only once": {SnapshotLost, func(p *scenario) {
			p.SnapshotTaken(0, 4, nil)
			p.Saved(0, 1, []byte("state"), []byte("snapshot"))
			p.Saved(0, 1, []byte("new state"), nil)
			p.ServerCrashed(0)
			p.ServerStarted(0, 2, 0)
			p.BadApply(0, ApplyOrder, 5, 0)
		}},
		"whole log saved without the snapshot": {"", func(p *scenario) {
			p.Saved(0, 1, []byte("state"), []byte("snapshot"))
			p.Saved(0, 1, []byte("new state"), nil)
			p.ServerCrashed(0)
			p.ServerStarted(0, 2, 0)
		}},
		"a second vote after a restart in an old term": {TermNotSaved, func(p *scenario) {
			p.elect(0, 3)
			p.ServerCrashed(1)
			p.ServerStarted(1, 2, 0)
			time.Sleep(time.Second)
			p.GetStateReturned(1, 2, 0, false)
			p.rpc(2, 1, "RequestVote", voteArgs{3, 2, 0, 0}, &voteReply{3, true})
		}},
		"a restart in an old term, and no second vote": {"", func(p *scenario) {
			p.elect(0, 3)
			p.ServerCrashed(1)
			p.ServerStarted(1, 2, 0)
			time.Sleep(time.Second)
			p.GetStateReturned(1, 2, 0, false)
			p.rpc(0, 1, "RequestVote", voteArgs{3, 0, 0, 0}, &voteReply{3, true})
		}},
		"leader's own vote not persisted": {TermNotSaved, func(p *scenario) {
			p.elect(0, 1)
			p.lazy = true
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.lazy = false
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 0, 0}, &voteReply{2, true})
			p.GetStateReturned(1, 1, 2, true)
		}},
		"entry rejected once, then accepted": {"", func(p *scenario) {
			p.elect(0, 1)
			for _, yes := range []bool{true, false, true} { // the follower is busy in the second round
				p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: one}, &appendReply{1, yes})
				p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, yes})
			}
		}},
		"old term's entry on all servers": {"", func(p *scenario) {
			p.elect(0, 1)
			p.start(0, 1, 1)
			p.save(0)
			p.rpc(0, 2, "RequestVote", voteArgs{2, 0, 1, 1}, &voteReply{2, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 2, Entries: one}, &appendReply{2, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 2, Entries: one}, &appendReply{2, true})
			p.Applied(0, 1, 1, 101)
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

// If one violation explains another, the report shows the cause.
func TestCauseBeforeSymptom(t *testing.T) {
	inScenario(t, func(t *testing.T, p *scenario) {
		p.elect(0, 1)
		p.rpc(2, 1, "RequestVote", voteArgs{2, 2, 0, 0}, &voteReply{2, true})
		p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{2, true})
		p.BadApply(1, ApplyDiffers, 1, 0)
		e := p.Explain(ApplyDiffers)
		if e.Finding == nil || e.Finding.Rule != OldAppendAccepted || len(e.Also) != 1 || e.Also[0].Rule != StateMachineSafety {
			t.Errorf("%+v, also %+v", e.Finding, e.Also)
		}
	})
}

// A candidate cannot have entries of the term in which it campaigns, so claiming one in RequestVote is a violation.
func TestCandidateClaimsEntryOfItsNewTerm(t *testing.T) {
	for name, tc := range map[string]struct {
		args voteArgs
		want Rule
	}{
		"the new term":         {voteArgs{2, 0, 1, 2}, LogMisstated},
		"the entry's term":     {voteArgs{2, 0, 1, 1}, ""},
		"fields that are 0":    {voteArgs{2, 0, 0, 0}, ""},
		"only the term is set": {voteArgs{2, 0, 0, 2}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			inScenario(t, func(t *testing.T, p *scenario) {
				p.elect(0, 1)
				p.start(0, 1, 1)
				p.rpc(0, 1, "RequestVote", tc.args, &voteReply{2, true})
				p.expect(t, tc.want)
				if len(p.findings) > 0 && !strings.Contains(p.findings[0].Text, "RequestVote of term 2") {
					t.Error(p.findings[0].Text)
				}
				for _, e := range p.Explain(RuleBroken).Timeline.Events {
					if e["decisive"] != nil {
						t.Error("an unrelated message is decisive")
					}
				}
				if p.servers[0].log.termAt(1) == 2 {
					t.Error("the model has taken over a false claim")
				}
			})
		})
	}
}
