package raft

import (
	"bytes"
	"testing"

	"tabraft/raft/testkit/must"
)

// bugs_snapshot_test.go: bugs in snapshots and compaction that real implementations shipped. bugs_doc_test.go lists all
// of them.

// compacted returns the leader of three servers, with a log compacted up to its end. The leader
// knows that server 3 has the entries up to 2.
func compacted(t *testing.T, cfg Config) *Core {
	t.Helper()
	cfg.RetainedBytes = -1
	c := lead(t, cfg, 3)
	commitOne(t, c)
	commitOne(t, c)
	must.Succeed(t, c.Compact(c.lastApplied, []byte("state")))
	if c.log.base != 4 || c.log.lastIndex() != 4 {
		t.Fatalf("log from %d to %d", c.log.base+1, c.log.lastIndex())
	}
	return c
}

// Bug 37: the next entry for a follower with a full window is compacted. The term of the preceding entry is now
// unknown, so the leader must send the snapshot, not an AppendEntries with prevLogTerm 0.
func TestBug37ThrottledFollowerAndCompaction(t *testing.T) {
	cfg := testConfig()
	cfg.MaxInflightMessages, cfg.MaxAppendBytes = 1, 1
	c := compacted(t, cfg) // server 3 has not acknowledged entry 3
	if p := c.peer(3); p.next > c.log.base || len(p.window.inflight) != 1 {
		t.Fatalf("next %d, %d in flight", p.next, len(p.window.inflight))
	}
	c.Tick(c.NextDeadline())
	seen := 0
	for _, m := range drain(t, c) {
		if m.Type == AppendEntries && (m.LogTerm == 0 || m.LogIndex < c.log.base) {
			t.Fatalf("%+v", m)
		}
		if m.Type == InstallSnapshot && m.To == 3 {
			seen++
		}
	}
	if seen != 1 {
		t.Fatalf("%d chunks, want the whole snapshot once", seen)
	}
}

// Bug 41: a follower is behind a log that is compacted up to its end. It gets the snapshot although
// there are no new proposals, and although messages are lost.
func TestBug41IdleCompactedLog(t *testing.T) {
	c := compacted(t, testConfig())
	cfg := testConfig()
	cfg.ID = 3
	f := newCore(t, cfg, storedTerms(3, 1, 2))
	refused := only(t, step(t, f, only(t, timeout(t, c), AppendEntries, 3)), AppendEntriesReply, 1)
	if chunk := only(t, step(t, c, refused), InstallSnapshot, 3); chunk.LogIndex != 4 || string(chunk.Chunk.Data) != "state" {
		t.Fatalf("%+v", chunk) // this first chunk is never delivered
	}
	var again Message
	for range 3 { // the chunk is resent three times, and only the last copy is delivered
		asked := only(t, timeout(t, c), InstallSnapshot, 3)
		if asked.Chunk.Offset != 5 || len(asked.Chunk.Data) != 0 {
			t.Fatalf("%+v", asked.Chunk)
		}
		gap := only(t, step(t, f, asked), InstallSnapshotReply, 1)
		again = only(t, step(t, c, gap), InstallSnapshot, 3)
	}
	done := only(t, step(t, f, again), AppendEntriesReply, 1)
	if out := step(t, c, done); len(ofType(out, InstallSnapshot)) > 0 || c.peer(3).match != 4 || f.commitIndex != 4 {
		t.Fatalf("match %d, the follower committed %d, sent %v", c.peer(3).match, f.commitIndex, out)
	}
}

// chunkOf returns an InstallSnapshot from server 2 in term 2, whose single chunk is a whole snapshot up to index.
func chunkOf(index uint64, data string) Message {
	return Message{Type: InstallSnapshot, From: 2, Term: 2, LogIndex: index, LogTerm: 2, Chunk: &Chunk{
		Size: uint64(len(data)), Data: []byte(data), Configuration: Configuration{Voters: []ID{1, 2, 3}}.Encode(), ConfigurationIndex: 1}}
}

