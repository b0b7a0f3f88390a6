package engine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/rules"
)

// explainers has a function for each source, which reports whether it applies. Package rules has their precedence.
var explainers = [rules.SourceCount]func(*explanation) bool{
	rules.BlockedGoroutines: (*explanation).byBlockedGoroutines,
	rules.BlockedMake:       (*explanation).byBlockedMake,
	rules.FailedCall:        (*explanation).byFailedCall,
	rules.FirstFinding:      (*explanation).byFirstFinding,
	rules.LockHolder:        (*explanation).byLockHolder,
	rules.LowerCaseField:    (*explanation).byLowerCaseField,
	rules.MissingStep:       (*explanation).byRaft,
	rules.ServiceFact:       (*explanation).byServiceFact,
	rules.ServiceRule:       (*explanation).byServiceRule,
	rules.ShortWait:         (*explanation).byShortWait,
	rules.SuspectedRule:     (*explanation).byRaft,
	rules.UnfinishedWork:    (*explanation).byRaft,
	rules.UnsetTerm:         (*explanation).byRaftSlip,
	rules.Violation:         (*explanation).byRaft,
	rules.WaitingClient:     (*explanation).byWaitingClient,
	rules.WaitingSubmit:     (*explanation).byRaft,
	rules.WrongTimeout:      (*explanation).byRaftSlip,
}

// Diagnose returns the failure that the evidence describes. It alone chooses a failure's diagnosis, its likeliest rule
// and the lines to show. It reads nothing but its argument, and does not change that.
func Diagnose(e Evidence) *Failure {
	x := newExplanation(e)
	for _, explains := range explainers {
		if explains(x) {
			break
		}
	}
	x.listFirstFinding()
	x.removeInnocentLines()
	x.addUnsent()
	x.addDelays()
	return &x.Failure
}

// Rediagnose replaces f with its diagnosis in the light of more evidence. It is for hosts, which learn of other runs
// and of the source code.
func (f *Failure) Rediagnose(more Evidence) {
	more.Failure = *f
	*f = *Diagnose(more)
}

// An explanation is the failure that Diagnose is writing. It begins with what the Raft's observer, or else an earlier
// diagnosis, has found.
type explanation struct {
	Failure
	evidence Evidence
	// isServiceAtFault is set if the service's rules outrank the Raft's.
	isServiceAtFault bool
}

func newExplanation(e Evidence) *explanation {
	x := &explanation{Failure: e.Failure, evidence: e}
	if r := e.Raft; r != nil {
		x.Diagnosis, x.Finding, x.Also, x.Unread = r.Diagnosis, r.Finding, r.Also, r.Unread
		x.Code, x.Trace, x.Timeline = cmp.Or(x.Code, r.Code), r.Trace, r.Timeline
	}
	x.Also, x.Timeline = slices.Clone(x.Also), x.Timeline.Clone()
	x.blockage, x.blockedMake = nil, nil // the result does not keep these
	x.Code = cmp.Or(x.Code, e.Line)
	if start := e.LoopStart; start != nil {
		x.Message = x.Loop.Message(fmt.Sprintf("the loop at %s, in %s,", start.Place(), start.Func))
		if !x.HasCause() {
			x.Code = start
		}
	}
	x.takeBlockage()
	x.takeServiceRule()
	x.addNote()
	x.addHarm()
	return x
}

// takeBlockage makes the guess from the stacks the likeliest rule, because the messages show only the consequences of a
// lock that is held.
func (x *explanation) takeBlockage() {
	b := x.evidence.Failure.blockage
	if b == nil {
		return
	}
	x.Finding, x.Code = b.finding, cmp.Or(b.code, x.Code)
	x.Also = slices.DeleteFunc(x.Also, isSuspected)
	recordingShowsMore := x.recording() != nil && x.Diagnosis != nil
	if b.clause != "" && !(recordingShowsMore && (x.Kind == rules.Blocked || x.Kind == rules.Deadlock)) {
		x.Message += ": " + b.clause
	}
}

