package raft

import (
	"errors"
	"fmt"
)

// check.go rejects messages that no correct server sends, so that the code for the paper's rules can trust its input.

// check returns an error for a message that no correct server sends. It changes nothing.
func (c *Core) check(m *Message) error {
	if m.To != c.cfg.ID {
		return fmt.Errorf("it is addressed to %s", m.To)
	}
	if m.From == None || m.From == c.cfg.ID {
		return errors.New("bad sender")
	}
	if m.Term == 0 && !(m.Reject || m.Type == RequestPreVoteReply) {
		return errors.New("term 0")
	}
	if m.Term > maxTerm || m.LogIndex > maxIndex {
		return fmt.Errorf("index %d of term %d", m.LogIndex, m.Term)
	}
	switch m.Type {
	case RequestPreVote, RequestVote:
		if m.LogTerm >= m.Term {
			return fmt.Errorf("a candidate for term %d whose log ends in term %d", m.Term, m.LogTerm)
		}
	case AppendEntries:
		if err := c.checkLeader(m); err != nil {
			return err
		}
		return c.checkAppend(m)
	case InstallSnapshot:
		if err := c.checkLeader(m); err != nil {
			return err
		}
		return c.checkChunk(m)
	case AppendEntriesReply, InstallSnapshotReply:
		if c.role != Leader || m.Term != c.currentTerm {
			return nil
		}
		if !m.Reject && m.LogIndex > c.log.lastIndex() {
			return fmt.Errorf("it acknowledges index %d, the log ends at %d", m.LogIndex, c.log.lastIndex())
		}
		if m.Round > c.reads.round {
			return fmt.Errorf("it answers round %d, the latest is %d", m.Round, c.reads.round)
		}
	case TimeoutNow:
		return c.checkLeader(m)
	case RequestVoteReply:
		countsAsVote := c.role == Candidate && m.Term == c.currentTerm && !m.Reject
		if countsAsVote && c.saves.durable < c.voteSeq {
			return errors.New("nobody has been asked for a vote in this term yet")
		}
	case RequestPreVoteReply, ReadIndex, ReadIndexReply:
	default:
		return errors.New("unknown type")
	}
	return nil
}

// checkLeader returns an error if the sender of m cannot be the leader of m.Term.
func (c *Core) checkLeader(m *Message) error {
	if c.role == Leader && m.Term == c.currentTerm {
		return fmt.Errorf("two leaders in term %d", m.Term)
	}
	if m.Term == c.currentTerm && c.leader != None && c.leader != m.From {
		return fmt.Errorf("two leaders in term %d: %s and %s", m.Term, c.leader, m.From)
	}
	return nil
}

func (c *Core) checkAppend(m *Message) error {
	if (m.LogIndex == 0) != (m.LogTerm == 0) || m.LogTerm > m.Term {
		return fmt.Errorf("entry %d of term %d in a message of term %d", m.LogIndex, m.LogTerm, m.Term)
	}
	if c.contradicts(m, Position{m.LogTerm, m.LogIndex}) {
		return fmt.Errorf("it follows an entry %d that differs from the committed one", m.LogIndex)
	}
	term := max(1, m.LogTerm)
	for i, e := range m.Entries {
		if e.Index != m.LogIndex+1+uint64(i) || e.Term < term || e.Term > m.Term {
			return fmt.Errorf("entry %d of term %d follows entry %d of term %d in a message of term %d",
				e.Index, e.Term, m.LogIndex+uint64(i), term, m.Term)
		}
		term = e.Term
		if c.contradicts(m, Position{e.Term, e.Index}) {
			return fmt.Errorf("it would change the committed entry %d", e.Index)
		}
		if !e.Kind.known() {
			return fmt.Errorf("entry %d is of unknown kind %d", e.Index, e.Kind)
		}
		if e.Kind == EntryUpgrade && len(e.Data) != 1 {
			return fmt.Errorf("entry %d has a version of %d bytes", e.Index, len(e.Data))
		}
		if e.Kind == EntryConfiguration {
			if _, err := DecodeConfiguration(e.Data); err != nil {
				return err
			}
		}
	}
	return nil
}

// contradicts reports whether the entry at the given position in the log of m's sender differs from this server's
// committed entry at that index. If the committed entry is compacted, we know only that its term is not later than the
// snapshot's. The log of a stale leader is allowed to differ.
func (c *Core) contradicts(m *Message, at Position) bool {
	if at.Index > c.commitIndex || m.Term < c.currentTerm {
		return false
	}
	if at.Index < c.log.base {
		return at.Term > c.log.baseTerm
	}
	return at.Term != c.log.term(at.Index)
}

func (c *Core) checkChunk(m *Message) error {
	k := m.Chunk
	impossibleLastEntry := m.LogIndex == 0 || m.LogTerm == 0 || m.LogTerm > m.Term
	switch {
	case k == nil || impossibleLastEntry || k.ConfigurationIndex > m.LogIndex:
		return fmt.Errorf("a snapshot up to entry %d of term %d in a message of term %d", m.LogIndex, m.LogTerm, m.Term)
	case k.Size > uint64(c.cfg.MaxSnapshotBytes):
		return fmt.Errorf("a snapshot of %d bytes, at most %d are accepted", k.Size, c.cfg.MaxSnapshotBytes)
	case k.Offset > k.Size || uint64(len(k.Data)) > k.Size-k.Offset:
		return fmt.Errorf("%d bytes at offset %d of a snapshot of %d", len(k.Data), k.Offset, k.Size)
	case c.contradicts(m, Position{m.LogTerm, m.LogIndex}):
		return fmt.Errorf("its snapshot would change the committed entry %d", m.LogIndex)
	}
	_, err := DecodeConfiguration(k.Configuration)
	return err
}