// Bug 42: a second snapshot arrives before the first is saved. Each snapshot is acknowledged after
// its own save, and the state machine gets both in order.
func TestBug42SecondSnapshotBeforeFirstIsSaved(t *testing.T) {
	for _, saves := range []int{1, 2} {
		cfg := testConfig()
		cfg.MaxSaves = saves
		c := newCore(t, cfg, storedTerms(3, 1))
		step(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1}) // the term is saved

		first := c.saves.issued + 1
		receive(t, c, chunkOf(5, "five"))
		rd := take(t, c)
		if rd.Save.Snapshot == nil || rd.Save.Snapshot.Index != 5 || rd.Snapshot == nil || len(rd.Messages) > 0 {
			t.Fatalf("%+v", rd)
		}
		receive(t, c, chunkOf(9, "nine"))
		rd, _ = c.Ready()
		if rd.Snapshot == nil || rd.Snapshot.Index != 9 || len(rd.Messages) > 0 || (rd.Save != nil) != (saves == 2) {
			t.Fatalf("with %d saves: %+v", saves, rd)
		}
		second := rd.Save
		saved(t, c, first)
		rd, _ = c.Ready()
		if m := only(t, rd.Messages, AppendEntriesReply, 2); m.LogIndex != 5 {
			t.Fatalf("%+v", m)
		}
		// A heartbeat in between is answered with the durable index.
		receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 9, LogTerm: 2})
		if second == nil {
			second = rd.Save
		}
		rd, _ = c.Ready()
		if m := only(t, rd.Messages, AppendEntriesReply, 2); m.LogIndex != 5 {
			t.Fatalf("%+v", m)
		}
		if second == nil || second.Snapshot == nil || second.Snapshot.Index != 9 || string(second.Snapshot.Data) != "nine" {
			t.Fatalf("%+v", second)
		}
		saved(t, c, second.Seq)
		if m := only(t, drain(t, c), AppendEntriesReply, 2); m.LogIndex != 9 {
			t.Fatalf("%+v", m)
		}
	}
}

// Bug 42 with entries in flight: a snapshot replaces entries that are being saved. When that save completes later, none
// of the replaced entries may count as durable.
func TestBug42SnapshotReplacesEntriesBeingSaved(t *testing.T) {
	st := storedTerms(3, 1)
	st.HardState.Commit = 1
	c := newCore(t, testConfig(), st)
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1, Entries: []Entry{noop(2, 1), noop(3, 1), noop(4, 1)}})
	entries := take(t, c)
	receive(t, c, chunkOf(3, "three")) // the snapshot's term differs from that of entry 3
	if rd, _ := c.Ready(); rd.Save != nil || rd.Snapshot == nil {
		t.Fatalf("%+v", rd)
	}
	saved(t, c, entries.Save.Seq)
	if c.saves.durableIndex != 1 {
		t.Fatalf("durable up to %d, before the snapshot is", c.saves.durableIndex)
	}
	rd := take(t, c)
	for _, m := range rd.Messages {
		if m.LogIndex > 4 || m.LogIndex == 3 {
			t.Fatalf("%+v", m)
		}
	}
	saved(t, c, rd.Save.Seq)
	if c.saves.durableIndex != 3 {
		t.Fatalf("durable up to %d", c.saves.durableIndex)
	}
}

