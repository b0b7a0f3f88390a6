package raft

import (
	"errors"
	"fmt"
	"slices"
)

// snapshot.go: log compaction (section 7). A snapshot replaces the log up to an index. The leader
// sends it, in chunks, to a follower that needs entries which the leader has deleted (Figure 13).
//
// Every server keeps some entries in memory although its last snapshot covers them: the newest
// Config.RetainedBytes. So a follower that is a little behind gets entries instead of a snapshot.
// While a leader sends a snapshot, it keeps all entries after that snapshot, up to
// retainedWhileSending times as many bytes. Afterwards the leader keeps the entries that this follower still lacks, so
// the follower needs no second snapshot.

const retainedWhileSending = 16

// ErrCompacted: there is a snapshot of that index or a later one.
var ErrCompacted = errors.New("raft: the log is already compacted further")

// errNotApplied: Ready has not handed out the last entry of the snapshot yet.
var errNotApplied = errors.New("raft: a snapshot of an index that is not applied")

// Compact takes a snapshot: data is the state of the state machine after the entry at index, which
// Ready has handed out. The core stores the snapshot with the next save and deletes the entries
// that it covers, except for the newest ones. The core owns data from now on.
func (c *Core) Compact(index uint64, data []byte) error { return c.compact(index, data, false) }

// CompactExternal is like Compact, for a state that the driver has made durable itself: see Snapshot.External.
func (c *Core) CompactExternal(index uint64, reference []byte) error {
	return c.compact(index, reference, true)
}

// ReplaceExternal gives the latest snapshot, which must be external, another reference to the same state. It is for a
// driver that has written the state again, because its first copy was damaged.
func (c *Core) ReplaceExternal(reference []byte) {
	s := *c.snapshot
	s.Data = reference
	c.useSnapshot(&s)
}

func (c *Core) compact(index uint64, data []byte, external bool) error {
	switch {
	case index > c.lastApplied:
		return fmt.Errorf("%w: %d, applied %d", errNotApplied, index, c.lastApplied)
	case index <= c.SnapshotIndex() || index <= c.log.base:
		return ErrCompacted
	}
	conf := c.configurationUpTo(index)
	c.useSnapshot(&Snapshot{Index: index, Term: c.log.term(index), Data: data, External: external,
		Configuration: conf.Configuration, ConfigurationIndex: conf.index})
	c.trimLog()
	return nil
}

// ConfigurationAt returns the configuration that a snapshot up to index would have, and the index of its entry.
func (c *Core) ConfigurationAt(index uint64) (Configuration, uint64) {
	at := c.configurationUpTo(index)
	return at.Configuration, at.index
}

// Snapshot returns the latest snapshot, which may not be stored yet, or nil.
func (c *Core) Snapshot() *Snapshot { return c.snapshot }

// SnapshotIndex returns the last index that the snapshot covers, or 0 if there is no snapshot.
func (c *Core) SnapshotIndex() uint64 {
	if c.snapshot == nil {
		return 0
	}
	return c.snapshot.Index
}

// useSnapshot schedules a snapshot for the next save. Its configuration replaces all configurations up to its index.
// The caller must update the log.
func (c *Core) useSnapshot(s *Snapshot) {
	c.snapshot, c.saves.snapshot = s, s
	later := c.configurations[:0:0]
	later = append(later, configurationAt{s.ConfigurationIndex, s.Configuration})
	for _, at := range c.configurations {
		if at.index > s.Index {
			later = append(later, at)
		}
	}
	c.configurations = later
	c.noteMember(s.ConfigurationIndex, &s.Configuration)
}

// trimLog deletes the entries that the snapshot covers, except for the entries retained for lagging followers (see the
// top of this file).
func (c *Core) trimLog() {
	needed := c.snapshot.Index
	for _, p := range c.peers {
		switch {
		case c.silent(p):
		case p.snapshot != nil:
			needed = min(needed, p.snapshot.Index)
		case p.received > 0: // the follower got a snapshot, and may still lack the entries after it
			needed = min(needed, p.match)
		}
	}
	gone, retained := c.snapshot.Index, 0
	for ; gone > c.log.base; gone-- {
		retained += c.log.at(gone).size()
		if retained > c.cfg.RetainedBytes && (gone <= needed || retained > retainedWhileSending*c.cfg.RetainedBytes) {
			break
		}
	}
	if gone > c.log.base {
		c.log.compact(gone)
	}
}

// beginSnapshot starts to send the latest snapshot to a follower that needs deleted entries.
func (c *Core) beginSnapshot(p *progress) {
	p.probe()
	p.snapshot, p.offset, p.received, p.resent = c.snapshot, 0, 0, false
	c.sendChunk(p, c.cfg.SnapshotChunkBytes)
}

