package causes

import (
	"bytes"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

const serialNumbers = "section 8 of the paper: clients assign unique serial numbers to every command"

var NewNumber = rules.Define("retry-with-new-number",
	"A request that is sent again keeps its number.",
	serialNumbers,
	"The client sends the same request a second time. How can a server see that?",
	"Choose the number once for each call of Put or Append, before the loop that asks the servers.")

var SameNumbers = rules.Define("clients-with-same-numbers",
	"No two clients give their requests the same name.",
	serialNumbers,
	"Servers do not see who calls them. What tells the requests of two clients apart?",
	"Each client needs an id of its own, such as a large random number.")

var RepetitionCounts = rules.Define("repetition-carried-out",
	"A request that is in the log twice is carried out once.",
	"section 8 of the paper: a command whose serial number has been executed already is answered without executing it again",
	"The log has this request twice, since the client had to send it again. Where do you notice that?",
	"Compare the number with that of the client's last request when you apply a command, not when it arrives.")

var NewLeftOut = rules.Define("new-request-left-out",
	"A new request is carried out.",
	"section 8 of the paper: only a repetition is not executed",
	"The log has this request, and the data does not. Which condition has left it out?",
	"Numbers of different clients have nothing to do with one another, and they may have gaps.")

var NumbersNotInSnapshot = rules.Define("numbers-not-in-snapshot",
	"A snapshot has all of the service's state: also the numbers of the requests that were carried out.",
	"section 8 of the paper: the state machine tracks the latest serial number for each client",
	"A server begins with a snapshot. How does it know which requests are in it?",
	"Put what you need to recognize a repetition into the snapshot, beside the data.")

var AppendAtEnd = rules.Define("append-adds-at-end",
	"Append adds its text to the end of the value that is there.",
	"the lab's rule",
	"What was the value before, and what is it after the Append?",
	"Look at the line that changes the data.")

// doubled explains why a write has happened twice. read is the operation that shows it.
func (l *look) doubled(write, read int) *rules.Finding {
	o, calls, entries, id := &l.ops[write], l.delivered(write), l.committedOf(write), l.ops[read].Server-1
	if len(calls) > 1 {
		if f := l.unrecognizable(write, calls); f != nil {
			return f
		}
	}
	if id < 0 {
		return nil
	}
	at := l.ops[read].Return
	// Its data can have come from another server, in a snapshot that has the write twice.
	for i := range l.servers {
		server := (id + i) % len(l.servers)
		for _, snapshot := range [][]byte{l.servers[server].first, l.servers[server].leaders} {
			if bytes.Count(snapshot, []byte(o.Value)) == 1 && l.recognizes(write) {
				return found(NumbersNotInSnapshot, at, server, "", "server %d carries out %v, although it had begun with a snapshot that has it; otherwise it recognizes repetitions", server, o)
			}
		}
	}
	switch {
	case len(entries) > 1:
		return found(RepetitionCounts, entries[1].sent, id, "No service may do so, whatever Raft is below it.",
			"server %d carries out %v each time that it is in the log, at %s", id, o, indexes(entries))
	case len(calls) > 1:
		return found(RepetitionCounts, calls[1].delivered, id, "", "server %d has carried out %v twice; the client had sent it %d times", id, o, len(calls))
	}
	return found(RepetitionCounts, at, id, "", "server %d has carried out %v twice, although the client sent it once", id, o)
}

// unrecognizable looks for a request that servers cannot recognize when it comes again: no part of it is
// the same each time and differs from the client's other requests.
func (l *look) unrecognizable(op int, calls []*call) *rules.Finding {
	o := &l.ops[op]
	first := identity(calls[0].args, o)
	stays := first
	for _, c := range calls[1:] {
		stays = common(stays, identity(c.args, o))
	}
	for other := range l.ops {
		p := &l.ops[other]
		if other == op || p.Kind == linearizability.Get || len(l.of[other]) == 0 || len(common(stays, identity(l.of[other][0].args, p))) < len(stays) {
			continue
		}
		was, is := "no number", ""
		if now := identity(calls[1].args, o); len(first) > 0 {
			was, is = describe(without(first, stays)), describe(without(now, stays))
		}
		if is == "" {
			return found(NewNumber, calls[1].sent, -1, "Servers see nothing but the request.", "%s sends %v again, and nothing in it says that it is not a new request", l.client(op), o)
		}
		return found(NewNumber, calls[1].sent, -1, "Servers see nothing but the request.", "%s sends %v with %s, and again with %s", l.client(op), o, was, is)
	}
	return nil
}

func without(all, some []leaf) []leaf {
	return slices.DeleteFunc(slices.Clone(all), func(l leaf) bool { return slices.Contains(some, l) })
}

// recognizes reports whether some other request was in the log twice and in an answer once.
func (l *look) recognizes(except int) bool {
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

// sameName looks for another client's request with the same parts, apart from the data. It must be these parts
// that tell the client's own requests apart.
func (l *look) sameName(op int) *rules.Finding {
	if len(l.of[op]) == 0 {
		return nil
	}
	clerk := l.of[op][0].clerk
	own, others := map[string]int{}, map[string]int{} // by the description of a request: its operation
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
			return found(SameNumbers, c.sent, -1, "Servers see nothing but the requests.", "%s and %s have both sent a request with %s: %v, and %v",
				l.client(c.op), l.client(other), name, &l.ops[c.op], &l.ops[other])
		}
	}
	return nil
}

// misplaced looks for appends that do not add their text at the end.
func (l *look) misplaced(read int) *rules.Finding {
	z := &l.ops[read]
	if z.Kind != linearizability.Get || z.Server == 0 {
		return nil
	}
	var added []int // to the value, by one client
	longer := false // some answer has more than one text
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
		if a.Client == b.Client && a.Return > 0 && a.Return < b.Call && a.Value != b.Value && strings.Index(z.Got, b.Value) < strings.Index(z.Got, a.Value) {
			return found(AppendAtEnd, b.Return, z.Server-1, "", "server %d has the text of %v in front of that of %v", z.Server-1, b, a)
		}
	}
	if len(added) != 1 || longer || z.Got != l.ops[added[0]].Value {
		return nil
	}
	o := &l.ops[added[0]]
	for op := range added[0] {
		if was := &l.ops[op]; was.Kind == linearizability.Append && was.Key == z.Key && was.Value != "" && was.Client == o.Client && was.Err == linearizability.OK && was.Return > 0 {
			return found(AppendAtEnd, o.Return, z.Server-1, "", "server %d has nothing but the text of %v as the value; %v was before it", z.Server-1, o, was)
		}
	}
	return nil
}
