package stage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft"
	linear "tabraft/raft/linearizability"
)

// clients.go: what clients ask of a server, and its answers. The state machine is a single value:
// the last command written.
//
// A client with a number, as in "ask 1 2 x=1", has at most one operation under way. The history of
// these clients must be linearizable, or the world stops.

const (
	// somebody writes by "propose", and waits for no answer. Such writes may explain what others read.
	somebody = 0
	// noOp is for reads that are not in the history.
	noOp = -1
	// theKey is the name of the value in what clients are told.
	theKey = "x"
)

// clients are the clients that wait for an answer of one server.
type clients struct {
	writes []written
	asked  map[uint64]reading // by ticket; the index is the last one that was committed when the client asked
	reads  []reading
}

// written is a command that waits at the server that accepted it. op is its number in the history of the
// clients.
type written struct {
	place
	op int
}

// reading is a read, which waits until this index is applied. op is as in written, or noOp.
type reading struct {
	index uint64
	op    int
}

func (w *World) propose(a args) {
	h := w.running(number(a.word(0)))
	a.word(1)
	w.moment(0)
	for _, what := range a.words[1:] {
		w.give(h, what, w.record(somebody, what))
	}
	w.output(h)
}

// give gives a server a command.
func (w *World) give(h *host, what string, op int) {
	w.input(h, func(c *raft.Core) {
		index, term, err := c.Propose(h.now, []byte(what))
		if err != nil {
			w.printf("%d: %v", h.id, err)
			w.note("raft", h, w.refusal(h, err))
			return
		}
		w.author[place{index, term}] = op
		h.clients.writes = append(h.clients.writes, written{place{index, term}, op})
	})
}

// refusal returns the answer to a client that this server cannot serve.
func (w *World) refusal(h *host, err error) string {
	switch {
	case err != raft.ErrNotLeader:
		return fmt.Sprintf("S%d refuses: %v", h.id, err)
	case h.seen.Leader == raft.None:
		return fmt.Sprintf("S%d refuses: it knows no leader", h.id)
	}
	return fmt.Sprintf("S%d refuses: the leader is S%d", h.id, h.seen.Leader)
}

// answerWrites answers the clients that wait for the entry that h has just applied.
func (w *World) answerWrites(h *host, e raft.Entry) {
	h.clients.writes = slices.DeleteFunc(h.clients.writes, func(c written) bool {
		switch {
		case c.index > e.Index:
			return false
		case c.index == e.Index && c.term == e.Term:
			w.written = true
			w.note("raft", h, fmt.Sprintf("S%d confirms: %s is committed", h.id, e.Data))
			w.repeated = w.repeated || !w.flaws[runTwice] && w.repeats(e.Index)
			w.answer(h, c.op, "written")
		default:
			w.note("raft", h, fmt.Sprintf("S%d reports that the write was discarded", h.id))
		}
		return true
	})
}

func (w *World) read(a args) {
	for _, id := range numbers(a.words) {
		h := w.running(id)
		w.moment(0)
		w.readFor(h, noOp)
	}
}

func (w *World) readFor(h *host, op int) {
	if w.flaws[readAtOnce] {
		w.readAtOnce(h, op)
		return
	}
	w.act(h, func(c *raft.Core) {
		ticket, err := c.ReadIndex(h.now)
		if err != nil {
			w.printf("%d: %v", h.id, err)
			w.note("raft", h, w.refusal(h, err))
			return
		}
		if h.clients.asked == nil {
			h.clients.asked = map[uint64]reading{}
		}
		h.clients.asked[ticket] = reading{w.committed(), op}
	})
}

// mayRead handles the core's answer to a read.
func (w *World) mayRead(h *host, r raft.Read) {
	least, asked := h.clients.asked[r.Ticket]
	if !asked {
		return // the answer arrived twice
	}
	delete(h.clients.asked, r.Ticket)
	if r.Index < least.index {
		w.fail(ruleReads, h, "S%d may read at entry %d, when %d were committed before the read began", h.id, r.Index, least.index)
	}
	h.clients.reads = append(h.clients.reads, reading{r.Index, least.op})
}

