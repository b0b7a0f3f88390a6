package raft

import "time"

// progress is the leader's state for one follower or learner: its nextIndex and matchIndex (Figure
// 2), and the messages that it has not answered yet.
type progress struct {
	id ID
	// match is matchIndex: up to here, the follower's log is durable and equal to ours. While we lead, only Forget
	// lowers match.
	match uint64
	// next is nextIndex, the index of the next entry to send; next > match.
	next uint64
	// probing is set while we do not know where the follower's log matches ours. Then we send one
	// AppendEntries, and the next one after the reply or with the next heartbeat. Otherwise we send
	// entries without waiting, as far as the window allows (pipelining).
	probing bool
	// waiting is set while a probe is unanswered.
	waiting bool
	window  window
	// roundTrip is the round-trip time to the follower, or 0 while the driver has not reported it.
	roundTrip time.Duration
	// arriving is the time by which all data sent to the follower has probably arrived, even over a slow link.
	arriving time.Duration
	// sentCommit is the highest commitIndex that we have sent to the follower.
	sentCommit uint64
	lastHeard  time.Duration
	// heartbeatAt is when the last heartbeat was sent to this follower.
	heartbeatAt time.Duration
	// round is the latest round of heartbeats that the follower has answered; see read.go.
	round uint64

	// snapshot is the snapshot that we are sending, because the follower needs entries that we have compacted. While
	// snapshot is set, probing is set too. The next chunk begins at offset, and received is the number of bytes that
	// the follower has acknowledged. resent is set once we have rewound to a gap that the follower reported.
	snapshot         *Snapshot
	offset, received uint64
	resent           bool
}

func (p *progress) probe() {
	p.probing, p.waiting = true, false
	p.next = p.match + 1
	p.window.clear()
	p.snapshot = nil
}

// probesLog reports whether we are searching for the point where the logs match, rather than sending a snapshot.
func (p *progress) probesLog() bool {
	return p.probing && p.snapshot == nil
}

// lost resets the flow control state after all unanswered messages to the follower were lost.
func (p *progress) lost() {
	p.arriving = 0
	if p.snapshot != nil {
		p.offset, p.resent = p.received, false
		return
	}
	p.probe()
}

func (p *progress) replicate() {
	p.probing, p.waiting = false, false
}

// initialWindow is how many bytes may be in flight to a follower at first, unless Config.MaxInflightBytes is less.
const initialWindow = 1 << 20

// window lists the last index and size of each unacknowledged, non-empty AppendEntries to one follower, oldest first.
// It limits how much is sent before an acknowledgement.
//
// A fixed limit would either leave a distant follower's link idle for most of each round trip, or fill a slow link with
// entries behind which heartbeats and reads must wait. So the limit grows while messages are acknowledged almost as
// soon as the fastest one was, and shrinks when they queue up. So it follows the bandwidth and the round trip.
type window struct {
	inflight []sent
	bytes    int
	extra    int           // what the limit has grown by
	fastest  time.Duration // the shortest time until an acknowledgement, or 0 before the first
}

type sent struct {
	last  uint64
	bytes int
	at    time.Duration
}

func (w *window) add(now time.Duration, last uint64, bytes int) {
	w.inflight = append(w.inflight, sent{last, bytes, now})
	w.bytes += bytes
}

// acked removes the messages up to index, and adapts the limit.
func (w *window) acked(now time.Duration, index uint64, cfg *Config) {
	n, inUse := 0, 2*w.bytes >= initialWindow+w.extra
	for n < len(w.inflight) && w.inflight[n].last <= index {
		w.adapt(now-w.inflight[n].at, w.inflight[n].bytes, inUse, cfg)
		w.bytes -= w.inflight[n].bytes
		n++
	}
	if n > 0 {
		rest := copy(w.inflight, w.inflight[n:])
		w.inflight = w.inflight[:rest]
	}
}

// adapt changes the limit after the acknowledgement of one message. Within a round trip, it doubles or halves at most.
// It grows only if at least half of it was in use, because a light load says nothing about the link.
func (w *window) adapt(took time.Duration, bytes int, inUse bool, cfg *Config) {
	if w.fastest == 0 || took < w.fastest {
		w.fastest = took
	}
	switch {
	case took > w.fastest+cfg.ElectionTimeout/4: // a queue of that length delays no heartbeat too much
		w.extra = max(0, w.extra-bytes/2)
	case inUse:
		w.extra = min(w.extra+bytes, max(0, cfg.MaxInflightBytes-initialWindow))
	}
}

// clear forgets the messages in flight, and what is known about the link.
func (w *window) clear() { *w = window{inflight: w.inflight[:0]} }

// full reports whether a limit is reached. That on messages grows with that on bytes.
func (w *window) full(messages, maxBytes int) bool {
	messages *= 1 + w.extra/initialWindow
	bytes := min(initialWindow+w.extra, maxBytes)
	return len(w.inflight) >= messages || len(w.inflight) > 0 && w.bytes >= bytes
}
