package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"tabraft/raft/lab/harness/record"
)

const (
	// maxCalls is how many levels of calls the analysis follows.
	maxCalls = 4
	// maxGuards is how many of a line's guards are examined.
	maxGuards = 12
	// maxClauses is how many parts of a condition a remark shows.
	maxClauses = 3
)

// A siteFilter selects statements of the student's source.
type siteFilter = func(*record.Site) bool

// assigns selects the statements that assign a field.
func assigns(name string) siteFilter {
	name = shortName(name)
	return func(s *record.Site) bool {
		return s.Has(func(o *record.Operand) bool { return o.IsWrite() && !o.IsLocal() && o.Name == name })
	}
}

// calls selects the statements that call a function with one of the names.
func calls(names ...string) siteFilter {
	return func(s *record.Site) bool {
		return s.Has(func(o *record.Operand) bool { return o.Kind == record.Call && slices.Contains(names, o.Name) })
	}
}

// leadingTo returns the selected statements with distance 0, and the calls that can lead to them with the number of
// calls in between.
func leadingTo(target siteFilter) map[*record.Site]int {
	distances := map[*record.Site]int{}
	for distance := range maxCalls {
		var functions []string
		for _, s := range record.Sites(target) {
			if _, known := distances[s]; !known {
				distances[s], functions = distance, append(functions, s.Name())
			}
		}
		target = calls(functions...)
	}
	return distances
}

// skippedBy returns the nearest of the statements that a decision skips, or nil.
func skippedBy(d record.Decision, distances map[*record.Site]int) (nearest *record.Site) {
	for _, s := range d.InFunction(d.Skips) {
		if distance, ok := distances[s]; ok && (nearest == nil || distance < distances[nearest]) {
			nearest = s
		}
	}
	return nearest
}

// blocker returns the condition that came closest to running a target and skipped it, or nil. Of several executions of
// that condition, it returns the last.
func blocker(ran []*record.Execution, target siteFilter) (best *record.Execution) {
	distances, bestDistance := leadingTo(target), 0
	for _, e := range ran {
		if !e.IsDecision() {
			continue
		}
		s := skippedBy(e.Decision(), distances)
		if s == nil {
			continue
		}
		// A loop's condition ends the loop after the conditions in its body have run, but those came closer.
		isFurtherUp := best != nil && e.Func == best.Func && e.Position < best.Position
		isCloser := distances[s] < bestDistance || distances[s] == bestDistance && !isFurtherUp
		if best == nil || isCloser {
			best, bestDistance = e, distances[s]
		}
	}
	return best
}

// guardsOf returns the conditions that allowed a line to run, the nearest first. e may be nil.
func guardsOf(e *record.Execution) (all []*record.Execution) {
	for e = e.Guard(); e != nil && len(all) < maxGuards; e = e.Guard() {
		all = append(all, e)
	}
	return all
}

// decisive returns the parts of a condition that determined its value.
func decisive(v *record.Value) (all []*record.Value) {
	parts := v.Parts()
	if len(parts) == 0 || !slices.Contains([]string{"!", "&&", "||"}, v.Kind) {
		return []*record.Value{v}
	}
	if v.Data == (v.Kind == "||") { // the last part ended the evaluation
		parts = parts[len(parts)-1:]
	}
	for _, part := range parts {
		all = append(all, decisive(part)...)
	}
	return all
}

// behind returns the condition that gave a helper's result, a local flag or a local counter its value, or nil.
func behind(v *record.Value) *record.Value {
	_, isFlag := v.Data.(bool)
	_, isCount := v.Data.(int)
	isLocalCount := isCount && v.Kind == record.Var && v.IsLocal()
	if !isFlag && !isLocalCount || v.Name == "killed" {
		return nil
	}
	if v.Variable != nil || serverOf(v.Origin()) != serverOf(v.Ref) { // a server's variable, or a field of a message
		return nil
	}
	origin := v.Origin()
	isAssigned := origin.Value() != nil && origin.Value().IsWrite()
	if isFlag && isAssigned && origin.Value().Source().ID != 0 { // go on to the right side of the assignment
		origin = origin.Value().Source()
	}
	e, expression := origin.Execution(), origin.Value()
	if e == nil {
		return nil
	}
	if isFlag && expression != nil && !expression.IsWrite() { // as in ok := a < b, or return a < b
		return expression
	}
	// The value is a constant or a count, so the conditions around its line have decided it.
	var guard *record.Execution
	if isFlag {
		guard = e.LocalGuard()
	}
	if v.Kind == record.Var { // the local may have kept an earlier value
		between := slices.DeleteFunc(e.Step.Executions(), func(c *record.Execution) bool {
			return c.ID < e.ID || c.ID >= v.Ref.ID
		})
		guard = cmp.Or(blocker(between, assignsLike(v.Operand)), guard)
	}
	if guard == nil {
		return nil
	}
	return guard.Result(0)
}

