package rules

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"
)

// An Explanation holds an Observer's findings about a failed test, and the events that led to the failure.
type Explanation struct {
	// Diagnosis is the fact that reports state. Finding is the likeliest rule, which may be a guess.
	Diagnosis, Finding *Finding
	Also               []Finding
	Trace              string // the text diagram
	Timeline           *Timeline
	Code               *Code // the code that violated the rule, or nil if it is unknown
	// Unread says which fields of RPCs the lab did not find, or is "".
	Unread string
}

// Explain explains a failure by a finding that is connected to it, if there is one: see cause.go.
func (o *Observer) Explain(kind Kind) Explanation {
	var found [SourceCount]*Finding
	o.checkAtEnd(func() {
		o.appendChecker.onFailure(slices.Collect(maps.Values(o.inFlight)))
		isLargest := func(e *event) bool { return e.kind == saved && e.stateSize >= o.largestSave }
		if i := o.events.lastBefore(o.events.next, isLargest); kind == LogTooLarge && i >= 0 {
			o.suspect(LogNotCompacted, assumeNothing, int(o.events.at(i).server), "persisted %d bytes of Raft state",
				o.largestSave)
		}
		p := o.newProgress()
		found[UnsetTerm] = cmp.Or(p.unsetTerm(kind), p.unraisedTerm(kind))
		found[MissingStep] = p.firstMissingStep(kind)
		found[UnfinishedWork] = cmp.Or(p.unfinished(kind), p.keepLeaders(kind))
	})
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.startsAtTwoLeaders(kind) {
		kind = TwoLeaders
	}
	found[Violation], found[SuspectedRule] = o.certainCause(kind), o.brokenRule(kind)
	o.failure = kind
	o.source, o.diagnosis = strongest(found)
	main := o.cause(kind, o.isPlausible)
	e := Explanation{Diagnosis: o.diagnosis, Finding: main, Trace: o.diagram(nil), Timeline: o.timeline(main, maxShown)}
	if r := e.Timeline.Recording; r != nil && r.builder.ownDiagnosis() != nil {
		e.Diagnosis = r.builder.ownDiagnosis()
	} else if d := e.Diagnosis; d != nil && d.Rule != "" {
		e.Trace, e.Code = o.diagram(d), o.codeOf(d)
	} else if o.source != UnsetTerm && slices.ContainsFunc(o.unread, unreadField.isPosition) && hasSteps(kind) {
		e.Timeline.RemoveLines() // the step that is missing may be in the messages that the lab cannot read
	} else if d != nil {
		e.Code = d.code
	}
	if !e.Timeline.endsAtViolation() {
		e.Timeline.End = max(e.Timeline.End, milliseconds(o.now))
	}
	e.Also = o.secondaryFindings(main, kind)
	e.Unread = o.unreadText()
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
	return o.timeline(f, maxShown)
}

// TimelineUntil returns the timeline that ends at the given time. It has no steps if those events are no longer kept.
func (o *Observer) TimelineUntil(end time.Duration) *Timeline {
	o.mu.Lock()
	defer o.mu.Unlock()
	events := slices.DeleteFunc(o.events.forDisplay(), func(e event) bool { return e.at > end })
	t := o.timelineOf(events, nil, maxShown)
	t.Until = end
	return t
}

// FullTimeline returns all events that are still kept.
func (o *Observer) FullTimeline() *Timeline {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.timeline(nil, maxEvents)
}

// Unresponsive returns the goroutine label of a running server that has been handling a request for more than
// reactionTime, or "".
func (o *Observer) Unresponsive() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range o.servers {
		for c := range s.handling {
			if !s.up || o.lastEventAt-c.deliveredAt < reactionTime {
				continue
			}
			if o.cfg.Name == "" {
				return strconv.Itoa(s.id)
			}
			return strconv.Itoa(s.id) + " of " + o.cfg.Name
		}
	}
	return ""
}

// CallOf returns the line of a pending Call of a method, or nil.
func (o *Observer) CallOf(method string) *Code {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, number := range slices.Sorted(maps.Keys(o.inFlight)) {
		if c := o.inFlight[number]; c.method == method {
			if frames := c.stack.studentFrames(); len(frames) > 0 {
				return &frames[0]
			}
		}
	}
	return nil
}

// codeOf returns the location in the student's code that caused a finding. Depending on the evidence, that is
//
//   - for a reply that was sent, the handler;
//   - for a reply that arrived, the call that received it;
//   - for a save, the call to Save.
//
// There is none for a request or an applied entry, because only a recording shows which lines prepared them.
func (o *Observer) codeOf(f *Finding) *Code {
	for _, position := range slices.Backward(f.evidence) {
		if position < o.events.first() {
			break
		}
		e := o.events.at(position)
		switch frames := e.code.studentFrames(); {
		case int(e.server) != f.Server || len(frames) == 0 || e.kind == sent:
		case e.kind == saved || e.kind == handled:
			return &frames[0]
		default:
			return &frames[len(frames)-1]
		}
	}
	return nil
}
