package tab

import (
	"fmt"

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
		r.commands.do(c, done)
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
	r.commands.do(c, func(a Result, err *node.Failure) {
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

// commands is the client's session in one run.
type commands struct{ client *node.Client }

func newCommands(n *node.Node) commands {
	return commands{node.NewClient(n, encode(&kv.Command{Op: kv.OpenSession}), kv.MaxOutstanding)}
}

func (q *commands) do(c kv.Command, done func(Result, *node.Failure)) {
	q.client.Propose(func(s node.Stamp) []byte {
		c.Session, c.Seq, c.Done = s.Session, s.Seq, s.Done
		return encode(&c)
	}, func(r node.Result, err error) {
		if err != nil {
			done(Result{}, refusal(err))
			return
		}
		done(q.result(c.Session, r))
	})
}

func encode(c *kv.Command) []byte {
	encoded, err := c.AppendTo(nil)
	if err != nil {
		panic(err) // Do has checked the command
	}
	return encoded
}

// result reads the result of a command.
func (q *commands) result(session uint64, r node.Result) (Result, *node.Failure) {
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
		q.client.Expire(session)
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
