package mesh

import "time"

const (
	// minWindow and maxWindow bound the bytes that may be unacknowledged.
	minWindow = 64 << 10
	maxWindow = 512 << 10
	// ackInterval is the number of bytes after which the sender requests an acknowledgment.
	ackInterval = minWindow / 4
	// distantRTT is the round-trip time at or above which a peer counts as distant: see link.distant.
	distantRTT = 50 * time.Millisecond
)

// sendWindow is a link's flow control. It limits the bytes that the peer has not handled yet, because a backlog in a
// data channel delays everything behind it, and pion stalls forever at 1 MiB.
//
// With a round-trip time of 200 ms, minWindow allows only 320 KB/s. So the window to a distant peer grows with each
// timely acknowledgment, like TCP's in slow start. Sending to such a peer is also paced, because networks drop much of
// a large burst, and pion then retransmits only one packet per round trip.
type sendWindow struct {
	// Cumulative counts of payload bytes: acked <= requested <= sent.
	sent      uint64
	requested uint64 // the value of sent at the latest ping
	acked     uint64

	growth      uint64        // the window's size above minWindow
	pausedUntil time.Duration // set by pace
}

func (w *sendWindow) size() uint64     { return minWindow + w.growth }
func (w *sendWindow) inFlight() uint64 { return w.sent - w.acked }
func (w *sendWindow) full() bool       { return w.inFlight() >= w.size() }

func (w *sendWindow) canSend(now time.Duration) bool { return now >= w.pausedUntil && !w.full() }

func (w *sendWindow) onSend(bytes int) { w.sent += uint64(bytes) }

// needsAck reports whether ackInterval bytes have been sent since the last requestAck.
func (w *sendWindow) needsAck() bool { return w.sent-w.requested >= ackInterval }

// requestAck records a ping, and returns the value to pass to onAck when it is answered.
func (w *sendWindow) requestAck() (sent uint64) {
	w.requested = w.sent
	return w.sent
}

// onAck records that the peer has handled the given total of bytes. If mayGrow is set and more data is in flight, the
// window grows by the newly acknowledged bytes. Otherwise it shrinks to minWindow.
func (w *sendWindow) onAck(sent uint64, mayGrow bool) {
	if mayGrow && sent != w.sent {
		w.growth = min(w.growth+sent-w.acked, maxWindow-minWindow)
	} else {
		w.growth = 0
	}
	w.acked = sent
}

// pace pauses sending after ackInterval bytes, so that a full window is spread over half a round trip.
func (w *sendWindow) pace(now, rtt time.Duration) {
	w.pausedUntil = now + rtt*ackInterval/time.Duration(2*w.size())
}
