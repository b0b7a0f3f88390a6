package raft

import "fmt"

// saves tracks which state is durable. Saves have sequence numbers, and storage may report them in any order. A save
// counts once it and all earlier saves are reported. Term and index could not identify a save, because an entry can be
// truncated and appended again.
type saves struct {
	issued  uint64 // number of the last Save handed out
	durable uint64 // every Save up to this one is durable
	// durableIndex is the index up to which the current log is durable.
	durableIndex uint64
	pending      []pendingSave // the saves after durable, up to issued

	hard    HardState // as of the last Save handed out
	hardSeq uint64    // the first Save that contained the current term and vote
	index   uint64    // entries up to here are in some Save handed out
	// snapshot is to be stored with the next Save. No message waits for the snapshot itself, because index and
	// durableIndex show whether its entries are durable.
	snapshot *Snapshot

	held []heldMessage
}

type pendingSave struct {
	lastIndex uint64 // last entry of the save that is still in the log; 0 if it has no entries
	done      bool
}

// heldMessage is a message that must not be sent until a save is durable. It records that save's sequence number.
type heldMessage struct {
	after uint64
	m     Message
}

func (s *saves) reset(hard HardState, lastIndex uint64) {
	*s = saves{hard: hard, index: lastIndex, durableIndex: lastIndex}
}

// covering returns the number of the save that makes the given state durable: the last issued save or the next save.
func (s *saves) covering(hard HardState, lastIndex uint64) uint64 {
	if s.stale(hard, lastIndex) {
		return s.issued + 1
	}
	return s.issued
}

// stale reports whether there is state to save. A new commitIndex alone does not cause a save.
func (s *saves) stale(hard HardState, lastIndex uint64) bool {
	return hard.Term != s.hard.Term || hard.Vote != s.hard.Vote || lastIndex != s.index
}

// hardIsDurable reports whether this term and vote are durable.
func (s *saves) hardIsDurable(hard HardState) bool {
	return hard.Term == s.hard.Term && hard.Vote == s.hard.Vote && s.hardSeq <= s.durable
}

// next returns the next Save, or nil if there is nothing to save or the number of saves in flight has reached limit.
func (s *saves) next(hard HardState, log *raftLog, limit int) *Save {
	if len(s.pending) >= limit || !s.stale(hard, log.lastIndex()) && s.snapshot == nil {
		return nil
	}
	s.issued++
	save := &Save{Seq: s.issued, HardState: hard}
	p := pendingSave{}
	last := log.lastIndex()
	if s.snapshot != nil {
		save.Snapshot, s.snapshot = s.snapshot, nil
		save.Entries = log.slice(save.Snapshot.Index+1, last)
		p.lastIndex = last
	} else if last > s.index {
		save.Entries = log.slice(s.index+1, last)
		p.lastIndex = last
	}
	if hard.Term != s.hard.Term || hard.Vote != s.hard.Vote {
		s.hardSeq = s.issued
	}
	s.hard, s.index = hard, last
	s.pending = append(s.pending, p)
	return save
}

// truncate is called when the log is truncated at index. Saves in flight may contain the deleted entries. Those saves
// do not make the truncated indexes durable, even if the same entries are appended again: only a later save does.
func (s *saves) truncate(index uint64) {
	s.durableIndex = min(s.durableIndex, index-1)
	s.index = min(s.index, index-1)
	for i := range s.pending {
		s.pending[i].lastIndex = min(s.pending[i].lastIndex, index-1)
	}
}

func (s *saves) done(seq uint64) error {
	if seq <= s.durable || seq > s.issued || s.pending[seq-s.durable-1].done {
		return fmt.Errorf("raft: save %d is not in flight (%d issued, %d durable)", seq, s.issued, s.durable)
	}
	s.pending[seq-s.durable-1].done = true
	n := 0
	for n < len(s.pending) && s.pending[n].done {
		s.durableIndex = max(s.durableIndex, s.pending[n].lastIndex)
		n++
	}
	s.durable += uint64(n)
	s.pending = s.pending[:copy(s.pending, s.pending[n:])]
	return nil
}

// maxHeld limits the messages that wait for storage. Further messages are dropped. Correct servers wait for answers, so
// they never reach this limit.
const maxHeld = 4096

func (s *saves) hold(after uint64, m Message) {
	if len(s.held) < maxHeld {
		s.held = append(s.held, heldMessage{after, m})
	}
}

// release appends the held messages that may be sent now to out.
func (s *saves) release(out []Message) []Message {
	n := 0
	for n < len(s.held) && s.held[n].after <= s.durable {
		out = append(out, s.held[n].m)
		n++
	}
	if n > 0 {
		rest := copy(s.held, s.held[n:])
		clear(s.held[rest:])
		s.held = s.held[:rest]
	}
	return out
}
