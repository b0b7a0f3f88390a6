package rules

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"time"

	"tabraft/raft/lab/harness/record"
)

const (
	// maxPlaces limits the functions that a chain names, and maxRemarks limits the chain's remarks.
	maxPlaces, maxRemarks = 3, 5
	// longWait is how long a goroutine must have waited for a lock to appear in a report.
	longWait = 100 * time.Millisecond
	// maxValue is the maximum number of characters of a value in a remark.
	maxValue = 48
)

// A chainBuilder builds the chain for one finding. Each rule has a list of queries (see recorded_queries.go), which add
// remarks in the order of their relevance until the chain is full.
type chainBuilder struct {
	*recordingBuilder
	offender *record.Server // the offending server
	evidence []event        // the offending server's events in the evidence; the trigger is last
	before   int            // the sequence number at which the violation was complete
	places   []*record.Site // one site in each function that the chain names
}

// explain fills in Chain, Code, Rule and Locks.
func (b *recordingBuilder) explain(f *Finding) {
	q := &chainBuilder{recordingBuilder: b, before: b.until}
	switch blocked := b.recorded.Blockages(longWait); {
	case b.recorded.Panic != nil && b.recorded.Panic.Step.End <= b.until:
		q.explainPanic(*b.recorded.Panic)
	case len(blocked) > 0 && (f == nil || !f.Certain && len(queriesOf(f.Rule)) == 0):
		b.Chain = b.holderOf(blocked[0])
		b.Code = b.Chain[1].Code
		b.Summary, b.Label, b.Waiters = summaryOf(blocked[0], b.Code), "Blocked", b.waitersOf(blocked[0])
		if blocked[0].Twice || blocked[0].Returned {
			b.Label = "Deadlock"
		}
		b.addLocks(blocked[1:])
	case f != nil && f.Server >= 0:
		q.explainFinding(f)
		b.addLocks(blocked)
	}
	slices.SortStableFunc(b.Chain, func(a, b Remark) int { return a.seq - b.seq })
}

func (q *chainBuilder) explainFinding(f *Finding) {
	q.Rule, q.offender = f.Rule, q.server(f.Server)
	if f.Rule == StateMachineSafety {
		return // the logs may have diverged long before, so the lines that ran last are no evidence
	}
	for _, position := range f.evidence {
		if i := position - q.events.first(); i >= 0 && i < len(q.history) && int(q.history[i].server) == f.Server {
			q.evidence = append(q.evidence, q.history[i])
		}
	}
	if last := len(q.evidence) - 1; last >= 0 && f.Certain {
		q.before = endOf(q.evidence[last].mark)
	}
	for _, query := range queriesOf(f.Rule) {
		query(q)
	}
	ranInStep(q)
}

// explainPanic names the line that panicked, and the last writes of the variables that the line mentions.
func (q *chainBuilder) explainPanic(line record.Line) {
	if q.offender = line.Step.Server; q.offender == nil {
		q.offender = &record.Server{}
	}
	q.add(line, line.Step.At, "panicked")
	if line.InGetter {
		q.addCallers(line, line.Step.At, 1)
	}
	for _, v := range q.offender.Variables {
		if w := v.Before(q.before); w != nil && slices.Contains(line.Names, shortName(v.Name)) {
			q.addWrite(w)
		}
	}
}

// add adds a remark about a line, unless the chain is full or would then name more than maxPlaces functions.
func (q *chainBuilder) add(line record.Line, at time.Duration, text string) bool {
	isNew := !q.names(line.Site)
	// Reserve one remark for each function that the chain may still name.
	if isNew && len(q.places) == maxPlaces || !isNew && len(q.Chain)+maxPlaces-len(q.places) >= maxRemarks {
		return false
	}
	r := q.remark(line, at, text)
	if slices.ContainsFunc(q.Chain, func(old Remark) bool { return old.step == r.step && *old.Code == *r.Code }) {
		return true
	}
	if q.Chain, q.Code = append(q.Chain, r), cmp.Or(q.Code, r.Code); isNew {
		q.places = append(q.places, line.Site)
	}
	return true
}

// addPlace is like add, but only for a function that the chain does not name yet.
func (q *chainBuilder) addPlace(line record.Line, at time.Duration, text string) {
	if !q.names(line.Site) {
		q.add(line, at, text)
	}
}

// names reports whether the chain names the function of a site.
func (q *chainBuilder) names(s *record.Site) bool {
	return slices.ContainsFunc(q.places, func(p *record.Site) bool { return p.File == s.File && p.Func == s.Func })
}

func (q *chainBuilder) addWrite(w *record.Write) bool {
	if w == nil {
		return false
	}
	n := len(q.Chain)
	named := q.add(w.Line, w.At, writeText(w)+q.whileHandling(w.Step))
	if len(q.Chain) > n {
		q.Chain[n].seq = w.Seq
	}
	return named
}

func writeText(w *record.Write) string {
	switch {
	case w.Initial:
		return fmt.Sprintf("started with %s = %s", w.Variable.Name, brief(w.Value))
	case w.Previous == nil || w.Previous.Value == "":
		return fmt.Sprintf("set %s to %s", w.Variable.Name, brief(w.Value))
	}
	return fmt.Sprintf("changed %s from %s to %s", w.Variable.Name, brief(w.Previous.Value), brief(w.Value))
}

