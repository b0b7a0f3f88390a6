package rules

import (
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// maxValue is the maximum number of characters of a value in a remark.
const maxValue = 48

// Table formats remarks with one line each.
func Table(remarks []Remark) (lines []string) {
	width := 0
	for _, r := range remarks {
		width = max(width, len(r.place()))
	}
	for _, r := range remarks {
		when := ""
		if r.Server != "" {
			when = fmt.Sprintf("%.3f s  %s", r.At/1000, r.Server)
		}
		lines = append(lines, fmt.Sprintf("%14s  %-*s%s", when, width, r.place(), r.Text))
	}
	return lines
}

// place returns a remark's line and function, followed by two spaces.
func (r Remark) place() string {
	if r.Code == nil {
		return ""
	}
	return fmt.Sprintf("%s in %s  ", r.Code.Place(), shortName(r.Code.Func))
}

// shortName returns the name of a function without its receiver.
func shortName(function string) string { return function[strings.LastIndexByte(function, '.')+1:] }

// statementText says what an execution decided, changed or assigned.
func (q *chainBuilder) statementText(e *record.Execution) string {
	if e.IsDecision() {
		return q.conditionText(e.Result(0))
	}
	text := "reached `" + e.Text + "`"
	for _, v := range e.Values() {
		isAssigned := v.IsWrite() && v.Kind != record.Param && !calls("copy")(e.Site)
		if value := q.recorded.TextOf(v); isAssigned && isShown(v, value) {
			text = fmt.Sprintf("set `%s` to %s", v.Text, shorten(value, maxValue))
		}
	}
	for _, w := range e.Step.Writes {
		if w.ID == e.ID && !w.Initial {
			return writeText(w) + q.whileHandling(e.Step)
		}
	}
	return text
}

// valueText formats the value of a write. A log is given by the terms of its entries, as in "[t0, 3×t1, t2]".
func valueText(w *record.Write) string {
	if w.Log == nil {
		return brief(w.Value)
	}
	var runs []string
	for _, run := range w.Log.Runs {
		runs = append(runs, strings.TrimPrefix(fmt.Sprintf("%d×t%d", run[1], run[0]), "1×"))
	}
	return brief("[" + strings.Join(runs, ", ") + "]")
}

func writeText(w *record.Write) string {
	switch ofEntry := entryChangeText(w); {
	case w.Initial:
		return fmt.Sprintf("started with %s = %s", w.Variable.Name, valueText(w))
	case ofEntry != "":
		return ofEntry
	case w.Previous == nil || w.Previous.Value == "":
		return fmt.Sprintf("set %s to %s", w.Variable.Name, valueText(w))
	case valueText(w.Previous) == valueText(w): // the change is in a part that is not shown
		return "changed " + w.Variable.Name
	}
	return fmt.Sprintf("changed %s from %s to %s", w.Variable.Name, valueText(w.Previous), valueText(w))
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
