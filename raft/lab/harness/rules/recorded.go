package rules

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// A Recording is the part of a Timeline that was recorded inside the student's program (see package record), as opposed
// to inferred from its messages. The timeline then also has events of kind "ran".
type Recording struct {
	// Chain has the writes and decisions behind the diagnosis, in chronological order. Code is the line to look at
	// first, and Start its execution. They are set only if the evidence singles out that line.
	Chain []Remark  `json:"chain,omitempty"`
	Code  *Code     `json:"code,omitempty"`
	Start record.ID `json:"start,omitempty"`
	// Waiters says where goroutines wait, if Chain is about the holder of a lock.
	Waiters []Remark `json:"waiters,omitempty"`
	// Locks describes the other contended locks. For each lock, it lists the holder and then the waiting goroutines.
	Locks []Remark `json:"locks,omitempty"`
	// End is the time up to which RecordedSite.Count counts.
	End float64 `json:"end"`
	// Group is the name of the group that the timeline shows, if the test has several groups.
	Group string `json:"group,omitempty"`
	// Sites and Variables are the tables that writes and "ran" events refer to by index.
	Sites     []RecordedSite     `json:"sites"`
	Variables []RecordedVariable `json:"variables"`
	// Lines has executions of statements in order, and Operands the table that their values refer to.
	Lines    []RecordedLine    `json:"lines"`
	Operands []RecordedOperand `json:"operands"`
	// Writes has the writes that belong to no event: the last writes before the timeline begins, and those of the
	// services in other groups.
	Writes []RecordedWrite `json:"writes"`

	builder *recordingBuilder
}

// A Remark is a statement about one server, in a Recording.
type Remark struct {
	At     float64   `json:"at"`
	Server string    `json:"server"`
	Text   string    `json:"text"`
	Code   *Code     `json:"code,omitempty"`
	Line   record.ID `json:"line,omitempty"`

	line  record.Line
	order record.ID // like Line, but a panic comes after the calls that its line made
	// isPlace is set if the line only shows how far the code got, so that its values explain nothing.
	isPlace bool
	// isCause is set if the text says what went wrong. A deviation, which rests on guessed roles, cannot outrank that.
	isCause bool
	// isNearby is set if the line only ran near the failure, and would have done the same in a correct Raft.
	isNearby bool
	// only is set if just one of the line's values matters.
	only *record.Value
	// condition is set if the remark says how that condition was decided.
	condition *record.Value
}

// A RecordedSite is a statement. End is its last line, and Count is how often it ran.
type RecordedSite struct {
	Code
	End   int `json:"end"`
	Count int `json:"count"`
}

// A RecordedVariable is a variable of the struct Type on the server with the given name, such as "S1".
type RecordedVariable struct {
	Server string `json:"server"`
	Type   string `json:"type"`
	Name   string `json:"name"`
	OfRaft bool   `json:"ofRaft,omitempty"`
	// Role is "log" for the Raft's log, and "constant" if only Make has set the variable.
	Role string `json:"role,omitempty"`
}

// A RecordedWrite is a change of a variable. Line is the execution of Site that made the change.
type RecordedWrite struct {
	At       float64   `json:"at"`
	Variable int       `json:"variable"`
	Value    string    `json:"value"`
	Site     int       `json:"site"`
	Line     record.ID `json:"line"`
	// Runs is set for a log, as in record.Log. First is the index of its first element, if that is known.
	Runs  [][2]int `json:"runs,omitempty"`
	First *int     `json:"first,omitempty"`
	// Cut is set if the variable has earlier writes, and the recording omits them.
	Cut bool `json:"cut,omitempty"`
}

const (
	// endOfRun is a sequence number after all others.
	endOfRun = math.MaxInt
	// maxRan is the maximum number of "ran" events in a timeline. The latest ones are kept.
	maxRan = 4 * maxShown
	// maxEarlierWrites limits the writes per variable in Recording.Writes. It applies to a service's variables, and to
	// slices, maps and structs, because the page traces their elements separately. Other variables get one write.
	maxEarlierWrites = 30
)

