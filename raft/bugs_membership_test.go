package raft

import (
	"testing"

	"tabraft/raft/testkit/must"
)

// bugs_membership_test.go: bugs in membership changes that real implementations shipped. Some are tested in
// membership_test.go. bugs_doc_test.go lists all of them.

// Bug 17: a server votes even if it has no configuration, or one that does not list the server, because a later
// configuration may have made it a voter.
func TestBug17NonMemberVotes(t *testing.T) {
	notMember := storedTerms(3, 1)
	notMember.Entries[0] = configuration(1, 1, Configuration{Voters: []ID{2, 3}})
	for name, st := range map[string]Stored{"an empty server": {}, "a server that is not a member": notMember} {
		c := newCore(t, testConfig(), st)
		if only(t, step(t, c, Message{Type: RequestPreVote, From: 2, Term: 2, LogIndex: 5, LogTerm: 1}), RequestPreVoteReply, 2).Reject {
			t.Errorf("%s refuses a pre-vote", name)
		}
		if only(t, step(t, c, Message{Type: RequestVote, From: 2, Term: 2, LogIndex: 5, LogTerm: 1}), RequestVoteReply, 2).Reject {
			t.Errorf("%s refuses a vote", name)
		}
	}
}

// Bug 18: learners and servers that are not members ignore TimeoutNow.
func TestBug18LearnerIgnoresTimeoutNow(t *testing.T) {
	for _, conf := range []Configuration{{Voters: []ID{2, 3}, Learners: []ID{1}}, {Voters: []ID{2, 3}}} {
		st := storedTerms(3, 1)
		st.Entries[0] = configuration(1, 1, conf)
		c := newCore(t, testConfig(), st)
		step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1})
		if out := step(t, c, Message{Type: TimeoutNow, From: 2, Term: 2}); len(out) > 0 || c.role != Follower || c.currentTerm != 2 {
			t.Errorf("%s: a %s of term %d sends %v", conf, c.role, c.currentTerm, out)
		}
	}
}

// Bug 22: a leader steps down with a joint configuration in its log. When it is reelected, it leaves the joint
// configuration even though that configuration's entry is from an earlier term. So does a new leader that finds that
// entry already committed.
func TestBug22JointConfigurationOfEarlierTermIsLeft(t *testing.T) {
	c := lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 2, 4}, nil)
	drain(t, c)
	stepDown(t, c)
	electAmong(t, c, 2, 3, 4)
	acknowledge(t, c, 4, 2, 3, 4)
	if c.Configuration().Joint() || c.log.lastIndex() != 5 {
		t.Fatalf("%s with %d entries", c.Configuration(), c.log.lastIndex())
	}

	st := jointAt2()
	st.HardState.Commit = 2
	c = newCore(t, testConfig(), st)
	electAmong(t, c, 2, 3, 4)
	acknowledge(t, c, 3, 2, 3, 4)
	if c.Configuration().Joint() || c.log.lastIndex() != 4 {
		t.Fatalf("%s with %d entries", c.Configuration(), c.log.lastIndex())
	}
}

// electAmong makes server 1 the leader with the votes of all others.
func electAmong(t *testing.T, c *Core, others ...ID) {
	t.Helper()
	timeout(t, c)
	for _, reply := range []MessageType{RequestPreVoteReply, RequestVoteReply} {
		for _, id := range others {
			term := c.currentTerm
			if reply == RequestPreVoteReply {
				term++
			}
			if c.role == PreCandidate && reply == RequestPreVoteReply || c.role == Candidate && reply == RequestVoteReply {
				step(t, c, Message{Type: reply, From: id, Term: term})
			}
		}
	}
	if c.role != Leader {
		t.Fatalf("server 1 is a %s, not the leader", c.role)
	}
}

