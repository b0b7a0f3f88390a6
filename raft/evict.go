package raft

import "fmt"

// evict.go: keeps the log out of memory between two snapshots. Snapshots of a large state must be rare, because each
// writes the whole state, so the log between them is large, too. A driver may evict applied entries, which then remain
// only in storage. A follower that needs an evicted entry waits until the driver has taken a new snapshot.
//
// A driver may also withhold entries from new learners, which then wait for a snapshot in the same way.

// Evict deletes the entries up to index from memory, as far as they are applied and durable. The driver must then take
// a snapshot of a later index whenever NeedsSnapshot returns true.
func (c *Core) Evict(index uint64) {
	index = min(index, c.lastApplied, c.saves.durableIndex)
	// A pending save of a snapshot needs all entries after the snapshot.
	if index > c.log.base && c.saves.snapshot == nil {
		c.log.compact(index)
		c.evicted = true
	}
}

// loadEvicted starts the in-memory log after the entries that Stored.Evicted describes, as if Evict had deleted those
// entries.
func (c *Core) loadEvicted(last *Snapshot) error {
	if last == nil {
		return nil
	}
	badIndex := last.Index <= c.log.base || last.Index > maxIndex || last.ConfigurationIndex > last.Index
	badTerm := last.Term < max(1, c.log.baseTerm) || last.Term > c.currentTerm
	if badIndex || badTerm {
		return fmt.Errorf("raft: the evicted entries end with entry %d of term %d in term %d", last.Index, last.Term,
			c.currentTerm)
	}
	if err := last.Configuration.validate(); err != nil {
		return fmt.Errorf("raft: the evicted entries: %w", err)
	}
	c.configurations = []configurationAt{{last.ConfigurationIndex, last.Configuration}}
	c.noteMember(last.ConfigurationIndex, &last.Configuration)
	c.log.reset(last.Index, last.Term)
	c.evicted = true
	return nil
}

// Withhold makes a leader send a learner with an empty log a snapshot that reaches at least index, and no entry up to
// there. The driver must take such a snapshot, or lower the index, whenever NeedsSnapshot returns true. Voters are
// exempt, because the entries that the snapshot waits for might need their acknowledgment.
func (c *Core) Withhold(index uint64) { c.withheld = index }

// baseFor returns the index up to which the leader sends a follower no entries.
func (c *Core) baseFor(p *progress) uint64 {
	isEmpty := p.next == 1 && p.snapshot == nil
	if isEmpty && !c.Configuration().IsVoter(p.id) {
		return max(c.log.base, c.withheld)
	}
	return c.log.base
}

// NeedsSnapshot reports whether this server is the leader and a responsive follower needs evicted or withheld entries.
func (c *Core) NeedsSnapshot() bool {
	for _, p := range c.peers {
		if c.awaitsSnapshot(p) && !c.silent(p) {
			return true
		}
	}
	return false
}

// awaitsSnapshot reports whether neither the log nor the latest snapshot can bring a follower up to date.
func (c *Core) awaitsSnapshot(p *progress) bool {
	base := c.baseFor(p)
	return p.next <= base && c.SnapshotIndex() < base
}

// sendEvicted sends the heartbeat for a follower that awaits a snapshot. It probes with the oldest entry whose term the
// leader still knows.
func (c *Core) sendEvicted(p *progress) {
	p.probe()
	c.send(Message{Type: AppendEntries, To: p.id, Term: c.currentTerm, Round: c.reads.round,
		LogIndex: c.log.base, LogTerm: c.log.baseTerm, Commit: c.commitIndex})
}
