package rules

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// A pattern is a regular expression that is compiled when it is first used, because most runs record nothing.
type pattern string

var compiled map[pattern]*regexp.Regexp // accessed only within record.Inspect, which holds a lock

func (p pattern) matches(name string) bool {
	if compiled == nil {
		compiled = map[pattern]*regexp.Regexp{}
	}
	if compiled[p] == nil {
		compiled[p] = regexp.MustCompile(string(p))
	}
	return compiled[p].MatchString(name)
}

// These patterns recognize the variables of Figure 2 by the names that students give them. They only select what a
// chain shows, so a wrong match makes the chain less useful, but never false.
const (
	termVar     pattern = `(?i)^(cur(r|rent)?_?|my)?(term|epoch)$`
	voteVar     pattern = `(?i)^(vot\w*(for|to)\w*|vote|voted|ballot)$`
	roleVar     pattern = `(?i)(role|stat(e|us)|identity|mode)$|^(is|am)_?leader$`
	logVar      pattern = `^_?(logs?|entries|logEntries|logEntry|raftLog|Logs?)$`
	commitVar   pattern = `(?i)^(last)?commit(ted)?_?(index|idx)?$`
	appliedVar  pattern = `(?i)^(last_?)?appl(ied|y)_?(index|idx)$|^(last_?appl(ied|y)|applied)$`
	nextVar     pattern = `(?i)^next_?(ind|idx|$)`
	matchVar    pattern = `(?i)^match(ed)?_?(ind|idx|$)`
	snapshotVar pattern = `(?i)(snap\w*|included?)_?(index|idx)$|^(base|offset|first|start)(Index|Idx)?$`
	timerVar    pattern = `(?i)deadline|timer$|timeout|time$|elapsed|last_?(heard|heart|contact|rec|active|reset)`

	saveCall   pattern = `^Save(RaftState|StateAndSnapshot)?$`
	encodeCall pattern = `^Encode$`
	decodeCall pattern = `^Decode$`
)

// A query adds one kind of remark to a chain.
type query func(*chainBuilder)