// Bug 23: C_new is proposed once, even if other entries commit before it.
func TestBug23JointConfigurationIsLeftOnce(t *testing.T) {
	c := lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 2, 4}, nil)
	drain(t, c)
	for range 3 {
		c.Propose(c.now, []byte("x"))
		drain(t, c)
		acknowledge(t, c, 3, 2, 3, 4) // up to the entry before C_new
		timeout(t, c)
	}
	changes := 0
	for _, e := range c.Entries(1, c.log.lastIndex()) {
		if e.Kind == EntryConfiguration {
			changes++
		}
	}
	if changes != 3 || c.Configuration().Joint() {
		t.Fatalf("%d configurations in the log, want the founding one, C_old,new and C_new; %s", changes, c.Configuration())
	}
}

// Bug 24: the leader does not leave the joint configuration until that configuration's own entry has committed.
// Committing the entries before it is not enough.
func TestBug24JointConfigurationNotLeftEarly(t *testing.T) {
	c := lead(t, testConfig(), 3)
	c.Propose(c.now, []byte("x"))
	reconfigure(t, c, []ID{1, 2, 4}, nil)
	drain(t, c)
	acknowledge(t, c, 3, 2, 3, 4)
	if c.commitIndex != 3 || !c.Configuration().Joint() || c.log.lastIndex() != 4 {
		t.Fatalf("committed %d, %s, %d entries", c.commitIndex, c.Configuration(), c.log.lastIndex())
	}
	acknowledge(t, c, 4, 2, 3, 4)
	if c.Configuration().Joint() {
		t.Fatal("the joint configuration is never left")
	}
}

// jointApplied returns a leader that has applied the joint configuration at index 3. C_new is
// already in its log, at 4.
func jointApplied(t *testing.T) *Core {
	t.Helper()
	cfg := testConfig()
	cfg.RetainedBytes = -1
	c := lead(t, cfg, 3)
	reconfigure(t, c, []ID{1, 2, 4}, nil)
	drain(t, c)
	acknowledge(t, c, 3, 2, 3, 4)
	if c.lastApplied != 3 || c.log.lastIndex() != 4 {
		t.Fatalf("applied %d of %d", c.lastApplied, c.log.lastIndex())
	}
	return c
}

// Bug 25: a snapshot keeps the joint configuration that was in force at its last index. This holds
// on the server that takes the snapshot, after a restart, and on a follower that receives it.
func TestBug25SnapshotKeepsJointConfiguration(t *testing.T) {
	c := jointApplied(t)
	const joint = "voters(1 2 4) outgoing(1 2 3)"
	must.Succeed(t, c.Compact(3, []byte("state")))
	s := c.Snapshot()
	if s.Configuration.String() != joint || s.ConfigurationIndex != 3 {
		t.Fatalf("the snapshot has %s of entry %d", s.Configuration, s.ConfigurationIndex)
	}
	if got := c.Configuration().String(); got != "voters(1 2 4)" {
		t.Fatalf("in force is %s", got)
	}
	restarted := newCore(t, testConfig(), Stored{HardState: HardState{Term: 2}, Snapshot: s})
	if got := restarted.Configuration().String(); got != joint {
		t.Errorf("after a restart %s is in force", got)
	}
	sent := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, sent, Message{Type: InstallSnapshot, From: 2, Term: 2, LogIndex: s.Index, LogTerm: s.Term, Chunk: &Chunk{
		Size: uint64(len(s.Data)), Data: s.Data, Configuration: s.Configuration.Encode(), ConfigurationIndex: s.ConfigurationIndex}})
	if got := sent.Configuration().String(); got != joint {
		t.Errorf("after the snapshot is installed %s is in force", got)
	}
}

