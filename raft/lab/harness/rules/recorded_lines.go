package rules

import (
	"cmp"
	"maps"
	"slices"

	"tabraft/raft/lab/harness/record"
)

const (
	// maxLines is about the number of executions that a Recording has. The program ends before the student asks
	// anything, so the answers to the likely questions are included in advance.
	maxLines = 15_000
	// maxAround is how many lines of the same step are included on each side of a line.
	maxAround = 120
	// maxSkipped is the number of conditions that are listed for having skipped a write.
	maxSkipped = 3
)

// A RecordedLine is one execution of a statement. The lines that it refers to may be missing from the Recording.
type RecordedLine struct {
	ID     record.ID `json:"id"`
	Site   int       `json:"site"`
	At     float64   `json:"at"`
	Server string    `json:"server"`
	// Step is the last line of the same step.
	Step record.ID `json:"step"`
	// Caller is the call, go statement or RPC that led here, and Guard the last condition that could have prevented it.
	Caller record.ID       `json:"caller,omitempty"`
	Guard  record.ID       `json:"guard,omitempty"`
	Values []RecordedValue `json:"values,omitempty"`
}

// A RecordedOperand is an expression, or a variable that is assigned.
type RecordedOperand struct {
	Text string `json:"text"`
	Line int    `json:"line"`
	// Kind is "write", "condition", or empty.
	Kind string `json:"kind,omitempty"`
}

// A RecordedValue is the value of an operand in a RecordedLine.
type RecordedValue struct {
	Operand int    `json:"operand"`
	Text    string `json:"text"`
	// From is the execution that produced the value, and FromLine the line within its statement.
	From     record.ID `json:"from,omitempty"`
	FromLine int       `json:"fromLine,omitempty"`
	// Skipped has the conditions that have skipped an assignment of the variable since then, the latest first.
	Skipped []record.ID `json:"skipped,omitempty"`
}

// isShown reports whether a value is worth showing. An operator's result is not, because it follows from its operands.
func isShown(v *record.Value, text string) bool {
	isOperator := v.Name == "" || v.Name == "append" || v.Name == "make"
	return text != "" && text != "…" && !isOperator
}

// A lineExporter chooses the executions for Recording.Lines.
type lineExporter struct {
	*recordingBuilder
	lines    map[record.ID]RecordedLine
	queue    []record.ID // the lines to which the exported lines refer
	followed map[record.ID]bool
	operands map[*record.Operand]int
	steps    map[*record.Step][]*record.Execution
	// decisions has each server's executions of conditions, the latest first.
	decisions map[*record.Server]map[record.Decision][]record.ID
	// skipping caches the decisions that skip an assignment of an operand's variable.
	skipping map[string][]record.Decision
	outcomes map[record.Decision]bool
}

// addLines fills in Lines: first what the chain depends on, then the last execution of each statement, then the steps
// of the timeline from its end, and what those depend on.
func (b *recordingBuilder) addLines(steps []*record.Step) {
	x := &lineExporter{recordingBuilder: b, lines: map[record.ID]RecordedLine{}, followed: map[record.ID]bool{},
		operands: map[*record.Operand]int{}, steps: map[*record.Step][]*record.Execution{},
		decisions: map[*record.Server]map[record.Decision][]record.ID{}, skipping: map[string][]record.Decision{},
		outcomes: map[record.Decision]bool{}}
	b.Lines, b.Operands = nil, nil
	latest := x.index()
	for _, r := range slices.Concat(b.Chain, b.Locks) {
		x.addStub(r.line)
		x.queue = append(x.queue, r.Line)
	}
	for _, r := range b.Chain {
		for _, e := range x.around(r.Line.Execution()) {
			x.queue = append(x.queue, e.ID)
		}
	}
	x.follow(maxLines * 2 / 5)
	x.queue = latest
	for _, s := range b.recorded.SortedServers() {
		for _, v := range s.Variables {
			if w := v.Before(b.until); w != nil {
				x.addStub(w.Line)
				x.queue = append(x.queue, w.ID)
			}
		}
	}
	for _, isQuiet := range []bool{false, true} { // a Raft's steps without a write, such as most heartbeats, come last
		for _, s := range slices.Backward(steps) {
			if isQuiet != (s.OfService || slices.ContainsFunc(s.Writes,
				func(w *record.Write) bool { return !b.isWriteOf(timerVar)(w) })) {
				x.queue = append(x.queue, s.Last.ID)
			}
		}
	}
	x.follow(maxLines)
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(x.lines))) {
		x.queue = append(x.queue, id)
	}
	x.follow(maxLines)
	for _, id := range slices.Sorted(maps.Keys(x.lines)) {
		b.Lines = append(b.Lines, x.lines[id])
	}
}

// index fills in decisions and outcomes, and returns the last execution of each statement.
func (x *lineExporter) index() (latest []record.ID) {
	seen := map[*record.Site]bool{}
	for e := range record.Executions(endOfRun) {
		if e.Seq <= x.until && !seen[e.Site] {
			seen[e.Site], latest = true, append(latest, e.ID)
		}
		if s := e.Step.Server; e.IsDecision() {
			if x.decisions[s] == nil {
				x.decisions[s] = map[record.Decision][]record.ID{}
			}
			d := e.Decision()
			x.decisions[s][d], x.outcomes[d] = append(x.decisions[s][d], e.ID), true
		}
	}
	return latest
}

