package tab

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// commands.go: put, get, cas, delete and update for this server's own client. Each run opens one session of
// the replicated map before its first write. So a command that is sent twice is applied once. A get
// reads this server's copy of the map as soon as the copy is known to be new enough.

// Result is the result of a command.
type Result struct {
	Value *string `json:"value,omitempty"` // that a get or delete found; nil if there was none
	// Index and Term are those of the command's entry. If the log has two copies of the command, it
	// may be the second one, which had no effect. For a get, they are those of the last applied
	// entry.
	Index uint64 `json:"index,omitempty"`
	Term  uint64 `json:"term,omitempty"`
}

// Do runs one command and calls done once, with the result or a failure. done is called from a
// goroutine of the server or before Do returns, and must not wait.
func (s *Server) Do(c kv.Command, done func(Result, *node.Failure)) {
	r, stopped := s.running()
	if stopped != nil {
		done(Result{}, stopped)
		return
	}
	if c = oneKey(c); c.Op == kv.Update && c.Batch != nil {
		r.pages.own(&c)
	}
	switch err := c.Check(); {
	case err != nil:
		done(Result{}, newFailure(CodeInvalid, err.Error()))
	case c.Op == kv.Get:
		r.get(c.Key, done)
	case c.Op < kv.Update:
		s.presence.forget(c.Key)
		r.commands.do(r.node, c, done)
	default:
		r.upgrade(c.Op.Version(), func(err *node.Failure) {
			if err != nil {
				done(Result{}, err)
				return
			}
			r.update(c, done)
		})
	}
}

// oneKey returns an update of one key as a CAS. Older pages know it, too, so it needs no upgrade.
func oneKey(c kv.Command) kv.Command {
	if b := c.Batch; c.Op == kv.Update && b != nil && len(b.Checks) == 1 && len(b.Writes) == 1 {
		is, w := b.Checks[0], b.Writes[0]
		if is.Key == w.Key && !w.Delete && !w.Owned {
			return kv.Command{Op: kv.CAS, Key: w.Key, Old: is.Value, OldAbsent: is.Absent, Value: w.Value}
		}
	}
	return c
}

// update runs an Update or an End.
func (r *run) update(c kv.Command, done func(Result, *node.Failure)) {
	if c.Op == kv.Update {
		r.s.presence.written(&c, false)
	}
	r.commands.do(r.node, c, func(a Result, err *node.Failure) {
		if err == nil && c.Op == kv.Update {
			r.s.presence.written(&c, true)
		}
		done(a, err)
	})
}

// get reads a key, without a log entry.
func (r *run) get(key string, done func(Result, *node.Failure)) {
	r.node.ReadFunc(0, func(read node.ReadResult, err error) {
		if err != nil {
			done(Result{}, refusal(err))
			return
		}
		a := Result{Index: read.Index, Term: read.Term}
		if value, found := r.machine.Get(key); found {
			a.Value = &value
		}
		done(a, nil)
	})
}

// maxWaiting is how many commands may wait for the session. Further ones fail with CodeOverloaded.
const maxWaiting = kv.MaxOutstanding

// commands is the client's session in one run.
type commands struct {
	clock   node.Clock
	mu      sync.Mutex
	session *kv.Session // nil until it is open
	opening bool
	waiting []waiting // for the session
}

type waiting struct {
	command  kv.Command
	deadline time.Duration // 0 for node.ProposeTimeout from now
	done     func(Result, *node.Failure)
}

func (q *commands) do(n *node.Node, c kv.Command, done func(Result, *node.Failure)) {
	q.mu.Lock()
	if session := q.session; session != nil {
		q.mu.Unlock()
		q.send(n, session, waiting{c, 0, done})
		return
	}
	if len(q.waiting) >= maxWaiting {
		q.mu.Unlock()
		done(Result{}, refusal(node.ErrOverloaded))
		return
	}
	deadline := q.clock.Now() + node.ProposeTimeout
	q.waiting = append(q.waiting, waiting{c, deadline, done})
	open := !q.opening
	q.opening = true
	q.mu.Unlock()
	if open {
		q.open(n, deadline)
	}
}

