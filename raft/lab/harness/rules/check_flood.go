package rules

import (
	"fmt"
	"time"
)

// A leader that mishandles an acknowledgment may send the same entries again at once, without end. Its test would fail
// too, but only after so many RPCs that the run and its replay take minutes.

// A flood has at least minFlood identical requests in a row, over at least minFloodTime. The time allows for a leader
// that repeats its request until another of its goroutines has polled the replies.
const (
	minFlood     = 1000
	minFloodTime = reactionTime / 2
)

// A floodChecker finds a leader that keeps sending entries whose acknowledgment it has received.
type floodChecker struct {
	*cluster
	repetitions [][]repetition // by leader and follower
}

// A repetition counts how often in a row a request was acknowledged.
type repetition struct {
	request
	count int
	since time.Duration
}

// onReply is called when a reply to AppendEntries reaches the leader.
func (k *floodChecker) onReply(c *call) {
	r := &k.repetitions[c.from][c.to]
	if c.count == 0 || !c.hasLog || k.cfg.OnFlood == nil {
		return
	}
	if !c.reply.yes || r.request != c.request {
		*r = repetition{request: c.request, since: k.now}
	}
	r.count++
	if r.count > minFlood && k.now-r.since > minFloodTime {
		k.cfg.OnFlood(fmt.Sprintf("server %d sent server %d the same entries more than %d times, although that server "+
			"had acknowledged them each time", c.from, c.to, minFlood))
	}
}
