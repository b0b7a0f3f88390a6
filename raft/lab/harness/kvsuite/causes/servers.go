package causes

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var ReadAlone = rules.Define("read-without-majority",
	"A read needs a majority, too: it goes through the log, or the leader first makes sure that it still leads.",
	"section 8 of the paper: a leader must check whether it has been deposed before it processes a read-only request",
	"Can this server know that no other one leads at this moment?",
	"The plainest way is to give a Get to Start, like a Put.")

var DoneTooEarly = rules.Define("answered-before-commit",
	"A client is told that a request is done when it has been applied, not before.",
	"Figure 2, Leaders: respond after the entry was applied to the state machine (5.3)",
	"Start returns before anything is committed. What can still happen to the command?",
	"Answer when the command comes back on applyCh, or tell the client to ask another server.")

var AnswerOfAnother = rules.Define("answer-of-another-command",
	"A server answers a client when the client's own command is applied, not another one at the same index.",
	"section 5.3 of the paper: a leader's entries can replace others at the same index",
	"At this index there was another command first. Who waited for it?",
	"Compare the command that was applied, or its term, with the one that you gave to Start.")

var AppliedBySome = rules.Define("applied-by-some-servers",
	"Every server carries out every command, also a server that follows.",
	"section 2 of the paper: replicated state machines",
	"This server leads now. What did it do with the commands while it followed?",
	"Look at every way in which the loop over applyCh can skip a command.")

var SnapshotNotRead = rules.Define("snapshot-not-read",
	"A server that starts again begins with its snapshot.",
	"section 7 of the paper: the log has only what came after the snapshot",
	"Where does this server get the commands from that are no longer in the log?",
	"Read persister.ReadSnapshot() before you call raft.Make.")

var LeadersSnapshotIgnored = rules.Define("leaders-snapshot-ignored",
	"A snapshot that comes on applyCh replaces the service's state.",
	"Figure 13, InstallSnapshot 8 (7)",
	"This server was away for long, and its leader has sent it a snapshot. What became of it?",
	"Look at what your loop over applyCh does with a message whose SnapshotValid is true.")

// lost explains why a write that a client was told of is missing in a later answer.
func (l *look) lost(write, read int) *rules.Finding {
	o, told := &l.ops[write], l.answer(write)
	if told == nil {
		return l.believed(write)
	}
	entries := l.before(write, told)
	if len(entries) == 0 {
		return l.early(write, told)
	}
	z, got := &l.ops[read], l.answer(read)
	if got == nil {
		return l.believed(read)
	}
	if f := l.alone(read, got); f != nil && f.Certain {
		return f
	}
	if len(l.before(read, got)) == 0 {
		if f := l.another(read, got); f != nil {
			return f
		}
	}
	if f := l.sameName(write); f != nil {
		return f
	}
	id, s, text := got.server, l.servers[got.server], []byte(o.Value)
	if s.dropped > 0 {
		return found(rules.SnapshotLost, s.dropped, id, "", "the Raft of server %d saves its state without the snapshot that it had saved before", id)
	}
	if bytes.Contains(s.first, text) {
		return found(SnapshotNotRead, s.began, id, "", "server %d has started with a snapshot that has %v, and lacks it at %s", id, o, seconds(z.Return))
	}
	if bytes.Contains(s.leaders, text) {
		return found(LeadersSnapshotIgnored, z.Return, id, "", "server %d has taken a leader's snapshot that has %v, and lacks it later", id, o)
	}
	other := l.elsewhere(write, id)
	if told.server != id {
		other = told.server // it has said that the write is done
	}
	if other >= 0 {
		return found(AppliedBySome, z.Return, id, "", "server %d lacks %v, which is in the log; server %d has it", id, o, other)
	}
	return found(NewLeftOut, z.Return, id, "", "server %d lacks %v, although it is in the log, at %s", id, o, indexes(entries))
}

// elsewhere returns another server that has given an answer with a write, or -1.
func (l *look) elsewhere(write, except int) int {
	o := &l.ops[write]
	for _, g := range l.ops {
		if g.Kind == linearizability.Get && g.Key == o.Key && g.Return > o.Call && g.Server > 0 && g.Server-1 != except && strings.Contains(g.Got, o.Value) {
			return g.Server - 1
		}
	}
	return -1
}

// before returns the committed entries of an operation that its server had when it answered.
func (l *look) before(op int, told *call) []*entry {
	return slices.DeleteFunc(l.committedOf(op), func(e *entry) bool { return e.got[told.server] > told.handled || e.sent > told.handled })
}

// another looks for a client that was answered when another command was applied at the index of its own.
func (l *look) another(op int, told *call) *rules.Finding {
	id := told.server
	for p, e := range l.entries {
		if e.from != id || e.sent > told.handled || !l.isOf(e, op) {
			continue
		}
		for _, at := range l.log {
			if at.index == p.index && at.place != p && at.got[id] > 0 && at.got[id] <= told.handled {
				return found(AnswerOfAnother, told.handled, id, "", "server %d answers %v when another command is applied at its index, %d; the leader of term %d had replaced it",
					id, &l.ops[op], p.index, at.term)
			}
		}
	}
	return nil
}

