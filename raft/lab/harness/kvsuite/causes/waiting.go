package causes

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var ClientStays = rules.Define("client-stays-at-server",
	"A client that gets no answer asks the other servers, too.",
	"section 8 of the paper: if the leader crashes, clients try again with randomly chosen servers",
	"Which servers does your client ask, one after another?",
	"The server that led before may never lead again.")

var WaitsForEver = rules.Define("waits-after-losing-leadership",
	"A server that no longer leads tells the clients that wait to ask another server.",
	"section 5.3 of the paper: a new leader can replace entries that were not committed",
	"This server leads no more. What becomes of the commands that it gave to Start?",
	"While you wait, look now and then whether this server still leads in the same term.")

var AnswerIgnored = rules.Define("answer-ignored",
	"A client that was answered returns.",
	"the lab's rule",
	"A server has answered. Why does your client go on asking?",
	"Look at the condition under which Get, Put or Append returns.")

var SlowAnswer = rules.Define("answer-not-at-once",
	"A client is answered as soon as its command was applied.",
	"the course's test of speed",
	"The command was committed long before the answer. What did the handler wait for?",
	"Let the loop over applyCh wake the handler, by a channel or a condition variable.")

var LeaderForgotten = rules.Define("leader-not-remembered",
	"A client begins with the server that has answered last.",
	"the course's hint: remember which server turned out to be the leader",
	"Which server does your client ask first?",
	"See whether the variable for the leader is still set when the next call begins.")

var EntriesWait = rules.Define("entries-wait-for-heartbeat",
	"A leader sends new entries at once, not with the next heartbeat.",
	"the course's test of speed; section 5.3 of the paper",
	"When does your Raft send the entry that Start has added?",
	"Let Start wake the goroutines that send AppendEntries.")

var NoSnapshot = rules.Define("no-snapshot",
	"When Raft's saved state has about maxraftstate bytes, the service gives Raft a snapshot.",
	"section 7 of the paper, and the lab's rule",
	"Who compares the size of Raft's saved state with maxraftstate, and how often?",
	"After each command that you apply, look at the size, and call Snapshot with its index.")

// Unanswered explains why an operation has no answer.
func (r *Recorder) Unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.look(ops)
	for op := range ops {
		if o := &ops[op]; o.Return == 0 && now-o.Call >= time.Second {
			return l.unanswered(op, now)
		}
	}
	return nil
}

// StandsStill reports whether a leader has had the command of a client that waits for long, and does not get it
// committed. Then it is the Raft that stands still, not the service.
func (r *Recorder) StandsStill(ops []linearizability.Op, now time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, leads := r.look(ops), r.leads(now)
	if leads == nil {
		return false
	}
	for op := range ops {
		if ops[op].Return == 0 && len(l.committedOf(op)) == 0 && l.sentBy(leads, op, now) {
			return true
		}
	}
	return false
}

// sentBy reports whether a leader has sent others the command of an operation, more than a second ago.
func (l *look) sentBy(leads *leader, op int, now time.Duration) bool {
	for _, e := range l.entries {
		if e.from == leads.server && now-e.sent >= time.Second && l.isOf(e, op) {
			return true
		}
	}
	return false
}

// commits reports whether a majority has got an entry from a server since a time.
func (l *look) commits(server int, since time.Duration) bool {
	return slices.ContainsFunc(l.log, func(e *entry) bool { return e.from == server && e.agreed > since })
}

