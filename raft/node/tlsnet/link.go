package tlsnet

import (
	"bufio"
	"context"
	"crypto/tls"
	"net"
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

const (
	// maxWaiting bounds the frames that wait for a peer, in bytes. Send refuses a frame that would exceed it,
	// unless no other frame waits.
	maxWaiting = 4 << 20
	// writeBuffer is how many bytes are encrypted and sent together, if so many wait.
	writeBuffer  = 64 << 10
	pingInterval = time.Second
	// silence is how long one read or write may take. The pings keep a sound connection from being silent.
	silence = 5 * time.Second
	// measured is how many round trips a link remembers.
	measured = 8
)

// link is the connection with one peer.
type link struct {
	peer   raft.ID
	caller raft.ID // the server that made the connection
	conn   *tls.Conn
	ended  chan struct{} // closed when the node was told that the connection has ended

	wake    chan struct{} // has a value if there is something to write
	tell    chan struct{} // has a value if a ping is to be sent early
	mu      sync.Mutex
	frames  [][]byte
	waiting int       // bytes of frames
	pong    bool      // the peer waits for one
	asked   time.Time // when the unanswered ping was sent; zero if there is none
	trips   []time.Duration
}

func newLink(peer, caller raft.ID, conn *tls.Conn) *link {
	return &link{
		peer: peer, caller: caller, conn: conn,
		ended: make(chan struct{}), wake: make(chan struct{}, 1), tell: make(chan struct{}, 1),
	}
}

// send queues a frame, or returns false.
func (l *link) send(frame []byte) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting > 0 && l.waiting+len(frame) > maxWaiting {
		return false
	}
	l.frames = append(l.frames, frame)
	l.waiting += len(frame)
	l.nudge()
	return true
}

func (l *link) nudge() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// write sends what waits until ctx ends. Then it sends the rest: a leader's last frame lets another server lead.
func (l *link) write(ctx context.Context, traces func() string) {
	w := bufio.NewWriterSize(l.conn, writeBuffer)
	ping := time.NewTimer(0)
	defer ping.Stop()
	var err error
	for last, due := false, false; err == nil && !last; {
		select {
		case <-ctx.Done():
			last = true
		case <-l.wake:
		case <-l.tell:
			due = true
		case <-ping.C:
			ping.Reset(pingInterval)
			due = true
		}
		if due && l.ask() { // otherwise when the pong wakes this goroutine
			due = false
			err = writeRecord(w, kindPing, []byte(traces()))
		}
		frames, pong := l.take()
		if pong && err == nil {
			err = writeRecord(w, kindPong, nil)
		}
		for _, frame := range frames {
			if err == nil {
				err = writeRecord(w, kindFrame, frame)
			}
		}
		if err == nil {
			err = w.Flush()
		}
	}
}

func (l *link) take() (frames [][]byte, pong bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	frames, pong = l.frames, l.pong
	l.frames, l.waiting, l.pong = nil, 0, false
	return frames, pong
}

// ask reports whether to send a ping now.
func (l *link) ask() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.asked.IsZero() {
		return false
	}
	l.asked = time.Now()
	return true
}

// read gives the node what the peer sends, until the connection ends.
func (l *link) read(n *node.Node) error {
	r := bufio.NewReaderSize(l.conn, part)
	heard := func() { n.Heard(l.peer) }
	for {
		k, body, err := readRecord(r, heard)
		if err != nil {
			return err
		}
		switch k {
		case kindFrame:
			n.Deliver(l.peer, body)
		case kindPing:
			if err := n.TakeTraces(l.peer, string(body)); err != nil {
				return err
			}
			l.mu.Lock()
			l.pong = true
			l.mu.Unlock()
			l.nudge()
		case kindPong:
			l.answered()
		}
	}
}

func (l *link) answered() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.asked.IsZero() {
		return
	}
	if len(l.trips) == measured {
		l.trips = slices.Delete(l.trips, 0, 1)
	}
	l.trips = append(l.trips, max(time.Since(l.asked), 1))
	l.asked = time.Time{}
	l.nudge()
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

// patient is a connection on which one read or write may take silence.
type patient struct{ net.Conn }

func (p patient) Read(b []byte) (int, error) {
	if err := p.SetReadDeadline(time.Now().Add(silence)); err != nil {
		return 0, err
	}
	return p.Conn.Read(b)
}

func (p patient) Write(b []byte) (int, error) {
	if err := p.SetWriteDeadline(time.Now().Add(silence)); err != nil {
		return 0, err
	}
	return p.Conn.Write(b)
}
