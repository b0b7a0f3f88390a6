package causes

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

const serialNumbers = "section 8 of the paper: clients assign unique serial numbers to every command"

var RetryWithNewID = rules.Define("retry-with-new-request-id",
	"A retry has the same sequence number as the original request.",
	serialNumbers,
	"The client sends the same request a second time. How can a server recognize that?",
	"Choose the sequence number once per call to Put or Append, before the retry loop.")

var DuplicateClientIDs = rules.Define("duplicate-client-ids",
	"No two clients use the same request IDs.",
	serialNumbers,
	"Servers cannot see who is calling. What distinguishes the requests of two clients?",
	"Each client needs its own ID, such as a large random number.")

var DuplicateExecuted = rules.Define("duplicate-executed",
	"A request that is in the log twice is executed only once.",
	"section 8 of the paper: a command whose serial number has already been executed is not executed again",
	"The client retried, so this request is in the log twice. Where do you detect the duplicate?",
	"Compare with the client's last sequence number when you apply a command, not when it arrives.")

var NewRequestSkipped = rules.Define("new-request-skipped",
	"Every new request is executed.",
	"section 8 of the paper: only duplicates are skipped",
	"This request is in the log, but its effect is missing. Which condition skipped it?",
	"Sequence numbers of different clients are unrelated, and they may have gaps.")

var DedupTableNotInSnapshot = rules.Define("dedup-table-not-in-snapshot",
	"A snapshot contains all of the service's state, including the deduplication table.",
	"section 8 of the paper: the state machine tracks the latest serial number for each client",
	"A server starts from a snapshot. How does it know which requests the snapshot already includes?",
	"Store each client's last sequence number in the snapshot, along with the data.")

var AppendAtEnd = rules.Define("wrong-append-result",
	"Append adds its argument to the end of the existing value.",
	"the lab's requirements",
	"What was the value before, and what is it after the Append?",
	"Look at the line that changes the data.")

// attempts describes the lost replies and the log entries of a write.
func (l *analysis) attempts(write int) (notes []rules.Note) {
	add := func(at time.Duration, server int, format string, args ...any) {
		notes = append(notes, rules.Note{At: at, Server: server, Text: fmt.Sprintf(format, args...)})
	}
	for _, c := range l.delivered(write) {
		if c.handled > 0 && c.lossReason != 0 && outcomeOf(c.reply) != refused {
			add(c.handled, c.server, "replies to %s, but the reply is lost", l.client(write))
		}
	}
	again := ""
	for _, e := range l.committedOf(write) {
		add(e.sent, e.from, "logs %v%s at index %d", &l.ops[write], again, e.index)
		again = " again"
	}
	return notes
}

// executedTwice explains why a write took effect twice. read is the operation that observed the duplicate.
func (l *analysis) executedTwice(write, read int) *rules.Finding {
	f := l.duplicateCause(write, read)
	if f != nil {
		f.Notes, f.Written = l.attempts(write), l.ops[write].Value
	}
	return f
}

func (l *analysis) duplicateCause(write, read int) *rules.Finding {
	o, calls, entries, id := &l.ops[write], l.delivered(write), l.committedOf(write), l.ops[read].Server-1
	if len(calls) > 1 {
		if f := l.retryWithoutID(write, calls); f != nil {
			return f
		}
	}
	if id < 0 {
		return nil
	}
	at := l.ops[read].Return
	// Another server may have executed the write twice, and then sent the result to this server in a snapshot.
	for i := range l.servers {
		server := (id + i) % len(l.servers)
		for _, snapshot := range [][]byte{l.servers[server].initialSnapshot, l.servers[server].installedSnapshot} {
			if bytes.Count(snapshot, []byte(o.Value)) == 1 && l.detectsOtherDuplicates(write) {
				return newFinding(DedupTableNotInSnapshot, at, server, "", "server %d executed %v again after loading a "+
					"snapshot that includes it; it does detect other duplicates", server, o)
			}
		}
	}
	switch {
	case len(entries) > 1:
		return newFinding(DuplicateExecuted, cmp.Or(entries[1].replicatedAt, entries[1].sent), id,
			"That is wrong with any Raft.",
			"server %d executed %v more than once; it is in the log at %s", id, o, indexes(entries))
	case len(calls) > 1:
		return newFinding(DuplicateExecuted, calls[1].delivered, id, "",
			"server %d executed %v twice; the client sent it %d times", id, o, len(calls))
	}
	return newFinding(DuplicateExecuted, at, id, "", "server %d executed %v twice; the client sent it only once", id, o)
}