// queriesOf returns the queries that help to explain a violation of a rule, the most relevant first.
func queriesOf(rule Rule) []query {
	switch rule {
	case DoubleVote:
		return []query{missingWrite(voteVar), earlierWrite(voteVar, 1), lastWrite(voteVar), earlierWrite(voteVar, 2),
			lastWrite(termVar)}
	case OldTermVote, TermNotAdopted, OldAppendAccepted, CandidateStays:
		return []query{handler, usedInStep(termVar), lastWrite(termVar)}
	case StaleLogVote, VoteRefused:
		return []query{usedInStep(logVar), handler, lastWrite(voteVar)}
	case ElectionInOldTerm:
		return []query{sender, lastWrite(termVar)}
	case ElectedWithoutMajority, VotesOfOtherTerms, VoteCountedTwice, TwoLeadersInTerm:
		return []query{callOfStart, lastWriteAndCallers(roleVar), lastWrite(voteVar), sender}
	case NotElected:
		return []query{handler, lastWriteAndCallers(roleVar)}
	case StaysLeader:
		return []query{lastWriteAndCallers(termVar), lastWrite(roleVar)}
	case TermWentBack:
		return []query{decrease(termVar), lastWriteAndCallers(termVar)}

	case TermNotSaved:
		return []query{unsavedWrite(termVar), saving, restoring, lastWrite(termVar)}
	case VoteNotSaved:
		return []query{unsavedWrite(voteVar), saving, restoring, lastWrite(voteVar)}
	case LogNotSaved:
		return []query{unsavedWrite(logVar), saving, restoring, lastWrite(logVar)}
	case NotRestored:
		return []query{restoring, saving}
	case SnapshotLost:
		return []query{saving, restoring, lastWrite(snapshotVar)}
	case LogNotCompacted:
		return []query{method("Snapshot"), saving, decrease(logVar)}

	case LogNotChecked, AppendRefused:
		return []query{handler, usedInStep(logVar)}
	case LogMisstated:
		return []query{compaction, sender}
	case HeartbeatTruncates, OldAppendTruncates, AcknowledgedLost, LogWentBack:
		return []query{decrease(logVar), lastWriteAndCallers(logVar)}
	case ConflictKept:
		return []query{lastAppend, lastWrite(logVar)}
	case EntryWithoutStart:
		return []query{writers(logVar)}
	case StartIndex, StartWaits, StartUnwritten:
		return []query{method("Start"), applier}

	case AppliedUncommitted, CommitUnchecked:
		return []query{lastWriteAndCallers(commitVar), applier}
	case CommitWithoutMajority:
		return []query{initialMatchIndex, lastWriteAndCallers(commitVar), lastWrite(matchVar)}
	case OldTermCommit:
		return []query{lastWriteAndCallers(commitVar), lastWrite(matchVar)}
	case NotCommitted:
		return []query{usedInStep(commitVar), usedInStep(matchVar), handler, lastWrite(matchVar)}
	case CommitNotSent:
		return []query{sender, lastWrite(commitVar)}
	case AppliedTwice:
		return []query{decrease(appliedVar), applier, writers(appliedVar)}
	case AppliedGap:
		return []query{applier, writers(appliedVar), lastWrite(snapshotVar)}
	case AppliedNotRestored:
		return []query{writers(appliedVar), restoring}
	case NothingApplied:
		return []query{writtenInStep(commitVar), handler, lastUse(appliedVar), lastWrite(commitVar)}
	case SnapshotRollback, SnapshotContent:
		return []query{lastWriteAndCallers(snapshotVar), applier}

	case TimerNotReset, TimerNotResetByVote:
		return []query{handler, usedInStep(termVar), lastWrite(timerVar), sender}
	case TimerResetByOld, TimerResetByRefused, NeverCampaigns:
		return []query{lastWriteAndCallers(timerVar), handler, lastUse(timerVar)}
	case TimeoutTooShort, SameTimeouts:
		return []query{lastWrite(timerVar), sender}
	case NoHeartbeats, TooManyHeartbeats:
		return []query{lastAppendSent, lastUse(nextVar), lastWrite(roleVar)}
	case SlowBackup, NoBackup:
		return []query{handler, lastAppendSent, lastWrite(nextVar)}
	case ResendsMatched:
		return []query{handler, sender, usedInStep(matchVar), lastWrite(nextVar)}
	}
	return nil
}

// lastWrite adds the last change of a variable.
func lastWrite(name pattern) query { return earlierWrite(name, 0) }

// earlierWrite is like lastWrite, but skips the variable's last n changes.
func earlierWrite(name pattern, n int) query {
	return func(q *chainBuilder) {
		if writes := q.writes(name); n < len(writes) && !(n > 0 && writes[n].Initial) {
			q.addWrite(writes[n])
		}
	}
}

// writtenInStep adds the last change of a variable, if the server made it while it handled the last message in the
// evidence.
func writtenInStep(name pattern) query {
	return func(q *chainBuilder) {
		e, writes := lastEvent(q.evidence, (*event).isDelivery), q.writes(name)
		if e != nil && len(writes) > 0 && writes[0].Step == e.mark.Step {
			q.addWrite(writes[0])
		}
	}
}

// missingWrite adds the handler of the offending request, if it left a variable unchanged that it should have set.
func missingWrite(name pattern) query {
	return func(q *chainBuilder) {
		e, variables := lastEvent(q.evidence, func(*event) bool { return true }), variablesOf(q.offender, name)
		if e == nil || e.kind != handled || len(variables) == 0 ||
			slices.ContainsFunc(e.mark.Step.Writes, func(w *record.Write) bool { return w.Variable == variables[0] }) {
			return
		}
		last := record.Line{Stack: lastOuterLine(e.mark.Step), Step: e.mark.Step}
		q.add(last, last.Step.At, "did not change "+variables[0].Name+q.whileHandling(last.Step))
	}
}

