package main

import "time"

const (
	// MaxProgram is how many bytes a packed program may have.
	MaxProgram = 16 << 20
	// pieceSize is how many bytes of a program one message has. Larger messages would delay a
	// Raft's calls.
	pieceSize = 64 << 10
	// askAgain is how long a tab waits for a piece before it asks again. It asks only while another
	// tab has the program. If it has not asked for forgetAfter, no tab has the program any more.
	askAgain    = time.Second
	forgetAfter = 3 * askAgain
)

// A Program identifies a student's program. A room runs the one with the highest number.
type Program struct {
	Number uint64 `json:"number"`
	Size   int    `json:"size"` // packed, in bytes
}

// share copies the room's program from tab to tab. A tab that learns of a newer program asks for
// it, piece after piece.
type share struct {
	Program
	packed []byte

	coming Program // zero if no program is coming
	came   []byte
	asked  time.Time
}

// want returns the message that asks for a program, or an empty one if the program is not newer.
func (s *share) want(p Program) (m message) {
	if p.Number <= s.Number || p.Number < s.coming.Number && time.Since(s.asked) < forgetAfter || p.Size < 1 || p.Size > MaxProgram {
		return m
	}
	if p != s.coming {
		s.coming, s.came = p, nil
	} else if time.Since(s.asked) < askAgain {
		return m
	}
	return s.ask()
}

func (s *share) ask() message {
	s.asked = time.Now()
	return message{kind: msgWant, program: s.coming.Number, offset: len(s.came)}
}

// piece returns the answer to a msgWant, or an empty message.
func (s *share) piece(want message) (m message) {
	if want.program == s.Number && want.offset < len(s.packed) {
		m = message{msgPiece, s.Number, want.offset, s.packed[want.offset:min(want.offset+pieceSize, len(s.packed))]}
	}
	return m
}

// take takes a piece. It returns the message that asks for the next piece or, after the last one,
// the whole packed program.
func (s *share) take(m message) (next message, packed []byte) {
	if m.program != s.coming.Number || m.offset != len(s.came) || len(m.body) == 0 || len(s.came)+len(m.body) > s.coming.Size {
		return next, nil
	}
	s.came = append(s.came, m.body...)
	if len(s.came) < s.coming.Size {
		return s.ask(), nil
	}
	return next, s.came
}

// arrived returns how much of a coming program has arrived, from 0 to 1.
func (s *share) arrived() float64 { return float64(len(s.came)) / float64(max(s.coming.Size, 1)) }