// markOf returns the point of the recording at which an event is happening.
func markOf(kind eventKind) record.Mark {
	switch kind {
	case sent, handled, started:
		return record.EndStep()
	case replied:
		return record.BeginStep()
	}
	return record.Now()
}

// A recordingBuilder adds a record.Recording to a timeline.
type recordingBuilder struct {
	*cluster
	*Recording
	recorded *record.Recording
	history  []event        // all kept events
	steps    []*record.Step // the steps that are events of the timeline
	until    int            // the sequence number at which the timeline ends

	roles  [roleCount]string // the names of the variables
	states map[string]string // the meaning of each value of the stateVar, such as "leader"
	// numbering says how the Raft's variables usually count, and numberings how each does. That of the log is for the
	// indexes in its entries.
	numbering  numbering
	numberings [roleCount]numbering
	// logOffset is the index of the log's first element, apart from the snapshot.
	logOffset   int
	knowsOffset bool
	// isStartOutOfStep is set if the indexes that Start returned do not grow as the log does.
	isStartOutOfStep bool

	// Only a recording shows these diagnoses: the holder of a lock, a timeout in the wrong unit, and a call of Submit
	// that does not return.
	lock, timeout, submit *Finding

	sites     map[*record.Site]int
	variables map[*record.Variable]int
}

// ownDiagnosis returns the diagnosis that only the recording shows, or nil.
func (b *recordingBuilder) ownDiagnosis() *Finding { return cmp.Or(b.lock, b.timeout, b.submit) }

// recordedTimeline is like inferTimeline, but shows the diagnosis. It returns nil without a recording.
func (c *cluster) recordedTimeline(events []event, limit int) (t *Timeline) {
	record.Inspect(func(r *record.Recording) {
		endedEarly := r.Until > 0 && len(events) > 0 && events[len(events)-1].at > r.Until
		if len(r.Servers) == 0 || endedEarly {
			return
		}
		b := &recordingBuilder{cluster: c, Recording: &Recording{Group: c.cfg.Name}, recorded: r, history: events,
			until: endOfRun, sites: map[*record.Site]int{}, variables: map[*record.Variable]int{}}
		b.findRoles()
		b.findNumberings()
		if c.failure != "" {
			b.explain()
		}
		var f *Finding
		isViolation := b.ownDiagnosis() == nil && c.diagnosis != nil && c.diagnosis.Rule != ""
		if isViolation && len(events) == len(c.events.ring) {
			f = c.diagnosis
		}
		t = c.inferTimeline(events, f, limit, b)
	})
	return t
}

// addTo adds the recording to a timeline of events[start:]. ends[i] is the length of t.Events after events[start+i] was
// converted. proof holds indexes into t.Events, and is updated in place when new events are inserted.
func (b *recordingBuilder) addTo(t *Timeline, f *Finding, events []event, start int, ends, proof []int) {
	endsBeforeRun := len(events) < len(b.events.ring) || f != nil && f.Certain
	if endsBeforeRun && len(events) > 0 && b.recorded.Until == 0 {
		b.until = endOf(events[len(events)-1].mark)
	}
	steps := b.stepsSince(start)
	b.addWrites(steps)
	b.addLines(steps)
	b.insert(t, steps, events[start:], ends, proof)
	t.Recording, b.builder, b.steps, b.End = b.Recording, b, steps, milliseconds(b.recorded.Time())
}

// endOf returns the sequence number at which an event and its step are over.
func endOf(m record.Mark) int {
	if m.Step == nil {
		return m.Seq
	}
	return max(m.Seq, m.Step.End)
}

