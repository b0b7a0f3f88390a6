package raft

import (
	"bytes"
	"testing"

	"tabraft/raft/testkit/must"
)

// behind returns the leader of three servers, which has compacted entries that server 3 needs. A snapshot of size bytes
// is in flight to server 3.
func behind(t *testing.T, cfg Config, size int) *Core {
	t.Helper()
	cfg.RetainedBytes = -1
	c := lead(t, cfg, 3)
	commitOne(t, c)
	must.Succeed(t, c.Compact(c.lastApplied, make([]byte, size)))
	drain(t, c)
	step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: c.peer(3).next - 1, Reject: true})
	if c.peer(3).snapshot == nil {
		t.Fatal("no snapshot is sent")
	}
	return c
}

// commitOne proposes a command, which server 2 acknowledges.
func commitOne(t *testing.T, c *Core) {
	t.Helper()
	propose(t, c, []byte("x"))
	drain(t, c)
	step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: c.log.lastIndex()})
}

// If a follower has received nothing of an old snapshot, the leader sends the latest snapshot
// instead.
func TestLatestSnapshotReplacesUnstartedOne(t *testing.T) {
	c := behind(t, testConfig(), 100)
	old := c.peer(3).snapshot
	commitOne(t, c)
	must.Succeed(t, c.Compact(c.lastApplied, make([]byte, 50)))
	timeout(t, c)
	if p := c.peer(3); p.snapshot == old || p.snapshot != c.snapshot {
		t.Fatalf("it is sent the snapshot of %d, the latest is of %d", p.snapshot.Index, c.snapshot.Index)
	}
}

// While a follower receives a snapshot, the leader keeps the entries that follow the snapshot, up to a limit, so that
// the follower can then catch up from the log.
func TestLogKeptWhileSnapshotIsSent(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes = 10
	c := behind(t, cfg, 100)
	c.cfg.RetainedBytes = 2 * entryOverhead
	sent := c.peer(3).snapshot.Index
	const most = retainedWhileSending * 2 * entryOverhead / (entryOverhead + 1)
	step(t, c, Message{Type: InstallSnapshotReply, From: 3, Term: 2, LogIndex: sent, Hint: 10})
	for n := range most + 5 {
		commitOne(t, c)
		must.Succeed(t, c.Compact(c.lastApplied, make([]byte, 100)))
		drain(t, c)
		if kept := c.log.base == sent; kept != (n < most) {
			t.Fatalf("after %d entries the log begins at %d, the snapshot being sent is of %d", n+1, c.log.base+1, sent)
		}
	}
}

// An incomplete snapshot is deleted when a new term begins.
func TestSnapshotOfOldLeaderForgotten(t *testing.T) {
	conf := Configuration{Voters: []ID{1, 2, 3}}
	part := func(term, offset uint64) Message {
		return Message{Type: InstallSnapshot, From: 2, Term: term, LogIndex: 9, LogTerm: 2,
			Chunk: &Chunk{Offset: offset, Size: 20, Data: bytes.Repeat([]byte{1}, 10), Configuration: conf.Encode(), ConfigurationIndex: 1}}
	}
	c := newCore(t, testConfig(), storedTerms(3, 1))
	if m := only(t, step(t, c, part(2, 0)), InstallSnapshotReply, 2); m.Hint != 10 || m.Reject {
		t.Fatalf("%+v", m)
	}
	step(t, c, Message{Type: AppendEntries, From: 3, Term: 3})
	if c.incoming.Data != nil {
		t.Fatal("the incomplete snapshot is kept")
	}
	// Another leader may encode the same snapshot differently, so its chunks cannot continue the earlier ones.
	c = newCore(t, testConfig(), storedTerms(3, 1))
	step(t, c, part(2, 0))
	if m := only(t, step(t, c, part(3, 10)), InstallSnapshotReply, 2); m.Hint != 0 || !m.Reject {
		t.Fatalf("%+v", m)
	}
}

// Step rejects a chunk if its snapshot is too large, or if its offset or configuration index is out of range.
func TestSnapshotTooLarge(t *testing.T) {
	cfg := testConfig()
	cfg.MaxSnapshotBytes = 100
	c := newCore(t, cfg, storedTerms(3, 1))
	conf := Configuration{Voters: []ID{1, 2, 3}}
	for _, k := range []Chunk{
		{Size: 101}, {Size: 50, Offset: 51}, {Size: 50, Offset: 45, Data: make([]byte, 10)},
		{Size: 50, Offset: 1 << 63, Data: make([]byte, 10)}, {Size: 10, ConfigurationIndex: 10},
	} {
		k.Configuration = conf.Encode()
		m := Message{Type: InstallSnapshot, From: 2, To: 1, Term: 2, LogIndex: 9, LogTerm: 2, Chunk: &k}
		if err := c.Step(0, m); err == nil {
			t.Errorf("%+v is accepted", k)
		}
	}
}
