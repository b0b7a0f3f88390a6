package rules

import (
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
	for name, story := range map[string]struct {
		want Rule
		run  func(p *scenario)
	}{
		"an entry out of nothing": {LogMisstated, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.save(1)
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 3, 1}, &voteReply{2, true})
		}},
		"a request with an older term than the entry has": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.save(1)
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 2, 1}, &voteReply{2, true})
			p.rpc(1, 2, "AppendEntries", appendArgs{Term: 2, LeaderId: 1, PrevLogIndex: 1, PrevLogTerm: 0, Entries: one}, &appendReply{2, false})
		}},
		"prevLogIndex that is not there": {LogNotChecked, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 2, PrevLogTerm: 1}, &appendReply{1, true})
		}},
		"a yes that the leader does not take for one": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
		}},
		"refused, and then sent from the beginning": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, false})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
		}},
		"entries behind a snapshot": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.SnapshotTaken(0, 2)
			p.install(0, 2, 1, 2, 1)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 2, PrevLogTerm: 1, Entries: one}, &appendReply{1, true})
			p.save(2)
			p.rpc(2, 1, "RequestVote", voteArgs{2, 2, 3, 1}, &voteReply{2, true})
			p.rpc(2, 1, "AppendEntries", appendArgs{Term: 2, LeaderId: 2, PrevLogIndex: 2, PrevLogTerm: 1, Entries: one}, &appendReply{2, true})
		}},
		"a commit index beyond what was checked": {CommitUnchecked, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 2, 1}, &voteReply{2, true})
			p.rpc(1, 2, "AppendEntries", appendArgs{Term: 2, LeaderId: 1, PrevLogIndex: 1, PrevLogTerm: 1, LeaderCommit: 2}, &appendReply{2, true})
			p.Applied(2, 1, 1, 101)
			p.Applied(2, 1, 2, 102)
		}},
		"a commit index beyond the request, but not beyond what the leader has checked": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, LeaderCommit: 2}, &appendReply{1, true})
			p.Applied(2, 1, 2, 102)
		}},
		"carried out, and refused as a later term came before the reply": {"", func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two, LeaderCommit: 2}, &appendReply{2, false})
			p.Applied(2, 1, 1, 101)
			p.Applied(2, 1, 2, 102)
			p.rpc(2, 1, "RequestVote", voteArgs{3, 2, 2, 1}, &voteReply{3, true})
		}},
		"refused in a later term, and applied": {CommitUnchecked, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: two}, &appendReply{1, true})
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 2, 1}, &voteReply{2, true})
			p.rpc(0, 2, "AppendEntries", appendArgs{Term: 1, Entries: two, LeaderCommit: 2}, &appendReply{2, false})
			p.Applied(2, 1, 1, 101)
		}},
		"an own copy that is not saved": {LogNotSaved, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			time.Sleep(time.Millisecond)
			p.StartReturned(0, 1, 0, 101, 1, 1, true, p.Now(), 0)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: one}, &appendReply{1, true})
			p.Applied(0, 1, 1, 101)
		}},
		"a leader that is carried over into a new term": {StaysLeader, func(p *scenario) {
			p.elect(0, 1)
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.save(0)
			p.GetStateReturned(0, 1, 2, true)
		}},
		"a snapshot that is saved once only": {SnapshotLost, func(p *scenario) {
			p.SnapshotTaken(0, 4)
			p.Saved(0, 1, []byte("state"), []byte("snapshot"))
			p.Saved(0, 1, []byte("new state"), nil)
			p.ServerCrashed(0)
			p.ServerStarted(0, 2, 0)
			p.BadApply(0, ApplyOrder, 5, 0)
		}},
		"a log that is saved from the beginning, without the snapshot": {"", func(p *scenario) {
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
		"a leader that has not saved its own vote": {TermNotSaved, func(p *scenario) {
			p.elect(0, 1)
			p.lazy = true
			p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1}, &appendReply{1, true})
			p.lazy = false
			p.rpc(1, 2, "RequestVote", voteArgs{2, 1, 0, 0}, &voteReply{2, true})
			p.GetStateReturned(1, 1, 2, true)
		}},
		"an entry that is refused once more, and the leader goes on": {"", func(p *scenario) {
			p.elect(0, 1)
			for _, yes := range []bool{true, false, true} { // the follower is busy in the second round
				p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, Entries: one}, &appendReply{1, yes})
				p.rpc(0, 1, "AppendEntries", appendArgs{Term: 1, PrevLogIndex: 1, PrevLogTerm: 1, Entries: one}, &appendReply{1, yes})
			}
		}},
		"an entry that all servers have, of an old term": {"", func(p *scenario) {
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
				story.run(p)
				p.expect(t, story.want)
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