// send gives a command its number in the session, and proposes it.
func (q *commands) send(n *node.Node, session *kv.Session, w waiting) {
	c, done := &w.command, w.done
	q.mu.Lock()
	err := session.Stamp(c)
	q.mu.Unlock()
	if err != nil {
		done(Result{}, refusal(node.ErrOverloaded))
		return
	}
	encoded, err := c.AppendTo(nil)
	if err != nil {
		panic(err) // Do has checked the command
	}
	n.ProposeFunc(encoded, w.deadline, func(r node.Result, err error) {
		q.answered(session, c.Seq)
		if err != nil {
			done(Result{}, refusal(err))
			return
		}
		done(q.result(session, r))
	})
}

func (q *commands) answered(session *kv.Session, seq uint64) {
	q.mu.Lock()
	session.Answered(seq)
	q.mu.Unlock()
}

// open opens a session. It then sends the commands that wait, in order, before any later command.
func (q *commands) open(n *node.Node, deadline time.Duration) {
	c := kv.Command{Op: kv.OpenSession}
	encoded, err := c.AppendTo(nil)
	if err != nil {
		panic(err) // the command has no other field
	}
	n.ProposeFunc(encoded, deadline, func(r node.Result, err error) {
		if err != nil {
			q.notOpened(n, err)
			return
		}
		session := kv.NewSession(r.Index)
		for late := q.opened(session); len(late) > 0; late = q.opened(session) {
			for _, w := range late {
				q.send(n, session, w)
			}
		}
	})
}

// notOpened fails the commands whose deadline has passed, or all of them if the node has stopped.
// For the others it tries again to open a session.
func (q *commands) notOpened(n *node.Node, err error) {
	late := func(waiting) bool { return true }
	if errors.Is(err, node.ErrNoLeader) || errors.Is(err, node.ErrUncertain) {
		// The session may have been opened, but no command was sent.
		err = n.NoLeader()
		now := q.clock.Now()
		late = func(w waiting) bool { return w.deadline <= now }
	}
	q.mu.Lock()
	var failed, rest []waiting
	for _, w := range q.waiting {
		if late(w) {
			failed = append(failed, w)
		} else {
			rest = append(rest, w)
		}
	}
	q.waiting, q.opening = rest, len(rest) > 0
	q.mu.Unlock()
	for _, w := range failed {
		w.done(Result{}, refusal(err))
	}
	if len(rest) > 0 {
		q.open(n, rest[0].deadline)
	}
}

// opened returns the commands that wait for the session. If no command waits, later ones use the
// session directly.
func (q *commands) opened(session *kv.Session) []waiting {
	q.mu.Lock()
	defer q.mu.Unlock()
	late := q.waiting
	q.waiting = nil
	if len(late) == 0 {
		q.session, q.opening = session, false
	}
	return late
}

// result reads the result of a command.
func (q *commands) result(session *kv.Session, r node.Result) (Result, *node.Failure) {
	is, err := kv.DecodeResult(r.Value)
	if err != nil {
		return Result{}, newFailure(CodeRefused, err.Error())
	}
	switch is.Code {
	case kv.OK:
		a := Result{Index: r.Index, Term: r.Term}
		if is.Found {
			a.Value = &is.Value
		}
		return a, nil
	case kv.Mismatch:
		present := "the key has no value"
		if is.Found {
			present = "the value is " + quote(is.Value)
		}
		return Result{}, newFailure(CodeMismatch, present+", not the expected one; nothing was changed")
	case kv.SessionExpired:
		q.mu.Lock()
		if q.session == session {
			q.session = nil // the next command opens another
		}
		q.mu.Unlock()
		return Result{}, newFailure(CodeUncertain, "this server's session expired; the command may have been executed or not")
	}
	why := is.Value
	if why == kv.Full {
		why += fmt.Sprintf(": it holds %d MiB. Delete some keys first", kv.MaxMap>>20)
	}
	return Result{}, newFailure(CodeRefused, why)
}

// quote shortens a value for a message.
func quote(v string) string {
	const most = 60
	if r := []rune(v); len(r) > most {
		v = string(r[:most]) + "…"
	}
	return "“" + v + "”"
}