// Bug 26: a server campaigns under the latest configuration of its log, applied or not.
func TestBug26CampaignsUnderUnappliedChange(t *testing.T) {
	st := storedTerms(3, 1)
	st.Entries = append(st.Entries, configuration(2, 1, Configuration{Voters: []ID{1, 4, 5}, Outgoing: []ID{1, 2, 3}}),
		configuration(3, 1, Configuration{Voters: []ID{1, 4, 5}}))
	st.HardState.Commit = 3
	c := newCore(t, testConfig(), st) // Ready has not returned any entries yet
	c.Tick(c.NextDeadline())
	asked := map[ID]bool{}
	for _, m := range ofType(drain(t, c), RequestPreVote) {
		asked[m.To] = true
	}
	if len(asked) != 2 || !asked[4] || !asked[5] {
		t.Fatalf("it asked %v", asked)
	}
	for _, id := range []ID{2, 3} {
		step(t, c, Message{Type: RequestPreVoteReply, From: id, Term: 2})
	}
	if c.role != PreCandidate {
		t.Fatal("servers that were removed decided")
	}
	step(t, c, Message{Type: RequestPreVoteReply, From: 4, Term: 2})
	if c.role != Candidate {
		t.Fatalf("a %s", c.role)
	}
}

// Bug 28: an installed snapshot replaces the log's configurations, except those in entries that remain after the
// snapshot.
func TestBug28SnapshotReplacesConfiguration(t *testing.T) {
	conf := Configuration{Voters: []ID{2, 3, 4}}
	install := func(c *Core, index, term uint64) {
		step(t, c, Message{Type: InstallSnapshot, From: 2, Term: 3, LogIndex: index, LogTerm: term,
			Chunk: &Chunk{Configuration: conf.Encode(), ConfigurationIndex: 3}})
	}
	// A log that conflicts with the snapshot is deleted, with its configurations.
	st := storedTerms(3, 1, 1, 2, 2, 2)
	st.Entries[4] = configuration(5, 2, Configuration{Voters: []ID{1}})
	c := newCore(t, testConfig(), st)
	install(c, 4, 3)
	if got := c.Configuration().String(); got != "voters(2 3 4)" || c.configurationIndex() != 3 || c.log.lastIndex() != 4 {
		t.Fatalf("%s of entry %d, log up to %d", got, c.configurationIndex(), c.log.lastIndex())
	}
	// If the log matches the snapshot, the entries after it stay.
	c = newCore(t, testConfig(), st)
	install(c, 4, 2)
	if got := c.Configuration().String(); got != "voters(1)" || c.configurationIndex() != 5 {
		t.Fatalf("%s of entry %d", got, c.configurationIndex())
	}
	// When these entries are truncated, the snapshot's configuration is in force.
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 3, LogIndex: 4, LogTerm: 2, Entries: []Entry{noop(5, 3)}})
	if got := c.Configuration().String(); got != "voters(2 3 4)" {
		t.Fatalf("%s after the cut", got)
	}
}

// Bug 29: a membership change takes effect as soon as it is in the log. Here, waiting until it is applied would block
// the cluster forever. Servers 4 and 5 have replaced the lost servers 2 and 3, and only a leader elected under the new
// configuration can commit that change.
func TestBug29ChangeInForceWhenAppended(t *testing.T) {
	st := storedTerms(3, 1)
	st.Entries = append(st.Entries, configuration(2, 1, Configuration{Voters: []ID{1, 4, 5}, Outgoing: []ID{1, 2, 3}}),
		configuration(3, 1, Configuration{Voters: []ID{1, 4, 5}}))
	st.HardState.Commit = 2
	c := newCore(t, testConfig(), st)
	electAmong(t, c, 4, 5)
	step(t, c, Message{Type: AppendEntriesReply, From: 4, Term: 2, LogIndex: 4})
	if c.commitIndex != 4 {
		t.Fatalf("committed %d", c.commitIndex)
	}
	// The same holds on the leader that makes the change.
	c = lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 4, 5}, nil)
	if !c.Configuration().Joint() || c.peer(4) == nil {
		t.Fatal("the joint configuration is not in force")
	}
	drain(t, c)
	acknowledge(t, c, 3, 2, 3)
	if c.commitIndex != 2 {
		t.Fatal("C_old alone decided")
	}
}