// server returns the recording of one of the group's servers. The result is empty if nothing was recorded.
func (b *recordingBuilder) server(id int) *record.Server {
	label := strconv.Itoa(id)
	if b.cfg.Name != "" {
		label += " of " + b.cfg.Name
	}
	return cmp.Or(b.recorded.Servers[label], &record.Server{Name: label})
}

// idOf returns a server's number in the group, or -1.
func (b *recordingBuilder) idOf(s *record.Server) int {
	for id := range b.servers {
		if b.server(id) == s {
			return id
		}
	}
	return -1
}

// firstClientLane is the column of client 0 in the page's trace.
const firstClientLane = 1000

// laneOf is like idOf, but also numbers the clients.
func (b *recordingBuilder) laneOf(s *record.Server) int {
	if name, ok := strings.CutPrefix(s.Name, "client "); ok {
		id, _ := strconv.Atoi(name)
		return firstClientLane + id
	}
	return b.idOf(s)
}

// nameOf returns a server's name in the timeline. The name of another group's server includes that group.
func (b *recordingBuilder) nameOf(s *record.Server) string {
	if id := b.idOf(s); id >= 0 {
		return fmt.Sprint("S", id)
	}
	if s == nil {
		return ""
	}
	if id, ok := strings.CutPrefix(s.Name, "client "); ok {
		return "C" + id
	}
	if !strings.Contains(s.Name, " of ") {
		return "S" + s.Name + " of the configuration store"
	}
	return "S" + s.Name
}

// stepsSince returns the group's steps from an event to the end of the timeline, in the order in which they ended.
func (b *recordingBuilder) stepsSince(start int) (steps []*record.Step) {
	from := 0
	if start < len(b.history) && (start > 0 || b.events.first() > 0) {
		from = b.history[start].mark.Seq
	}
	for _, server := range b.recorded.SortedServers() {
		for _, s := range server.Steps {
			isInTimeline := b.laneOf(server) >= 0 && from < s.End && s.End <= b.until
			if isInTimeline && s.Last.Stack != nil && s.Server != nil {
				steps = append(steps, s)
			}
		}
	}
	slices.SortFunc(steps, func(a, b *record.Step) int { return a.End - b.End })
	return steps[max(0, len(steps)-maxRan):]
}

// addWrites fills in Writes. The parameter steps lists the steps that become events.
func (b *recordingBuilder) addWrites(steps []*record.Step) {
	inEvents := map[*record.Step]bool{}
	for _, s := range steps {
		inEvents[s] = true
	}
	for _, s := range b.recorded.SortedServers() {
		inGroup := b.laneOf(s) >= 0
		for _, v := range s.Variables {
			w, limit := v.Before(b.until), 1
			if w == nil || v.OfRaft && !inGroup {
				continue
			}
			b.variableIndex(s, v) // number the variables in declaration order
			if !v.OfRaft || strings.ContainsAny(w.Value, "[{") {
				limit = maxEarlierWrites
			}
			for ; w != nil && limit > 0; w = w.Previous {
				if !inEvents[w.Step] {
					b.Writes, limit = append(b.Writes, b.write(s, w)), limit-1
					b.Writes[len(b.Writes)-1].Cut = limit == 0 && w.Previous != nil
				}
			}
		}
	}
	slices.Reverse(b.Writes)
}

