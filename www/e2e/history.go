package e2e

import (
	"fmt"
	"sync"
	"time"
)

// history.go: the commands of clients and their results. check.go checks them.

// A history records operations outside the browsers, so that it survives any tab failure. It records the call before
// the tab gets the operation and the return after the reply arrives, so the operation took effect between the two.
type history struct {
	began time.Time

	mu         sync.Mutex
	operations []*operation
}

func newHistory() *history { return &history{began: time.Now()} }

// verb is what an operation does to its key.
type verb string

const (
	verbPut    verb = "put"
	verbGet    verb = "get"
	verbCAS    verb = "cas"
	verbDelete verb = "delete"
	verbUpdate verb = "update"
	// verbLocked is an update made while holding a lock. The command also checks that the lock is still held.
	verbLocked verb = "update under a lock"
)

// outcome is what the client knows about an operation.
type outcome string

const (
	// answered: it took effect, and the client has its result.
	answered outcome = "answered"
	// mismatched: a cas failed because it found a different value, which is its result.
	mismatched outcome = "mismatch"
	// refused: it definitely had no effect.
	refused outcome = "refused"
	// unknown: it may take effect at any time after its call, once, or never.
	unknown outcome = "unknown"
)

// An operation is one command of one client. Only that client modifies it, and not after ret is set.
type operation struct {
	client string
	tab    user // the tab that sent it
	verb   verb
	key    string
	value  content // put, cas, update: the value that it writes
	old    content // cas: the value that it expects

	call, ret time.Duration // since the history began; ret is 0 while in flight
	outcome   outcome
	result    content // answered, mismatched: the result or the value found; for an update, the replaced value
	index     uint64  // answered: the index in the log
	term      uint64
	why       string // refused, unknown: the failure's code, or an error
}

// content is a key's value, or the absence of one.
type content struct {
	found bool
	text  string
}

func some(text string) content { return content{true, text} }

var none content

func contentOf(value *string) content {
	if value == nil {
		return none
	}
	return some(*value)
}

func (c content) String() string {
	if !c.found {
		return "nothing"
	}
	return fmt.Sprintf("%q", c.text)
}

// writes reports whether the operation changes its key if it takes effect.
func (o *operation) writes() bool { return o.verb != verbGet }

// updates reports whether the operation replaces the value that it has read.
func (o *operation) updates() bool { return o.verb == verbUpdate || o.verb == verbLocked }

// contentAfter returns the key's content after the operation has taken effect.
func (o *operation) contentAfter() content {
	if o.verb == verbDelete {
		return none
	}
	return o.value
}

func (o *operation) String() string {
	s := fmt.Sprintf("%s: %s %s", o.client, o.verb, o.key)
	switch o.verb {
	case verbPut, verbUpdate, verbLocked:
		s += " " + o.value.String()
	case verbCAS:
		s += fmt.Sprintf(" from %v to %v", o.old, o.value)
	}
	s += fmt.Sprintf(", called at %v", o.call.Round(time.Microsecond))
	switch o.outcome {
	case answered:
		s += fmt.Sprintf(", answered at %v: %v at index %d of term %d", o.ret.Round(time.Microsecond), o.result, o.index,
			o.term)
	case "":
		s += ", under way"
	case mismatched:
		s += fmt.Sprintf(", found %v at %v", o.result, o.ret.Round(time.Microsecond))
	default:
		s += fmt.Sprintf(", %s at %v: %s", o.outcome, o.ret.Round(time.Microsecond), o.why)
	}
	return s
}

// begin records the call of an operation. The outcome is unknown until history.end is called.
func (h *history) begin(o operation) *operation {
	o.outcome = unknown
	h.mu.Lock()
	defer h.mu.Unlock()
	o.call = time.Since(h.began)
	h.operations = append(h.operations, &o)
	return h.operations[len(h.operations)-1]
}

// end records the return of an operation.
func (h *history) end(o *operation, outcome outcome, result Result, why string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	o.ret = max(time.Since(h.began), 1)
	o.outcome, o.why = outcome, why
	o.result, o.index, o.term = contentOf(result.Value), result.Index, result.Term
}

// answered counts the operations that were answered.
func (h *history) answered() (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, o := range h.operations {
		if o.outcome == answered {
			n++
		}
	}
	return n
}

// seen returns the operations so far, in the order of their calls. The outcome of an operation
// without an answer is unknown.
func (h *history) seen() []operation {
	h.mu.Lock()
	defer h.mu.Unlock()
	all := make([]operation, len(h.operations))
	for i, o := range h.operations {
		all[i] = *o
	}
	return all
}