// takeServiceRule makes the service's rule the likeliest one, unless the Raft's outranks it.
func (x *explanation) takeServiceRule() {
	raft := x.Finding
	x.isServiceAtFault = x.serviceOutranks(raft)
	if !x.isServiceAtFault {
		return
	}
	x.Finding = x.evidence.Service
	if raft != nil {
		x.Code = nil
		if raft.Certain {
			x.listSeparately(*raft)
		}
	}
}

// serviceOutranks reports whether the service is more likely at fault than its Raft, whose finding may be nil.
func (x *explanation) serviceOutranks(raft *rules.Finding) bool {
	service := x.evidence.Service
	isProven := service != nil && service.Certain
	switch {
	case service != nil && service.Rule == "": // a mere fact replaces nothing
		return false
	case raft != nil && x.Stacks != "": // the Raft's finding belongs to a lock or a panic
		return false
	case raft != nil && x.evidence.GroupIsStuck:
		return false
	case raft != nil && raft.Certain && (!isProven || x.Kind == rules.RuleBroken):
		return false
	case service == nil: // a suspected bug of the Raft is too weak to explain a wrong answer
		return x.Kind == rules.Contradiction && x.evidence.Raft != nil
	}
	return true
}

// byLowerCaseField applies if a host has found the declaration of a field that has lost its value. All other findings
// are then consequences.
func (x *explanation) byLowerCaseField() bool {
	field := x.evidence.Field
	if field == nil || !slices.Contains(x.Unsent, field.Field) {
		return false
	}
	if x.Finding != nil {
		x.Also, x.Finding = slices.Insert(x.Also, 0, *x.Finding), nil
	}
	x.blame(lowerCaseField(field))
	return true
}

// blame makes one line the cause, and the place to start.
func (x *explanation) blame(s *Slip) {
	x.NotYet, x.Replay, x.Delays, x.Delayed = nil, "", "", nil
	x.Diagnosis = &rules.Finding{Label: rules.LabelCause, Server: -1, Text: s.Text, Hints: s.Hints}
	x.Code = s.Code
	x.Timeline.StartAt(s.Code, s.Remark)
}

// blameSlip is like blame, for a slip that may be nil. It reports whether there is one.
func (x *explanation) blameSlip(s *Slip) bool {
	if s != nil {
		x.dropSuspicions()
		x.blame(s)
	}
	return s != nil
}

// dropSuspicions keeps only the certain findings, because the others are consequences of the cause.
func (x *explanation) dropSuspicions() {
	x.Also = slices.DeleteFunc(x.Also, isSuspected)
	if x.Finding != nil && !x.Finding.Certain {
		x.Finding = nil
	}
	x.NotYet = nil
}

func isSuspected(f rules.Finding) bool { return !f.Certain }

// byBlockedMake applies if Make has not returned, and no lock accounts for that.
func (x *explanation) byBlockedMake() bool {
	observed := &x.evidence.Failure
	return observed.blockage == nil && !x.byLockHolder() && x.blameSlip(observed.blockedMake)
}

// byRaftSlip applies if the observer has found a request without its term, or a timeout in the wrong unit. It also
// keeps the cause of an earlier diagnosis.
func (x *explanation) byRaftSlip() bool {
	if !x.HasCause() || x.evidence.Failure.blockage != nil {
		return false
	}
	if x.evidence.Raft != nil {
		x.dropSuspicions()
	}
	return true
}

// byFirstFinding applies if the run's first finding violates the likeliest rule. Its diagram was drawn when the
// violation occurred. If the test was cut short, that finding is all that is known.
func (x *explanation) byFirstFinding() bool {
	first := x.evidence.FirstFinding
	if first == nil || first.Finding == nil {
		return false
	}
	isSameRule := x.Finding != nil && x.Finding.Rule == first.Finding.Rule
	if !isSameRule && x.Kind != rules.TooMuchWork {
		return false
	}
	x.Finding, x.Diagnosis = first.Finding, first.Diagnosis
	if x.Stacks == "" { // a panic keeps its lines
		x.takeLines(first)
	}
	return true
}

