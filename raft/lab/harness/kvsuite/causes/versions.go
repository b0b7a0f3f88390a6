package causes

import (
	"cmp"
	"slices"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

var VersionNotCompared = rules.Define("version-not-compared",
	"A Put changes a key only if its version matches the key's version.",
	"the lab's requirements for Put, since 2025",
	"Two clients have read the same version. Which of them may write?",
	"Compare args.Version with the version of the key before you change it.")

var VersionNotRaised = rules.Define("version-not-incremented",
	"Each successful Put increments the key's version.",
	"the lab's requirements for Put, since 2025",
	"Which version does the key have after this Put?",
	"Look at the line that writes the key.")

var MaybeNotReturned = rules.Define("errmaybe-not-returned",
	"If a retry gets ErrVersion, Put returns ErrMaybe, because an earlier attempt may have changed the version.",
	"the lab's requirements for Put, since 2025",
	"The first reply was lost, or the first server lost its leadership. What may have happened to the Put?",
	"ErrVersion proves that the Put was not executed only if it is the reply to the first attempt.")

var NewKeyVersion = rules.Define("new-key-with-version",
	"Only a Put with version 0 creates a key. Any other version returns ErrNoKey.",
	"the lab's requirements for Put, since 2025",
	"The key does not exist. Which version does it have?",
	"Check whether the key exists before you compare versions.")

var MaybeTreatedAsSuccess = rules.Define("errmaybe-treated-as-success",
	"After ErrMaybe, a client checks whether its Put was executed.",
	"the lab's requirements for Put, since 2025",
	"Put returned ErrMaybe. Who holds the lock?",
	"Read the key again, and check whose value it has.")

// TwoHolders explains why two clients believe that they hold a lock.
func (r *Recorder) TwoHolders(ops []linearizability.Op, clients [2]int) *rules.Finding {
	return cmp.Or(assumedSuccess(ops, clients[1]), assumedSuccess(ops, clients[0]))
}

// assumedSuccess finds a client whose last operation was a Put that returned ErrMaybe.
func assumedSuccess(ops []linearizability.Op, client int) *rules.Finding {
	for i := range slices.Backward(ops) {
		if o := &ops[i]; o.Client == client && o.Kind == linearizability.PutVersion {
			if o.Err == linearizability.Maybe {
				return newFinding(MaybeTreatedAsSuccess, o.Return, -1, "The client sent no request after that.",
					"client %d got ErrMaybe for %v, and continued as if it had succeeded", client, o)
			}
			return nil
		} else if o.Client == client {
			return nil // the client has checked the outcome
		}
	}
	return nil
}

// versionConflict explains a violation among versioned operations. ops is the counterexample.
func (l *analysis) versionConflict(last int, ops []int) *rules.Finding {
	if f := l.missingMaybe(); f != nil {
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
			return l.bothSucceeded(op, last)
		case z.Kind == linearizability.Get && z.Got == o.Value && z.GotVersion == o.Version:
			return newFinding(VersionNotRaised, o.Return, z.Server-1, "",
				"server %d executed %v, but the key still has version %d", z.Server-1, o, o.Version)
		case z.Kind == linearizability.Get && z.GotVersion <= o.Version && o.Return < z.Call:
			return l.lostWrite(op, last)
		}
	}
	return nil
}

// bothSucceeded explains why two Puts with the same version both returned OK.
func (l *analysis) bothSucceeded(a, b int) *rules.Finding {
	if l.ops[a].Return > l.ops[b].Return {
		a, b = b, a
	}
	first, second := l.answer(a), l.answer(b)
	if first == nil || second == nil {
		return nil
	}
	if len(l.servers) > 1 {
		for _, op := range []int{a, b} {
			if len(l.committedOf(op)) == 0 && l.logIsReadable() {
				return l.acknowledgedEarly(op, l.answer(op))
			}
		}
	}
	proof := ""
	if len(l.servers) == 1 {
		proof = "There is only one server, and it was not restarted."
	}
	return newFinding(VersionNotCompared, second.handled, second.server, proof, "server %d executed %v after %v",
		second.server, l.ops[b], l.ops[a])
}

// missingMaybe finds a Put that returned ErrVersion although one of its attempts was executed.
func (l *analysis) missingMaybe() *rules.Finding {
	for op := range l.ops {
		o := &l.ops[op]
		if o.Kind != linearizability.PutVersion || o.Err != linearizability.WrongVersion &&
			o.Err != linearizability.NoKey || len(l.callsOf[op]) < 2 {
			continue
		}
		for _, c := range l.callsOf[op] {
			if c.handled > 0 && c.lossReason != 0 && outcomeOf(c.reply) == executed {
				return newFinding(MaybeNotReturned, o.Return, -1, "The server had replied OK to it.",
					"%s returned ErrVersion for %v; server %d had executed it, but the reply was lost", l.client(op), o, c.server)
			}
		}
		for _, g := range l.ops {
			if g.Kind == linearizability.Get && g.Key == o.Key && g.Got == o.Value && g.GotVersion == o.Version+1 &&
				g.Return > o.Call {
				return newFinding(MaybeNotReturned, o.Return, -1, "A client has read the value that it wrote.",
					"%s returned ErrVersion for %v; one of its %d attempts was executed", l.client(op), o, len(l.callsOf[op]))
			}
		}
	}
	return nil
}

// Versions explains a result that does not follow the lab's specification of versions.
func (r *Recorder) Versions(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.analyze(ops)
	if f := l.anyReturnedWithoutResult(nil); f != nil {
		return f
	}
	if f := l.missingMaybe(); f != nil {
		return f
	}
	alone := "" // stays empty if the service has a Raft, which could be at fault instead
	if len(l.servers) == 1 {
		alone = "No other client was running."
	}
	versions := map[string]uint64{} // the expected versions
	for op := range ops {
		o := &ops[op]
		c := l.answer(op)
		if c == nil || op > 0 && o.Call < ops[op-1].Return {
			return nil // only a sequential history has predictable results
		}
		now := versions[o.Key]
		switch {
		case o.Kind == linearizability.Get && o.GotVersion < now:
			return newFinding(VersionNotRaised, c.handled, c.server, alone,
				"server %d reported that key %s has version %d after %d Puts", c.server, o.Key, o.GotVersion, now)
		case o.Kind == linearizability.PutVersion && now == 0 && o.Version > 0 && o.Err != linearizability.NoKey:
			return newFinding(NewKeyVersion, c.handled, c.server, alone,
				"server %d answered %v with %s; the key does not exist", c.server, o, o.Answer())
		case o.Kind == linearizability.PutVersion && o.Err == linearizability.OK && o.Version != now:
			return newFinding(VersionNotCompared, c.handled, c.server, alone, "server %d executed %v; the key has version %d",
				c.server, o, now)
		case o.Kind == linearizability.PutVersion && (o.Err == linearizability.OK || o.Err == linearizability.Maybe):
			versions[o.Key]++
		}
	}
	return nil
}
