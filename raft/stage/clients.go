package stage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft"
	linear "tabraft/raft/linearizability"
)

// clients.go: client requests and their replies. The state machine is a single register, which holds the last command
// written.
//
// A numbered client, as in "ask 1 2 x=1", has at most one operation in progress. The history of these clients is
// checked for linearizability.

const (
	// anonymousClient is the client of "propose", which does not wait for a reply. Its writes are recorded because they
	// may explain what other clients read.
	anonymousClient = 0
	// noOp is the operation number of a read that is not recorded in the history.
	noOp = -1
	// registerKey is the register's name.
	registerKey = "x"
)

// clients holds the requests that are pending at one server.
type clients struct {
	writes []pendingWrite
	asked  map[uint64]pendingRead // ReadIndex requests by ticket; index is the commit index at the request
	reads  []pendingRead          // reads that wait for the state machine
}

// pendingWrite is a write that a server has accepted but not confirmed. op is its number in the client history.
type pendingWrite struct {
	entryID
	op      int
	command string
}

// pendingRead is a read that waits until index is applied. op is its number in the client history, or noOp.
type pendingRead struct {
	index uint64
	op    int
}

func (w *World) propose(a args) {
	h := w.running(number(a.word(0)))
	a.word(1)
	w.beginInput(0)
	for _, what := range a.words[1:] {
		w.submit(h, what, w.record(anonymousClient, what))
	}
	w.output(h)
}

// submit proposes a command to a server.
func (w *World) submit(h *host, what string, op int) {
	w.input(h, func(c *raft.Core) {
		index, term, err := c.Propose(h.now, []byte(what))
		if err != nil {
			w.printf("%d: %v", h.id, err)
			w.note("raft", h, w.refusal(h, err))
			return
		}
		w.author[entryID{index, term}] = op
		h.clients.writes = append(h.clients.writes, pendingWrite{entryID{index, term}, op, what})
	})
}

// refusal describes why a server rejects a client's request.
func (w *World) refusal(h *host, err error) string {
	switch {
	case err != raft.ErrNotLeader:
		return fmt.Sprintf("S%d refuses: %s", h.id, strings.TrimPrefix(err.Error(), "raft: "))
	case h.seen.Leader == raft.None:
		return fmt.Sprintf("S%d refuses: it knows no leader", h.id)
	}
	return fmt.Sprintf("S%d refuses: the leader is S%d", h.id, h.seen.Leader)
}

// answerWrites answers the clients that wait for the entry that h has just applied.
func (w *World) answerWrites(h *host, e raft.Entry) {
	h.clients.writes = slices.DeleteFunc(h.clients.writes, func(c pendingWrite) bool {
		switch {
		case c.index > e.Index:
			return false
		case c.index == e.Index && c.term == e.Term:
			w.written = true
			w.note("raft", h, fmt.Sprintf("S%d confirms %s", h.id, e.Data))
			w.repeated = w.repeated || w.commits[e.Index-1].isSkipped
			w.answer(h, c.op, "written")
		default:
			w.note("raft", h, fmt.Sprintf("S%d reports that its entry for %s was discarded", h.id, c.command))
		}
		return true
	})
}

// abandonWrites gives up the writes whose entries h has replaced with a snapshot. Their clients can retry.
func (w *World) abandonWrites(h *host, s *raft.Snapshot) {
	h.clients.writes = slices.DeleteFunc(h.clients.writes, func(c pendingWrite) bool {
		if c.index <= s.Index {
			w.note("raft", h, fmt.Sprintf("S%d cannot confirm %s, because a snapshot has no entries", h.id, c.command))
		}
		return c.index <= s.Index
	})
}

func (w *World) read(a args) {
	for _, id := range numbers(a.words) {
		h := w.running(id)
		w.beginInput(0)
		w.readFor(h, noOp)
	}
}

func (w *World) readFor(h *host, op int) {
	if w.bugs[readAtOnce] {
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
			h.clients.asked = map[uint64]pendingRead{}
		}
		h.clients.asked[ticket] = pendingRead{w.committed(), op}
	})
}

