package main

import "fmt"

// A command for a bare Raft can be typed in any tab. That tab's seat forwards it to the leader's seat, whose program
// calls Start, and the answer takes the same way back. The leader's seat keeps no state for this: the number under
// which its program gets the command says who is waiting for the answer.

// maxForwarded limits a forwarded command and its answer, in bytes. The student's program has a lower limit.
const maxForwarded = 16 << 10

// ForwardCommand asks the server on another seat to call Start. Config.Answer gets the result with the same number,
// unless the message or its answer is lost.
func (r *Room) ForwardCommand(to, number int, command string) {
	m := message{kind: msgCommand, offset: number, body: []byte(command[:min(len(command), maxForwarded)])}
	if !r.isOther(to) || !r.reaches(to) || !r.send(to, m) {
		r.cfg.Answer(number, fmt.Sprintf("S%d cannot reach S%d", r.cfg.Me, to), true)
	}
}

// reaches reports whether a seat is connected, and the link to it is not cut.
func (r *Room) reaches(seat int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seats[seat].Up && !r.own.Cuts.has(r.cfg.Me, seat)
}

// receiveCommand passes a forwarded command to the local server. The page's own requests have positive numbers, so the
// forwarded ones get negative numbers.
func (r *Room) receiveCommand(from int, m message) {
	number := -1 - (m.offset*r.cfg.Seats + from)
	r.mu.Lock()
	runs := r.own.Raft != nil
	r.mu.Unlock()
	if runs {
		r.cfg.Start(number, string(m.body))
	} else {
		r.Answered(number, fmt.Sprintf("S%d is not running", r.cfg.Me), true)
	}
}

// Answered passes an answer of the student's program to the page or the seat that has asked for it.
func (r *Room) Answered(number int, text string, failed bool) {
	if number >= 0 {
		r.cfg.Answer(number, text, failed)
		return
	}
	asker := -1 - number
	m := message{kind: msgResult, offset: asker / r.cfg.Seats, body: []byte(text[:min(len(text), maxForwarded)])}
	if failed {
		m.kind = msgError
	}
	if seat := asker % r.cfg.Seats; r.isOther(seat) {
		r.send(seat, m)
	}
}
