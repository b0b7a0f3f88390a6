package causes

import (
	"cmp"
	"slices"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var VersionNotCompared = rules.Define("version-not-compared",
	"A Put changes a key only if the key has the version that the Put names.",
	"the lab's rule for Put, since 2025",
	"Two clients have read the same version. Which of them may write?",
	"Compare args.Version with the version of the key before you change it.")

var VersionNotRaised = rules.Define("version-not-raised",
	"Each Put that changes a key adds one to its version.",
	"the lab's rule for Put, since 2025",
	"Which version does the key have after this Put?",
	"Look at the line that writes the key.")

var NotMaybe = rules.Define("maybe-not-told",
	"ErrVersion after a repetition means ErrMaybe: the first request may have changed the version itself.",
	"the lab's rule for Put, since 2025",
	"The first reply was lost, or the first server had lost its leadership. What can have happened to the Put?",
	"Only the answer to the very first request says for sure that the Put was not carried out.")

var NewKeyVersion = rules.Define("new-key-with-version",
	"Only a Put with version 0 makes a new key. With another version it is answered with ErrNoKey.",
	"the lab's rule for Put, since 2025",
	"The key does not exist. Which version does it have?",
	"Ask whether the key exists before you compare versions.")

var MaybeBelieved = rules.Define("maybe-taken-for-success",
	"After ErrMaybe a client checks whether its Put was carried out.",
	"the lab's rule for Put, since 2025",
	"Put has returned ErrMaybe. Who holds the lock?",
	"Get the key again, and see whose value it has.")

// TwoHolders explains why two clients believe that they hold a lock.
func (r *Recorder) TwoHolders(ops []linearizability.Op, clients [2]int) *rules.Finding {
	return cmp.Or(holds(ops, clients[1]), holds(ops, clients[0]))
}

// holds explains why a client believes that it holds a lock, if that is wrong.
func holds(ops []linearizability.Op, client int) *rules.Finding {
	for i := range slices.Backward(ops) {
		if o := &ops[i]; o.Client == client && o.Kind == linearizability.PutVersion {
			if o.Err == linearizability.Maybe {
				return found(MaybeBelieved, o.Return, -1, "The client asked nothing after that.", "client %d is told that %v was carried out or not, and goes on as if it was", client, o)
			}
			return nil
		} else if o.Client == client {
			return nil // it has looked
		}
	}
	return nil
}

// versions explains a contradiction between operations with versions. ops are those that have no order.
func (l *look) versions(last int, ops []int) *rules.Finding {
	if f := l.notMaybe(); f != nil {
		return f
	}
	z := &l.ops[last]
	for _, op := range ops {
		o := &l.ops[op]
		if op == last || o.Kind != linearizability.PutVersion || o.Err != linearizability.OK || o.Return == 0 {
			continue
		}
		switch {
		case z.Kind == linearizability.PutVersion && z.Err == linearizability.OK && z.Version == o.Version:
			return l.both(op, last)
		case z.Kind == linearizability.Get && z.Got == o.Value && z.GotVersion == o.Version:
			return found(VersionNotRaised, o.Return, z.Server-1, "", "server %d has carried out %v, and the key still has version %d", z.Server-1, o, o.Version)
		case z.Kind == linearizability.Get && z.GotVersion <= o.Version && o.Return < z.Call:
			return l.lost(op, last)
		}
	}
	return nil
}

// both explains why two Puts with the same version were answered with OK.
func (l *look) both(a, b int) *rules.Finding {
	if l.ops[a].Return > l.ops[b].Return {
		a, b = b, a
	}
	first, second := l.answer(a), l.answer(b)
	if first == nil || second == nil {
		return nil
	}
	if len(l.servers) > 1 {
		for _, op := range []int{a, b} {
			if len(l.committedOf(op)) == 0 && l.readable() {
				return l.early(op, l.answer(op))
			}
		}
	}
	proof := ""
	if len(l.servers) == 1 {
		proof = "There is only one server, and it was not restarted."
	}
	return found(VersionNotCompared, second.handled, second.server, proof, "server %d carries out %v after %v", second.server, l.ops[b], l.ops[a])
}

// notMaybe looks for a client that was told that its Put had the wrong version, although an earlier request
// of it had been carried out.
func (l *look) notMaybe() *rules.Finding {
	for op := range l.ops {
		o := &l.ops[op]
		if o.Kind != linearizability.PutVersion || o.Err != linearizability.WrongVersion && o.Err != linearizability.NoKey || len(l.of[op]) < 2 {
			continue
		}
		for _, c := range l.of[op] {
			if c.handled > 0 && c.why != 0 && read(c.reply) == done {
				return found(NotMaybe, o.Return, -1, "The server had said OK to it.",
					"%s says that %v had the wrong version, but server %d had carried it out, and the reply was lost", l.client(op), o, c.server)
			}
		}
		for _, g := range l.ops {
			if g.Kind == linearizability.Get && g.Key == o.Key && g.Got == o.Value && g.GotVersion == o.Version+1 && g.Return > o.Call {
				return found(NotMaybe, o.Return, -1, "Somebody has read what it wrote.",
					"%s says that %v had the wrong version, but one of its %d requests was carried out", l.client(op), o, len(l.of[op]))
			}
		}
	}
	return nil
}

// Versions explains why the answers of a service with versions are not those that the lab's rules give.
func (r *Recorder) Versions(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.look(ops)
	if f := l.anyBelieved(nil); f != nil {
		return f
	}
	if f := l.notMaybe(); f != nil {
		return f
	}
	alone := "" // with a Raft below, that could be the reason
	if len(l.servers) == 1 {
		alone = "No other client was there."
	}
	versions := map[string]uint64{} // as they must be
	for op := range ops {
		o := &ops[op]
		c := l.answer(op)
		if c == nil || op > 0 && o.Call < ops[op-1].Return {
			return nil // only one operation at a time has answers that follow from those before it
		}
		now := versions[o.Key]
		switch {
		case o.Kind == linearizability.Get && o.GotVersion < now:
			return found(VersionNotRaised, c.handled, c.server, alone, "server %d says that %s has version %d after %d Puts", c.server, o.Key, o.GotVersion, now)
		case o.Kind == linearizability.PutVersion && now == 0 && o.Version > 0 && o.Err != linearizability.NoKey:
			return found(NewKeyVersion, c.handled, c.server, alone, "server %d answers %v with %s; the key does not exist", c.server, o, o.Answer())
		case o.Kind == linearizability.PutVersion && o.Err == linearizability.OK && o.Version != now:
			return found(VersionNotCompared, c.handled, c.server, alone, "server %d carries out %v; the key has version %d", c.server, o, now)
		case o.Kind == linearizability.PutVersion && (o.Err == linearizability.OK || o.Err == linearizability.Maybe):
			versions[o.Key]++
		}
	}
	return nil
}
