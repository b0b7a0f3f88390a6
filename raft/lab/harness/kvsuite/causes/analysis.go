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

// A look is all that is known after a test has failed.
type look struct {
	*Recorder
	ops []linearizability.Op
	of  map[int][]*call // by operation, in the order in which they were made
	log []*entry        // what is committed
	// leaves has the numbers and texts of the commands.
	leaves map[place][]leaf
}

func (r *Recorder) look(ops []linearizability.Op) *look {
	l := &look{Recorder: r, ops: ops, of: map[int][]*call{}, log: r.committed(), leaves: map[place][]leaf{}}
	for _, c := range r.calls {
		l.of[c.op] = append(l.of[c.op], c)
	}
	for p, e := range r.entries {
		l.leaves[p] = leaves(e.command)
	}
	return l
}

// answer returns the call whose reply the client has taken for the answer to an operation, or nil.
func (l *look) answer(op int) *call {
	for _, c := range slices.Backward(l.of[op]) {
		if c.ended > 0 && c.why == 0 && read(c.reply) != refused && c.ended <= l.ops[op].Return {
			return c
		}
	}
	return nil
}

// delivered returns the calls of an operation that have reached a server.
func (l *look) delivered(op int) []*call {
	return slices.DeleteFunc(slices.Clone(l.of[op]), func(c *call) bool { return c.delivered == 0 })
}

// isOf reports whether an entry is a request of an operation. Clients may use a text again in a later round.
func (l *look) isOf(e *entry, op int) bool {
	o := &l.ops[op]
	if e.sent < o.Call || !has(l.leaves[e.place], o) {
		return false
	}
	if o.Kind == linearizability.Get { // its key is not enough
		if len(l.of[op]) == 0 {
			return false
		}
		name := identity(l.of[op][0].args, o)
		return len(name) > 0 && !slices.ContainsFunc(name, func(part leaf) bool {
			return !slices.ContainsFunc(l.leaves[e.place], func(l leaf) bool { return l.text == part.text })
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
func (l *look) committedOf(op int) []*entry {
	return slices.DeleteFunc(slices.Clone(l.log), func(e *entry) bool { return !l.isOf(e, op) })
}

// readable reports whether the log shows which requests are in it.
func (l *look) readable() bool {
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

// found returns a finding. Without a proof it is not certain. server is -1 if a client has broken the rule.
func found(rule rules.Rule, at time.Duration, server int, proof, format string, args ...any) *rules.Finding {
	f := rules.NewFinding(rule, strconv.Itoa(server), fmt.Sprintf(format, args...))
	f.At, f.Certain, f.Proof = at, proof != "", proof
	return f
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// client returns the name of the client of an operation.
func (l *look) client(op int) string { return fmt.Sprintf("client %d", l.ops[op].Client) }

// indexes returns the places of entries in words: index 3, or indexes 3 and 5.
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
