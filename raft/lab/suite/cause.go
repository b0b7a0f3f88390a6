package suite

import (
	"cmp"
	"slices"

	"tabraft/raft/lab/harness/rules"
)

// The functions in this file combine the sources of an explanation: the goroutine stacks, the observer of the Raft, the
// diagnosis of a service, and other runs. The lab's tests and a course's own tests (package probe) both use them.

// explainRaft adds the rule, the source line and the diagram from an observer to a failure. kind is the failure's kind
// from the Raft's point of view.
func (l *Base) explainRaft(f *Failure, watch *rules.Observer, kind rules.Kind) {
	waited := slices.Contains([]rules.Kind{rules.NoLeader, rules.NoAgreement, rules.Timeout, rules.Stalled}, kind)
	if server := watch.Unresponsive(); waited && server != "" && f.Stacks == "" {
		here := l.stacks().ofServer(server)
		if why, finding, at := here.explainLock(); why != "" {
			f.Stacks, f.Finding, f.Code = here.ofLockers().studentsText(), finding, at.code()
		}
	}
	e := watch.Explain(kind)
	if f.Finding != nil { // the stacks have identified the rule; the observer sees only its consequences
		e.Timeline = watch.Timeline(f.Finding)
		e.Also = slices.DeleteFunc(e.Also, func(also rules.Finding) bool { return !also.Certain })
	}
	f.takeExplanation(e)
}

func (f *Failure) takeExplanation(e rules.Explanation) {
	if f.Finding == nil && e.Finding != nil {
		f.Finding, f.Code = new(*e.Finding), cmp.Or(f.Code, e.Code) // a copy, because the observer may continue
	}
	f.Also, f.Trace, f.Timeline = e.Also, e.Trace, e.Timeline
}

// ExplainBy merges found, the first finding of a run, into f, the failure of the course's test in the same run. If both
// name the same rule, f takes the finding's diagram, which was drawn when the violation occurred. Otherwise the finding
// is listed separately.
func (f *Failure) ExplainBy(found *Failure) {
	f.Harm = cmp.Or(f.Harm, found.Harm)
	switch {
	case found.Finding == nil:
	case f.Finding != nil && f.Finding.Rule == found.Finding.Rule:
		f.Finding, f.Trace, f.Timeline = found.Finding, found.Trace, found.Timeline
		if f.Stacks == "" {
			f.Code = found.Code
		}
	default:
		f.listSeparately(*found.Finding)
	}
}

func (f *Failure) listSeparately(finding rules.Finding) {
	if finding.Unrelated = true; !f.Names(finding.Rule) {
		f.Also = append(f.Also, finding)
	}
}

// ExplainByService sets a service's diagnosis, which may be nil, as the cause of f, and reports whether it did. It does
// not replace a stronger cause: either a lock that goroutines wait for, or a proven violation by the Raft when the
// diagnosis is only a suspicion.
func (f *Failure) ExplainByService(why *rules.Finding) bool {
	old := f.Finding
	if old != nil && (f.Stacks != "" || old.Certain && (why == nil || !why.Certain)) {
		return false
	}
	if why == nil && f.Kind != rules.Contradiction { // a suspected Raft bug is too weak to explain a wrong answer
		return false
	}
	if f.Finding = why; old != nil {
		if f.Code = nil; old.Certain {
			f.listSeparately(*old)
		}
	}
	return why != nil
}

// AddHarm records a safety violation that followed f, the first finding of a run. If the observer attributes the
// violation to a different rule, that rule replaces the one in f.
func (f *Failure) AddHarm(harm string, watch *rules.Observer) {
	if f.Harm != "" {
		return
	}
	f.Harm = harm
	if e := watch.Explain(rules.RuleBroken); e.Finding != nil && f.Finding != nil && e.Finding.Rule != f.Finding.Rule {
		f.Message, f.At, f.Finding, f.Code = e.Finding.Text, e.Finding.At.Seconds(), nil, nil
		f.takeExplanation(e)
	}
}

// TakeHarm copies into f the safety violation that an Aimed run observed, if that run connects it to the same rule.
func (f *Failure) TakeHarm(aimed Result) {
	other := aimed.Failure
	if other == nil || other.Harm == "" || other.Finding == nil {
		return
	}
	connected := func(found rules.Finding) bool { return found.Rule == f.Finding.Rule && !found.Unrelated }
	if connected(*other.Finding) || slices.ContainsFunc(other.Also, connected) {
		f.Harm = "in a second run that was aimed at it, " + other.Harm
	}
}