// retryWithoutID finds a retry that servers cannot recognize as a duplicate, because the request has no fields that
// stay the same in all attempts and also distinguish it from other requests.
func (l *analysis) retryWithoutID(op int, calls []*call) *rules.Finding {
	o := &l.ops[op]
	first := identity(calls[0].args, o)
	stays := first
	for _, c := range calls[1:] {
		stays = common(stays, identity(c.args, o))
	}
	for other := range l.ops {
		p := &l.ops[other]
		if other == op || p.Kind == linearizability.Get || len(l.callsOf[other]) == 0 ||
			len(common(stays, identity(l.callsOf[other][0].args, p))) < len(stays) {
			continue
		}
		was, is := "no sequence number", ""
		if now := identity(calls[1].args, o); len(first) > 0 {
			was, is = describe(without(first, stays)), describe(without(now, stays))
		}
		if is == "" {
			return newFinding(RetryWithNewID, calls[1].sent, -1, "Servers can only see the request.",
				"%s retried %v; nothing in the request marks it as a retry", l.client(op), o)
		}
		return newFinding(RetryWithNewID, calls[1].sent, -1, "Servers can only see the request.",
			"%s sent %v with %s, and retried it with %s", l.client(op), o, was, is)
	}
	return nil
}

func without(all, some []leaf) []leaf {
	return slices.DeleteFunc(slices.Clone(all), func(l leaf) bool { return slices.Contains(some, l) })
}

// detectsOtherDuplicates reports whether some other append was in the log twice but took effect only once.
func (l *analysis) detectsOtherDuplicates(except int) bool {
	for op := range l.ops {
		o := &l.ops[op]
		if op == except || o.Kind != linearizability.Append || len(l.delivered(op)) < 2 || len(l.committedOf(op)) < 2 {
			continue
		}
		if slices.ContainsFunc(l.ops, func(g linearizability.Op) bool {
			return g.Kind == linearizability.Get && g.Key == o.Key && g.Call > o.Return && strings.Count(g.Got, o.Value) == 1
		}) {
			return true
		}
	}
	return false
}

// duplicateIDs finds another client that uses the same request ID as the client of an operation. It reports nothing
// unless the requests of the operation's own client all have distinct IDs.
func (l *analysis) duplicateIDs(op int) *rules.Finding {
	if len(l.callsOf[op]) == 0 {
		return nil
	}
	clerk := l.callsOf[op][0].clerk
	own, others := map[string]int{}, map[string]int{} // the operation for each request ID
	for _, c := range l.calls {
		name := describe(identity(c.args, &l.ops[c.op]))
		if l.ops[c.op].Kind == linearizability.Get || name == "" {
			continue
		}
		if c.clerk != clerk {
			others[name] = c.op
		} else if first, known := own[name]; known && first != c.op {
			return nil
		} else {
			own[name] = c.op
		}
	}
	for _, c := range l.calls {
		name := describe(identity(c.args, &l.ops[c.op]))
		if other, taken := others[name]; taken && len(own) > 1 && own[name] == c.op && c.clerk == clerk {
			return newFinding(DuplicateClientIDs, c.sent, -1, "Servers can only see the requests.",
				"%s and %s both sent a request with %s; the requests were %v and %v",
				l.client(c.op), l.client(other), name, &l.ops[c.op], &l.ops[other])
		}
	}
	return nil
}

// misplacedAppend finds an Append that did not add its value at the end.
func (l *analysis) misplacedAppend(read int) *rules.Finding {
	z := &l.ops[read]
	if z.Kind != linearizability.Get || z.Server == 0 {
		return nil
	}
	var added []int // the appends that the read observed
	longer := false // an earlier read returned a longer value
	for op := range l.ops {
		switch o := &l.ops[op]; {
		case o.Kind == linearizability.Put && o.Key == z.Key && o.Return > 0 && o.Return < z.Call:
			added, longer = nil, false // a new value begins
		case o.Key != z.Key || o.Call > z.Return:
		case o.Kind == linearizability.Append && o.Value != "" && strings.Contains(z.Got, o.Value):
			added = append(added, op)
		case o.Kind == linearizability.Get && o.Return > 0:
			longer = longer || len(o.Got) > len(z.Got)
		}
	}
	for i := 1; i < len(added); i++ {
		a, b := &l.ops[added[i-1]], &l.ops[added[i]]
		if a.Client == b.Client && a.Return > 0 && a.Return < b.Call && a.Value != b.Value &&
			strings.Index(z.Got, b.Value) < strings.Index(z.Got, a.Value) {
			return newFinding(AppendAtEnd, b.Return, z.Server-1, "",
				"server %d put the value of %v in front of the earlier %v", z.Server-1, b, a)
		}
	}
	if len(added) != 1 || longer || z.Got != l.ops[added[0]].Value {
		return nil
	}
	o := &l.ops[added[0]]
	for op := range added[0] {
		if was := &l.ops[op]; was.Kind == linearizability.Append && was.Key == z.Key && was.Value != "" &&
			was.Client == o.Client && was.Err == linearizability.OK && was.Return > 0 {
			return newFinding(AppendAtEnd, o.Return, z.Server-1, "",
				"server %d replaced the value instead of appending in %v; the earlier %v is gone", z.Server-1, o, was)
		}
	}
	return nil
}