// brief cuts off the start of a long value, because the end of a log matters most.
func brief(value string) string {
	if r := []rune(value); len(r) > maxValue {
		return "…" + string(r[len(r)-maxValue:])
	}
	return value
}

// whileHandling returns a phrase that names the message that a step was handling, or "".
func (q *chainBuilder) whileHandling(s *record.Step) string {
	for _, e := range slices.Backward(q.history) {
		switch {
		case e.mark.Step == s && e.kind == handled:
			return fmt.Sprintf(" while handling %v from S%d", e.args.kind, e.peer)
		case e.mark.Step == s && e.kind == replied:
			return fmt.Sprintf(" while handling S%d's reply to %v", e.peer, e.args.kind)
		}
	}
	return ""
}

// addCallers adds up to n of the calls that led to a line.
func (q *chainBuilder) addCallers(line record.Line, at time.Duration, n int) {
	for call := line.Stack; call.Caller != nil && n > 0; call, n = call.Caller, n-1 {
		q.addPlace(record.Line{Stack: call.Caller, Step: line.Step}, at, "called "+shortName(call.Func))
	}
}

// addOrigin adds the go statement that started a step's goroutine.
func (q *chainBuilder) addOrigin(s *record.Step, goroutine string) {
	if from := s.Origin; from != nil {
		q.addPlace(*from, from.Step.At, "started "+goroutine)
	}
}

// variablesOf returns a server's Raft variables whose names match.
func variablesOf(s *record.Server, name pattern) (found []*record.Variable) {
	for _, v := range s.Variables {
		if v.OfRaft && name.matches(shortName(v.Name)) {
			found = append(found, v)
		}
	}
	return found
}

// writes returns the offending server's writes of the matching variables before the violation, the latest first.
func (q *chainBuilder) writes(name pattern) (all []*record.Write) {
	const maxWrites = 500
	for _, v := range variablesOf(q.offender, name) {
		for w, n := v.Before(q.before), 0; w != nil && n < maxWrites; w, n = w.Previous, n+1 {
			if w.Value != "" {
				all = append(all, w)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *record.Write) int { return b.Seq - a.Seq })
	return all
}

// mention returns the first name in a statement that matches, or "".
func mention(s *record.Site, name pattern) string {
	if i := slices.IndexFunc(s.Names, name.matches); i >= 0 {
		return s.Names[i]
	}
	return ""
}

// outsideGetters returns the given line or, if that line is in a getter, the line that called the getter.
func outsideGetters(line record.Line) record.Line {
	for line.InGetter && line.Caller != nil {
		line.Stack = line.Caller
	}
	return line
}

func (b *recordingBuilder) addLocks(blocked []record.Blockage) {
	for _, lock := range blocked {
		b.Locks = slices.Concat(b.Locks, b.holderOf(lock), b.waitersOf(lock))
	}
}

// holderOf says where a lock was taken, and what its holder has done since. The second remark has the line that the
// student should look at first.
func (b *recordingBuilder) holderOf(lock record.Blockage) []Remark {
	taken, now := lock.Taken, lock.Holder
	if isWrapper := lockMethod.matches(shortName(taken.Func)); isWrapper && taken.Caller != nil {
		taken.Stack = taken.Caller
	}
	took := b.remark(taken, lock.Since, "took the lock")
	if lock.Returned {
		return []Remark{took, b.remark(now, now.Step.At, "returned without unlocking it")}
	}
	text := "is blocked here while it holds the lock"
	if lock.Twice {
		text = "waits for the lock that it already holds"
	} else if lock.Locking {
		text = "waits for another lock while it holds this one"
	}
	blocked := b.remark(now, now.Step.At, text)
	for call := now.Stack; call.Caller != nil && now.Func != taken.Func; call = call.Caller {
		if call.Caller.Func == taken.Func {
			line := record.Line{Stack: call.Caller, Step: now.Step}
			calls := b.remark(line, now.Step.At, "holds the lock and calls "+shortName(call.Func))
			return []Remark{took, calls, blocked}
		}
	}
	return []Remark{took, blocked}
}

// summaryOf describes a blocked lock. code is the line to look at.
func summaryOf(lock record.Blockage, code *Code) string {
	function, line := shortName(code.Func), fmt.Sprintf("%s:%d", path.Base(code.File), code.Line)
	text := fmt.Sprintf("%s holds the lock while it is blocked at %s", function, line)
	switch again := shortName(lock.Holder.Func); {
	case lock.Returned:
		text = fmt.Sprintf("%s returned at %s without unlocking", function, line)
	case lock.Twice && again != function:
		text = fmt.Sprintf("%s holds the lock and calls %s at %s, which locks it again", function, again, line)
	case lock.Twice:
		text = fmt.Sprintf("%s takes a lock at %s that it already holds", function, line)
	}
	return fmt.Sprintf("%s; server %s has held that lock since %s", text, lock.Server.Name, seconds(lock.Since))
}

// lockMethod matches the names that students give their own wrappers around Lock.
const lockMethod pattern = `(?i)^(r?lock|acquire)`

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
