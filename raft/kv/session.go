package kv

import (
	"errors"
	"fmt"
)

// ErrOutstanding: the session has the largest possible number of commands in flight.
var ErrOutstanding = errors.New("too many commands are unanswered")

// Session is the client's side of a session. It numbers commands, and knows which commands were
// answered. It does no I/O. Only one goroutine at a time may use it.
//
// The client calls Stamp and encodes a command once, and resends the same bytes until an answer arrives.
type Session struct {
	id       uint64
	next     uint64              // the next command's number
	done     uint64              // the lowest number without an answer
	answered map[uint64]struct{} // answered numbers above done
}

// NewSession returns a session without commands. id is the log index of its OpenSession command.
func NewSession(id uint64) *Session {
	return &Session{id: id, next: 1, done: 1, answered: make(map[uint64]struct{})}
}

// ID returns the session's id.
func (s *Session) ID() uint64 { return s.id }

// Outstanding returns the number of commands that were stamped and not answered.
func (s *Session) Outstanding() int { return int(s.next-s.done) - len(s.answered) }

// Stamp sets c's Session, Seq and Done. It returns ErrOutstanding if the map would refuse the
// command, since its number is MaxOutstanding above the oldest number without an answer.
func (s *Session) Stamp(c *Command) error {
	if s.next-s.done >= MaxOutstanding {
		return fmt.Errorf("kv: session %d: %w, at most %d from the oldest one on", s.id, ErrOutstanding, MaxOutstanding)
	}
	c.Session, c.Seq, c.Done = s.id, s.next, s.done
	s.next++
	return nil
}

// Answered records that the client will not send the command seq again: it was answered, or the client has given up. A
// number that is not outstanding is ignored.
func (s *Session) Answered(seq uint64) {
	if seq < s.done || seq >= s.next {
		return
	}
	s.answered[seq] = struct{}{}
	for {
		if _, ok := s.answered[s.done]; !ok {
			return
		}
		delete(s.answered, s.done)
		s.done++
	}
}