// assignsLike selects the statements that assign the field or the local variable that an operand names.
func assignsLike(read *record.Operand) siteFilter {
	if !read.IsLocal() {
		return assigns(read.Name)
	}
	return func(s *record.Site) bool {
		return s.Func == read.Site.Func && !strings.Contains(s.Text, ":=") &&
			s.Has(func(o *record.Operand) bool { return o.IsWrite() && o.IsLocal() && o.Name == read.Name })
	}
}

// dependsOn reports whether a condition read a variable, also in a helper.
func (b *recordingBuilder) dependsOn(condition *record.Value, r role) bool {
	reads := func(v *record.Value) bool { return v.Variable != nil && v.Variable.Name == b.roles[r] }
	return slices.ContainsFunc(flowInto(condition), reads) ||
		slices.ContainsFunc(decisive(condition), func(v *record.Value) bool {
			inner := behind(v)
			return inner != nil && b.dependsOn(inner, r)
		})
}

var comparisons = []string{"==", "!=", "<", "<=", ">", ">="}

// conditionText describes how a condition was decided, as in "`a > b` was false (3 > 3)".
func (b *recordingBuilder) conditionText(condition *record.Value) string {
	var clauses []string
	for _, v := range decisive(condition) {
		text := fmt.Sprintf("`%s` was %s", v.Text, b.recorded.TextOf(v))
		if slices.Contains(comparisons, v.Kind) {
			text += " (" + b.comparisonText(v) + ")"
		}
		if v.Line > v.Site.Line {
			text += fmt.Sprint(" on line ", v.Line)
		}
		clauses = append(clauses, text)
	}
	return strings.Join(clauses[max(0, len(clauses)-maxClauses):], " and ")
}

// comparisonText shows the operands of a comparison. A number beside a constant's name would say nothing, so such a
// comparison becomes "rf.role = 3".
func (b *recordingBuilder) comparisonText(v *record.Value) string {
	var sides [2]string
	for i := range sides {
		sides[i] = v.Children[i].Text
		if value := v.Ref.Execution().ValueOf(v.Children[i]); value != nil {
			sides[i] = cmp.Or(b.recorded.TextOf(value), "…")
		}
	}
	for i, side := range sides {
		if _, err := strconv.Atoi(side); err == nil && side != v.Children[i].Text &&
			strings.IndexFunc(sides[1-i], unicode.IsLetter) == 0 {
			return v.Children[i].Text + " = " + side
		}
	}
	return sides[0] + " " + v.Kind + " " + sides[1]
}

// addCondition adds a condition. If a helper or an earlier line made the comparison, that line comes first. Of several
// comparisons it follows the last that depends on all the given variables.
func (q *chainBuilder) addCondition(condition *record.Value, about ...role) {
	e := condition.Ref.Execution()
	if e == nil {
		return
	}
	for _, part := range slices.Backward(decisive(condition)) {
		if !slices.ContainsFunc(about, func(r role) bool { return !q.dependsOn(part, r) }) {
			if inner := behind(part); inner != nil && len(inner.Parts()) > 0 {
				q.addCondition(inner, about...)
			}
			break
		}
	}
	q.add(e.Line, q.conditionText(condition)).condition = condition
}

// addGuard adds the nearest guard of a line that depends on all the given variables. e may be nil.
func (q *chainBuilder) addGuard(e *record.Execution, about ...role) {
	for _, guard := range guardsOf(e) {
		isUnrelated := func(r role) bool { return !q.dependsOn(guard.Result(0), r) }
		if !isRoutine(guard) && !slices.ContainsFunc(about, isUnrelated) {
			q.addCondition(guard.Result(0), about...)
			return
		}
	}
}

// addBlocker adds the condition that kept a target from running, and reports whether there is one.
func (q *chainBuilder) addBlocker(ran []*record.Execution, target siteFilter) bool {
	e := blocker(ran, target)
	if e != nil {
		q.addCondition(e.Result(0))
	}
	return e != nil
}
