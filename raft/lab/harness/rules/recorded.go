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
	// Rule is the violated rule that Chain explains, if any.
	Rule Rule `json:"rule,omitempty"`
	// Chain has the writes and decisions that led to the failure, in chronological order. It names at most maxPlaces
	// functions. Code is the line to look at first.
	Chain []Remark `json:"chain,omitempty"`
	Code  *Code    `json:"code,omitempty"`
	// Summary describes a deadlock in one sentence. It replaces the guess that was made from the goroutines' stacks.
	// Label is "Deadlock" if the lock can never be released, and "Blocked" if its holder waits for something else.
	// Waiters says where goroutines wait for that lock.
	Summary string   `json:"summary,omitempty"`
	Label   string   `json:"label,omitempty"`
	Waiters []Remark `json:"waiters,omitempty"`
	// Locks describes the other contended locks. For each lock, it lists the holder and then the waiting goroutines.
	Locks []Remark `json:"locks,omitempty"`
	// Values has the last values of a service's variables, and Printed the last lines of output.
	Values  []Remark `json:"values,omitempty"`
	Printed []Remark `json:"printed,omitempty"`

	// Group is the name of the group that the timeline shows, if the test has several groups.
	Group string `json:"group,omitempty"`
	// Sites and Variables are the tables that writes and "ran" events refer to by index.
	Sites     []RecordedSite     `json:"sites"`
	Variables []RecordedVariable `json:"variables"`
	// Writes has the writes that belong to no event: the last writes before the timeline begins, and those of the
	// services in other groups.
	Writes []RecordedWrite `json:"writes"`

	serviceSteps []serviceStep
}

// A Remark is a statement about one server, in a Recording.
type Remark struct {
	At     float64 `json:"at"`
	Server string  `json:"server"`
	Text   string  `json:"text"`
	Code   *Code   `json:"code,omitempty"`

	step *record.Step
	seq  int // orders the remarks
}

// A RecordedSite is a statement. End is its last line.
type RecordedSite struct {
	Code
	End int `json:"end"`
}

// A RecordedVariable is a variable of the struct Type on the server with the given name, such as "S1".
type RecordedVariable struct {
	Server string `json:"server"`
	Type   string `json:"type"`
	Name   string `json:"name"`
	OfRaft bool   `json:"ofRaft,omitempty"`
}

// A RecordedWrite is a change of a variable. Stack has the site that made the change, followed by its callers.
type RecordedWrite struct {
	At       float64 `json:"at"`
	Variable int     `json:"variable"`
	Value    string  `json:"value"`
	Stack    []int   `json:"stack"`
	// Cut is set if the variable has earlier writes, and the recording omits them.
	Cut bool `json:"cut,omitempty"`
}

const (
	// maxPrinted is the number of printed lines in Recording.Printed.
	maxPrinted = 12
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
	history  []event // all kept events up to the end of the timeline
	until    int     // the sequence number at which the timeline ends

	sites     map[*record.Site]int
	variables map[*record.Variable]int
}

