package raft

import (
	"testing"
	"time"
)

// window_test.go: tests of the limit on the bytes in flight.

const windowLimit = 8 << 20

// pipe is the ordered link from a leader to server 2, which acknowledges each message when it has arrived.
type pipe struct {
	t         *testing.T
	leader    *Core
	roundTrip time.Duration
	perSecond int           // bytes
	free      time.Duration // when the link has sent all earlier messages
	replies   []delayedReply
	// mostBytes is the most that was in flight, and longestWait the longest time that a heartbeat has queued.
	mostBytes   int
	longestWait time.Duration
}

type delayedReply struct {
	at    time.Duration
	index uint64
}

func newPipe(t *testing.T, roundTrip time.Duration, perSecond int) *pipe {
	cfg := testConfig()
	cfg.MaxInflightBytes, cfg.MaxAppendBytes, cfg.DisableCheckQuorum = windowLimit, 64<<10, true
	return &pipe{t: t, leader: lead(t, cfg, 2), roundTrip: roundTrip, perSecond: perSecond}
}

// run keeps the given number of 64 KiB commands uncommitted, and returns the bytes that are committed per second.
func (p *pipe) run(d time.Duration, commands uint64) int {
	c, command := p.leader, make([]byte, 64<<10)
	committed := c.commitIndex
	p.mostBytes, p.longestWait = 0, 0
	for end := c.now + d; c.now < end; {
		for c.log.lastIndex() < c.commitIndex+commands {
			propose(p.t, c, command)
		}
		for _, m := range drain(p.t, c) {
			p.free = max(p.free, c.now) + time.Duration(len(m.Entries)*len(command))*time.Second/time.Duration(p.perSecond)
			p.replies = append(p.replies, delayedReply{p.free + p.roundTrip, m.LogIndex + uint64(len(m.Entries))})
			if len(m.Entries) == 0 {
				p.longestWait = max(p.longestWait, p.free-c.now)
			}
		}
		p.mostBytes = max(p.mostBytes, c.peer(2).window.bytes)
		c.Tick(c.now + time.Millisecond)
		for ; len(p.replies) > 0 && p.replies[0].at <= c.now; p.replies = p.replies[1:] {
			receive(p.t, c, Message{Type: AppendEntriesReply, From: 2, Term: c.currentTerm, LogIndex: p.replies[0].index})
		}
	}
	return int(c.commitIndex-committed) * len(command) / int(d/time.Second)
}

func TestBytesInFlightFollowTheLink(t *testing.T) {
	const ms, mb = time.Millisecond, 1 << 20
	for _, roundTrip := range []time.Duration{ms, 40 * ms, 100 * ms, 300 * ms} {
		for _, perSecond := range []int{mb, 20 * mb, 1000 * mb} {
			p := newPipe(t, roundTrip, perSecond)
			p.run(3*time.Second, 200)
			rate := p.run(3*time.Second, 200)
			possible := min(perSecond, windowLimit*int(time.Second/(roundTrip+ms)))
			// The initial window alone takes the first time. A larger one can double before its queue shows.
			allowedWait := max(initialWindow*time.Second/time.Duration(perSecond)*11/10, roundTrip+testTimeout*2/3)
			if rate < possible*8/10 || p.longestWait > allowedWait || p.mostBytes > windowLimit+128<<10 {
				t.Errorf("%v, %d MB/s: %.1f MB/s with %d KB in flight, and a heartbeat waits for %v",
					roundTrip, perSecond/mb, float64(rate)/mb, p.mostBytes>>10, p.longestWait)
			}
		}
	}
}

func TestWindowShrinksWhenItsLinkSlowsDown(t *testing.T) {
	p := newPipe(t, 40*time.Millisecond, 1<<30)
	p.run(time.Second, 200)
	p.perSecond = 4 << 20
	p.run(5*time.Second, 200)
	p.run(time.Second, 200)
	if p.mostBytes > initialWindow+128<<10 {
		t.Errorf("%d KB are in flight", p.mostBytes>>10)
	}
}

func TestWindowIsSmallAfterALightLoadAndOnANewConnection(t *testing.T) {
	p := newPipe(t, 40*time.Millisecond, 1<<30)
	follower := p.leader.peer(2)
	p.run(2*time.Second, 2)
	if follower.window.extra > 0 {
		t.Errorf("a light load adds %d bytes", follower.window.extra)
	}
	p.run(time.Second, 200)
	if due := follower.arriving - p.leader.now; due > initialWindow*slowLinkByteTime {
		t.Errorf("a lost message would be sent again after %v", due)
	}
	p.leader.PeerDown(p.leader.now, 2)
	if follower.window.extra > 0 {
		t.Errorf("a new connection begins with %d more bytes", follower.window.extra)
	}
}
