package causes

import (
	"cmp"
	"fmt"
	"slices"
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
	"Compare with the client's last sequence number when you apply a command, not when it arrives. "+
		"Do those numbers survive a snapshot?")

var NewRequestSkipped = rules.Define("new-request-skipped",
	"Every new request is executed.",
	"section 8 of the paper: only duplicates are skipped",
	"This request was acknowledged, but a later read lacks it. Does the store have it? If not, which line skipped it?",
	"Followers execute commands and snapshots too. Each client has its own sequence numbers, which may have gaps.")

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

// executedTwice describes a write whose value a read has returned twice.
func (l *analysis) executedTwice(write, read int) *rules.Finding {
	o, z, entries := &l.ops[write], &l.ops[read], l.committedOf(write)
	f := cmp.Or(l.retryWithoutID(write), newFinding(DuplicateExecuted, z.Return, z.Server-1, "",
		"%s read the value of %v more than once", l.client(read), o))
	if f.Rule == DuplicateExecuted && len(entries) > 1 {
		f = newFinding(f.Rule, cmp.Or(entries[1].replicatedAt, entries[1].sent), f.Server, "That is wrong with any Raft.",
			"%s; it is in the log at %s", f.Text, indexes(entries))
	}
	f.Notes, f.Written = l.attempts(write), o.Value
	return f
}

// retryWithoutID finds a retry that servers cannot recognize as a duplicate, because the request has no fields that
// stay the same in all attempts and also distinguish it from other requests.
func (l *analysis) retryWithoutID(op int) *rules.Finding {
	o := &l.ops[op]
	calls := slices.DeleteFunc(l.delivered(op), func(c *call) bool { return !isCommandOf(leaves(c.args), o) })
	if len(calls) < 2 {
		return nil
	}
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
		was, is := describe(without(first, stays)), describe(without(identity(calls[1].args, o), stays))
		if is == "" {
			return newFinding(RetryWithNewID, calls[1].sent, -1, "Servers can only see the request.",
				"%s retried %v; the lab found no ID in its attempts that %v did not have too", l.client(op), o, p)
		}
		return newFinding(RetryWithNewID, calls[1].sent, -1, "Servers can only see the request.",
			"%s sent %v with %s, and retried it with %s", l.client(op), o, was, is)
	}
	return nil
}

func without(all, some []leaf) []leaf {
	return slices.DeleteFunc(slices.Clone(all), func(l leaf) bool { return slices.Contains(some, l) })
}

// requestID returns the fields that identify a request. The version of a Put is none of them, because different clients
// rightly send the same one.
func (l *analysis) requestID(c *call) string {
	isVersion := func(field leaf) bool { return field.name == "Version" }
	return describe(slices.DeleteFunc(identity(c.args, &l.ops[c.op]), isVersion))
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
		name := l.requestID(c)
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
		name := l.requestID(c)
		if other, taken := others[name]; taken && len(own) > 1 && own[name] == c.op && c.clerk == clerk {
			return newFinding(DuplicateClientIDs, c.sent, -1, "Servers can only see the requests.",
				"%s and %s both sent a request with %s; the requests were %v and %v",
				l.client(c.op), l.client(other), name, &l.ops[c.op], &l.ops[other])
		}
	}
	return nil
}