// mayRead handles the core's reply to ReadIndex, after which the read waits only for the state machine.
func (w *World) mayRead(h *host, r raft.Read) {
	least, asked := h.clients.asked[r.Ticket]
	if !asked {
		return // the answer arrived twice
	}
	delete(h.clients.asked, r.Ticket)
	if r.Index < least.index {
		w.fail(ruleReads, h, "S%d may read at entry %d, when %d were committed before the read began", h.id,
			r.Index, least.index)
	}
	h.clients.reads = append(h.clients.reads, pendingRead{r.Index, least.op})
}

// answerReads answers the reads whose index is applied.
func (w *World) answerReads(h *host) {
	h.clients.reads = slices.DeleteFunc(h.clients.reads, func(r pendingRead) bool {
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
		if f := &w.commits[i-1]; f.Kind == raft.EntryCommand && !f.isSkipped {
			return string(f.Data)
		}
	}
	return nothing
}

// nothing is the value before the first write.
const nothing = "nothing"

// clientHistory records the operations of all clients, for the linearizability check.
type clientHistory struct {
	ops    *linear.Recorder
	author map[entryID]int // by entry: the operation that wrote it
	marks  []eventRef      // by operation: the event of its request
	last   map[int]int     // by numbered client: its last operation
	// These fields serve the goal conditions of lessons.
	repeated bool // a write that is in the log twice took effect once
	overlaps bool // a client read a value while another client was replacing it
}

func newClientHistory() clientHistory {
	// The check needs only the order of requests and replies, which the recorder keeps without a clock.
	return clientHistory{ops: linear.NewRecorder(func() time.Duration { return 0 }),
		author: map[entryID]int{}, last: map[int]int{}}
}

// record adds an operation to the history. The operation is a read if text is empty, and otherwise a write.
func (w *World) record(client int, text string) int {
	o := linear.Op{Client: client, Kind: linear.Get, Key: registerKey}
	if text != "" {
		o.Kind, o.Value = linear.Put, valueOf(text)
	}
	w.marks = append(w.marks, w.mark(`"asked"`))
	op := w.ops.Call(o)
	if client != anonymousClient {
		w.last[client] = op
	}
	return op
}

// valueOf returns the value in a command such as x=1.
func valueOf(text string) string { return strings.TrimPrefix(text, registerKey+"=") }

// ask runs the command "ask", with which a numbered client writes or reads.
func (w *World) ask(a args) {
	h, client := w.running(number(a.word(0))), int(number(a.word(1)))
	if client == anonymousClient || client > maxServers {
		panic(usageError("clients have the numbers 1 to 9"))
	}
	text := strings.Join(a.words[2:], " ")
	op, known := w.last[client]
	w.beginInput(0)
	if text == "again" {
		ops := w.ops.Ops()
		if !known || ops[op].Return != 0 || ops[op].Kind != linear.Put {
			panic(usagef("client %d has no pending write to retry", client))
		}
		w.submit(h, registerKey+"="+ops[op].Value, op)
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
	w.submit(h, text, op)
	w.output(h)
}

// answer completes a client's operation, and checks that the history is still linearizable. For a read, text is the
// value.
func (w *World) answer(h *host, op int, text string) {
	if op == noOp {
		return
	}
	all := w.ops.Ops()
	o := all[op]
	if o.Client == anonymousClient || o.Return != 0 {
		return
	}
	found := ""
	if o.Kind == linear.Get && text != nothing {
		found = valueOf(text)
	}
	w.overlaps = w.overlaps || o.Kind == linear.Get && slices.ContainsFunc(all, func(other linear.Op) bool {
		return other.Client != anonymousClient && other.Kind == linear.Put && other.Return == 0 && other.Value != found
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

// isDuplicateWrite reports whether an entry that is about to be committed repeats a committed write.
func (w *World) isDuplicateWrite(e raft.Entry) bool {
	op, known := w.author[entryID{e.Index, e.Term}]
	return known && slices.ContainsFunc(w.commits, func(f committedEntry) bool {
		before, known := w.author[entryID{f.Index, f.Term}]
		return known && before == op
	})
}
