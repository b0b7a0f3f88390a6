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

var ReadWithoutMajority = rules.Define("read-without-majority",
	"A read also needs a majority: either it goes through the log, or the leader first confirms its leadership.",
	"section 8 of the paper: a leader must check whether it has been deposed before it processes a read-only request",
	"How can this server know that no other server is leader by now?",
	"The simplest solution is to pass each Get to Start, like a Put.")

var RepliedBeforeCommit = rules.Define("reply-before-commit",
	"A server acknowledges a request only after it has been applied.",
	"Figure 2, Leaders: respond after the entry was applied to the state machine (5.3)",
	"Start returns before anything is committed. What can still happen to the command?",
	"Reply when the command arrives on applyCh, or tell the client to try another server.")

var WrongCommandResult = rules.Define("result-of-wrong-command",
	"A server replies to a client only if the client's own command was applied at that index.",
	"section 5.3 of the paper: a leader's entries can replace others at the same index",
	"A different command was first proposed at this index. Which handler was waiting for it?",
	"Compare the applied command, or its term, with the one that you passed to Start.")

var AppliedBySome = rules.Define("not-applied-on-all-servers",
	"Every server executes every command, followers included.",
	"section 2 of the paper: replicated state machines",
	"This server is leader now. What did it do with the commands while it was a follower?",
	"Look at every path on which the loop that reads applyCh can skip a command.")

var SnapshotNotRead = rules.Define("snapshot-not-restored",
	"A server that restarts restores its state from its snapshot.",
	"section 7 of the paper: the log contains only the entries after the snapshot",
	"How does this server recover the commands that are no longer in the log?",
	"Read persister.ReadSnapshot() before you call raft.Make.")

var LeadersSnapshotIgnored = rules.Define("installed-snapshot-ignored",
	"A snapshot that arrives on applyCh replaces the service's state.",
	"Figure 13, InstallSnapshot 8 (7)",
	"This server fell behind, and the leader sent it a snapshot. What happened to that snapshot?",
	"Look at how the loop that reads applyCh handles a message with SnapshotValid set.")

// lostWrite explains why a read lacks an acknowledged write.
func (l *analysis) lostWrite(write, read int) *rules.Finding {
	o, ack := &l.ops[write], l.answer(write)
	if ack == nil {
		return l.returnedWithoutResult(write)
	}
	entries := l.committedBefore(write, ack)
	if len(entries) == 0 {
		return l.acknowledgedEarly(write, ack)
	}
	z, got := &l.ops[read], l.answer(read)
	if got == nil {
		return l.returnedWithoutResult(read)
	}
	if f := l.readWithoutMajority(read, got); f != nil && f.Certain {
		return f
	}
	if len(l.committedBefore(read, got)) == 0 {
		if f := l.wrongCommand(read, got); f != nil {
			return f
		}
	}
	if f := l.duplicateIDs(write); f != nil {
		return f
	}
	id, s, text := got.server, l.servers[got.server], []byte(o.Value)
	if s.snapshotDroppedAt > 0 {
		return newFinding(rules.SnapshotLost, s.snapshotDroppedAt, id, "",
			"the Raft of server %d saved its state without the snapshot that it had saved before", id)
	}
	if bytes.Contains(s.initialSnapshot, text) {
		return newFinding(SnapshotNotRead, s.startedAt, id, "",
			"server %d restarted with a snapshot that includes %v, but lacked that write at %s", id, o, seconds(z.Return))
	}
	if bytes.Contains(s.installedSnapshot, text) {
		return newFinding(LeadersSnapshotIgnored, z.Return, id, "",
			"server %d received a snapshot from the leader that includes %v, but lacked that write later", id, o)
	}
	other := l.serverWithWrite(write, id)
	if ack.server != id {
		other = ack.server // this server acknowledged the write
	}
	rule := NewRequestSkipped
	if other >= 0 {
		rule = AppliedBySome
	}
	f := newFinding(rule, z.Return, id, "",
		"server %d answered %v without the value of %v; that write is in the log at %s", id, z, o, indexes(entries))
	f.Written, f.Label = o.Value, "Observed"
	return f
}

// serverWithWrite returns a server whose reply to a read included the write, or -1. It ignores the server except.
func (l *analysis) serverWithWrite(write, except int) int {
	o := &l.ops[write]
	for _, g := range l.ops {
		if g.Kind == linearizability.Get && g.Key == o.Key && g.Return > o.Call && g.Server > 0 && g.Server-1 != except &&
			strings.Contains(g.Got, o.Value) {
			return g.Server - 1
		}
	}
	return -1
}

// committedBefore returns the committed entries of an operation that the replying server already had when it sent the
// reply ack.
func (l *analysis) committedBefore(op int, ack *call) []*entry {
	return slices.DeleteFunc(l.committedOf(op), func(e *entry) bool {
		return e.got[ack.server] > ack.handled || e.sent > ack.handled
	})
}

// wrongCommand finds a client that got a reply although a different command was applied at the log index of its
// request.
func (l *analysis) wrongCommand(op int, ack *call) *rules.Finding {
	id := ack.server
	for p, e := range l.entries {
		if e.from != id || e.sent > ack.handled || !l.belongsTo(e, op) {
			continue
		}
		for _, at := range l.log {
			if at.index == p.index && at.entryID != p && at.got[id] > 0 && at.got[id] <= ack.handled {
				return newFinding(WrongCommandResult, ack.handled, id, "",
					"server %d acknowledged %v when a different "+
						"command was applied at its index %d; the leader of term %d had replaced it",
					id, &l.ops[op], p.index, at.term)
			}
		}
	}
	return nil
}

