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
		if o := &ops[i]; o.Client == client && o.Kind == linearizability.PutVersion && o.Err == linearizability.Maybe {
			return newFinding(MaybeTreatedAsSuccess, o.Return, -1, "That was its last operation.",
				"client %d got ErrMaybe for %v, and its Acquire returned", client, o)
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
				"%v returned OK, but client %d read that value with version %d", o, z.Client, o.Version)
		case z.Kind == linearizability.Get && z.GotVersion <= o.Version && l.misses(last, op):
			return l.lostWrite(op, last)
		}
	}
	return nil
}

// bothSucceeded explains why two Puts with the same version both returned OK.
func (l *analysis) bothSucceeded(a, b int) *rules.Finding {
	first, second := l.answer(a), l.answer(b)
	if first == nil || second == nil {
		return nil
	}
	if f := cmp.Or(l.acknowledgedEarly(a, first), l.acknowledgedEarly(b, second)); f != nil {
		return f
	}
	proof := ""
	if len(l.servers) == 1 {
		proof = "There is only one server."
	}
	return newFinding(VersionNotCompared, max(first.handled, second.handled), second.server, proof,
		"both %v and %v returned OK",
		l.ops[a], l.ops[b])
}

// missingMaybe finds a Put that returned ErrVersion although one of its attempts was executed.
func (l *analysis) missingMaybe() *rules.Finding {
	for op := range l.ops {
		o := &l.ops[op]
		if o.Kind != linearizability.PutVersion || o.Err != linearizability.WrongVersion || len(l.callsOf[op]) < 2 {
			continue
		}
		for _, c := range l.callsOf[op] {
			if c.handled > 0 && c.lossReason != 0 && outcomeOf(c.reply) == executed {
				return newFinding(MaybeNotReturned, o.Return, -1, "That reply was OK.",
					"%s returned ErrVersion for %v; a reply of server %d was lost", l.client(op), o, c.server)
			}
		}
		for _, g := range l.ops {
			if g.Kind == linearizability.Get && g.Key == o.Key && g.Got == o.Value && g.GotVersion == o.Version+1 &&
				g.Return > o.Call {
				return newFinding(MaybeNotReturned, o.Return, -1, "A client has read that value with the next version.",
					"%s returned ErrVersion for %v, after %d requests", l.client(op), o, len(l.callsOf[op]))
			}
		}
	}
	return nil
}

// versions explains a result that does not follow the lab's specification of versions.
func (l *analysis) versions() *rules.Finding {
	if f := cmp.Or(l.anyReturnedWithoutResult(), l.missingMaybe()); f != nil {
		return f
	}
	alone := "" // stays empty if the service has a Raft, which could be at fault instead
	if len(l.servers) == 1 {
		alone = "There is only one server."
	}
	versions := map[string]uint64{} // the expected versions
	for op := range l.ops {
		o := &l.ops[op]
		c := l.answer(op)
		if c == nil || o.Err == linearizability.Maybe || op > 0 && o.Call < l.ops[op-1].Return {
			return nil // only a sequential history has predictable results
		}
		now := versions[o.Key]
		switch {
		case o.Kind == linearizability.Get && o.GotVersion < now:
			return newFinding(VersionNotRaised, c.handled, c.server, alone,
				"%s read key %s with version %d after %d successful Puts", l.client(op), o.Key, o.GotVersion, now)
		case o.Kind == linearizability.PutVersion && now == 0 && o.Version > 0 && o.Err != linearizability.NoKey:
			return newFinding(NewKeyVersion, c.handled, c.server, alone,
				"%v returned %s; no Put of that key had succeeded", o, o.Answer())
		case o.Kind == linearizability.PutVersion && o.Err == linearizability.OK && o.Version != now:
			return newFinding(VersionNotCompared, c.handled, c.server, alone,
				"%v returned OK after %d successful Puts of that key", o, now)
		case o.Kind == linearizability.PutVersion && o.Err == linearizability.OK:
			versions[o.Key]++
		}
	}
	return nil
}
