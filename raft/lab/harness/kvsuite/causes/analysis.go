package causes

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

// An analysis indexes the recorded run after a test has failed.
type analysis struct {
	*Recorder
	ops     []linearizability.Op
	callsOf map[int][]*call // by operation, in the order they were sent
	log     []*entry        // the committed entries
	// leaves holds the scalar fields of each entry's command.
	leaves map[entryID][]leaf
}

func (r *Recorder) analyze(ops []linearizability.Op) *analysis {
	l := &analysis{Recorder: r, ops: ops, callsOf: map[int][]*call{}, log: r.committed(), leaves: map[entryID][]leaf{}}
	for _, c := range r.calls {
		l.callsOf[c.op] = append(l.callsOf[c.op], c)
	}
	for p, e := range r.entries {
		l.leaves[p] = leaves(e.command)
	}
	return l
}

// answer returns the call whose reply the client used as the result of an operation, or nil.
func (l *analysis) answer(op int) *call {
	for _, c := range slices.Backward(l.callsOf[op]) {
		if c.returned > 0 && c.lossReason == 0 && outcomeOf(c.reply) != refused && c.returned <= l.ops[op].Return {
			return c
		}
	}
	return nil
}

// delivered returns the calls of an operation that reached a server.
func (l *analysis) delivered(op int) []*call {
	return slices.DeleteFunc(slices.Clone(l.callsOf[op]), func(c *call) bool { return c.delivered == 0 })
}

// belongsTo reports whether a log entry holds the request of an operation. A client may write the same value again
// later, so the entry must also have been created before any such later operation began.
func (l *analysis) belongsTo(e *entry, op int) bool {
	o := &l.ops[op]
	if e.sent < o.Call || !isCommandOf(l.leaves[e.entryID], o) {
		return false
	}
	if o.Kind == linearizability.Get { // the key alone does not identify a read
		if len(l.callsOf[op]) == 0 {
			return false
		}
		name := identity(l.callsOf[op][0].args, o)
		return len(name) > 0 && !slices.ContainsFunc(name, func(part leaf) bool {
			return !slices.ContainsFunc(l.leaves[e.entryID], func(l leaf) bool { return l.text == part.text })
		})
	}
	for i := op + 1; i < len(l.ops); i++ {
		if next := &l.ops[i]; next.Call > e.sent {
			break
		} else if next.Client == o.Client && next.Kind == o.Kind && next.Key == o.Key && next.Value == o.Value {
			return false
		}
	}
	return true
}

// committedOf returns the committed entries of an operation.
func (l *analysis) committedOf(op int) []*entry {
	return slices.DeleteFunc(slices.Clone(l.log), func(e *entry) bool { return !l.belongsTo(e, op) })
}

// logIsReadable reports whether the clients' requests can be recognized in the log.
func (l *analysis) logIsReadable() bool {
	const tried = 50 // the first writes may be lost
	n := 0
	for op := range l.ops {
		if o := &l.ops[op]; o.Kind == linearizability.Get || o.Value == "" {
			continue
		}
		if len(l.committedOf(op)) > 0 {
			return true
		}
		if n++; n == tried {
			break
		}
	}
	return false
}

// newFinding returns a finding, which is marked as certain if proof is not empty. server is -1 if no single server is
// at fault.
func newFinding(rule rules.Rule, at time.Duration, server int, proof, format string, args ...any) *rules.Finding {
	f := rules.NewFinding(rule, strconv.Itoa(server), fmt.Sprintf(format, args...))
	f.At, f.Certain, f.Proof = at, proof != "", proof
	return f
}

// observed returns a fact that several bugs can cause. Reports show its label instead of its rule, which only
// supplies the hints.
func observed(rule rules.Rule, at time.Duration, server int, format string, args ...any) *rules.Finding {
	f := newFinding(rule, at, server, "", format, args...)
	f.Label = rules.LabelObserved
	return f
}

// stalled is like observed, for something that did not happen.
func stalled(rule rules.Rule, at time.Duration, server int, format string, args ...any) *rules.Finding {
	f := newFinding(rule, at, server, "", format, args...)
	f.Label = rules.LabelStalled
	return f
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// client returns the name of the client of an operation.
func (l *analysis) client(op int) string { return fmt.Sprintf("client %d", l.ops[op].Client) }

// indexes formats the indexes of entries as "index 3" or "indexes 3 and 5".
func indexes(entries []*entry) string {
	var words []string
	for _, e := range entries {
		words = append(words, strconv.Itoa(e.index))
	}
	if len(words) == 1 {
		return "index " + words[0]
	}
	return "indexes " + strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}
