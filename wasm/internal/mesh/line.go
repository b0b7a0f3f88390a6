package mesh

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"
)

// Sizes. Anything larger is refused before memory is allocated for it.
const (
	// MaxFrame is the largest frame, in bytes.
	MaxFrame = 256 << 10
	// maxMessage is the largest message on a line: every browser and pion carry this much.
	maxMessage = 16 << 10
	// maxUnread is how many received bytes of a line may wait to be handled. Each message counts
	// unreadOverhead more. Sound peers keep to their window, so a peer that exceeds maxUnread is
	// disconnected.
	maxUnread      = 1 << 20
	unreadOverhead = 128
)

// Times, all on Config.Clock.
const (
	// pingInterval is how long a peer may be silent before it is pinged. In a large room it is pingGap
	// for each peer. There, most servers hear one another's digests only, every two to four seconds.
	pingInterval = time.Second
	pingGap      = 150 * time.Millisecond
	// measureInterval is the longest time between two pings, or measureGap for each peer in a large
	// room. They measure the round trip. A BroadcastChannel that only stands by for WebRTC has no
	// other pings. A new line is pinged after measureSoon, and each later ping waits twice as
	// long: a tab that is still starting answers slowly. The same happens if the line gets slower.
	measureInterval = 10 * time.Second
	measureGap      = time.Second
	measureSoon     = 250 * time.Millisecond
	// How long a peer has to answer a ping, besides twice the round trip. One that may be gone has less time.
	answerWithin = 4 * time.Second
	retryWithin  = 2 * time.Second        // after Mesh.Retry, or if WebRTC has lost its path
	rivalWithin  = time.Second            // if signaling lists another run of the server
	relyWithin   = 500 * time.Millisecond // if the other wire has failed
	leftWithin   = 50 * time.Millisecond  // if the peer has left signaling
	// busyWithin is how long a peer has whose frames go on to arrive: its answer waits behind them.
	busyWithin = 15 * time.Second
	// A timer that is late by suspendedAfter shows that this machine or tab was suspended. The
	// peer's answer may be unread then, so the peer is asked again.
	suspendedAfter = 1500 * time.Millisecond
	// doubtAfter is how long nothing may be received before frames go by the other wire, if there
	// is one. That is several heartbeats, and less than an election timeout.
	doubtAfter = 200 * time.Millisecond
	// heardGap is the shortest time between two events that only tell that a peer is alive.
	heardGap = 50 * time.Millisecond
)

// The first byte of a message; see the package comment.
const (
	messageFrame = iota
	messageOldPart
	messagePing
	messagePong
	messageBye
	messagePart

	partHeader = 1 + 4 + 4
	// knowsParts is set in the number of a ping, and not in the answer of a peer that knows
	// messagePart.
	knowsParts = 1 << 31
)

// Channel carries messages of at most 16 KiB to the other end, whole and in order.
type Channel interface {
	// Post sends a message. It does not wait, and does not keep the slice. After an error the
	// channel is about to end.
	Post(message []byte) error
	// Close ends the channel. Posted messages are still delivered where that is possible. done, if
	// not nil, is closed afterwards.
	Close() (done <-chan struct{})
}

// line is a channel to one peer, over either wire. A line is open once it has received a message:
// then the other end listens. Before that, messages may be lost, so the line only pings.
type line struct {
	peer    *peer
	wire    Transport
	channel Channel
	loose   func(message []byte) error // sends a message that may overtake others; nil if there is no such way
	unread  atomic.Int64               // bytes that wait to be handled, with their overhead

	stopWaiting func() // of a BroadcastChannel: see Broadcaster.Await

	// Of WebRTC only: signals that wait, and whether the peer has answered the offer.
	signals  chan signal
	answered bool

	since   time.Duration // when the line was begun or, later, opened
	ready   bool          // the channel takes messages
	isOpen  bool
	heardAt time.Duration
	noteAt  time.Duration // of the last event that showed that the peer is alive

	part      []byte // the received parts of a frame that is not complete
	oldPart   []byte // the same, from an older page
	heardPing uint32 // number of the last ping that was received

	frames  [][]byte // that wait; the first done bytes of the first one are sent
	done    int
	waiting int           // bytes of them
	sent    uint64        // bytes handed to the channel, ever
	marked  uint64        // sent, at the time of the last ping
	handled uint64        // how many of the sent bytes the peer has handled, as far as known
	grown   uint64        // by how much the window is larger than Window
	nextAt  time.Duration // when the next frame may be sent
	buffer  []byte        // for the message being sent
	partsBy byte          // messagePart, or messageOldPart to an older page; 0 until the first pong

	pings    *uint32 // counts the pings on all lines, so that no pong of a former line seems to answer this one
	ping     uint32  // number of the last ping, without knowsParts
	pingAt   time.Duration
	marks    []mark        // the pings that are under way, oldest first
	rtt      time.Duration // of the last ping that was answered
	trips    trips
	asked    uint32        // the ping that must be answered, or a later one
	askedAt  time.Duration // since when an answer is awaited
	deadline time.Duration // when the line is closed without an answer; 0 if no answer is awaited
	// unansweredSince is when the first frame was sent after the last received message.
	unansweredSince time.Duration
}

