package causes

import (
	"fmt"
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

var AnswerIgnored = rules.Define("reply-ignored",
	"A client returns once it has a result.",
	"the lab's requirements",
	"A server has returned a result. Why does your client keep retrying?",
	"Look at the condition under which Get, Put or Append returns.")

var SlowAnswer = rules.Define("slow-reply",
	"A server replies as soon as the client's command has been applied.",
	"the course's speed test",
	"The command was committed long before the reply. What was the handler waiting for?",
	"Have the loop that reads applyCh wake the handler through a channel or a condition variable.")

var LeaderForgotten = rules.Define("leader-not-cached",
	"A client first tries the server that answered its last request.",
	"the course's hint: remember which server turned out to be the leader",
	"Which server does your client try first?",
	"Check that the client still remembers the leader when the next call starts.")

var EntriesWait = rules.Define("entries-wait-for-heartbeat",
	"A leader sends new entries immediately, not with the next heartbeat.",
	"the course's speed test; section 5.3 of the paper",
	"When does your Raft send the entry that Start has appended?",
	"Have Start wake the goroutines that send AppendEntries.")

var NoSnapshot = rules.Define("no-snapshot",
	"When Raft's persisted state approaches maxraftstate bytes, the service takes a snapshot.",
	"section 7 of the paper, and the lab's requirements",
	"Where do you compare the size of Raft's persisted state with maxraftstate, and how often?",
	"Check the size after each applied command, and call Snapshot with that command's index.")

// longWait is how long a request must have been pending before it can count as the cause of a failure.
const longWait = time.Second

// Unanswered explains why an operation has not returned.
func (r *Recorder) Unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.analyze(ops)
	for op := range ops {
		if o := &ops[op]; o.Return == 0 && now-o.Call >= time.Second {
			return l.unanswered(op, now)
		}
	}
	return nil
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

func (l *analysis) unanswered(op int, now time.Duration) *rules.Finding {
	o, calls := &l.ops[op], l.callsOf[op]
	if len(calls) == 0 {
		return nil
	}
	// Count the client's last consecutive requests to the same server. since is the time of the first of them.
	asked, since := map[int]int{}, calls[len(calls)-1].sent
	for i := len(calls) - 1; i >= 0 && (len(asked) == 0 || asked[calls[i].server] > 0); i-- {
		asked[calls[i].server]++
		since = calls[i].sent
	}
	last := calls[len(calls)-1]
	leads := l.leaderAt(now)
	switch {
	case last.delivered > 0 && last.handled == 0 && now-last.delivered >= longWait:
		why := ""
		if leads != nil && leads.server == last.server {
			if !l.commitsSince(last.server, last.delivered) {
				return nil // the server may be waiting for its Raft
			}
			return newFinding(SlowAnswer, last.delivered, last.server, "",
				"server %d has not replied to %s, which sent %v at %s; its Raft is committing",
				last.server, l.client(op), o, seconds(last.delivered))
		}
		if leads != nil && leads.server != last.server {
			why = fmt.Sprintf("; server %d acted as leader at %s", leads.server, seconds(leads.since))
		}
		return newFinding(WaitsAfterDeposed, last.delivered, last.server, "",
			"server %d has not replied to %s, which sent %v at %s%s",
			last.server, l.client(op), o, seconds(last.delivered), why)
	case last.returned > 0 && last.lossReason == 0 && outcomeOf(last.reply) != refused:
		return newFinding(AnswerIgnored, last.returned, -1, "",
			"%s has not returned from %v; server %d has already replied",
			l.client(op), o, last.server)
	case len(asked) == 1 && len(l.servers) > 1 && now-since >= 5*longWait && asked[last.server] > 2:
		why, proof := "", ""
		if now-since >= 20*longWait && asked[last.server] >= 20 {
			proof = "All servers are up and connected."
		}
		if leads != nil && leads.server != last.server {
			why = fmt.Sprintf("; server %d acted as leader", leads.server)
		}
		return newFinding(ClientSticksToServer, last.sent, -1, proof, "%s has tried only server %d since %s (%d requests)%s",
			l.client(op), last.server, seconds(since), asked[last.server], why)
	case leads != nil && now-leads.since >= 5*longWait:
		others := 0
		for _, c := range calls {
			if c.sent >= leads.since && c.server == leads.server {
				return nil
			} else if c.sent >= leads.since {
				others++
			}
		}
		if others >= 2*len(l.servers) {
			return newFinding(ClientSticksToServer, last.sent, -1, "",
				"server %d acted as leader at %s, but %s has not tried it since; it sent %d requests to other servers",
				leads.server, seconds(leads.since), l.client(op), others)
		}
	}
	return nil
}

// Slow explains why writes take too long.
func (r *Recorder) Slow(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.analyze(ops)
	var total, toSend, toAnswer time.Duration
	n, more := 0, 0
	for op := range ops {
		o := &ops[op]
		c := l.answer(op)
		if o.Kind == linearizability.Get || c == nil {
			continue
		}
		n++
		more += len(l.callsOf[op]) - 1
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
	switch {
	case more > n/2:
		return newFinding(LeaderForgotten, 0, -1, "", "the client tries %.1f wrong servers per request",
			float64(more)/float64(n))
	case toAnswer > total/2:
		return newFinding(SlowAnswer, 0, -1, "",
			"each write takes %s; of that, %s pass after a majority already has the entry", each(total), each(toAnswer))
	case toSend > total/2:
		return newFinding(EntriesWait, 0, -1, "",
			"each write takes %s; of that, %s pass before the leader sends the entry to any follower", each(total), each(toSend))
	}
	return nil
}

// MissingSnapshot explains an oversized Raft state if no server has ever saved a snapshot. Otherwise it returns nil.
func (r *Recorder) MissingSnapshot() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.servers {
		if len(s.lastSnapshot) > 0 {
			return nil
		}
	}
	return newFinding(NoSnapshot, 0, -1, "", "no server has ever saved a snapshot")
}