// answerReads answers the reads whose index is applied.
func (w *World) answerReads(h *host) {
	h.clients.reads = slices.DeleteFunc(h.clients.reads, func(r reading) bool {
		if r.index > h.seen.applied {
			return false
		}
		value := w.valueAt(h.seen.applied)
		w.note("raft", h, fmt.Sprintf("S%d answers: %s", h.id, value))
		w.answer(h, r.op, value)
		return true
	})
}

// valueAt returns the state machine's value after the entry at index.
func (w *World) valueAt(index uint64) string {
	for i := index; i > 0; i-- {
		if f := &w.facts[i-1]; f.Kind == raft.EntryCommand && (w.flaws[runTwice] || !w.repeats(i)) {
			return string(f.Data)
		}
	}
	return nothing
}

// nothing is the value before the first write.
const nothing = "nothing"

// answers is the history of the clients.
type answers struct {
	ops    *linear.Recorder
	author map[place]int // by entry: the operation that wrote it
	marks  []mark        // by operation: the event that shows the question
	last   map[int]int   // by client with a number: its last operation
	// For the goals of lessons.
	repeated bool // a write that stands in the log twice took effect once
	overlaps bool // a client read the value that another one was replacing
}

func (w *World) newAnswers() answers {
	return answers{ops: linear.NewRecorder(func() time.Duration { return w.at }), author: map[place]int{}, last: map[int]int{}}
}

// record adds an operation to the history. Without a text it is a read.
func (w *World) record(client int, text string) int {
	o := linear.Op{Client: client, Kind: linear.Get, Key: theKey}
	if text != "" {
		o.Kind, o.Value = linear.Put, valueOf(text)
	}
	w.marks = append(w.marks, w.mark(`"asked"`))
	op := w.ops.Call(o)
	if client != somebody {
		w.last[client] = op
	}
	return op
}

// valueOf returns the value in a command such as x=1.
func valueOf(text string) string { return strings.TrimPrefix(text, theKey+"=") }

// ask lets a client write or read.
func (w *World) ask(a args) {
	h, client := w.running(number(a.word(0))), int(number(a.word(1)))
	if client == somebody || client > maxServers {
		panic(usage("clients have the numbers 1 to 9"))
	}
	text := strings.Join(a.words[2:], " ")
	op, known := w.last[client]
	w.moment(0)
	if text == "again" {
		ops := w.ops.Ops()
		if !known || ops[op].Return != 0 || ops[op].Kind != linear.Put {
			panic(usagef("client %d has no pending write to retry", client))
		}
		w.give(h, theKey+"="+ops[op].Value, op)
		w.output(h)
		return
	}
	op = w.record(client, text)
	o := w.event("asked")
	o.number("operation", op)
	o.number("client", client)
	if text == "" {
		o.text("text", "read")
	} else {
		o.text("text", "write "+text)
	}
	w.add(o)
	if text == "" {
		w.readFor(h, op)
		return
	}
	w.give(h, text, op)
	w.output(h)
}

// answer tells a client the result of its operation, and checks the answers so far. text is the value
// for a read.
func (w *World) answer(h *host, op int, text string) {
	if op == noOp {
		return
	}
	all := w.ops.Ops()
	o := all[op]
	if o.Client == somebody || o.Return != 0 {
		return
	}
	found := ""
	if o.Kind == linear.Get && text != nothing {
		found = valueOf(text)
	}
	w.overlaps = w.overlaps || o.Kind == linear.Get && slices.ContainsFunc(all, func(other linear.Op) bool {
		return other.Client != somebody && other.Kind == linear.Put && other.Return == 0 && other.Value != found
	})
	w.ops.Return(op, found, 0, linear.OK)
	told := w.mark(`"answered"`)
	e := w.event("answered")
	e.number("operation", op)
	e.text("text", text)
	w.add(e)
	verdict := linear.Check(w.ops.Ops())
	if len(verdict.Ops) == 0 {
		return
	}
	for _, op := range verdict.Ops {
		w.proof = append(w.proof, w.marks[op])
	}
	w.proof = append(w.proof, told)
	w.fail(ruleLinear, h, "%s", strings.TrimSuffix(verdict.Text, "."))
}

// repeats reports whether the committed entry at index is a write that was committed before.
func (w *World) repeats(index uint64) bool {
	op, known := w.author[place{index, w.facts[index-1].Term}]
	return known && slices.ContainsFunc(w.facts[:index-1], func(f fact) bool {
		before, known := w.author[place{f.Index, f.Term}]
		return known && before == op
	})
}