func (l *line) open() bool { return l != nil && l.isOpen }

// begin is called when the channel can send messages.
func (l *line) begin(now time.Duration) {
	l.ready, l.deadline = true, 0
	l.ask(now, answerWithin)
}

// end closes the channel.
func (l *line) end() (done <-chan struct{}) {
	if l.signals != nil {
		close(l.signals)
	}
	if l.stopWaiting != nil {
		l.stopWaiting()
	}
	return l.channel.Close()
}

// nextPing is the time of the next ping, if there are so many peers.
func (l *line) nextPing(peers int) time.Duration {
	rarely := max(measureInterval, time.Duration(peers)*measureGap)
	soon := measureSoon
	if l.peer.oneOfMany { // a busy hub answers slowly, and many more pings would keep it busy
		soon = time.Duration(peers) * pingGap
	}
	next := l.pingAt + min(rarely, max(soon, l.pingAt-l.trips.changed))
	if l.wire == Broadcast && l.peer.wire == WebRTC {
		return next
	}
	return min(next, max(l.pingAt, l.heardAt)+max(pingInterval, time.Duration(peers)*pingGap))
}

// due returns the time at which tick has something to do.
func (l *line) due(peers int) time.Duration {
	due := never
	if l.deadline > 0 {
		due = l.deadline
	}
	if l.ready {
		due = min(due, l.nextPing(peers))
	}
	if len(l.frames) > 0 && l.far() && l.mayPost(l.nextAt) {
		due = min(due, l.nextAt)
	}
	return due
}

// tick pings when it is time. It reports whether the peer did not answer in time.
func (l *line) tick(now time.Duration, peers int) (over bool) {
	l.flush(now)
	switch {
	case l.ready && l.deadline > 0 && now-l.deadline > suspendedAfter:
		l.deadline, l.marks = 0, nil
		l.ask(now, answerWithin)
	case l.deadline > 0 && now >= l.deadline:
		if l.deadline-l.askedAt < answerWithin || now-l.noteAt >= pingInterval || now-l.askedAt >= busyWithin {
			return true
		}
		l.deadline = now + pingInterval
	case l.ready && now >= l.nextPing(peers):
		l.ask(now, answerWithin)
	}
	return false
}

// ask sends a ping. If the peer does not answer this ping or a later one in time, tick reports it.
// Of two such times the earlier one counts.
func (l *line) ask(now, within time.Duration) {
	if !l.ready {
		return
	}
	within += 2 * l.trips.fastest()
	*l.pings++
	l.ping = *l.pings &^ knowsParts
	l.pingAt, l.marked = now, l.sent
	l.marks = append(l.marks, mark{l.ping, now, l.sent})
	if l.deadline == 0 {
		l.askedAt = now
	}
	if l.deadline == 0 || now+within < l.deadline {
		l.asked, l.deadline = l.ping, now+within
	}
	l.post(messagePing, l.ping|knowsParts)
}

// pong takes the answer to a ping.
func (l *line) pong(now time.Duration, number uint32) {
	l.partsBy = messagePart
	if number&knowsParts != 0 {
		l.partsBy = messageOldPart
	}
	number &^= knowsParts
	l.handledUntil(now, number)
	if (number-l.asked)&^knowsParts <= (l.ping-l.asked)&^knowsParts {
		l.deadline = 0
	}
	l.flush(now)
}

// probe is called before a frame is sent. It sends a ping if frames were sent since the last received
// message, but no ping.
func (l *line) probe(now time.Duration) {
	if l.heardAt >= l.unansweredSince {
		l.unansweredSince = now
	}
	if l.pingAt <= l.heardAt && now-l.unansweredSince >= doubtAfter/2 {
		l.ask(now, answerWithin)
	}
}

// doubted reports whether a frame may be lost: nothing was received since a ping.
func (l *line) doubted(now time.Duration) bool {
	return slices.ContainsFunc(l.marks, func(m mark) bool { return l.heardAt <= m.at && now-m.at >= doubtAfter })
}

// post sends a ping, a pong or a bye.
func (l *line) post(kind byte, number uint32) {
	if l.ready {
		l.buffer = binary.BigEndian.AppendUint32(append(l.buffer[:0], kind), number)
		l.channel.Post(l.buffer)
	}
}

