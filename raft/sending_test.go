package raft

import (
	"testing"

	"tabraft/raft/testkit/must"
)

// sending_test.go: a leader that sends a snapshot (section 7), and the follower's answers.

// The newest entries that fit into Config.RetainedBytes are kept although a snapshot covers them.
func TestRetainedBytes(t *testing.T) {
	const size = entryOverhead + 1
	for _, kept := range []int{0, 1, 3} {
		c := lead(t, testConfig(), 3)
		for range 6 {
			commitOne(t, c)
		}
		c.cfg.RetainedBytes = kept*size + 1
		must.Succeed(t, c.Compact(c.lastApplied-1, nil))
		if got := int(c.SnapshotIndex() - c.log.base); got != kept {
			t.Errorf("%d entries are kept behind the snapshot, %d have room", got, kept)
		}
		if c.FirstIndex() != c.log.base+1 || len(c.Entries(0, 1<<62)) != kept+1 {
			t.Errorf("the log begins at %d and has %d entries", c.FirstIndex(), len(c.Entries(0, 1<<62)))
		}
	}
}

// A snapshot has the term of its last entry, not the term of the server that takes or sends it.
func TestSnapshotHasTheTermOfItsEntry(t *testing.T) {
	cfg := testConfig()
	cfg.RetainedBytes = -1
	st := storedTerms(3, 1, 2, 3)
	st.HardState.Commit = 2
	c := newCore(t, cfg, st)
	drain(t, c)
	must.Succeed(t, c.Compact(2, []byte("state")))
	if s := c.Snapshot(); s.Term != 2 || c.Status().SnapshotTerm != 2 {
		t.Fatalf("term %d", s.Term)
	}
	elect(t, c, 3)
	out := step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 4, Reject: true, LogIndex: 3})
	if m := only(t, out, InstallSnapshot, 3); m.Term != 4 || m.LogIndex != 2 || m.LogTerm != 2 {
		t.Fatalf("%+v", m)
	}
}

// A follower that is receiving a snapshot sends only InstallSnapshotReply messages. They count for CheckQuorum like
// other replies.
func TestSnapshotReceiptsCountForQuorum(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes = 1
	c := behind(t, cfg, 100)
	s := c.peer(3).snapshot
	for came := range uint64(50) {
		timeout(t, c)
		step(t, c, Message{Type: InstallSnapshotReply, From: 3, Term: 2, LogIndex: s.Index, Hint: came})
	}
	if c.role != Leader {
		t.Fatalf("a %s", c.role)
	}
}

// receipt returns server 3's reply to a snapshot chunk. The parameter came is the number of bytes that it has received.
func receipt(of *Snapshot, came uint64, gap bool) Message {
	return Message{Type: InstallSnapshotReply, From: 3, Term: 2, LogIndex: of.Index, Hint: came, Reject: gap}
}

// The leader ignores a reply to a chunk if the reply is outdated, refers to another snapshot, or acknowledges more
// bytes than the snapshot has.
func TestUselessReceiptsAreIgnored(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes, cfg.MaxInflightMessages = 10, 3
	c := behind(t, cfg, 100)
	s := c.peer(3).snapshot
	step(t, c, receipt(s, 20, false))
	for _, m := range []Message{
		receipt(&Snapshot{Index: s.Index - 1}, 50, false),
		receipt(&Snapshot{Index: s.Index - 1}, 0, true),
		receipt(s, 101, false),
		receipt(s, 101, true),
		receipt(s, 1<<63, false),
		receipt(s, 10, false),
		receipt(s, 20, false),
	} {
		out := step(t, c, m)
		if p := c.peer(3); p.received != 20 || p.offset != 50 || len(out) > 0 {
			t.Errorf("after %+v: %d received, sent up to %d, %v", m, p.received, p.offset, out)
		}
	}
}

// A follower rejects all chunks after a gap. The leader resends the chunks only on the first rejection, because
// resending on every rejection would multiply the chunks in flight.
func TestChunksAreSentAgainOncePerGap(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes, cfg.MaxInflightMessages = 10, 4
	c := behind(t, cfg, 100)
	s := c.peer(3).snapshot
	step(t, c, receipt(s, 10, false)) // bytes 10 to 50 are now in flight, and the first of those chunks is lost
	if out := step(t, c, receipt(s, 10, true)); len(ofType(out, InstallSnapshot)) != 4 {
		t.Fatalf("%v", out)
	}
	for range 2 {
		if out := step(t, c, receipt(s, 10, true)); len(out) > 0 {
			t.Fatalf("%v", out)
		}
	}
	// The leader resends after a new gap, or after the same gap once a heartbeat interval has passed.
	if out := step(t, c, receipt(s, 20, true)); len(ofType(out, InstallSnapshot)) != 4 {
		t.Fatalf("%v", out)
	}
	timeout(t, c)
	if out := step(t, c, receipt(s, 20, true)); len(ofType(out, InstallSnapshot)) != 4 {
		t.Fatalf("%v", out)
	}
}

// The next snapshot to the same follower starts at offset 0.
func TestNextSnapshotStartsAtOffsetZero(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes, cfg.MaxInflightMessages = 10, 2
	c := behind(t, cfg, 100)
	step(t, c, receipt(c.peer(3).snapshot, 90, false))
	for range 3 {
		commitOne(t, c)
	}
	c.cfg.RetainedBytes = -1
	must.Succeed(t, c.Compact(c.lastApplied, make([]byte, 70)))
	// The follower has installed the first snapshot, but the leader has since compacted the entries that follow it.
	out := step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: 3})
	chunks := ofType(out, InstallSnapshot)
	if len(chunks) != 2 || chunks[0].Chunk.Offset != 0 || chunks[0].LogIndex != c.SnapshotIndex() || c.peer(3).received != 0 {
		t.Fatalf("%v, %+v", chunks, c.peer(3))
	}
}
