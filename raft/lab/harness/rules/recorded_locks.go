package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// explainLock makes the holder of a lock the diagnosis.
func (b *recordingBuilder) explainLock(lock record.Blockage) {
	chain, rule, label := b.holderOf(lock), WaitUnderLock, LabelBlocked
	switch e := lock.Holder.Execution(); {
	case lock.Twice || lock.Returned:
		rule, label = LockNotReleased, LabelDeadlock
	case calls("Call")(lock.Holder.Site):
		rule = RPCUnderLock
	case e != nil && applyMessage(e) != nil:
		rule = ApplyUnderLock
	}
	chain[0], chain[1] = chain[1], chain[0]
	b.lock = NewFinding(rule, lock.Server.Name, summaryOf(lock, chain[0].Code))
	b.lock.Label, b.Waiters = label, b.waitersOf(lock)
	b.setChain(chain)
}

func (b *recordingBuilder) addLocks(blocked []record.Blockage) {
	for _, lock := range blocked {
		b.Locks = slices.Concat(b.Locks, b.holderOf(lock), b.waitersOf(lock))
	}
}

// lockWrapper matches the name of a student's function around Lock.
var lockWrapper = regexp.MustCompile(`(?i)^(r?lock|acquire)`)

// holderOf says where a lock was taken, and what its holder has done since. The second remark has the line that the
// student should look at first.
func (b *recordingBuilder) holderOf(lock record.Blockage) []Remark {
	taken, now := lock.Taken, lock.Holder
	if taken.Caller != nil && lockWrapper.MatchString(taken.Name()) {
		taken = callerOf(taken)
	}
	took := b.remark(taken, lock.Since, "took the lock")
	if lock.Returned {
		return []Remark{took, b.remark(now, now.Step.At, exitOf(now)+" without unlocking it")}
	}
	text := "is blocked here while it holds the lock"
	if lock.Twice {
		text = "waits for the lock that it already holds"
	} else if lock.Locking {
		text = "waits for another lock while it holds this one"
	}
	blocked := b.remark(now, now.Step.At, text)
	for call := now; call.Caller != nil && now.Func != taken.Func; call = callerOf(call) {
		if call.Caller.Func == taken.Func {
			calls := b.remark(callerOf(call), now.Step.At, "holds the lock and calls "+shortName(call.Func))
			return []Remark{took, calls, blocked}
		}
	}
	return []Remark{took, blocked}
}

// summaryOf describes a blocked lock. code is the line to look at.
func summaryOf(lock record.Blockage, code *Code) string {
	function, line := shortName(code.Func), code.Place()
	text := fmt.Sprintf("%s holds the lock while it is blocked at %s", function, line)
	switch again := shortName(lock.Holder.Func); {
	case lock.Returned:
		text = fmt.Sprintf("%s %s at %s without unlocking", function, exitOf(lock.Holder), line)
	case lock.Twice && again != function:
		text = fmt.Sprintf("%s holds the lock and calls %s at %s, which locks it again", function, again, line)
	case lock.Twice:
		text = fmt.Sprintf("%s takes a lock at %s that it already holds", function, line)
	}
	holder := lock.Server.Name
	if !strings.HasPrefix(holder, "client ") {
		holder = "server " + holder
	}
	return fmt.Sprintf("%s; %s has held that lock since %s", text, holder, seconds(lock.Since))
}

// exitOf says how a function was left at its last line. A panic that the student's code recovers is not recorded.
func exitOf(last record.Line) string {
	if strings.HasPrefix(last.Text, "return") {
		return "returned"
	}
	return "ended or panicked"
}

func callerOf(line record.Line) record.Line {
	caller := record.Line{Stack: line.Caller, Step: line.Step}
	if e := line.Execution(); e != nil {
		caller.ID = e.CalledBy
	}
	return caller
}

// waitersOf returns one remark for each line at which other goroutines wait for a lock.
func (b *recordingBuilder) waitersOf(lock record.Blockage) (all []Remark) {
	for i, line := range lock.Waiters {
		same := func(other *record.Stack) bool { return other.Site == line.Site }
		if slices.IndexFunc(lock.Waiters, same) < i {
			continue
		}
		n := len(slices.DeleteFunc(slices.Clone(lock.Waiters), func(other *record.Stack) bool { return !same(other) }))
		text := fmt.Sprintf("has %s waiting for the lock", plural(n, "goroutine"))
		all = append(all, Remark{At: milliseconds(b.recorded.Time()), Server: b.nameOf(lock.Server), Text: text,
			Code: codeAt(line.Site)})
	}
	return all
}
