package mesh

import (
	"encoding/binary"
	"slices"
	"time"
)

// sending.go: hands frames to a channel, as fast as the peer can take them.
//
// What waits in a data channel delays all that follows, and with 1 MiB in it, pion stalls for ever. So at
// most Window bytes are under way that the peer has not handled yet. To a far server this is not
// much for a second: at a round trip of 200 ms it would be 320 KB. There the window grows with each
// answer, as long as the answers come as fast as usual.
//
// A network loses much of a large burst, and then pion repeats one packet for each round trip. So the window
// does not grow at once, and a far server gets its bytes in small portions, over half of a round trip.

const (
	// Window is how many bytes of frames the peer may not have handled yet, and farWindow is what it can
	// grow to.
	Window    = 64 << 10
	farWindow = 512 << 10
	// askEvery is the number of bytes after which the peer is asked how much it has handled.
	askEvery = Window / 4
	// maxWaiting is how many bytes of frames may wait for room in the window. Send refuses a frame
	// that would exceed it, unless no other frame waits. A leader sends a far follower this much at once.
	maxWaiting = 640 << 10
	// farTrip is the round trip from which on a server is far.
	farTrip = 50 * time.Millisecond
	// farMessage is the largest message to a far server. There a connection begins with some 4 KiB for each
	// round trip. With larger messages, nothing would arrive for several of them.
	farMessage = 4 << 10
)

// mark is a ping that is under way.
type mark struct {
	ping uint32
	at   time.Duration
	sent uint64 // line.sent at that time
}

func (l *line) far() bool { return l.trips.fastest() >= farTrip }

// send queues a frame and returns true, or returns false.
func (l *line) send(now time.Duration, frame []byte) bool {
	if len(frame) == 0 || len(frame) > MaxFrame || l.waiting > 0 && l.waiting+len(frame) > maxWaiting {
		return false
	}
	l.frames = append(l.frames, frame)
	l.waiting += len(frame)
	l.flush(now)
	return true
}

// overtake sends a frame that need not wait for earlier ones, and reports whether it did. Only far servers get
// frames in this way: near ones have earlier frames at once. Older pages have no channel for it.
func (l *line) overtake(frame []byte, may func([]byte) bool) bool {
	if l.loose == nil || may == nil || !l.far() || l.partsBy != messagePart || len(frame) >= farMessage || !may(frame) {
		return false
	}
	l.buffer = append(append(l.buffer[:0], messageFrame), frame...)
	return l.loose(l.buffer) == nil
}

func (l *line) window() uint64 { return Window + l.grown }

// mayPost reports whether a part of a waiting frame can be sent now.
func (l *line) mayPost(now time.Duration) bool {
	return now >= l.nextAt && l.sent-l.handled < l.window()
}

// flush sends waiting frames as far as the window allows, and asks the peer how much it has
// handled. A near peer is asked once at a time, since each message costs processor time.
func (l *line) flush(now time.Duration) {
	gone, far := 0, l.far()
	for gone < len(l.frames) && l.mayPost(now) {
		frame := l.frames[gone]
		if len(frame) >= maxMessage && l.partsBy == 0 {
			break
		}
		n := l.cut(frame)
		l.channel.Post(l.buffer)
		l.sent += uint64(n)
		l.waiting -= n
		l.done += n
		if l.done == len(frame) {
			gone++
			l.done = 0
		}
		if far && l.sent-l.marked >= askEvery {
			l.ask(now, answerWithin)
			l.nextAt = now + l.trips.fastest()*askEvery/time.Duration(2*l.window())
		}
	}
	n := copy(l.frames, l.frames[gone:])
	clear(l.frames[n:])
	l.frames = l.frames[:n]
	if l.sent-l.marked >= askEvery && l.deadline == 0 {
		l.ask(now, answerWithin)
	}
}

// cut makes the next message of a frame, and returns how many bytes of the frame it has.
func (l *line) cut(frame []byte) int {
	most := maxMessage
	if l.far() {
		most = farMessage
	}
	rest := frame[l.done:]
	l.buffer = l.buffer[:0]
	switch {
	case l.partsBy == messagePart && (l.done > 0 || len(rest) >= most):
		l.buffer = binary.BigEndian.AppendUint32(append(l.buffer, messagePart), uint32(len(frame)))
		l.buffer = binary.BigEndian.AppendUint32(l.buffer, uint32(l.done))
	case len(rest) >= most:
		l.buffer = append(l.buffer, messageOldPart)
	default:
		l.buffer = append(l.buffer, messageFrame)
	}
	rest = rest[:min(len(rest), most-len(l.buffer))]
	l.buffer = append(l.buffer, rest...)
	return len(rest)
}

// handledUntil notes that the peer has handled all that was sent before a ping.
func (l *line) handledUntil(now time.Duration, ping uint32) {
	i := slices.IndexFunc(l.marks, func(m mark) bool { return m.ping == ping })
	if i < 0 {
		return
	}
	m := l.marks[i]
	l.marks = slices.Delete(l.marks, 0, i+1)
	l.rtt = now - m.at
	slow := l.trips.add(now, l.rtt)
	switch {
	case m.sent == l.sent || slow || !l.far():
		l.grown = 0
	default:
		l.grown = min(l.grown+m.sent-l.handled, farWindow-Window)
	}
	l.handled = m.sent
}