func (l *look) unanswered(op int, now time.Duration) *rules.Finding {
	const long = time.Second
	o, calls := &l.ops[op], l.of[op]
	if len(calls) == 0 {
		return nil
	}
	asked, since := map[int]int{}, calls[len(calls)-1].sent // by server: how often, since when
	for i := len(calls) - 1; i >= 0 && (len(asked) == 0 || asked[calls[i].server] > 0); i-- {
		asked[calls[i].server]++
		since = calls[i].sent
	}
	last := calls[len(calls)-1]
	leads := l.leads(now)
	switch {
	case last.delivered > 0 && last.handled == 0 && now-last.delivered >= long:
		why := ""
		if leads != nil && leads.server == last.server {
			if !l.commits(last.server, last.delivered) {
				return nil // perhaps it waits for its Raft
			}
			return found(SlowAnswer, last.delivered, last.server, "",
				"server %d leads, and its Raft commits, but it was asked by %s to %v at %s and has not answered",
				last.server, l.client(op), o, seconds(last.delivered))
		}
		if leads != nil && leads.server != last.server {
			why = fmt.Sprintf("; server %d leads since %s", leads.server, seconds(leads.since))
		}
		return found(WaitsForEver, last.delivered, last.server, "", "server %d was asked by %s to %v at %s, and has not answered%s",
			last.server, l.client(op), o, seconds(last.delivered), why)
	case last.ended > 0 && last.why == 0 && read(last.reply) != refused:
		return found(AnswerIgnored, last.ended, -1, "", "%s still waits for an answer to %v, although server %d has answered", l.client(op), o, last.server)
	case len(asked) == 1 && len(l.servers) > 1 && now-since >= 5*long && asked[last.server] > 2:
		why, proof := "", ""
		if now-since >= 20*long && asked[last.server] >= 20 {
			proof = "All servers are up and connected."
		}
		if leads != nil && leads.server != last.server {
			why = fmt.Sprintf("; server %d leads", leads.server)
		}
		return found(ClientStays, last.sent, -1, proof, "%s has asked server %d alone since %s, %d times%s", l.client(op), last.server, seconds(since), asked[last.server], why)
	case leads != nil && now-leads.since >= 5*long:
		others := 0
		for _, c := range calls {
			if c.sent >= leads.since && c.server == leads.server {
				return nil
			} else if c.sent >= leads.since {
				others++
			}
		}
		if others >= 2*len(l.servers) {
			return found(ClientStays, last.sent, -1, "", "server %d leads since %s, and %s has not asked it since then; it has asked others %d times", leads.server, seconds(leads.since), l.client(op), others)
		}
	}
	return nil
}

// Slow explains why writes take too long.
func (r *Recorder) Slow(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.look(ops)
	var total, toSend, toAnswer time.Duration
	n, more := 0, 0
	for op := range ops {
		o := &ops[op]
		c := l.answer(op)
		if o.Kind == linearizability.Get || c == nil {
			continue
		}
		n++
		more += len(l.of[op]) - 1
		total += o.Return - o.Call
		for _, e := range l.log {
			if e.sent >= c.delivered && e.sent <= c.handled { // one client writes, so this is its entry
				toSend += e.sent - c.delivered
				if e.agreed > 0 && e.agreed < c.handled {
					toAnswer += c.handled - e.agreed
				}
				break
			}
		}
	}
	if n == 0 {
		return nil
	}
	each := func(d time.Duration) string { return short(d / time.Duration(n)) }
	switch {
	case more > n/2:
		return found(LeaderForgotten, 0, -1, "", "a client asks %.1f servers in vain before each answer", float64(more)/float64(n))
	case toAnswer > total/2:
		return found(SlowAnswer, 0, -1, "", "of %s for each write, %s pass between the moment when a majority has the entry and the answer", each(total), each(toAnswer))
	case toSend > total/2:
		return found(EntriesWait, 0, -1, "", "of %s for each write, %s pass before the leader sends the entry to any other server", each(total), each(toSend))
	}
	return nil
}

// Uncut explains why Raft's saved state is too large: no server has ever saved a snapshot. Otherwise it
// returns nil.
func (r *Recorder) Uncut() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.servers {
		if len(s.last) > 0 {
			return nil
		}
	}
	return found(NoSnapshot, 0, -1, "", "no server has saved a snapshot until now")
}
