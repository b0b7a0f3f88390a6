package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"tabraft/raft/lab/harness/record"
)

// addUnanswered adds the lines with which a server last handled a request that it never answered: the condition that
// kept it from sending a result or, without one, the last line. identity is Finding.Request.
func (q *chainBuilder) addUnanswered(server *record.Server, identity []string) {
	if len(identity) == 0 {
		return
	}
	isAboutIt := func(e *record.Execution) bool { return hasIdentity(e, identity) }
	sends := func(s *record.Site) bool { return s.Sends }
	// The step that drops a request often has no effect, so it is not among the server's Steps.
	for e := range record.Executions(q.until) {
		if e.Step.Server != server || !e.Step.OfService || !isAboutIt(e) {
			continue
		}
		lines := linesAbout(e.Step.Executions(), isAboutIt)
		if !q.whyNot(lines, sends) {
			q.add(lines[len(lines)-1].Line, "last handled the request").isPlace = true
		}
		return
	}
}

// hasIdentity reports whether a line has a value with all the parts that identify a request.
func hasIdentity(e *record.Execution, identity []string) bool {
	return slices.ContainsFunc(e.Values(), func(v *record.Value) bool {
		if v.Kind == record.Param { // a handler gets a pointer, whose source is a copy of the request
			v = cmp.Or(v.Source().Value(), v)
		}
		parts := scalarsOf(reflect.ValueOf(v.Data))
		return !slices.ContainsFunc(identity, func(part string) bool { return !slices.Contains(parts, part) })
	})
}

// scalarsOf returns the numbers and strings in a value, as text. It follows no pointers, whose targets may have changed.
func scalarsOf(v reflect.Value) (all []string) {
	switch {
	case v.Kind() == reflect.Interface:
		return scalarsOf(v.Elem())
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			all = append(all, scalarsOf(v.Field(i))...)
		}
	case v.Kind() == reflect.String:
		all = append(all, v.String())
	case v.CanInt():
		all = append(all, fmt.Sprint(v.Int()))
	case v.CanUint():
		all = append(all, fmt.Sprint(v.Uint()))
	}
	return all
}
