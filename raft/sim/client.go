package sim

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"tabraft/raft"
	"tabraft/raft/kv"
)

// client.go: clients with sessions. Each has one operation in flight, which it retries at any server until it gets a
// reply.

// opKind is what an operation does.
type opKind uint8

const (
	opPut opKind = iota
	opCAS
	opDelete
	opGet  // through the log
	opRead // a linearizable read, which adds no entry
	opKinds
)

var opNames = [opKinds]string{"put", "cas", "delete", "get", "read"}

// op is one operation of a client, with its result.
type op struct {
	client   *client
	kind     opKind
	key      string
	value    string
	expected kv.Result // for a cas: the value that the operation expects
	bytes    []byte    // the encoded command
	seq      uint64    // the command's sequence number in the session

	call, ret int64 // the event numbers of the call and the return
	result    kv.Result
	unknown   bool // the operation has no answer so far
}

func (o *op) String() string {
	s := fmt.Sprintf("client %d, events %d to %d: %s %s", o.client.name, o.call, o.ret, opNames[o.kind], o.key)
	if o.ret == math.MaxInt64 {
		s = fmt.Sprintf("client %d, from event %d on: %s %s", o.client.name, o.call, opNames[o.kind], o.key)
	}
	switch o.kind {
	case opPut:
		s += " = " + o.value
	case opCAS:
		s += fmt.Sprintf(": %q -> %s", o.expected.Value, o.value)
	}
	if o.unknown {
		return s + ", not answered"
	}
	return s + fmt.Sprintf(": %s %q", o.result.Code, o.result.Value)
}

type client struct {
	name    int
	session *kv.Session
	op      *op                  // the unfinished operation, or nil
	count   int                  // how many operations the client has begun
	seen    map[string]kv.Result // by key: the last value that the client saw
	attempt int                  // number of the client's last read request; replies to earlier ones are ignored
	wake    clientSchedule       // used by the random scheduler
}

// waiting is a command that a server has accepted and not yet answered.
type waiting struct {
	index, term uint64
	client      *client
	op          *op // nil: the command opens the session
}

// reader is a client that waits for a read, with the number of its request.
type reader struct {
	client  *client
	attempt int
}

// act begins an operation at a server, or retries the client's unfinished one. For a new operation, code%8 selects the
// kind and code/8 the key.
func (w *world) act(c *client, s *server, code uint64) {
	switch {
	case c.session == nil:
		open := kv.Command{Op: kv.OpenSession}
		w.propose(c, s, nil, mustEncode(&open))
		return
	case c.op == nil:
		w.beginOp(c, code)
		if w.trace != nil {
			w.trace.line("client %d begins to %s %s", c.name, opNames[c.op.kind], c.op.key)
		}
	case c.op.kind == opRead:
		w.stats[ReadsRetried]++
		c.op.call = int64(w.steps) // the read begins again
	default:
		w.stats[CommandsRetried]++
	}
	if c.op.kind != opRead {
		w.propose(c, s, c.op, c.op.bytes)
		return
	}
	c.attempt++
	if w.bug == staleReads {
		w.answerRead(reader{c, c.attempt}, s)
		return
	}
	s.asking = append(s.asking, reader{c, c.attempt})
	if w.scheduler != nil {
		w.scheduler.afterInput(s)
	}
}

func (w *world) beginOp(c *client, code uint64) {
	kind := opKind(code % 8 % uint64(opKinds))
	base := int(code / 8 % uint64(w.set.Keys))
	name := w.keyName(base)
	k := w.history[name]
	c.count++
	o := &op{client: c, kind: kind, key: name, call: int64(w.steps), ret: math.MaxInt64, unknown: true}
	o.value = strconv.Itoa(c.name) + "." + strconv.Itoa(c.count)
	cmd := kv.Command{Key: name, Value: o.value}
	switch kind {
	case opPut:
		cmd.Op = kv.Put
	case opCAS:
		cmd.Op = kv.CAS
		o.expected = c.seen[name]
		cmd.Old, cmd.OldAbsent = o.expected.Value, !o.expected.Found
	case opDelete:
		cmd.Op = kv.Delete
	case opGet:
		cmd.Op = kv.Get
	}
	if kind != opRead {
		if err := c.session.Stamp(&cmd); err != nil {
			w.fail(rulePossible, "client %d: %v", c.name, err)
		}
		o.seq, o.bytes = cmd.Seq, mustEncode(&cmd)
	}
	c.op = o
	k.ops = append(k.ops, o)
}

// keyName returns the key that is currently in the slot base. After historyLength operations, a new key takes over the
// slot.
func (w *world) keyName(base int) string {
	name := w.inUse[base]
	if name == "" || len(w.history[name].ops) >= historyLength {
		w.generation++
		name = fmt.Sprintf("k%d.%d", base, w.generation)
		w.inUse[base] = name
		w.history[name] = &keyHistory{}
		w.keys = append(w.keys, name)
	}
	return name
}