// byShortWait applies if the servers did too much, and one of their loops waits only for nanoseconds.
func (x *explanation) byShortWait() bool {
	didTooMuch := x.Kind == rules.TooMuchWork || x.Kind == rules.Spin || x.Kind == rules.TooManyRPCs
	return didTooMuch && x.blameSlip(x.evidence.ShortWait)
}

// byLockHolder applies if a recording shows who holds the lock for which others wait.
func (x *explanation) byLockHolder() bool {
	return x.Diagnosis != nil && (x.Diagnosis.Label == rules.LabelBlocked || x.Diagnosis.Label == rules.LabelDeadlock)
}

// byBlockedGoroutines applies if the stacks show goroutines that wait, and no recording says more.
func (x *explanation) byBlockedGoroutines() bool {
	b := x.evidence.Failure.blockage
	if b == nil || x.evidence.Raft == nil || x.recording() != nil {
		return false
	}
	x.Diagnosis = observation(rules.LabelBlocked, b.finding)
	return true
}

// byFailedCall applies if a Call could not succeed. It looks like a lost message, which can keep any test waiting, but
// can neither violate a rule nor stop a goroutine.
func (x *explanation) byFailedCall() bool {
	hasViolation := x.Harm != "" || x.Kind == rules.RuleBroken || x.Diagnosis != nil && x.Diagnosis.Certain
	hasStopped := x.isPanic() && x.PanicIn != InTester || x.Running || x.Kind == rules.Blocked || x.Kind == rules.Deadlock
	return !hasViolation && !hasStopped && x.blameSlip(x.evidence.FailedCall)
}

// byServiceRule applies if the service has violated one of its rules, and that outranks the Raft's finding.
func (x *explanation) byServiceRule() bool {
	if !x.isServiceAtFault {
		return false
	}
	x.Diagnosis = x.evidence.Service
	if x.Diagnosis != nil && x.Diagnosis.Label != "" {
		x.Diagnosis = observation(x.Diagnosis.Label, x.Diagnosis)
	}
	return x.Diagnosis != nil
}

// byRaft applies if the observer has found a broken rule or a missing step of progress, or if the failure has a line of
// its own, as a panic does. It also keeps an earlier diagnosis.
func (x *explanation) byRaft() bool { return x.Diagnosis != nil || x.Code != nil }

// byServiceFact applies if the service has done something odd, and the Raft is not even suspected.
func (x *explanation) byServiceFact() bool {
	if x.Finding == nil {
		x.Diagnosis = x.evidence.Service
	}
	return x.Diagnosis != nil
}

// byWaitingClient applies if all that is known is that an operation has not returned.
func (x *explanation) byWaitingClient() bool {
	x.Diagnosis = x.evidence.WaitingClient
	return x.Diagnosis != nil
}

// observation returns a diagnosis with a finding's text, which is a fact, but without its rule, which is a guess.
func observation(label rules.Label, f *rules.Finding) *rules.Finding {
	return &rules.Finding{Label: label, Text: f.Text, At: f.At, Server: f.Server, Hints: f.Hints}
}

func (x *explanation) takeLines(from *Failure) {
	x.Trace, x.Timeline = from.Trace, from.Timeline.Clone()
	if x.Loop == nil { // an endless loop keeps its line
		x.Code = from.Code
	}
}

// listFirstFinding lists the run's first finding beside the diagnosis, unless it has become the likeliest rule.
func (x *explanation) listFirstFinding() {
	first := x.evidence.FirstFinding
	if first == nil || first.Finding == nil || x.Finding == first.Finding {
		return
	}
	x.listSeparately(*first.Finding)
	if x.Diagnosis != nil && x.Diagnosis.Rule == first.Finding.Rule { // its lines may no longer be recorded
		x.takeLines(first)
	}
}

func (x *explanation) listSeparately(finding rules.Finding) {
	finding.Unrelated = true
	if !x.Names(finding.Rule) {
		x.Also = append(x.Also, finding)
	}
}

