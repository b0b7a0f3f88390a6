package rules

import (
	"fmt"
	"regexp"
	"strconv"
)

// first.go: Rafts whose first leader has the term 0, or an earlier one. The courses until 2018 did not mind. The
// watch takes a term of 0 for none, so it adds Watch.termShift to all terms. People see those of the Raft.

// ownTerms gives a record the terms of the student's Raft.
func (w *tape) ownTerms(r *record) {
	if r.kind == stateSeen || r.kind == started {
		r.term -= w.termShift
	}
	r.args.term -= w.termShift
	r.args.iterm -= w.termShift
	if r.reply.term != 0 {
		r.reply.term -= w.termShift
	}
	own := make([]int, len(r.entries))
	for i, term := range r.entries {
		own[i] = term - w.termShift
	}
	r.entries = own
}

// termsIn matches the terms in the text of a finding.
var termsIn = regexp.MustCompile(`([tT]erm )(-?\d+)`)

// say returns the text of a finding.
func (w *report) say(format string, args ...any) string {
	text := fmt.Sprintf(format, args...)
	if w.cfg.Name != "" {
		text = w.cfg.Name + ": " + text
	}
	if w.termShift == 0 {
		return text
	}
	return termsIn.ReplaceAllStringFunc(text, func(found string) string {
		part := termsIn.FindStringSubmatch(found)
		term, _ := strconv.Atoi(part[2])
		return part[1] + strconv.Itoa(term-w.termShift)
	})
}
