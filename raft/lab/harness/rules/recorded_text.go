package rules

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// Text formats a recording for a test report. rule is the rule that the report names, or "".
func (r *Recording) Text(rule Rule) string {
	var b strings.Builder
	section := func(title string, remarks []Remark) {
		width := 0
		for _, remark := range remarks {
			width = max(width, len(remark.place()))
		}
		for _, remark := range remarks {
			when := ""
			if remark.Server != "" {
				when = fmt.Sprintf("%.3f s  %s", remark.At/1000, remark.Server)
			}
			fmt.Fprintf(&b, "  %-9s %12s  %-*s%s\n", title, when, width, remark.place(),
				shorten(remark.Text, 2*diagramWidth))
			title = ""
		}
	}
	if r.Stall != "" {
		fmt.Fprintf(&b, "  Stalled:  %s.\n", r.Stall)
	}
	if r.Explains(rule) {
		section("Recorded:", r.Chain)
		section("Why:", r.Sources)
	}
	section("Locks:", slices.Concat(r.Waiters, r.Locks))
	if rule == "" || rule.IsForService() {
		section("Values:", r.Values)
	}
	section("Printed:", r.Printed)
	return b.String()
}

// Explains reports whether Chain and Code belong in a report about the given rule. rule is "" if the report names no
// rule.
func (r *Recording) Explains(rule Rule) bool {
	return r.Code != nil && (r.Rule == rule || r.Rule == "")
}

// place returns a remark's line and function, followed by two spaces.
func (r Remark) place() string {
	if r.Code == nil {
		return ""
	}
	return fmt.Sprintf("%s:%d in %s  ", path.Base(r.Code.File), r.Code.Line, shortName(r.Code.Func))
}

// shortName returns the name of a function without its receiver.
func shortName(function string) string { return function[strings.LastIndexByte(function, '.')+1:] }