func mustEncode(c *kv.Command) []byte {
	b, err := c.AppendTo(nil)
	if err != nil {
		panic(err) // the clients stay within the limits
	}
	return b
}

func (w *world) propose(c *client, s *server, o *op, data []byte) {
	index, term, err := s.core.Propose(w.localTime(s), data)
	switch {
	case err == nil:
		w.checkNotTransferring(s)
		s.waiting = append(s.waiting, waiting{index, term, c, o})
	case errors.Is(err, raft.ErrNotLeader):
		w.refused(c, s)
	case errors.Is(err, raft.ErrOverloaded):
		w.stats[Overloads]++
		w.refused(c, s)
	case errors.Is(err, raft.ErrTransferring):
		w.stats[RefusedTransferring]++
		w.refused(c, s)
	default:
		w.fail(rulePossible, "server %d: Propose: %v", s.name(), err)
	}
	w.input(s)
}

// refused tells the random scheduler, if it is running, that server s has rejected a client's request.
func (w *world) refused(c *client, s *server) {
	if w.scheduler != nil {
		w.scheduler.scheduleRetry(c, s)
	}
}

// answerCommands answers the clients that wait for the entry that s has just applied.
func (w *world) answerCommands(s *server, e *raft.Entry) {
	kept := s.waiting[:0]
	for _, q := range s.waiting {
		switch {
		case q.index > e.Index:
			kept = append(kept, q)
		case q.index < e.Index || q.term != e.Term:
			// A snapshot or another leader's entry has replaced the client's entry.
			w.refused(q.client, s)
		default:
			w.answer(q.client, q.op, e.Index)
		}
	}
	clear(s.waiting[len(kept):])
	s.waiting = kept
}

// answer gives a client the result of its command.
func (w *world) answer(c *client, o *op, index uint64) {
	if o == nil {
		if c.session == nil {
			c.session, c.seen = kv.NewSession(index), map[string]kv.Result{}
			w.idle(c)
		}
		return
	}
	if c.op != o {
		return // a retry of a command that was already answered
	}
	w.stats[Commands]++
	c.session.Answered(o.seq)
	w.finish(c, w.results[index])
}

// answerRead answers a read with what the server has applied.
func (w *world) answerRead(a reader, s *server) {
	c := a.client
	if c.op == nil || c.attempt != a.attempt {
		return // the client has asked another server since
	}
	if s.view.Role == raft.Leader {
		w.stats[ReadsByLeader]++
	} else {
		w.stats[ReadsByFollower]++
	}
	if w.set.LeaseReads {
		w.stats[ReadsByLease]++
	}
	w.finish(c, w.history[c.op.key].at(s.applied))
}

func (w *world) finish(c *client, r kv.Result) {
	o := c.op
	o.result, o.ret, o.unknown = r, int64(w.steps), false
	if w.trace != nil {
		w.trace.line("%s", o)
	}
	if r.Code == kv.SessionExpired || r.Code == kv.Refused {
		w.fail(rulePossible, "client %d is told %s: %s", c.name, r.Code, r.Value)
	}
	switch {
	case o.kind == opDelete:
		c.seen[o.key] = kv.Result{}
	case o.kind == opPut, o.kind == opCAS && r.Code == kv.OK:
		c.seen[o.key] = kv.Result{Found: true, Value: o.value}
	default:
		c.seen[o.key] = kv.Result{Found: r.Found, Value: r.Value}
	}
	c.op = nil
	w.idle(c)
}

// idle tells the random scheduler, if it is running, that a client may begin its next operation.
func (w *world) idle(c *client) {
	if w.scheduler != nil {
		w.scheduler.scheduleNextOp(c)
	}
}

// applyToOracle applies a command to the reference state machine, and records the new values for the histories.
func (w *world) applyToOracle(f *committedEntry) kv.Result {
	result, err := kv.DecodeResult(w.oracle.Apply(f.Index, f.Data))
	if err != nil {
		w.fail(ruleMachine, "entry %d: %v", f.Index, err)
	}
	cmd, err := kv.DecodeCommand(f.Data)
	if err != nil {
		w.fail(ruleMachine, "entry %d: %v", f.Index, err)
	}
	if cmd.Op != kv.OpenSession {
		if cmd.Seq <= w.lastSeq[cmd.Session] {
			w.stats[CommandsTwice]++
		}
		w.lastSeq[cmd.Session] = cmd.Seq
	}
	if k := w.history[cmd.Key]; k != nil {
		now := kv.Result{}
		now.Value, now.Found = w.oracle.Get(cmd.Key)
		if n := len(k.versions); n == 0 || k.versions[n-1].value != now {
			k.versions = append(k.versions, version{f.Index, now})
		}
	}
	return result
}