// lastWriteAndCallers is like lastWrite. It also adds the calls that led to the change, because the change may have
// happened in a setter.
func lastWriteAndCallers(name pattern) query {
	return func(q *chainBuilder) {
		if writes := q.writes(name); len(writes) > 0 {
			q.addWriteAndCallers(writes[0])
		}
	}
}

func (q *chainBuilder) addWriteAndCallers(w *record.Write) {
	if q.addWrite(w) {
		q.addCallers(w.Line, w.At, maxPlaces)
		q.addOrigin(w.Step, "the goroutine that changed "+w.Variable.Name)
	}
}

// decrease adds the last change that made a number smaller or a slice shorter, with its callers.
func decrease(name pattern) query {
	return func(q *chainBuilder) {
		for _, w := range q.writes(name) {
			if !w.Initial && w.Previous != nil && w.Size < w.Previous.Size {
				q.addWriteAndCallers(w)
				return
			}
		}
	}
}

// writers adds the last change of a variable in each function that has changed it, starting with the offending server.
func writers(name pattern) query {
	return func(q *chainBuilder) {
		offender := q.offender
		for id := -1; id < len(q.servers); id++ {
			if id >= 0 {
				q.offender = q.server(id)
			}
			for _, w := range q.writes(name) {
				if !w.Initial && !q.names(w.Site) {
					q.addWrite(w)
				}
			}
		}
		q.offender = offender
	}
}

// unsavedWrite adds the last change of a variable that was not followed by a save in the same step. Changes during a
// restart do not count.
func unsavedWrite(name pattern) query {
	return func(q *chainBuilder) {
		for _, w := range q.writes(name) {
			later := w.Step.Lines[max(0, slices.Index(w.Step.Lines, w.Stack)):]
			if slices.ContainsFunc(later, func(s *record.Stack) bool { return mention(s.Site, saveCall) != "" }) ||
				slices.ContainsFunc(w.Step.Writes, func(w *record.Write) bool { return w.Initial }) {
				continue
			}
			if n := len(q.Chain); q.addWrite(w) && len(q.Chain) > n {
				q.Chain[n].Text += ", and did not save it in that step"
			}
			return
		}
	}
}

// twoPositive matches the text of a slice or a map that has at least two positive elements.
const twoPositive pattern = `[\[ :][1-9]\d*( .*)?[ :][1-9]\d*[ \]}]`

// initialMatchIndex adds the write with which the last new leader initialized matchIndex, if that credited a follower
// with entries. One positive element is allowed, because it may be the leader's own.
func initialMatchIndex(q *chainBuilder) {
	takesOffice := func(w *record.Write) bool { return roleVar.matches(shortName(w.Variable.Name)) }
	for _, w := range q.writes(matchVar) {
		if slices.ContainsFunc(w.Step.Writes, takesOffice) {
			if twoPositive.matches(w.Value) {
				q.addWrite(w)
			}
			return
		}
	}
}

// saving adds the line that saves the persistent state.
func saving(q *chainBuilder) {
	if !q.addSite(saveCall, "saves the state") {
		q.addSite(encodeCall, "encodes the state")
	}
}

// restoring adds the line that decodes the persistent state.
func restoring(q *chainBuilder) { q.addSite(decodeCall, "decodes the saved state") }