// Bug 2: a new leader does not leave a joint configuration before it has committed an entry of its own term, even if
// the joint configuration is committed. This test checks that the end of a leadership transfer does not make the leader
// append C_new early.
func TestBug02JointNotLeftBeforeOwnTermCommits(t *testing.T) {
	st := jointAt2()
	st.HardState.Commit = 2
	c := newCore(t, testConfig(), st)
	electAmong(t, c, 2, 3, 4)
	must.Succeed(t, c.Transfer(c.now, 4))
	for c.transfer.target != None {
		timeout(t, c)
		acknowledge(t, c, 1, 2, 3, 4)
	}
	if c.role != Leader || c.log.lastIndex() != 3 {
		t.Fatalf("a %s with %d entries", c.role, c.log.lastIndex())
	}
}

// Learners get the log, and stay learners when the joint configuration is left.
func TestLearnersOutliveJointConfiguration(t *testing.T) {
	c := lead(t, testConfig(), 3)
	reconfigure(t, c, []ID{1, 2, 4}, []ID{5})
	only(t, drain(t, c), AppendEntries, 5)
	for range 2 {
		acknowledge(t, c, c.log.lastIndex(), 2, 4)
	}
	if got := c.Configuration().String(); got != "voters(1 2 4) learners(5)" || c.peer(5) == nil {
		t.Fatal(got)
	}
}

// LeftOut distinguishes a removed server from a server that was never a member, even if only a snapshot records the
// former membership.
func TestLeftOut(t *testing.T) {
	others := Configuration{Voters: []ID{2, 3}}
	c := newCore(t, testConfig(), Stored{})
	if c.View().LeftOut {
		t.Error("a new server is left out")
	}
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, Entries: []Entry{configuration(1, 1, others)}})
	if c.View().LeftOut {
		t.Error("a server that is not admitted yet is left out")
	}
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1, Entries: []Entry{configuration(2, 2, Configuration{Voters: []ID{1, 2, 3}})}})
	if c.View().LeftOut {
		t.Error("a member is left out")
	}
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 2, LogTerm: 2, Entries: []Entry{configuration(3, 2, others)}})
	if !c.View().LeftOut {
		t.Error("a removed server is not left out")
	}
	st := Stored{HardState: HardState{Term: 2}, Snapshot: &Snapshot{Index: 2, Term: 2, Configuration: Configuration{Voters: []ID{1, 2, 3}}, ConfigurationIndex: 2},
		Entries: []Entry{configuration(3, 2, others)}}
	if !newCore(t, testConfig(), st).View().LeftOut {
		t.Error("a removed server is not left out after a restart")
	}
	c = newCore(t, testConfig(), Stored{})
	step(t, c, chunkOf(5, "five"))
	step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 5, LogTerm: 2, Entries: []Entry{configuration(6, 2, others)}})
	if !c.View().LeftOut {
		t.Error("a server that was a member in a snapshot is not left out")
	}
}

// A leader admits server 1, but is deposed before that commits. Once the next leader overwrites that entry, server 1
// counts as never having been a member.
func TestUndoneAdmissionIsNotARemoval(t *testing.T) {
	others := Configuration{Voters: []ID{2, 3}}
	snapshot := chunkOf(5, "five")
	snapshot.Term, snapshot.Chunk.Configuration = 3, others.Encode()
	for name, next := range map[string]Message{
		"entries":  {Type: AppendEntries, From: 2, Term: 3, LogIndex: 1, LogTerm: 1, Commit: 2, Entries: []Entry{noop(2, 3)}},
		"snapshot": snapshot,
	} {
		c := newCore(t, testConfig(), Stored{})
		step(t, c, Message{Type: AppendEntries, From: 3, Term: 2, Commit: 1, Entries: []Entry{configuration(1, 1, others),
			configuration(2, 2, Configuration{Voters: []ID{2, 3}, Learners: []ID{1}})}})
		step(t, c, next)
		if c.View().LeftOut || c.commitIndex < 2 {
			t.Errorf("%s: %+v", name, c.View())
		}
	}
}