// early explains why a client was told that a write is done, although it was not committed.
func (l *look) early(write int, told *call) *rules.Finding {
	o, id := &l.ops[write], told.server
	if f := l.another(write, told); f != nil {
		return f
	}
	readable := l.readable()
	if !l.majority(told.heard+1) && (readable || len(l.delivered(write)) == 1) { // otherwise it may know the request
		return found(DoneTooEarly, told.handled, id, "", "server %d says that %v is done, %s after it was asked%s", id, o, short(told.handled-told.delivered), heardOf(told))
	}
	if readable {
		return found(DoneTooEarly, told.handled, id, "", "server %d says that %v is done, and it is not in the log", id, o)
	}
	return nil
}

func short(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }

func heardOf(c *call) string {
	if c.heard == 0 {
		return ", without hearing from any other server"
	}
	return fmt.Sprintf("; it had heard from %d others until then", c.heard)
}

// alone looks for a read that a server has answered without a majority.
func (l *look) alone(read int, got *call) *rules.Finding {
	o, id := &l.ops[read], got.server
	if o.Kind != linearizability.Get || l.majority(got.heard+1) || len(l.servers) == 1 {
		return nil
	}
	proof, why := "", ""
	if now := l.leads(got.handled); now != nil && now.server != id {
		why = fmt.Sprintf("; server %d had led since %s", now.server, seconds(now.since))
		if l.readable() && !l.logs(o, got) {
			proof = "Nor did it give the read to its Raft."
		}
	} else if cut := l.servers[id].cut; cut > 0 && cut < got.delivered {
		why = "; it had been cut off since " + seconds(cut)
	}
	return found(ReadAlone, got.handled, id, proof, "server %d answers %v %s after it was asked%s%s", id, o, short(got.handled-got.delivered), heardOf(got), why)
}

// logs reports whether a server may have given a read to its Raft: then the Raft could be the reason for an answer
// without a majority. It sends the entry soon, also if nobody can hear it.
func (l *look) logs(o *linearizability.Op, got *call) bool {
	const soon = 200 * time.Millisecond
	for p, e := range l.entries {
		if e.from == got.server && e.sent >= got.delivered && e.sent <= got.handled+soon && slices.ContainsFunc(l.leaves[p], func(l leaf) bool { return !l.number && strings.Contains(l.text, o.Key) }) {
			return true
		}
	}
	return false
}

// Alone explains why an operation was answered without a majority. The operation is the last one that a
// server without a majority has answered.
func (r *Recorder) Alone(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, last := r.look(ops), -1
	for op := range ops {
		if c := l.answer(op); c != nil && !l.majority(c.heard+1) && (last < 0 || ops[op].Return > ops[last].Return) {
			last = op
		}
	}
	if last < 0 {
		return nil
	}
	c := l.answer(last)
	if f := l.alone(last, c); f != nil {
		return f
	}
	return found(DoneTooEarly, c.handled, c.server, "", "server %d says that %v is done, %s after it was asked%s", c.server, ops[last], short(c.handled-c.delivered), heardOf(c))
}

// Contradiction explains why the answers of a service contradict one another.
func (r *Recorder) Contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.look(ops)
	if f := l.anyBelieved(verdict.Ops); f != nil {
		return f
	}
	last := verdict.Last
	if ops[last].Kind != linearizability.Get || ops[last].GotVersion > 0 {
		return l.versions(last, verdict.Ops)
	}
	for op := range ops {
		if o := &ops[op]; o.Key == ops[last].Key && o.Kind == linearizability.Append && o.Value != "" && o.Call < ops[last].Return && strings.Count(ops[last].Got, o.Value) > l.times(op) {
			return l.doubled(op, last)
		}
	}
	if f := l.misplaced(last); f != nil {
		return f
	}
	for i := len(verdict.Ops) - 1; i >= 0; i-- {
		if op := verdict.Ops[i]; op != last && l.misses(last, op) {
			return l.lost(op, last)
		}
	}
	return nil
}

// times returns how often clients have asked to append the same text to the same key.
func (l *look) times(op int) int {
	n := 0
	for i := range l.ops {
		if o := &l.ops[i]; o.Kind == linearizability.Append && o.Key == l.ops[op].Key && o.Value == l.ops[op].Value {
			n++
		}
	}
	return n
}

// misses reports whether an answer lacks a write that was told to be done before.
func (l *look) misses(read, write int) bool {
	z, o := &l.ops[read], &l.ops[write]
	if o.Kind == linearizability.Get || o.Value == "" || o.Return == 0 || o.Err != linearizability.OK || o.Return > z.Call {
		return false
	}
	return !strings.Contains(z.Got, o.Value)
}