var errFlood = fmt.Errorf("more than %d bytes came faster than they could be handled", maxUnread)

// hear takes a message, from any goroutine. b is nil if the message is not bytes.
func (m *Mesh) hear(l *line, b []byte) {
	if l.unread.Load() > maxUnread {
		m.do(func(now time.Duration) { m.closeFaulty(now, l, errFlood) })
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || !l.current() {
		return
	}
	now := m.cfg.Clock.Now()
	l.heardAt = now
	if !l.isOpen {
		l.begin(now) // the peer needs a message, too
		l.isOpen, l.since, l.trips.changed = true, now, now
		m.chooseRun(now, l.peer, nil)
		m.arm()
	}
	if err := m.receive(now, l, b); err != nil {
		m.closeFaulty(now, l, err)
		m.arm()
	}
}

var (
	errEnded    = errors.New("the peer closed the connection")
	errTooLarge = fmt.Errorf("it sent a frame of more than %d bytes", MaxFrame)
)

// receive acts on a message. It returns an error for a message that no sound peer sends.
func (m *Mesh) receive(now time.Duration, l *line, b []byte) error {
	if len(b) == 0 || len(b) > maxMessage {
		return fmt.Errorf("it sent a message of %d bytes, or a text", len(b))
	}
	kind, body := b[0], b[1:]
	switch kind {
	case messageFrame, messageOldPart:
		return m.receiveFrame(now, l, kind, body)
	case messagePart:
		return m.receivePart(now, l, body)
	}
	if len(body) != 4 {
		return fmt.Errorf("it sent a message of kind %d with %d bytes", kind, len(b))
	}
	switch number := binary.BigEndian.Uint32(body); kind {
	case messagePing:
		if number <= l.heardPing { // an older page has opened its line again, and counts from 1
			l.oldPart = nil
		}
		l.heardPing = number
		l.unread.Add(unreadOverhead)
		m.emit(Event{Kind: pinged, line: l, number: number &^ knowsParts})
	case messagePong:
		before := l.handled
		l.pong(now, number)
		if l.handled > before && l.sent-l.handled >= farMessage { // it has a part of a large frame
			m.note(now, l)
		}
		m.arm() // the next ping may be due earlier
		if p := l.peer; m.up[p.ID] == p {
			m.chooseWire(now, p) // a peer to which few frames go would stay on the other wire
		}
	case messageBye:
		l.peer.over = true
		m.closeLine(now, l, errEnded)
	default:
		return fmt.Errorf("it sent a message of unknown kind %d", kind)
	}
	return nil
}

// receiveFrame takes a frame or, from an older page, a part of one.
func (m *Mesh) receiveFrame(now time.Duration, l *line, kind byte, body []byte) error {
	if len(l.oldPart)+len(body) > MaxFrame {
		return errTooLarge
	}
	if kind == messageOldPart {
		l.oldPart = append(l.oldPart, body...)
		m.note(now, l)
		return nil
	}
	if l.oldPart != nil {
		body, l.oldPart = append(l.oldPart, body...), nil
	}
	if len(body) == 0 {
		return errors.New("it sent an empty frame")
	}
	m.deliver(now, l, body)
	return nil
}

// receivePart takes a part of a large frame. The peer may have given up its line after some parts, or this
// line may have missed the first ones. Then the rest of the frame is missing, or is dropped here.
func (m *Mesh) receivePart(now time.Duration, l *line, body []byte) error {
	if len(body) <= partHeader-1 {
		return errors.New("it sent an empty part")
	}
	size, at, body := binary.BigEndian.Uint32(body), binary.BigEndian.Uint32(body[4:]), body[8:]
	if size > MaxFrame || uint64(at)+uint64(len(body)) > uint64(size) {
		return errTooLarge
	}
	if at == 0 {
		l.part = make([]byte, 0, size)
	}
	if int(at) != len(l.part) {
		return nil
	}
	l.part = append(l.part, body...)
	if len(l.part) == int(size) {
		m.deliver(now, l, l.part)
		l.part = nil
		return nil
	}
	m.note(now, l)
	return nil
}

// note reports that the peer is alive, unless another event has just shown it.
func (m *Mesh) note(now time.Duration, l *line) {
	if m.up[l.peer.ID] == l.peer && now-l.noteAt >= heardGap {
		l.noteAt = now
		m.emit(Event{Kind: Progress, Peer: l.peer.Peer})
	}
}

// deliver reports a frame of a peer that is up.
func (m *Mesh) deliver(now time.Duration, l *line, frame []byte) {
	if m.up[l.peer.ID] == l.peer {
		l.noteAt = now
		l.unread.Add(int64(len(frame)) + unreadOverhead)
		m.emit(Event{Kind: Frame, Peer: l.peer.Peer, Frame: frame, line: l})
	}
}