// addSite adds a line of the Raft that makes a matching call, and reports whether there is such a line. It prefers the
// line that ran last, and otherwise uses a line that never ran.
func (q *chainBuilder) addSite(call pattern, text string) bool {
	i := slices.IndexFunc(q.offender.Variables, func(v *record.Variable) bool { return v.OfRaft })
	if i < 0 {
		return false
	}
	raft := q.offender.Variables[i].Last.Package()
	matches := func(s *record.Site) bool { return s.Package() == raft && mention(s, call) != "" }
	if ran := q.lastRan(matches); len(ran) > 0 {
		n, step := len(q.Chain), ran[0].Step
		q.addPlace(ran[0], step.At, text)
		later := step.Lines[slices.Index(step.Lines, ran[0].Stack)+1:]
		i := slices.IndexFunc(step.Writes, func(w *record.Write) bool { return slices.Contains(later, w.Stack) })
		if len(q.Chain) > n && i >= 0 {
			q.Chain[n].seq = step.Writes[i].Seq - 1 // sort the save before the writes that it does not include
		}
		return true
	}
	sites := record.Sites(matches)
	if len(sites) > 0 {
		never := record.Line{Stack: &record.Stack{Site: sites[0]}, Step: &record.Step{}}
		q.addPlace(never, 0, text+", but has not run on "+q.nameOf(q.offender))
	}
	return len(sites) > 0
}

// lastRan returns the most recent executions of the matching statements on the offending server, the latest first.
func (q *chainBuilder) lastRan(matches func(*record.Site) bool) []record.Line {
	lines := slices.DeleteFunc(slices.Collect(maps.Values(q.offender.Ran)), func(l record.Line) bool {
		return !matches(l.Site) || l.Step.Server == nil
	})
	slices.SortFunc(lines, func(a, b record.Line) int {
		return cmp.Or(b.Step.End-a.Step.End, slices.Index(b.Step.Lines, b.Stack)-slices.Index(a.Step.Lines, a.Stack))
	})
	return lines
}

// lastUse adds the last line that mentioned a variable.
func lastUse(name pattern) query {
	return func(q *chainBuilder) {
		if ran := q.lastRan(func(s *record.Site) bool { return mention(s, name) != "" }); len(ran) > 0 {
			q.addPlace(outsideGetters(ran[0]), ran[0].Step.At, "last used "+mention(ran[0].Site, name))
		}
	}
}

// method adds the last line that ran in a method of the course's interface.
func method(name string) query {
	return func(q *chainBuilder) {
		if ran := q.lastRan(func(s *record.Site) bool { return strings.HasSuffix(s.Func, ")."+name) }); len(ran) > 0 {
			q.addPlace(ran[0], ran[0].Step.At, "is the last line of "+name+" that ran")
		}
	}
}

// callOfStart adds the call of Start, if that call revealed the violation.
func callOfStart(q *chainBuilder) {
	if last := len(q.evidence) - 1; last >= 0 && q.evidence[last].kind == started {
		method("Start")(q)
	}
}

// applier adds the last send on a channel whose statement or function has "appl" in one of its names, as in applyCh.
func applier(q *chainBuilder) {
	applies := func(name string) bool { return strings.Contains(strings.ToLower(name), "appl") }
	ran := q.lastRan(func(s *record.Site) bool {
		return s.Sends && (applies(s.Func) || slices.ContainsFunc(s.Names, applies))
	})
	if len(ran) > 0 {
		q.addPlace(ran[0], ran[0].Step.At, "last sent on its channel")
	}
}

// lastEvent returns the last of the events that have a step and match, or nil.
func lastEvent(events []event, matches func(*event) bool) *event {
	for i := len(events) - 1; i >= 0; i-- {
		if e := &events[i]; e.mark.Step != nil && len(e.mark.Step.Lines) > 0 && matches(e) {
			return e
		}
	}
	return nil
}

func (e *event) isDelivery() bool { return e.kind == handled || e.kind == replied }

// handler adds the line at which the server finished with the last message in the evidence.
func handler(q *chainBuilder) { q.addHandler(lastEvent(q.evidence, (*event).isDelivery)) }

func (q *chainBuilder) addHandler(e *event) {
	if e != nil {
		last := record.Line{Stack: lastOuterLine(e.mark.Step), Step: e.mark.Step}
		q.addPlace(last, last.Step.At, "got as far as this line"+q.whileHandling(last.Step))
	}
}