// Bug 43: Compact refuses entries that Ready has not returned yet. Returned entries never change, even if the log is
// compacted or replaced before the driver applies them.
func TestBug43CompactionBehindApply(t *testing.T) {
	cfg := testConfig()
	cfg.RetainedBytes = -1
	c := lead(t, cfg, 3)
	for _, what := range []string{"a", "b", "c"} {
		c.Propose(c.now, []byte(what))
	}
	rd := take(t, c)
	saved(t, c, rd.Save.Seq)
	receive(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: 5})
	if c.commitIndex != 5 || c.lastApplied != 2 {
		t.Fatalf("committed %d, applied %d", c.commitIndex, c.lastApplied)
	}
	if err := c.Compact(5, nil); err == nil || c.SnapshotIndex() != 0 {
		t.Fatal("a snapshot of entries that are not applied")
	}
	queued, _ := c.Ready()
	must.Succeed(t, c.Compact(5, []byte("abc")))
	for _, what := range []string{"x", "y", "z"} {
		c.Propose(c.now, []byte(what))
	}
	drain(t, c)
	text := ""
	for _, e := range queued.Committed {
		text += string(e.Data)
	}
	if text != "abc" || queued.Committed[0].Index != 3 {
		t.Fatalf("the entries to apply became %q", text)
	}
	if err := c.Compact(5, nil); err != ErrCompacted {
		t.Fatalf("the same again: %v", err)
	}
	if err := c.Compact(4, nil); err != ErrCompacted {
		t.Fatalf("an earlier one: %v", err)
	}
}

// The reverse of bug 43: if an installed snapshot covers committed entries that Ready has not returned yet, Ready never
// returns those entries.
func TestBug43InstallOvertakesApply(t *testing.T) {
	c := newCore(t, testConfig(), storedTerms(3, 1))
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 1, LogTerm: 1, Commit: 3,
		Entries: []Entry{noop(2, 2), noop(3, 2), noop(4, 2), noop(5, 2), noop(6, 2)}})
	receive(t, c, chunkOf(5, "five"))
	receive(t, c, Message{Type: AppendEntries, From: 2, Term: 2, LogIndex: 6, LogTerm: 2, Commit: 6})
	rd, _ := c.Ready()
	if rd.Snapshot == nil || rd.Snapshot.Index != 5 || len(rd.Committed) != 1 || rd.Committed[0].Index != 6 {
		t.Fatalf("%+v", rd)
	}
}

// Bug 44: ConfigurationIndex of a snapshot is the index of the configuration's entry, not the snapshot's last index.
// Later membership changes are compared with that index.
func TestBug44SnapshotNamesItsConfigurationsEntry(t *testing.T) {
	c := compacted(t, testConfig())
	if s := c.Snapshot(); s.ConfigurationIndex != 1 || s.Index != 4 {
		t.Fatalf("the configuration of entry %d in a snapshot of %d", s.ConfigurationIndex, s.Index)
	}
	out := step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, Reject: true, LogIndex: 4, Hint: 2, LogTerm: 2})
	if m := only(t, out, InstallSnapshot, 3); m.Chunk.ConfigurationIndex != 1 {
		t.Fatalf("sent: entry %d", m.Chunk.ConfigurationIndex)
	}
	f := newCore(t, testConfig(), storedTerms(3, 1))
	step(t, f, chunkOf(9, "nine"))
	if s := f.Snapshot(); s.ConfigurationIndex != 1 || f.configurationIndex() != 1 || f.View().ConfigurationIndex != 1 {
		t.Fatalf("installed: entry %d", s.ConfigurationIndex)
	}
	r := newCore(t, testConfig(), Stored{HardState: HardState{Term: 2}, Snapshot: f.Snapshot()})
	if r.configurationIndex() != 1 {
		t.Fatalf("restarted: entry %d", r.configurationIndex())
	}
}

