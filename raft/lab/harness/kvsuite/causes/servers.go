package causes

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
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

var SnapshotNotRead = rules.Define("snapshot-not-restored",
	"A server that restarts restores its state from its snapshot.",
	"section 7 of the paper: the log contains only the entries after the snapshot",
	"How does this server recover the commands that are no longer in the log?",
	"Read persister.ReadSnapshot() before you call raft.Make.")

var WrongReadResult = rules.Define("wrong-read-result",
	"A read returns the value that the store has.",
	"section 8 of the paper: linearizable semantics",
	"The write is not lost. Which value did the read get instead, and from where?",
	"Follow the value from the store to the reply, and from the reply to the result of the Clerk's Get.")

// lostWrite explains why a read lacks an acknowledged write.
func (l *analysis) lostWrite(write, read int) *rules.Finding {
	o, z, ack, got := &l.ops[write], &l.ops[read], l.answer(write), l.answer(read)
	if ack == nil || got == nil {
		return nil
	}
	if slices.ContainsFunc(leaves(got.reply), func(l leaf) bool { return isValueWith(l, o.Value) }) {
		return observed(WrongReadResult, z.Return, -1,
			"%s returned from %v without the value of %v; the reply of server %d had that value",
			l.client(read), z, o, got.server)
	}
	if f := l.acknowledgedEarly(write, ack); f != nil {
		return f
	}
	if f := l.readWithoutMajority(read, got); f != nil && f.Certain {
		return f
	}
	if f := cmp.Or(l.wrongCommand(read, got), l.duplicateIDs(write)); f != nil {
		return f
	}
	id, s := got.server, l.servers[got.server]
	if s.snapshotDroppedAt > 0 {
		return newFinding(rules.SnapshotLost, s.snapshotDroppedAt, id, "",
			"the Raft of server %d saved its state without the snapshot that it had saved before", id)
	}
	f := observed(NewRequestSkipped, z.Return, id,
		"%s read from server %d without getting the value of %v, which server %d had answered",
		l.client(read), id, o, ack.server)
	stored := observed(WrongReadResult, got.handled, id,
		"server %d answered %v without the value of %v; its store had that value", id, z, o)
	if bytes.Contains(s.initialSnapshot, []byte(o.Value)) {
		return observed(SnapshotNotRead, s.startedAt, id,
			"%s; server %d restarted at %s with a snapshot that contains that value", f.Text, id, seconds(s.startedAt))
	}
	f.Written = o.Value
	f.Read = &rules.Read{Key: z.Key, RepliedAt: got.handled, OtherPuts: l.otherPuts(z), IfStored: stored}
	return f
}

// otherPuts returns rules.Read.OtherPuts.
func (l *analysis) otherPuts(read *linearizability.Op) (values []string) {
	for _, o := range l.ops {
		isPut := o.Kind == linearizability.Put || o.Kind == linearizability.PutVersion
		if isPut && o.Key == read.Key && !strings.HasPrefix(read.Got, o.Value) {
			values = append(values, o.Value)
		}
	}
	return values
}

// isValueWith reports whether a field of a reply is the value that was read, and contains a text.
func isValueWith(field leaf, text string) bool {
	return strings.Contains(strings.ToLower(field.name), "val") && strings.Contains(field.text, text)
}

// acknowledgedEarly finds a write that was acknowledged although it was not committed.
func (l *analysis) acknowledgedEarly(write int, ack *call) *rules.Finding {
	if f := l.wrongCommand(write, ack); f != nil {
		return f
	}
	// Without a readable log, blame the server only if there was no retry. A correct server may answer a retry from its
	// deduplication table, without contacting a majority.
	if l.majority(ack.heard+1) || l.wasCommitted(write, ack) || !l.logIsReadable() && len(l.delivered(write)) > 1 {
		return nil
	}
	return l.answeredAlone(RepliedBeforeCommit, ack, "")
}

// wasCommitted reports whether the server that sent the reply ack may have had a committed entry of the operation.
func (l *analysis) wasCommitted(op int, ack *call) bool {
	return slices.ContainsFunc(l.committedOf(op), func(e *entry) bool {
		return max(e.got[ack.server], e.sent) <= ack.handled
	})
}