// insert adds an event of kind "ran" to the timeline for each step. If a step led to an event, the step is placed after
// that event and gets the same time, so that the page shows both together.
func (b *recordingBuilder) insert(t *Timeline, steps []*record.Step, events []event, ends, proof []int) {
	const instant = 10 * time.Microsecond
	messages := map[*record.Step]uint64{} // the message that each step handles or sends
	for _, e := range events {
		if e.mark.Step != nil && e.kind != started && messages[e.mark.Step] == 0 {
			messages[e.mark.Step] = messageID(e.call, e.kind == replied)
		}
	}
	old, moved, copied := t.Events, make([]int, len(t.Events)), 0
	t.Events = nil
	copyUntil := func(end int) {
		for ; copied < end; copied++ {
			moved[copied], t.Events = len(t.Events), append(t.Events, old[copied])
		}
	}
	next := 0 // the first event that is not in the timeline yet
	for _, s := range steps {
		precedes := func(e *event) bool { return e.mark.Seq < s.End || e.mark.Step == s && e.kind != replied }
		for next < len(events) && precedes(&events[next]) {
			next++
		}
		at := s.At
		if next > 0 {
			copyUntil(ends[next-1])
			if at < events[next-1].at+instant {
				at = events[next-1].at
			}
		}
		if next < len(events) && at > events[next].at-instant {
			at = events[next].at
		}
		t.Events, t.End = append(t.Events, b.ranEvent(s, at, messages[s])), max(t.End, milliseconds(at))
	}
	copyUntil(len(old))
	for i, place := range proof {
		proof[i] = moved[place]
	}
}

func (b *recordingBuilder) ranEvent(s *record.Step, at time.Duration, message uint64) TimelineEvent {
	e := TimelineEvent{"kind": "ran", "at": milliseconds(at), "server": b.laneOf(s.Server), "step": s.Last.ID,
		"site": b.siteIndex(lastOuterLine(s).Site)}
	var writes []RecordedWrite
	for _, w := range s.Writes {
		writes = append(writes, b.write(s.Server, w))
	}
	b.linkRemarks(e)
	if message != 0 {
		e["message"] = message
	}
	if writes != nil {
		e["writes"] = writes
	}
	if s.Printed != nil {
		e["printed"] = slices.Clone(s.Printed)
	}
	return e
}

// linkRemarks gives a "ran" event the indexes of the remarks in Chain that are about its step.
func (b *recordingBuilder) linkRemarks(e TimelineEvent) {
	var remarks []int
	for i, r := range b.Chain {
		if e["step"] == r.line.Step.Last.ID {
			remarks = append(remarks, i)
		}
	}
	delete(e, "remarks")
	if remarks != nil {
		e["remarks"] = remarks
	}
}

func (b *recordingBuilder) write(s *record.Server, w *record.Write) RecordedWrite {
	out := RecordedWrite{At: milliseconds(w.At), Variable: b.variableIndex(s, w.Variable), Value: w.Value}
	out.Site, out.Line = b.siteIndex(w.Site), w.ID
	if w.Log != nil && b.isWriteOf(logVar)(w) {
		out.Runs = w.Log.Runs
		if log, isNumbered := b.logAt(int8(b.idOf(s)), max(w.Seq, w.Step.End)); isNumbered {
			out.First = &log.first
		}
	}
	return out
}

func (b *recordingBuilder) siteIndex(s *record.Site) int {
	if _, known := b.sites[s]; !known {
		b.sites[s], b.Sites = len(b.Sites), append(b.Sites, RecordedSite{*codeAt(s), s.End, s.Count})
	}
	return b.sites[s]
}

func (b *recordingBuilder) variableIndex(s *record.Server, v *record.Variable) int {
	if _, known := b.variables[v]; !known {
		b.variables[v] = len(b.Variables)
		role := ""
		switch {
		case !v.OfRaft:
		case v.Name == b.roles[logVar]:
			role = "log"
		case !hasChanged(v) && !slices.Contains(b.roles[:], v.Name):
			role = "constant"
		}
		b.Variables = append(b.Variables, RecordedVariable{b.nameOf(s), v.Type, v.Name, v.OfRaft, role})
	}
	return b.variables[v]
}

func codeAt(s *record.Site) *Code { return NewCode(s.Package(), s.File, s.Line, s.Func) }

func (b *recordingBuilder) remark(l record.Line, at time.Duration, text string) Remark {
	return Remark{At: milliseconds(at), Server: b.nameOf(l.Step.Server), Text: text, Code: codeAt(l.Site), Line: l.ID,
		line: l, order: l.ID}
}