// acknowledgedEarly explains why a write was acknowledged although it was not committed.
func (l *analysis) acknowledgedEarly(write int, ack *call) *rules.Finding {
	o, id := &l.ops[write], ack.server
	if f := l.wrongCommand(write, ack); f != nil {
		return f
	}
	readable := l.logIsReadable()
	// Without a readable log, blame the server only if there was no retry. A correct server may answer a retry from its
	// deduplication table, without contacting a majority.
	if !l.majority(ack.heard+1) && (readable || len(l.delivered(write)) == 1) {
		return newFinding(RepliedBeforeCommit, ack.handled, id, "", "server %d acknowledged %v after %s%s",
			id, o, millis(ack.handled-ack.delivered), peersHeardClause(ack))
	}
	if readable && l.previousWriteIsLogged(write) {
		return newFinding(RepliedBeforeCommit, ack.handled, id, "",
			"server %d acknowledged %v, which is not in the log",
			id, o)
	}
	return nil
}

func millis(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }

// peersHeardClause returns a clause that says how many other servers a server heard from during a call.
func peersHeardClause(c *call) string {
	if c.heard == 0 {
		return " without hearing from any other server"
	}
	return fmt.Sprintf("; it had heard from only %d of the other servers", c.heard)
}

// readWithoutMajority finds a read that a server answered without hearing from a majority.
func (l *analysis) readWithoutMajority(read int, got *call) *rules.Finding {
	o, id := &l.ops[read], got.server
	if o.Kind != linearizability.Get || l.majority(got.heard+1) || len(l.servers) == 1 {
		return nil
	}
	proof, why := "", ""
	if now := l.leaderAt(got.handled); now != nil && now.server != id {
		why = fmt.Sprintf("; server %d had acted as leader at %s", now.server, seconds(now.since))
		if l.logIsReadable() && !l.mayHaveProposed(o, got) {
			proof = "It did not pass the read to its Raft either."
		}
	} else if cut := l.servers[id].partitionedAt; cut > 0 && cut < got.delivered {
		why = "; it had been partitioned from the majority since " + seconds(cut)
	}
	return newFinding(ReadWithoutMajority, got.handled, id, proof, "server %d answered %v after %s%s%s",
		id, o, millis(got.handled-got.delivered), peersHeardClause(got), why)
}

// mayHaveProposed reports whether a server may have passed a read to its Raft, in which case the Raft could be at
// fault. It looks for an entry with the read's key that the server sent, because even a partitioned leader tries to
// send a new entry promptly.
func (l *analysis) mayHaveProposed(o *linearizability.Op, got *call) bool {
	const soon = 200 * time.Millisecond
	for p, e := range l.entries {
		if e.from == got.server && e.sent >= got.delivered && e.sent <= got.handled+soon &&
			slices.ContainsFunc(l.leaves[p], func(l leaf) bool { return !l.number && strings.Contains(l.text, o.Key) }) {
			return true
		}
	}
	return false
}

// WithoutMajority explains the last operation that a server answered without hearing from a majority.
func (r *Recorder) WithoutMajority(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, last := r.analyze(ops), -1
	for op := range ops {
		if c := l.answer(op); c != nil && !l.majority(c.heard+1) && (last < 0 || ops[op].Return > ops[last].Return) {
			last = op
		}
	}
	if last < 0 {
		return nil
	}
	c := l.answer(last)
	if f := l.readWithoutMajority(last, c); f != nil {
		return f
	}
	return newFinding(RepliedBeforeCommit, c.handled, c.server, "", "server %d acknowledged %v after %s%s",
		c.server, ops[last],
		millis(c.handled-c.delivered), peersHeardClause(c))
}

// Contradiction explains a history that is not linearizable.
func (r *Recorder) Contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.analyze(ops)
	if f := l.anyReturnedWithoutResult(verdict.Ops); f != nil {
		return f
	}
	last := verdict.Last
	if ops[last].Kind != linearizability.Get || ops[last].GotVersion > 0 {
		return l.versionConflict(last, verdict.Ops)
	}
	for op := range ops {
		if o := &ops[op]; o.Key == ops[last].Key && o.Kind == linearizability.Append && o.Value != "" &&
			o.Call < ops[last].Return && strings.Count(ops[last].Got, o.Value) > l.appendCount(op) {
			return l.executedTwice(op, last)
		}
	}
	if f := l.misplacedAppend(last); f != nil {
		return f
	}
	for i := len(verdict.Ops) - 1; i >= 0; i-- {
		if op := verdict.Ops[i]; op != last && l.misses(last, op) {
			return l.lostWrite(op, last)
		}
	}
	return nil
}

// appendCount returns how many operations append the same value to the same key as op.
func (l *analysis) appendCount(op int) int {
	n := 0
	for i := range l.ops {
		if o := &l.ops[i]; o.Kind == linearizability.Append && o.Key == l.ops[op].Key && o.Value == l.ops[op].Value {
			n++
		}
	}
	return n
}

// misses reports whether a read lacks a write that was acknowledged before the read began.
func (l *analysis) misses(read, write int) bool {
	z, o := &l.ops[read], &l.ops[write]
	if o.Kind == linearizability.Get || o.Value == "" || o.Return == 0 || o.Err != linearizability.OK ||
		o.Return > z.Call {
		return false
	}
	return !strings.Contains(z.Got, o.Value)
}