// addRecording adds the recording, if there is one, to a timeline of events[start:]. ends[i] is the length of t.Events
// after events[start+i] was converted. proof holds indexes into t.Events, and is updated in place when new events are
// inserted.
func (c *cluster) addRecording(t *Timeline, f *Finding, events []event, start int, ends, proof []int) {
	record.Inspect(func(r *record.Recording) {
		if len(r.Servers) == 0 {
			return
		}
		b := &recordingBuilder{cluster: c, Recording: &Recording{Group: c.cfg.Name}, recorded: r, history: events,
			until: math.MaxInt, sites: map[*record.Site]int{}, variables: map[*record.Variable]int{}}
		if last := len(events) - 1; last >= 0 && (len(events) < len(c.events.ring) || f != nil && f.Certain) {
			b.until = endOf(events[last].mark)
		}
		b.explain(f)
		steps := b.stepsSince(start)
		b.addWrites(steps)
		b.insert(t, steps, events[start:], ends, proof)
		t.Recording = b.Recording
	})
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

// nameOf returns a server's name in the timeline. The name of another group's server includes that group.
func (b *recordingBuilder) nameOf(s *record.Server) string {
	if id := b.idOf(s); id >= 0 {
		return fmt.Sprint("S", id)
	}
	if s == nil {
		return ""
	}
	if !strings.Contains(s.Name, " of ") {
		return "S" + s.Name + " of the configuration store"
	}
	return "S" + s.Name
}

// stepsSince returns the group's steps from an event to the end of the timeline, in the order in which they ended.
func (b *recordingBuilder) stepsSince(start int) (steps []*record.Step) {
	from := 0
	if start > 0 || b.events.first() > 0 {
		from = b.history[start].mark.Seq
	}
	for id := range b.servers {
		for _, s := range b.server(id).Steps {
			if s.End > from && s.End <= b.until && len(s.Lines) > 0 && s.Server != nil {
				steps = append(steps, s)
			}
		}
	}
	slices.SortFunc(steps, func(a, b *record.Step) int { return a.End - b.End })
	return steps[max(0, len(steps)-maxRan):]
}

// addWrites fills in Writes, Values and Printed. The parameter steps lists the steps that become events.
func (b *recordingBuilder) addWrites(steps []*record.Step) {
	inEvents := map[*record.Step]bool{}
	for _, s := range steps {
		inEvents[s] = true
		for _, line := range s.Printed {
			b.Printed = append(b.Printed, Remark{At: milliseconds(s.At), Server: b.nameOf(s.Server), Text: line})
		}
	}
	b.Printed = b.Printed[max(0, len(b.Printed)-maxPrinted):]
	for _, s := range b.recorded.SortedServers() {
		inGroup := b.idOf(s) >= 0
		for _, v := range s.Variables {
			w, limit := v.Before(b.until), 1
			if w == nil || v.OfRaft && !inGroup {
				continue
			}
			b.variableIndex(s, v) // number the variables in declaration order
			if !v.OfRaft && w.Previous != nil && !w.Initial && w.Value != "" && inGroup {
				b.Values = append(b.Values, b.remark(w.Line, w.At, v.Name+" = "+w.Value))
			}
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
		for next < len(events) && (events[next].mark.Seq < s.End ||
			events[next].mark.Step == s && events[next].kind != replied) {
			next++
		}
		at := s.At
		if next > 0 {
			if copyUntil(ends[next-1]); at < events[next-1].at+instant {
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
	var lines []int
	for _, line := range s.Lines {
		if site := b.siteIndex(line.Site); !slices.Contains(lines, site) {
			lines = append(lines, site)
		}
	}
	e := TimelineEvent{"kind": "ran", "at": milliseconds(at), "server": b.idOf(s.Server), "lines": lines}
	var writes []RecordedWrite
	for _, w := range s.Writes {
		writes = append(writes, b.write(s.Server, w))
	}
	var remarks []int // indexes into Chain
	for i, r := range b.Chain {
		if r.step == s {
			remarks = append(remarks, i)
		}
	}
	if s.OfService {
		b.serviceSteps = append(b.serviceSteps, serviceStep{e, b.lastActions(s)})
	}
	if message != 0 {
		e["message"] = message
	}
	if writes != nil {
		e["writes"] = writes
	}
	if remarks != nil {
		e["remarks"] = remarks
	}
	if s.Printed != nil {
		e["printed"] = slices.Clone(s.Printed)
	}
	return e
}

func (b *recordingBuilder) write(s *record.Server, w *record.Write) RecordedWrite {
	out := RecordedWrite{At: milliseconds(w.At), Variable: b.variableIndex(s, w.Variable), Value: w.Value}
	for call := w.Stack; call != nil; call = call.Caller {
		out.Stack = append(out.Stack, b.siteIndex(call.Site))
	}
	return out
}

func (b *recordingBuilder) siteIndex(s *record.Site) int {
	if _, known := b.sites[s]; !known {
		b.sites[s], b.Sites = len(b.Sites), append(b.Sites, RecordedSite{*codeAt(s), s.End})
	}
	return b.sites[s]
}

func (b *recordingBuilder) variableIndex(s *record.Server, v *record.Variable) int {
	if _, known := b.variables[v]; !known {
		b.variables[v] = len(b.Variables)
		b.Variables = append(b.Variables, RecordedVariable{b.nameOf(s), v.Type, v.Name, v.OfRaft})
	}
	return b.variables[v]
}

func codeAt(s *record.Site) *Code { return &Code{s.File, s.Line, s.Func} }

func (b *recordingBuilder) remark(line record.Line, at time.Duration, text string) Remark {
	return Remark{milliseconds(at), b.nameOf(line.Step.Server), text, codeAt(line.Site), line.Step, line.Step.End}
}
