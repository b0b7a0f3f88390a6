package mesh

import (
	"slices"
	"time"
)

// Ping intervals, on Config.Clock. In a large room they grow with the number of peers.
const (
	// A silent peer is pinged after keepaliveInterval, or after keepalivePerPeer times the number of peers if that is
	// longer. In a large room, most servers exchange only a status digest every two to four seconds.
	keepaliveInterval = time.Second
	keepalivePerPeer  = 150 * time.Millisecond
	// Pings also measure the round-trip time. The interval starts at minMeasureInterval, because a tab that is still
	// loading answers slowly, and doubles up to maxMeasureInterval. It starts over when the link gets slower.
	minMeasureInterval = 250 * time.Millisecond
	maxMeasureInterval = 10 * time.Second
	measurePerPeer     = time.Second
)

// Ping timeouts, to which twice the round-trip time is added. They are shorter if the peer is suspected to be gone.
const (
	pingTimeout          = 4 * time.Second
	retryPingTimeout     = 2 * time.Second        // after Mesh.Retry, or when ICE has lost its path
	duplicatePingTimeout = time.Second            // another incarnation of the peer has connected
	fallbackPingTimeout  = 500 * time.Millisecond // WebRTC has gone silent, and the BroadcastChannel takes over
	leftPingTimeout      = 50 * time.Millisecond  // the peer has left the signaling server
	// busyPingTimeout applies while frames keep arriving, because the pong is queued behind them.
	busyPingTimeout = 15 * time.Second
)

const (
	// If a timer fires at least suspendedAfter late, this tab or machine must have been suspended.
	suspendedAfter = 1500 * time.Millisecond
	// suspectAfter is how long a link may be silent after a ping before frames switch to the other transport. This time
	// spans several heartbeats, but is shorter than an election timeout.
	suspectAfter = 200 * time.Millisecond
)

// liveness is a link's failure detector. It decides when to ping, matches pongs to pings, and measures the round-trip
// time.
type liveness struct {
	counter *uint32 // numbers the pings of all links, so that a pong from an earlier link cannot match
	rtt     rttEstimator
	lastRTT time.Duration

	lastReceived time.Duration // when any message last arrived
	lastProgress time.Duration // when a Frame or Progress event was last emitted
	silentSince  time.Duration // when the first frame after lastReceived was sent

	lastPing    uint32 // the number of the latest ping, without pingBit
	lastPingAt  time.Duration
	outstanding []outstandingPing // oldest first

	awaited      uint32 // the awaited ping's number; its pong or a later one clears the deadline
	waitingSince time.Duration
	deadline     time.Duration // for the awaited pong, or for connecting; 0 if there is none
}

type outstandingPing struct {
	number uint32
	at     time.Duration
	sent   uint64 // the total bytes sent before the ping, which its pong acknowledges
}

// onPing records an outgoing ping, and returns its number. sent is the total of frame bytes sent before the ping. If an
// earlier deadline is pending, it stays in force.
func (v *liveness) onPing(now, timeout time.Duration, sent uint64) (number uint32) {
	*v.counter++
	v.lastPing, v.lastPingAt = *v.counter&^pingBit, now
	v.outstanding = append(v.outstanding, outstandingPing{v.lastPing, now, sent})
	if !v.waiting() {
		v.waitingSince = now
	}
	if deadline := now + timeout + 2*v.rtt.min(); !v.waiting() || deadline < v.deadline {
		v.awaited, v.deadline = v.lastPing, deadline
	}
	return v.lastPing
}

// onPong records a pong. If its ping is outstanding, onPong returns the bytes sent before that ping, and whether the
// round trip took much longer than usual.
func (v *liveness) onPong(now time.Duration, number uint32) (sent uint64, congested, ok bool) {
	// Ping numbers wrap around, so the comparison is modular.
	if (number-v.awaited)&^pingBit <= (v.lastPing-v.awaited)&^pingBit {
		v.deadline = 0
	}
	i := slices.IndexFunc(v.outstanding, func(p outstandingPing) bool { return p.number == number })
	if i < 0 {
		return 0, false, false
	}
	ping := v.outstanding[i]
	v.outstanding = slices.Delete(v.outstanding, 0, i+1)
	v.lastRTT = now - ping.at
	return ping.sent, v.rtt.add(now, v.lastRTT), true
}

// onSend records that a frame is about to be sent. It reports whether to send a ping as well, which is the case when
// nothing has arrived since earlier frames were sent. That ping is needed because liveness.suspected detects a dead
// link only by an unanswered ping.
func (v *liveness) onSend(now time.Duration) (needsPing bool) {
	if v.lastReceived >= v.silentSince {
		v.silentSince = now
	}
	return v.lastPingAt <= v.lastReceived && now-v.silentSince >= suspectAfter/2
}

// suspected reports whether the link may be losing frames, because nothing has arrived since a ping.
func (v *liveness) suspected(now time.Duration) bool {
	return slices.ContainsFunc(v.outstanding, func(p outstandingPing) bool {
		return v.lastReceived <= p.at && now-p.at >= suspectAfter
	})
}

func (v *liveness) waiting() bool { return v.deadline > 0 }

func (v *liveness) expired(now time.Duration) bool { return v.waiting() && now >= v.deadline }

// extend postpones an expired deadline if the peer is only busy sending, and reports whether it did. The short
// timeouts for suspected peers are never extended.
func (v *liveness) extend(now time.Duration) bool {
	if v.deadline-v.waitingSince < pingTimeout || now-v.lastProgress >= keepaliveInterval ||
		now-v.waitingSince >= busyPingTimeout {
		return false
	}
	v.deadline = now + keepaliveInterval
	return true
}

// wasSuspended reports whether the deadline passed while this tab was suspended. The pong may then be waiting unread,
// so the peer gets another chance.
func (v *liveness) wasSuspended(now time.Duration) bool {
	return v.waiting() && now-v.deadline > suspendedAfter
}

func (v *liveness) forgetPings() { v.deadline, v.outstanding = 0, nil }

func (v *liveness) lastActive() time.Duration { return max(v.lastPingAt, v.lastReceived) }

// nextKeepalive returns when to ping a silent peer.
func (v *liveness) nextKeepalive(peers int) time.Duration {
	return v.lastActive() + max(keepaliveInterval, time.Duration(peers)*keepalivePerPeer)
}

// nextMeasurement returns when to measure the round-trip time again. In a large room, links that involve a spoke (a
// server that is not a hub) start with a longer interval, because a busy hub answers slowly, and more pings would keep
// it busy.
func (v *liveness) nextMeasurement(peers int, involvesSpoke bool) time.Duration {
	shortest, longest := minMeasureInterval, max(maxMeasureInterval, time.Duration(peers)*measurePerPeer)
	if involvesSpoke {
		shortest = time.Duration(peers) * keepalivePerPeer
	}
	return v.lastPingAt + min(longest, max(shortest, v.lastPingAt-v.rtt.changedAt))
}