// wrongCommand finds a client that got a reply although a different command was applied at the log index of its
// request.
func (l *analysis) wrongCommand(op int, ack *call) *rules.Finding {
	id := ack.server
	for _, p := range slices.SortedFunc(maps.Keys(l.entries), func(a, b entryID) int { return a.index - b.index }) {
		e := l.entries[p]
		if e.from != id || e.sent > ack.handled || !l.belongsTo(e, op) || l.wasCommitted(op, ack) {
			continue
		}
		for _, at := range l.log {
			if at.index == p.index && at.entryID != p && at.got[id] > 0 && at.got[id] <= ack.handled {
				return newFinding(WrongCommandResult, ack.handled, id, "",
					"server %d answered %v, which it had proposed for index %d; an entry of term %d was committed there",
					id, &l.ops[op], p.index, at.term)
			}
		}
	}
	return nil
}

func millis(d time.Duration) string { return fmt.Sprintf("%.1f ms", d.Seconds()*1000) }

// answeredAlone describes a call that a server answered without hearing from a majority.
func (l *analysis) answeredAlone(rule rules.Rule, c *call, proof string) *rules.Finding {
	return newFinding(rule, c.handled, c.server, proof, "server %d answered %v after %s; in that time it heard from "+
		"%d of the other servers", c.server, &l.ops[c.op], millis(c.handled-c.delivered), c.heard)
}

// readWithoutMajority finds a read that a server answered without hearing from a majority.
func (l *analysis) readWithoutMajority(read int, got *call) *rules.Finding {
	o, id := &l.ops[read], got.server
	if o.Kind != linearizability.Get || l.majority(got.heard+1) || len(l.servers) == 1 {
		return nil
	}
	proof := ""
	if now := l.leaderAt(got.handled); now != nil && now.server != id && l.logIsReadable() && !l.mayHaveProposed(o, got) {
		proof = fmt.Sprintf("It sent no entry for the read, and server %d had acted as leader at %s.",
			now.server, seconds(now.since))
	}
	return l.answeredAlone(ReadWithoutMajority, got, proof)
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

// withoutMajority explains the last operation that a server answered without hearing from a majority.
func (l *analysis) withoutMajority() *rules.Finding {
	last := -1
	for op := range l.ops {
		if c := l.answer(op); c != nil && !l.majority(c.heard+1) && (last < 0 || l.ops[op].Return > l.ops[last].Return) {
			last = op
		}
	}
	if last < 0 {
		return nil
	}
	c := l.answer(last)
	return cmp.Or(l.readWithoutMajority(last, c), l.answeredAlone(RepliedBeforeCommit, c, ""))
}

// contradiction explains a history that is not linearizable.
func (l *analysis) contradiction(verdict linearizability.Verdict) *rules.Finding {
	if f := l.anyReturnedWithoutResult(); f != nil {
		return f
	}
	last := verdict.Last
	switch z := &l.ops[last]; {
	case z.Finds && z.Value != "" && strings.Count(z.Got, z.Value) >= l.appendCount(last):
		f := observed(DuplicateExecuted, z.Return, 0, "%v returned an old value that already contains it", z)
		f.Notes, f.Written = l.attempts(last), z.Value
		return cmp.Or(l.retryWithoutID(last), f)
	case z.Kind != linearizability.Get && !z.Finds || z.GotVersion > 0:
		return l.versionConflict(last, verdict.Ops)
	}
	return l.wrongValue(verdict, l.executedTwice, l.lostWrite)
}

// wrongValue finds the write that the last read of a counterexample has twice or lacks, and has it described.
func (l *analysis) wrongValue(
	v linearizability.Verdict, twice, lost func(write, read int) *rules.Finding,
) *rules.Finding {
	if v.Twice != nil {
		return twice(*v.Twice, v.Last)
	}
	z := &l.ops[v.Last]
	for op := range l.ops {
		if o := &l.ops[op]; o.Key == z.Key && o.Kind == linearizability.Append && o.Value != "" &&
			o.Call < z.Return && strings.Count(z.Got, o.Value) > l.appendCount(op) {
			return twice(op, v.Last)
		}
	}
	for _, op := range slices.Backward(v.Ops) {
		if op != v.Last && l.misses(v.Last, op) {
			return lost(op, v.Last)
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
