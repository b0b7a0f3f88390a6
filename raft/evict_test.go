package raft

import (
	"testing"

	"tabraft/raft/testkit/must"
)

func TestFollowerThatNeedsEvictedEntriesWaitsForASnapshot(t *testing.T) {
	c := lead(t, testConfig(), 3)
	for range 3 {
		commitOne(t, c)
	}
	evicted := c.lastApplied - 1
	c.Evict(evicted)
	c.CheckInvariants()
	if c.FirstIndex() != evicted+1 || c.NeedsSnapshot() && c.peer(3).next > evicted {
		t.Fatalf("the log begins at %d", c.FirstIndex())
	}
	refuse := Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: c.peer(3).next - 1, Reject: true}
	if ms := step(t, c, refuse); len(ms) > 0 || !c.NeedsSnapshot() {
		t.Fatalf("it sends %v, and needs a snapshot: %t", ms, c.NeedsSnapshot())
	}
	if m := only(t, timeout(t, c), AppendEntries, 3); m.LogIndex != evicted || m.LogTerm != 2 {
		t.Errorf("the heartbeat is %+v", m)
	}
	refuse.LogIndex = evicted
	if ms := step(t, c, refuse); len(ms) > 0 {
		t.Errorf("it answers the refusal with %v", ms)
	}
	must.Succeed(t, c.Compact(c.lastApplied, []byte("state")))
	if m := only(t, drain(t, c), InstallSnapshot, 3); m.LogIndex != c.lastApplied || c.NeedsSnapshot() {
		t.Errorf("it sends %+v", m)
	}
}

func TestEmptyLearnerGetsNoWithheldEntry(t *testing.T) {
	const voter, learner = 3, 4
	cfg := testConfig()
	cfg.SnapshotChunkBytes, cfg.MaxInflightMessages = 1, 1
	c := lead(t, cfg, 3)
	commitOne(t, c)
	must.Succeed(t, c.Compact(c.lastApplied, []byte("past")))
	reconfigure(t, c, []ID{1, 2, voter}, []ID{learner})
	acknowledge(t, c, c.log.lastIndex(), 2)
	c.Withhold(maxIndex)
	isEmpty := func(id ID) []Message {
		c.peer(id).match = 0
		return step(t, c, Message{Type: AppendEntriesReply, From: id, Term: 2, LogIndex: c.peer(id).next - 1, Reject: true})
	}
	if m := only(t, isEmpty(voter), AppendEntries, voter); len(m.Entries) == 0 || c.NeedsSnapshot() {
		t.Fatalf("a voter gets %+v", m)
	}
	for _, m := range append(isEmpty(learner), timeout(t, c)...) {
		if m.To == learner && (len(m.Entries) > 0 || m.Type == InstallSnapshot) || !c.NeedsSnapshot() {
			t.Fatalf("it sends %+v, and needs a snapshot: %t", m, c.NeedsSnapshot())
		}
	}
	must.Succeed(t, c.Compact(c.lastApplied, []byte("present")))
	c.Withhold(c.lastApplied)
	if m := only(t, drain(t, c), InstallSnapshot, learner); m.LogIndex != c.lastApplied || c.NeedsSnapshot() {
		t.Fatalf("it sends %+v", m)
	}
	c.Withhold(maxIndex)
	arrived := Message{Type: InstallSnapshotReply, From: learner, Term: 2, LogIndex: c.lastApplied, Hint: 1}
	if m := only(t, step(t, c, arrived), InstallSnapshot, learner); m.Chunk.Offset != 1 {
		t.Errorf("the transfer continues with %+v", m)
	}
}

func TestEvictKeepsWhatIsNotAppliedOrNotSaved(t *testing.T) {
	c := lead(t, testConfig(), 3)
	commitOne(t, c)
	snapshot := c.lastApplied
	commitOne(t, c)
	propose(t, c, []byte("not committed"))
	must.Succeed(t, c.Compact(snapshot, nil))
	c.Evict(maxIndex)
	if rd, _ := c.Ready(); len(rd.Save.Entries) != 2 {
		t.Fatalf("the snapshot is saved with %v", rd.Save.Entries)
	}
	c.Evict(maxIndex)
	c.CheckInvariants()
	if c.FirstIndex() != c.log.lastIndex() {
		t.Errorf("the log has the entries %d to %d", c.FirstIndex(), c.log.lastIndex())
	}
}

func TestRestartLeavesEvictedEntriesToTheDriver(t *testing.T) {
	stored := func(change func(last *Snapshot)) Stored {
		st := Stored{
			HardState: HardState{Term: 3, Commit: 21},
			Snapshot: &Snapshot{Index: 5, Term: 2, Configuration: Configuration{Voters: []ID{1, 2}},
				ConfigurationIndex: 1},
			Evicted: &Snapshot{Index: 20, Term: 2, Configuration: Configuration{Voters: []ID{1, 3}},
				ConfigurationIndex: 9},
			Entries: []Entry{{Index: 21, Term: 2}, {Index: 22, Term: 3}},
		}
		change(st.Evicted)
		return st
	}
	c, err := New(testConfig(), stored(func(*Snapshot) {}), 0)
	must.Succeed(t, err)
	rd, _ := c.Ready()
	c.CheckInvariants()
	if rd.Save != nil || rd.Snapshot.Index != 5 || len(rd.Committed) != 1 ||
		rd.Committed[0].Index != 21 || c.FirstIndex() != 21 || !c.Configuration().IsVoter(3) {
		t.Errorf("Ready is %+v, with the configuration %v", rd, c.Configuration())
	}
	for name, change := range map[string]func(*Snapshot){
		"a gap before the entries":  func(last *Snapshot) { last.Index = 19 },
		"an index of the snapshot":  func(last *Snapshot) { last.Index, last.ConfigurationIndex = 5, 1 },
		"a term below the snapshot": func(last *Snapshot) { last.Term = 1 },
		"a term above the entries":  func(last *Snapshot) { last.Term = 3 },
		"a later configuration":     func(last *Snapshot) { last.ConfigurationIndex = 21 },
		"no voters":                 func(last *Snapshot) { last.Configuration.Voters = nil },
	} {
		if _, err := New(testConfig(), stored(change), 0); err == nil {
			t.Errorf("it accepts evicted entries with %s", name)
		}
	}
}