// lastOuterLine returns a step's last line in its outermost function, other than an Unlock. That function need not be
// the step's first, because after a reply the step may begin inside a wrapper around Call.
func lastOuterLine(step *record.Step) *record.Stack {
	depth := func(s *record.Stack) (n int) {
		for ; s != nil; s = s.Caller {
			n++
		}
		return n
	}
	last := step.Lines[0]
	for _, line := range step.Lines {
		if depth(line) <= depth(last) && mention(line.Site, unlockCall) == "" {
			last = line
		}
	}
	return last
}

const unlockCall pattern = `^R?Unlock$`

// ranInStep adds the other functions that ran while the server handled the last message in the evidence. If the bug is
// a missing statement, no write points to it, but the statement belongs in one of these functions.
func ranInStep(q *chainBuilder) {
	if e := lastEvent(q.evidence, (*event).isDelivery); e != nil {
		step := e.mark.Step
		for _, line := range step.Lines {
			if !line.InGetter {
				q.addPlace(record.Line{Stack: line, Step: step}, step.At, "ran"+q.whileHandling(step))
			}
		}
	}
}

// usedInStep adds the lines that mentioned a variable while the server handled the last message in the evidence.
func usedInStep(name pattern) query {
	return func(q *chainBuilder) { q.addUses(lastEvent(q.evidence, (*event).isDelivery), name) }
}

func (q *chainBuilder) addUses(e *event, name pattern) {
	if e == nil {
		return
	}
	step := e.mark.Step
	for _, line := range step.Lines {
		for _, v := range variablesOf(q.offender, name) {
			if slices.Contains(line.Names, shortName(v.Name)) {
				used := outsideGetters(record.Line{Stack: line, Step: step})
				q.addPlace(used, step.At, "used "+v.Name+q.whileHandling(step))
				q.addCallers(used, step.At, maxPlaces)
			}
		}
	}
}

// lastAppend adds the lines that used the log in the last AppendEntries with entries that any server accepted.
func lastAppend(q *chainBuilder) {
	e := lastEvent(q.history, func(e *event) bool { return e.kind == handled && e.appendsEntries() })
	q.addUses(e, logVar)
	q.addHandler(e)
}

// sender adds the lines that led to the last request in the evidence.
func sender(q *chainBuilder) {
	q.addSender(lastEvent(q.evidence, func(e *event) bool { return e.kind == sent }))
}

// compaction adds the last changes of the snapshot's index and the log, if a snapshot may explain why a request
// describes the log wrongly. A snapshot cannot explain a RequestVote that claims an entry from the election's own term.
func compaction(q *chainBuilder) {
	ownTerm := func(e *event) bool { return e.is(sent, requestVote) && e.args.logTerm >= e.args.term }
	if q.hasSnapshots && lastEvent(q.evidence, ownTerm) == nil {
		lastWrite(snapshotVar)(q)
		lastWrite(logVar)(q)
	}
}

// lastAppendSent adds the lines that led to the offending server's last AppendEntries, back to the loop that sends it.
func lastAppendSent(q *chainBuilder) {
	e := lastEvent(q.history, func(e *event) bool {
		return e.is(sent, appendEntries) && e.mark.Step.Server == q.offender
	})
	if q.addSender(e); e != nil && e.mark.Step.Origin != nil {
		q.addCallers(*e.mark.Step.Origin, e.mark.Step.Origin.Step.At, maxPlaces)
	}
}

func (q *chainBuilder) addSender(e *event) {
	if e == nil {
		return
	}
	step := e.mark.Step
	q.addOrigin(step, "the goroutine that sent "+e.args.kind.String())
	call := record.Line{Stack: step.Lines[len(step.Lines)-1].Outermost(), Step: step}
	q.addPlace(call, step.At, "sent "+e.args.kind.String())
}