// A follower receives the leader's snapshot byte for byte, for every chunk size.
func TestSnapshotArrivesWhole(t *testing.T) {
	data := []byte("a state of some length, in chunks of several sizes")
	for chunk := 1; chunk <= len(data)+1; chunk++ {
		cfg := testConfig()
		cfg.SnapshotChunkBytes, cfg.RetainedBytes = chunk, -1
		c := lead(t, cfg, 3)
		commitOne(t, c)
		must.Succeed(t, c.Compact(c.lastApplied, data))
		cfg.ID = 3
		f := newCore(t, cfg, storedTerms(3, 1))
		out := append(drain(t, c), timeout(t, c)...)
		for n := 0; f.snapshot == nil; n++ {
			if n > 1000 {
				t.Fatalf("chunks of %d: the snapshot does not arrive", chunk)
			}
			var back []Message
			for _, m := range out {
				if m.To == 3 {
					back = append(back, step(t, f, m)...)
				}
			}
			out = nil
			for _, m := range back {
				out = append(out, step(t, c, m)...)
			}
		}
		if !bytes.Equal(f.snapshot.Data, data) {
			t.Fatalf("chunks of %d: %q", chunk, f.snapshot.Data)
		}
		// The leader continues with the entries after the snapshot.
		for _, m := range out {
			step(t, f, m)
		}
		step(t, c, Message{Type: AppendEntriesReply, From: 3, Term: 2, LogIndex: f.log.lastIndex()})
		c.Propose(c.now, []byte("x"))
		if m := only(t, drain(t, c), AppendEntries, 3); m.LogIndex != 3 || len(m.Entries) != 1 {
			t.Fatalf("chunks of %d: then %+v", chunk, m)
		}
	}
}

// When the connection to a follower closes, unacknowledged chunks are lost. The leader immediately resumes from the
// last acknowledged byte.
func TestSnapshotResumesAfterLostConnection(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes, cfg.MaxInflightMessages = 10, 4
	c := behind(t, cfg, 100)
	s := c.peer(3).snapshot
	step(t, c, Message{Type: InstallSnapshotReply, From: 3, Term: 2, LogIndex: s.Index, Hint: 20})
	if p := c.peer(3); p.received != 20 || p.offset != 60 {
		t.Fatalf("%+v", p)
	}
	c.PeerDown(c.now, 3)
	var offsets []uint64
	for _, m := range ofType(drain(t, c), InstallSnapshot) {
		offsets = append(offsets, m.Chunk.Offset)
	}
	if p := c.peer(3); p.snapshot != s || p.received != 20 || len(offsets) != 4 || offsets[0] != 20 || offsets[3] != 50 {
		t.Fatalf("%+v, sent from %d", p, offsets)
	}
}

// Compact causes a save of the snapshot with all entries after it, since this save replaces the
// stored log.
func TestCompactIsSaved(t *testing.T) {
	cfg := testConfig()
	cfg.RetainedBytes = -1
	c := lead(t, cfg, 3)
	for range 3 {
		commitOne(t, c)
	}
	must.Succeed(t, c.Compact(3, []byte("state")))
	s := take(t, c).Save
	if s.Snapshot == nil || s.Snapshot.Index != 3 || len(s.Entries) != 2 || s.Entries[0].Index != 4 {
		t.Fatalf("%+v", s)
	}
	saved(t, c, s.Seq)
	if rd, _ := c.Ready(); rd.Save != nil {
		t.Fatalf("saved again: %+v", rd.Save)
	}
}

// While it sends a snapshot, the leader retains the entries that follow the snapshot, but only as long as the follower
// keeps replying.
func TestLogNotKeptForSilentFollower(t *testing.T) {
	cfg := testConfig()
	cfg.SnapshotChunkBytes = 10
	c := behind(t, cfg, 100)
	c.cfg.RetainedBytes = entryOverhead
	sent := c.peer(3).snapshot.Index
	step(t, c, Message{Type: InstallSnapshotReply, From: 3, Term: 2, LogIndex: sent, Hint: 10})
	for range 4 {
		commitOne(t, c)
	}
	compact := func() {
		t.Helper()
		must.Succeed(t, c.Compact(c.lastApplied, make([]byte, 100)))
		drain(t, c)
	}
	compact()
	if c.log.base != sent {
		t.Fatalf("the log begins at %d", c.log.base+1)
	}
	for heard := c.now; c.now < heard+testTimeout; {
		timeout(t, c)
		step(t, c, Message{Type: AppendEntriesReply, From: 2, Term: 2, LogIndex: c.log.lastIndex()})
	}
	commitOne(t, c)
	compact()
	if c.log.base <= sent || c.role != Leader {
		t.Fatalf("the log of a %s begins at %d", c.role, c.log.base+1)
	}
}
