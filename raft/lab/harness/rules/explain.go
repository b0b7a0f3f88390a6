package rules

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxAlso is the maximum number of findings that are shown after the first one.
const maxAlso = 3

// An Explanation has all that the watch can say about a failed test.
type Explanation struct {
	Finding  *Finding
	Also     []Finding
	Trace    string
	Timeline *Timeline
	Code     *Code // the code that broke the rule, or nil if it is not known
}

// Explain explains why a test failed: by the first certain breach of a rule or, without one, by the
// most likely cause. It also returns the end of the story.
func (w *Observer) Explain(kind Kind) Explanation {
	var e Explanation
	w.mu.Lock()
	latest := w.latest
	w.mu.Unlock()
	w.lockedAt(latest, func(now time.Duration) {
		w.openDoubts(slices.Collect(maps.Values(w.calls)))
		w.silent(now)
		w.unelected(now)
		if kind == LogTooLarge {
			w.uncut(now)
		}
		w.unapplied(now)
		w.uncommitted(now)
		for _, s := range w.servers {
			for to := range s.beats {
				if now-s.beats[to].since <= time.Second {
					w.tooOften(now, s, to)
				}
			}
		}
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	e.Finding = w.best(kind)
	for _, f := range w.findings {
		if len(e.Also) < maxAlso && (e.Finding == nil || f.Rule != e.Finding.Rule) && (f.Certain || rulebook[f.Rule].explains[kind] > 0 && w.shown(f)) &&
			!slices.ContainsFunc(e.Also, func(o Finding) bool { return o.Rule == f.Rule }) {
			e.Also = append(e.Also, f)
		}
	}
	records, title := w.until(e.Finding)
	e.Trace = w.draw(records, title)
	e.Timeline = w.story(e.Finding, maxStory)
	e.Code = w.codeOf(e.Finding)
	return e
}

// Trace returns the last events as text.
func (w *Observer) Trace() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.draw(w.until(nil))
}

// shown reports whether a finding may be shown with "perhaps". The meaning of votes may be
// unconfirmed, since no server was elected. But if entries were sent and the other guesses were not
// confirmed, these guesses are wrong.
func (w *report) shown(f Finding) bool { return f.Certain || f.rests&^votes&^w.confirmed == 0 }

// best returns the finding to show first: the first certain one, otherwise the most likely cause,
// otherwise an uncertain breach.
func (w *report) best(kind Kind) *Finding {
	for i := range w.findings {
		if f := &w.findings[i]; f.Certain {
			for cause := w.causeOf(f); cause != nil; cause = w.causeOf(f) {
				f = cause
			}
			return f
		}
	}
	if f := w.likeliest(kind); f != nil {
		return f
	}
	if i := slices.IndexFunc(w.findings, func(f Finding) bool { return f.breach && w.shown(f) }); i >= 0 {
		return &w.findings[i]
	}
	return nil
}

// causeOf returns an earlier finding that may have caused another one, or nil.
func (w *report) causeOf(of *Finding) *Finding {
	for i := range w.findings {
		if f := &w.findings[i]; f.first <= of.first && slices.Contains(rulebook[f.Rule].causes, of.Rule) && w.shown(*f) {
			return f
		}
	}
	return nil
}

// likeliest returns the finding that explains a kind of failure best, or nil.
func (w *report) likeliest(kind Kind) *Finding {
	var best *Finding
	for i := range w.findings {
		f := &w.findings[i]
		rank := rulebook[f.Rule].explains[kind]
		if rank > 0 && w.shown(*f) && (best == nil || rank < rulebook[best.Rule].explains[kind]) {
			best = f
		}
	}
	return best
}

const (
	// traceRows is the maximum number of rows in a trace.
	traceRows = 60
	// maxDrawn is the maximum number of records for these rows.
	maxDrawn = 1000
	// traceWidth is the maximum width of a trace, in characters.
	traceWidth = 150
	// minColumn is the minimum width of a column.
	minColumn = 18
)

// until returns the records up to the breach of a rule, or up to the end.
func (w *report) until(f *Finding) (records []record, title string) {
	records = w.lastRecords(maxRecords)
	if f == nil || !f.Certain {
		return records, "What happened last, in seconds:"
	}
	return records[:max(0, len(records)-(w.number-f.number))], fmt.Sprintf("What happened until %.4f s, when the rule was broken:", f.At.Seconds())
}

// draw returns the events as text, with one column for each server. It only counts heartbeats, and
// puts equal requests to several servers into one row, and entries that a server applies one after another.
func (w *Observer) draw(records []record, title string) string {
	width := min(max(minColumn, (traceWidth-12)/w.cfg.Servers), 40)
	var rows []string
	commands := map[int]string{} // by row
	beats := 0
	applies := map[int8]*struct{ row, first, last int }{} // by server, while nobody does anything else
	flush := func() {
		if beats > 0 {
			rows = append(rows, fmt.Sprintf("%10s  (%d steps of heartbeats)", "", beats))
			beats = 0
		}
	}
	records = records[max(0, len(records)-maxDrawn):]
	for i := 0; i < len(records); i++ {
		r := &records[i]
		switch {
		case r.kind == saved:
			continue
		case r.heartbeat():
			beats++
			continue
		}
		flush()
		text := r.text()
		if r.kind != applied {
			clear(applies)
		} else if a := applies[r.server]; a != nil && r.index == a.last+1 {
			a.last++
			before, _, _ := strings.Cut(rows[a.row], "applies")
			rows[a.row] = fmt.Sprintf("%sapplies %d to %d", before, a.first, a.last)
			delete(commands, a.row)
			continue
		} else {
			applies[r.server] = &struct{ row, first, last int }{len(rows), r.index, r.index}
		}
		if r.kind == sent {
			to := []string{strconv.Itoa(int(r.peer))}
			for i+1 < len(records) {
				next := &records[i+1]
				if next.kind != sent || next.server != r.server || next.at != r.at || next.heartbeat() || next.text() != text {
					break
				}
				to = append(to, strconv.Itoa(int(next.peer)))
				i++
			}
			if len(to) > 1 && len(to) == w.cfg.Servers-1 {
				to = []string{"all"}
			}
			text = "→" + strings.Join(to, ",") + " " + text
		}
		if r.kind == started || r.kind == applied {
			commands[len(rows)] = r.label
		}
		rows = append(rows, fmt.Sprintf("%10.4f  %s%s", r.at.Seconds(), strings.Repeat(" ", width*max(0, int(r.server))), shorten(text, width-1)))
	}
	flush()
	if len(rows) == 0 {
		return ""
	}
	if w.cfg.Name != "" {
		title = strings.Replace(title, "What happened", "What happened in "+w.cfg.Name, 1)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "  %s\n%12s", title, "")
	for i := range w.cfg.Servers {
		fmt.Fprintf(&b, "%-*s", width, fmt.Sprintf("server %d", i))
	}
	b.WriteByte('\n')
	for _, r := range rows[max(0, len(rows)-traceRows):] {
		b.WriteString(strings.TrimRight(r, " "))
		b.WriteByte('\n')
	}
	maps.DeleteFunc(commands, func(row int, _ string) bool { return row < len(rows)-traceRows })
	if lines := w.names.legend(slices.Collect(maps.Values(commands))).lines(traceWidth - 12); len(lines) > 0 {
		fmt.Fprintf(&b, "  Commands: %s\n", strings.Join(lines, "\n            "))
	}
	return b.String()
}

func shorten(s string, width int) string {
	if r := []rune(s); len(r) > width {
		return string(r[:width-1]) + "…"
	}
	return s
}