// sendSnapshot sends as many chunks as the limit on data in flight allows.
func (c *Core) sendSnapshot(p *progress) {
	window := min(c.cfg.MaxInflightBytes, c.inflightMessages(p)*c.cfg.SnapshotChunkBytes)
	for p.offset < uint64(len(p.snapshot.Data)) && p.offset-p.received < uint64(window) {
		c.sendChunk(p, c.cfg.SnapshotChunkBytes)
	}
}

// sendChunk sends at most limit bytes of the snapshot from p.offset on. A chunk without data serves as a heartbeat, and
// asks how much the follower has received.
func (c *Core) sendChunk(p *progress, limit int) {
	s := p.snapshot
	data := s.Data[p.offset:min(p.offset+uint64(limit), uint64(len(s.Data)))]
	c.send(Message{Type: InstallSnapshot, To: p.id, Term: c.currentTerm, Round: c.reads.round,
		LogIndex: s.Index, LogTerm: s.Term,
		Chunk: &Chunk{Offset: p.offset, Size: uint64(len(s.Data)), Data: data, External: s.External,
			Configuration: s.Configuration.Encode(), ConfigurationIndex: s.ConfigurationIndex}})
	p.offset += uint64(len(data))
	c.noteSent(p, len(data))
}

// handleSnapshotReply records how much of the snapshot has arrived. Once the whole snapshot is installed and stored,
// the follower sends an AppendEntriesReply instead.
func (c *Core) handleSnapshotReply(m *Message) {
	p := c.peer(m.From)
	if c.role != Leader || p == nil {
		return
	}
	c.heard(p, m)
	if p.snapshot == nil || m.LogIndex != p.snapshot.Index || m.Hint > uint64(len(p.snapshot.Data)) {
		return
	}
	switch {
	case m.Reject && p.resent && m.Hint == p.received:
		// The follower rejects every chunk after a gap, so we rewind to the gap only once.
	case m.Reject:
		p.received, p.offset, p.resent = m.Hint, m.Hint, true
	case m.Hint > p.received:
		p.received, p.resent = m.Hint, false
		p.offset = max(p.offset, m.Hint)
		c.noteArrived(p, int(p.offset-p.received))
	}
}

// incoming is a snapshot that is being received.
type incoming struct {
	term uint64 // the term of the leader that sends it
	Snapshot
	size uint64
}

func (in *incoming) is(m *Message) bool {
	return in.term == m.Term && in.Index == m.LogIndex && in.Term == m.LogTerm && in.size == m.Chunk.Size &&
		in.External == m.Chunk.External
}

// handleInstall is the receiver's side of InstallSnapshot (Figure 13). The
// message's term is current and check has passed.
func (c *Core) handleInstall(m *Message) {
	c.hearLeader(m)
	if m.LogIndex <= c.commitIndex {
		c.incoming = incoming{}
		c.acknowledge(m, m.LogIndex, len(m.Chunk.Data) == 0)
		return
	}
	in := &c.incoming
	if !in.is(m) {
		*in = incoming{term: m.Term, size: m.Chunk.Size,
			Snapshot: Snapshot{Index: m.LogIndex, Term: m.LogTerm, External: m.Chunk.External}}
	}
	came := uint64(len(in.Data))
	if m.Chunk.Offset <= came && m.Chunk.Offset+uint64(len(m.Chunk.Data)) >= came {
		in.Data = append(in.Data, m.Chunk.Data[came-m.Chunk.Offset:]...)
	}
	if uint64(len(in.Data)) < in.size {
		c.send(Message{Type: InstallSnapshotReply, To: m.From, Term: c.currentTerm, Round: m.Round,
			LogIndex: m.LogIndex, Hint: uint64(len(in.Data)), Reject: m.Chunk.Offset > came})
		return
	}
	s := in.Snapshot
	s.Data = slices.Clip(s.Data)
	s.Configuration, _ = DecodeConfiguration(m.Chunk.Configuration) // check has already decoded the configuration
	s.ConfigurationIndex = m.Chunk.ConfigurationIndex
	c.incoming = incoming{}
	c.install(&s)
	c.acknowledge(m, m.LogIndex, false)
}

// install replaces the log by a snapshot that goes beyond commitIndex: "If existing log entry has
// same index and term as snapshot's last included entry, retain log entries following it. Discard
// the entire log" (Figure 13).
func (c *Core) install(s *Snapshot) {
	if c.log.lastIndex() >= s.Index && c.log.matches(s.Index, s.Term) {
		c.useSnapshot(s)
		c.commitTo(s.Index)
		c.log.compact(s.Index)
		return
	}
	c.saves.truncate(c.commitIndex + 1)
	c.log.reset(s.Index, s.Term)
	c.dropConfigurations(c.commitIndex + 1)
	c.useSnapshot(s)
	c.commitTo(s.Index)
}
