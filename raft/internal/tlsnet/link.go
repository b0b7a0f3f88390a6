package tlsnet

import (
	"bufio"
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

const (
	// maxWaiting bounds the frames that wait for a peer, in bytes. Send refuses a frame that would exceed it,
	// unless no other frame waits. It has room for all that a leader of package server keeps in flight.
	maxWaiting = 16 << 20
	// writeBuffer is the size of a TLS record.
	writeBuffer = 16 << 10
	// maxDirect is the largest frame for which no other goroutine is woken, to write it or to process it.
	maxDirect    = 2 << 10
	pingInterval = time.Second
	// ioTimeout is how long one read or write may take. Pings keep an idle connection from timing out.
	ioTimeout = 5 * time.Second
	// rttSamples is how many round-trip times a link remembers.
	rttSamples = 8
)

// link is the connection with one peer.
type link struct {
	peer   raft.ID
	dialer raft.ID // the server that dialed
	conn   net.Conn
	raw    *socket       // the connection below TLS, which closes without waiting
	ended  chan struct{} // closed when the node was told that the connection has ended
	// hello is the peer's first storage report. displaces is set if the node prefers it to a machine with the same id.
	hello     string
	displaces bool
	contested chan struct{} // signals that another machine claims the peer's id, and may be the listed one

	wake     chan struct{} // signals that there is data to write
	pingNow  chan struct{} // signals that a ping is to be sent early
	mu       sync.Mutex
	w        *bufio.Writer // writes to conn; it belongs to the writer, except while idle is set
	idle     bool          // the writer has written everything, and waits
	frames   [][]byte
	waiting  int             // total bytes of the queued frames
	pong     bool            // the peer is waiting for a pong
	pingSent time.Time       // when the unanswered ping was sent; zero if there is none
	trips    []time.Duration // the latest round-trip times, at most rttSamples
}

func newLink(peer, caller raft.ID, conn net.Conn, raw *socket) *link {
	return &link{
		peer: peer, dialer: caller, conn: conn, raw: raw, w: bufio.NewWriterSize(conn, writeBuffer),
		contested: make(chan struct{}, 1),
		ended:     make(chan struct{}), wake: make(chan struct{}, 1), pingNow: make(chan struct{}, 1),
	}
}

// send writes or queues a frame, or returns false. It never waits for the peer.
func (l *link) send(frame []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting > 0 && l.waiting+len(frame) > maxWaiting {
		return false
	}
	if l.idle && len(l.frames) == 0 && len(frame) <= maxDirect {
		_ = writeRecord(l.w, kindFrame, frame) // Flush repeats the error, also to the writer
		if l.idle = l.w.Flush() == nil && l.raw.tryFlush(); !l.idle {
			signal(l.wake)
		}
		return true
	}
	l.frames = append(l.frames, frame)
	l.waiting += len(frame)
	signal(l.wake)
	return true
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// write sends the queued frames until ctx ends, and then flushes the queue, because a leader's last frame may be the
// TimeoutNow that hands over leadership.
func (l *link) write(ctx context.Context, report func() string) {
	w := l.w
	ping := time.NewTimer(0)
	defer ping.Stop()
	var err error
	for last, due := false, false; err == nil && !last; {
		select {
		case <-ctx.Done():
			last = true
		case <-l.wake:
		case <-l.pingNow:
			due = true
		case <-ping.C:
			ping.Reset(pingInterval)
			due = true
		}
		frames, pong := l.take()
		if due && l.beginPing() { // otherwise the ping is sent after the pong arrives
			due = false
			err = writeRecord(w, kindPing, []byte(report()))
		}
		if pong && err == nil {
			err = writeRecord(w, kindPong, nil)
		}
		for _, frame := range frames {
			if err == nil {
				err = cmp.Or(writeRecord(w, kindFrame, frame), l.raw.flush(socketBuffer))
			}
		}
		if err == nil {
			err = cmp.Or(w.Flush(), l.raw.flush(1))
		}
		l.mu.Lock()
		l.idle = err == nil && !last
		l.mu.Unlock()
	}
}

// take returns what is queued, and gives w back to the writer.
func (l *link) take() (frames [][]byte, pong bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	frames, pong = l.frames, l.pong
	l.frames, l.waiting, l.pong, l.idle = nil, 0, false, false
	return frames, pong
}

// beginPing reports whether a ping may be sent now, which is the case unless an earlier ping is unanswered.
func (l *link) beginPing() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.pingSent.IsZero() {
		return false
	}
	l.pingSent = time.Now()
	return true
}

// read passes the peer's records to the node, until the connection ends.
func (l *link) read(n *node.Node, takeReport func(string) error) error {
	r := bufio.NewReaderSize(l.conn, readChunk)
	heard := func() { n.Heard(l.peer) }
	for {
		k, body, err := readRecord(r, heard)
		if err != nil {
			return err
		}
		switch k {
		case kindFrame:
			if len(body) <= maxDirect && r.Buffered() == 0 {
				n.DeliverNow(l.peer, body)
			} else {
				n.Deliver(l.peer, body)
			}
		case kindPing:
			if err := takeReport(string(body)); err != nil {
				return err
			}
			l.mu.Lock()
			l.pong = true
			l.mu.Unlock()
			signal(l.wake)
		case kindPong:
			l.handlePong()
		}
	}
}

func (l *link) handlePong() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.pingSent.IsZero() {
		return
	}
	if len(l.trips) == rttSamples {
		l.trips = slices.Delete(l.trips, 0, 1)
	}
	l.trips = append(l.trips, max(time.Since(l.pingSent), 1))
	l.pingSent = time.Time{}
	signal(l.wake)
}

// roundTrip returns the fastest of the latest round trips, or 0.
func (l *link) roundTrip() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.trips) == 0 {
		return 0
	}
	return slices.Min(l.trips)
}