// addNote adds what the student has not written yet, unless something else is why it has not happened.
func (x *explanation) addNote() {
	if x.evidence.Failure.blockage != nil {
		return
	}
	if !x.byLockHolder() {
		x.NotYet = cmp.Or(x.evidence.NotYet, x.NotYet)
	}
	if raftBrokeRule := x.Finding != nil && x.Finding.Certain && !x.Finding.Service; !raftBrokeRule {
		x.NotYet = cmp.Or(x.evidence.EmptyMethods, x.NotYet)
	}
}

// removeInnocentLines removes the lines behind the diagnosis where they are most likely correct.
func (x *explanation) removeInnocentLines() {
	// The code that is missing has no line, but a panic in the student's code has.
	isUnfinished := x.NotYet != nil && (!x.isPanic() || x.PanicIn == InTester)
	// Unless a rule was broken, the lines only show where clients happened to wait when the tester panicked.
	onlyShowsClients := x.evidence.OfService && x.PanicIn == InTester && (x.Finding == nil || !x.Finding.Certain)
	if isUnfinished || onlyShowsClients && !x.HasCause() {
		x.Code = nil
		x.Timeline.RemoveLines()
	}
	if x.HasOnlyWatchedLines() { // the recording has looked at the line of the stack trace too
		x.Code = nil
	}
}

// harmful lists the kinds of failure that are safety violations in any implementation.
var harmful = []rules.Kind{
	rules.TwoLeaders, rules.ApplyDiffers, rules.LostCommand, rules.ApplyOrder, rules.BadSnapshot, rules.Contradiction,
}

// addHarm sets Harm if the failure or one of its findings is a safety violation.
func (x *explanation) addHarm() {
	harm, found := x.evidence.Contradiction, x.findings()
	if slices.Contains(harmful, x.Kind) {
		message, _, _ := strings.Cut(x.Message, "\n")
		harm = cmp.Or(harm, message) // operations that contradict each other say more than "not linearizable"
	} else if i := slices.IndexFunc(found, rules.Finding.IsHarm); i >= 0 {
		harm = found[i].Text
	}
	x.Harm = cmp.Or(x.Harm, harm)
	if first := x.evidence.FirstFinding; first != nil {
		x.Harm = cmp.Or(x.Harm, first.Harm)
	}
	if aimed := x.evidence.Aimed; aimed != nil && x.isConfirmedBy(aimed) {
		x.Harm, x.HarmWasAimed = "in a second run that was aimed at it, "+aimed.Harm, true
	}
}

// isConfirmedBy reports whether an Aimed run connects a safety violation to the likeliest rule.
func (x *explanation) isConfirmedBy(aimed *Failure) bool {
	own := x.findings() // a lower-case field has moved the likeliest rule to the front of the others
	if aimed.Harm == "" || aimed.Finding == nil || len(own) == 0 {
		return false
	}
	isConnected := func(found rules.Finding) bool { return found.Rule == own[0].Rule && !found.Unrelated }
	return slices.ContainsFunc(aimed.findings(), isConnected)
}

// addUnsent lists the fields that have lost a value in the run, and that can have caused the failure.
func (x *explanation) addUnsent() {
	for _, field := range x.evidence.Unsent {
		if x.evidence.Failure.blockage == nil && x.mayFollowFrom(field) {
			x.Unsent = append(slices.Clip(x.Unsent), field)
		}
	}
}

// addDelays mentions the seed's delays, if nothing else explains the failure.
func (x *explanation) addDelays() {
	hasRule := x.HasCause() || x.Diagnosis != nil && x.Diagnosis.Rule != ""
	if !x.evidence.HasDelayed || hasRule || x.NotYet != nil || x.Running || x.Kind == rules.TooMuchWork {
		return
	}
	x.MayNeedDelays = true
	// Without a rule, the diagnosis of a service only says who waits.
	if isExplained := x.Diagnosis != nil && !x.evidence.OfService || x.Kind == rules.Panicked; !isExplained {
		x.Delays = DelaysNote + "."
	}
}