// around returns the executions near e in its step. e may be nil.
func (x *lineExporter) around(e *record.Execution) []*record.Execution {
	if e == nil {
		return nil
	}
	if x.steps[e.Step] == nil {
		x.steps[e.Step] = e.Step.Executions()
	}
	all := x.steps[e.Step]
	i := slices.Index(all, e)
	return all[max(0, i-maxAround):min(len(all), i+maxAround)]
}

// follow exports the queued lines with their steps, and then the lines that they refer to, up to a total number.
func (x *lineExporter) follow(limit int) {
	for ; len(x.queue) > 0 && len(x.lines) < limit; x.queue = x.queue[1:] {
		id := x.queue[0]
		if x.followed[id] {
			continue
		}
		for _, e := range x.around(id.Execution()) {
			if _, done := x.lines[e.ID]; !done {
				x.lines[e.ID] = x.export(e)
			}
		}
		line := x.lines[id]
		x.followed[id], x.queue = true, append(x.queue, line.Guard, line.Caller)
		for _, v := range line.Values {
			x.queue = append(append(x.queue, v.From), v.Skipped...)
		}
	}
}

func (x *lineExporter) stub(line record.Line) RecordedLine {
	return RecordedLine{ID: line.ID, Site: x.siteIndex(line.Site), At: milliseconds(line.Step.At),
		Server: x.nameOf(line.Step.Server), Step: line.Step.Last.ID}
}

// addStub exports the place and time of a line whose values are no longer kept.
func (x *lineExporter) addStub(line record.Line) {
	if line.ID != 0 && line.Execution() == nil {
		x.lines[line.ID] = x.stub(line)
	}
}

func (x *lineExporter) export(e *record.Execution) RecordedLine {
	line := x.stub(e.Line)
	line.At, line.Caller = milliseconds(e.At), e.CalledBy
	if guard := e.Guard(); guard != nil {
		line.Guard = guard.ID
	}
	for _, v := range e.Values() {
		text, isOutcome := x.recorded.TextOf(v), e.IsDecision() && v == e.Result(0)
		_, isFlag := v.Data.(bool)
		isWholeFlag := isFlag && v.Parent == nil
		if !isShown(v, text) && !isOutcome && !isWholeFlag {
			continue
		}
		value, origin := RecordedValue{Operand: x.operandIndex(v.Operand), Text: text}, v.Origin()
		readsWholeVariable := v.Variable != nil && v.Kind != record.Set && len(v.Children) == 0
		if origin.Execution() == nil && readsWholeVariable {
			if w := v.Variable.Before(e.Seq); w != nil {
				origin = record.Ref{ID: w.ID}
				x.addStub(w.Line)
			}
		}
		if origin.ID != e.ID {
			value.From, value.Skipped = origin.ID, x.skipped(v, origin)
		}
		if s := origin.Value(); s != nil && s.Line != s.Site.Line {
			value.FromLine = s.Line
		}
		line.Values = append(line.Values, value)
	}
	return line
}

func (x *lineExporter) operandIndex(o *record.Operand) int {
	if _, known := x.operands[o]; !known {
		out := RecordedOperand{Text: o.Text, Line: o.Line}
		if o.IsWrite() && o.Kind != record.Param {
			out.Kind = "write"
		} else if o.Name == "" {
			out.Kind = "condition"
		}
		x.operands[o], x.Operands = len(x.Operands), append(x.Operands, out)
	}
	return x.operands[o]
}

// skipped returns the conditions that skipped an assignment of a variable between its last write and a read.
func (x *lineExporter) skipped(read *record.Value, write record.Ref) (all []record.ID) {
	readsVariable := !read.IsWrite() && read.Kind != record.Call && read.Name != ""
	if !readsVariable || read.Variable == nil && write.Execution() == nil {
		return nil
	}
	server, end := serverOf(read.Ref), read.Ref.ID
	if read.Variable == nil { // a local variable or a message is normally filled in by one step
		server, end = serverOf(write), min(end, write.Execution().Step.Last.ID+1)
	}
	for _, d := range x.decisionsSkipping(read) {
		ids := x.decisions[server][d]
		i, _ := slices.BinarySearchFunc(ids, end-1, func(a, b record.ID) int { return cmp.Compare(b, a) })
		ranSinceWrite := i < len(ids) && ids[i] > write.ID
		if ranSinceWrite && (read.Variable != nil || ids[i].Execution().Step == write.Execution().Step) {
			all = append(all, ids[i])
		}
	}
	slices.Sort(all)
	slices.Reverse(all)
	return all[:min(len(all), maxSkipped)]
}

func (x *lineExporter) decisionsSkipping(read *record.Value) []record.Decision {
	name := read.Name
	if read.Variable == nil {
		name += " in " + read.Site.Func
	}
	found, ok := x.skipping[name]
	if !ok {
		distances := leadingTo(assignsLike(read.Operand))
		for d := range x.outcomes {
			s := skippedBy(d, distances)
			skipsSetter := distances[s] == 1 && read.Variable != nil // only a server's variable can have a setter
			if s != nil && (distances[s] == 0 || skipsSetter) {
				found = append(found, d)
			}
		}
		x.skipping[name] = found
	}
	return found
}
