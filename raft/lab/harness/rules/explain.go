package rules

import (
	"maps"
	"slices"
	"time"
)

// maxAlso is the maximum number of secondary findings in an Explanation.
const maxAlso = 3

// An Explanation holds an Observer's findings about a failed test, and the events that led to the failure.
type Explanation struct {
	Finding  *Finding
	Also     []Finding
	Trace    string // the text diagram
	Timeline *Timeline
	Code     *Code // the code that violated the rule, or nil if it is unknown
}

// Explain explains a failure by the first certain violation or, if there is none, by the most likely cause.
func (o *Observer) Explain(kind Kind) Explanation {
	o.checkAtEnd(func() {
		o.appendChecker.onFailure(slices.Collect(maps.Values(o.inFlight)))
		o.timing.checkOverdueElections()
		o.leaderChecker.onFailure()
		isLargest := func(e *event) bool { return e.kind == saved && e.index >= o.largestSave }
		if i := o.events.lastBefore(o.events.next, isLargest); kind == LogTooLarge && i >= 0 {
			o.suspect(LogNotCompacted, assumeNothing, int(o.events.at(i).server), "persisted %d bytes of Raft state; "+
				"it still includes the entries that its snapshot covers", o.largestSave)
		}
		o.commitChecker.onFailure()
		o.timing.checkLastHeartbeats()
	})
	o.mu.Lock()
	defer o.mu.Unlock()
	main := o.mainFinding(kind)
	e := Explanation{Finding: main, Trace: o.diagram(main), Timeline: o.timeline(main, maxShown, o.variables)}
	if main != nil {
		e.Code = o.codeOf(main)
	}
	for _, f := range o.findings {
		sameRule := func(other Finding) bool { return other.Rule == f.Rule }
		if len(e.Also) < maxAlso && (main == nil || !sameRule(*main)) && !slices.ContainsFunc(e.Also, sameRule) &&
			(f.Certain || catalog[f.Rule].explains[kind] > 0 && o.isPlausible(f)) {
			e.Also = append(e.Also, f)
		}
	}
	return e
}

// Trace returns the last events as a text diagram.
func (o *Observer) Trace() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.diagram(nil)
}

// Timeline returns the last events before a finding, or before the end of the run if f is nil.
func (o *Observer) Timeline(f *Finding) *Timeline {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.timeline(f, maxShown, o.variables)
}

// TimelineUntil returns the timeline that ends at the given time. It has no steps if those events are no longer kept.
func (o *Observer) TimelineUntil(end time.Duration) *Timeline {
	o.mu.Lock()
	defer o.mu.Unlock()
	events := slices.DeleteFunc(o.events.forDisplay(), func(e event) bool { return e.at > end })
	return o.timelineOf(events, nil, maxShown, o.variables)
}

// FullTimeline returns all events that are still kept.
func (o *Observer) FullTimeline() *Timeline {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.timeline(nil, maxEvents, o.variables)
}

// isPlausible reports whether a finding may be shown, which requires its assumptions to be confirmed. assumeVotes is
// exempt, because the bug may prevent the election that would confirm it. The other assumptions, if true, are confirmed
// as soon as entries are replicated.
func (o *Observer) isPlausible(f Finding) bool {
	return f.Certain || f.assumes&^assumeVotes&^o.confirmed == 0
}

// mainFinding selects the finding that best explains a failure. In order of preference, that is the root cause of the
// first certain finding, the suspected cause with the best rank, or a violation whose assumptions are unconfirmed.
func (o *Observer) mainFinding(kind Kind) *Finding {
	first := func(matches func(Finding) bool) *Finding {
		if i := slices.IndexFunc(o.findings, func(f Finding) bool { return o.isPlausible(f) && matches(f) }); i >= 0 {
			return &o.findings[i]
		}
		return nil
	}
	var best *Finding
	for cause := first(func(f Finding) bool { return f.Certain }); cause != nil; {
		best = cause
		cause = first(func(f Finding) bool {
			return f.firstSeen <= best.firstSeen && slices.Contains(catalog[f.Rule].causes, best.Rule)
		})
	}
	if best != nil {
		return best
	}
	for i, f := range o.findings {
		rank := catalog[f.Rule].explains[kind]
		if rank > 0 && o.isPlausible(f) && (best == nil || rank < catalog[best.Rule].explains[kind]) {
			best = &o.findings[i]
		}
	}
	if best != nil {
		return best
	}
	return first(func(f Finding) bool { return f.provable })
}

// codeOf returns the location in the student's code that caused a finding. Depending on the evidence, that is
//
//   - for a reply that was sent, the line where the handler persisted its state, or else its first line;
//   - for a reply that arrived, the call that received it;
//   - for a save, the call to Save;
//   - for a request, the go statement that started its goroutine.
//
// There is none for an applied entry, because a channel does not reveal its sender.
func (o *Observer) codeOf(f *Finding) *Code {
	for _, position := range slices.Backward(f.evidence) {
		if position < o.events.first() {
			break
		}
		e := o.events.at(position)
		switch frames := e.code.studentFrames(); {
		case int(e.server) != f.Server || len(frames) == 0 || e.kind == sent:
		case e.kind == saved:
			return &frames[0]
		case e.kind == handled:
			return o.saveInHandler(frames[0], position)
		default:
			return &frames[len(frames)-1]
		}
	}
	return f.goStatement
}

// saveInHandler returns the line at which an RPC handler persisted its state. position is the event in which the
// handler returned. If the handler did not persist, saveInHandler returns the handler's own location.
func (o *Observer) saveInHandler(handler Code, position int) *Code {
	returned := o.events.at(position)
	i := o.events.lastBefore(position, func(e *event) bool {
		return e.server == returned.server && (e.kind == saved || e.kind == handled)
	})
	if i >= 0 && o.events.at(i).at == returned.at {
		for _, frame := range o.events.at(i).code.studentFrames() {
			if frame.Func == handler.Func {
				return &frame
			}
		}
	}
	return &handler
}
