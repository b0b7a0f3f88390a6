package causes

import (
	"slices"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var ClientSticksToServer = rules.Define("client-does-not-fail-over",
	"A client that gets no result tries the other servers.",
	"section 8 of the paper: if the leader crashes, clients try again with randomly chosen servers",
	"In which order does your client try the servers?",
	"The previous leader may never become leader again.")

var WaitsAfterDeposed = rules.Define("waits-after-losing-leadership",
	"A server that loses its leadership tells its waiting clients to try another server.",
	"section 5.3 of the paper: a new leader can replace entries that were not committed",
	"This server is no longer leader. What happens to the commands that it passed to Start?",
	"While you wait, periodically check that this server is still leader of the same term.")

var SlowAnswer = rules.Define("slow-reply",
	"A server replies as soon as the client's command has been applied.",
	"the course's speed test",
	"What does a request wait for: the right server, the next heartbeat, or its handler?",
	"Have the loop that reads applyCh wake the handler, Start send its entry, and the client remember the leader.")

var NoSnapshot = rules.Define("no-snapshot",
	"When Raft's persisted state approaches maxraftstate bytes, the service takes a snapshot.",
	"section 7 of the paper, and the lab's requirements",
	"Where do you compare the size of Raft's persisted state with maxraftstate, and how often?",
	"Check the size after each applied command, and call Snapshot with that command's index.")

// longWait is how long a request must have been pending before it can count as the cause of a failure.
const longWait = time.Second

// waiting returns the oldest operation that has been pending for longWait, or -1.
func waiting(ops []linearizability.Op, now time.Duration) int {
	return slices.IndexFunc(ops, func(o linearizability.Op) bool { return o.Return == 0 && now-o.Call >= longWait })
}

// unanswered returns the step that a waiting operation lacks: a request to the leader, a reply, or one that it accepts.
func (l *analysis) unanswered(now time.Duration) *rules.Finding {
	op, leads := waiting(l.ops, now), l.leaderAt(now)
	calls := l.callsOf[op]
	if len(calls) == 0 {
		return nil
	}
	switch o, last := &l.ops[op], calls[len(calls)-1]; {
	case last.delivered > 0 && last.handled == 0 && now-last.delivered >= longWait:
		rule := SlowAnswer
		if leads != nil && leads.server != last.server {
			rule = WaitsAfterDeposed
		} else if leads != nil && !l.commitsSince(last.server, last.delivered) {
			return nil // the server may be waiting for its Raft
		}
		f := stalled(rule, last.delivered, last.server, "server %d has not replied to %v, which it "+
			"received from %s at %s", last.server, o, l.client(op), seconds(last.delivered))
		for _, part := range identity(last.args, o) {
			f.Request = append(f.Request, part.text)
		}
		return f
	case leads != nil && now-max(leads.since, o.Call) >= 5*longWait && !slices.ContainsFunc(calls, func(c *call) bool {
		return c.server == leads.server && c.sent >= leads.since
	}):
		return stalled(ClientSticksToServer, last.sent, -1, "server %d acted as leader at %s, but %s has "+
			"not sent it %v since", leads.server, seconds(leads.since), l.client(op), o)
	}
	replies := repliesTo(calls, func(server int) (int, int) { return 0, server })
	return withReply(nil, l.ops[op], repeated(replies, now), false)
}

// RaftStalled reports whether the leader has been replicating a waiting client's command for a long time without
// committing it. In that case the Raft is at fault, not the service.
func (r *Recorder) RaftStalled(ops []linearizability.Op, now time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, leads := r.analyze(ops), r.leaderAt(now)
	if leads == nil {
		return false
	}
	for op := range ops {
		if ops[op].Return == 0 && len(l.committedOf(op)) == 0 && l.replicatedBy(leads, op, now) {
			return true
		}
	}
	return false
}

// replicatedBy reports whether a leader sent an operation's command to its followers more than a second ago.
func (l *analysis) replicatedBy(leads *leader, op int, now time.Duration) bool {
	for _, e := range l.entries {
		if e.from == leads.server && now-e.sent >= time.Second && l.belongsTo(e, op) {
			return true
		}
	}
	return false
}

// commitsSince reports whether an entry from the given server has reached a majority since the given time.
func (l *analysis) commitsSince(server int, since time.Duration) bool {
	return slices.ContainsFunc(l.log, func(e *entry) bool { return e.from == server && e.replicatedAt > since })
}

// slow says where the time of a write goes.
func (l *analysis) slow() *rules.Finding {
	var total, toSend, toAnswer time.Duration
	n, requests := 0, 0
	for op := range l.ops {
		o := &l.ops[op]
		c := l.answer(op)
		if o.Kind == linearizability.Get || c == nil {
			continue
		}
		n++
		requests += len(l.callsOf[op])
		total += o.Return - o.Call
		for _, e := range l.log {
			if e.sent >= c.delivered && e.sent <= c.handled { // with one client, this must be the operation's entry
				toSend += e.sent - c.delivered
				if e.replicatedAt > 0 && e.replicatedAt < c.handled {
					toAnswer += c.handled - e.replicatedAt
				}
				break
			}
		}
	}
	if n == 0 {
		return nil
	}
	each := func(d time.Duration) string { return millis(d / time.Duration(n)) }
	return observed(SlowAnswer, 0, -1, "the average write takes %s and %.1f requests; the lab saw %s pass "+
		"before its entry was sent, and %s after a majority had replied",
		each(total), float64(requests)/float64(n), each(toSend), each(toAnswer))
}

// missingSnapshot explains an oversized Raft state if no server has ever saved a snapshot. Otherwise it returns nil.
func (l *analysis) missingSnapshot() *rules.Finding {
	if slices.ContainsFunc(l.servers, func(s *server) bool { return s.hasSnapshot }) {
		return nil
	}
	return newFinding(NoSnapshot, 0, -1, "", "the lab saw no running server save a snapshot")
}
