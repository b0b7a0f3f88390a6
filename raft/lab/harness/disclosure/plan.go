package disclosure

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// An Opening makes a level of detail visible to students at a given time. If From is zero, the level is visible from
// the start.
type Opening struct {
	Step Step      `json:"step"`
	From time.Time `json:"from,omitzero"`
}

// A Plan is the schedule by which students see more details of their results. Its openings are ordered by step and by
// time. An empty plan reveals everything.
type Plan []Opening

// example is appended to every error message.
const example = "write, for example, result or result,diagram:2027-02-10,everything:2027-02-17"

var (
	day  = regexp.MustCompile(`\d{4}-\d{1,2}-\d{1,2}(T[\d:]+(Z|[+-]\d\d:\d\d))?`)
	word = regexp.MustCompile(`[\pL\d./-]+`)
)

// Parse reads a plan as a teacher types it: a comma-separated list of steps, each with an optional date before or after
// it. A date means midnight in the given time zone.
func Parse(text string, zone *time.Location) (Plan, error) {
	if strings.HasSuffix(strings.TrimSpace(text), ",") { // the shell probably split the argument at a space
		return nil, fmt.Errorf("nothing follows the last comma, perhaps because of a space: %s", example)
	}
	var p Plan
	for item := range strings.SplitSeq(text, ",") {
		o, err := parseOpening(item, zone)
		if err != nil {
			return nil, fmt.Errorf("%w: %s", err, example)
		}
		p = append(p, o)
	}
	slices.SortStableFunc(p, func(a, b Opening) int { return a.From.Compare(b.From) })
	for i := 1; i < len(p); i++ {
		before, o := p[i-1], p[i]
		if o.From.Equal(before.From) {
			return nil, fmt.Errorf("%s and %s are for the same day: %s", before.Step, o.Step, example)
		}
		if before.Step.Has(o.Step) {
			return nil, fmt.Errorf("%s on %s closes what students have seen before: steps open in the order %s",
				o.Step, o.From.Format(time.DateOnly), names())
		}
	}
	if !p[0].From.IsZero() { // before the first date, reveal only the result
		p = slices.Insert(p, 0, Opening{Step: Result})
	}
	return p, nil
}

func parseOpening(item string, zone *time.Location) (o Opening, err error) {
	if on := day.FindString(item); on != "" {
		o.From, err = time.ParseInLocation("2006-1-2", on, zone)
		if strings.Contains(on, "T") {
			o.From, err = time.Parse(time.RFC3339, on)
		}
		if err != nil {
			return o, fmt.Errorf("there is no day %s", on)
		}
		item = strings.Replace(item, on, " ", 1)
	}
	for _, w := range word.FindAllString(strings.ToLower(item), -1) {
		switch {
		case w == "from" || w == "on":
		case w[0] >= '0' && w[0] <= '9':
			return o, fmt.Errorf("%s is no day", w)
		case !slices.Contains(steps, Step(w)):
			return o, fmt.Errorf("%q is not one of %s", w, names())
		case o.Step != "":
			return o, fmt.Errorf("there is no comma between %s and %s", o.Step, w)
		default:
			o.Step = Step(w)
		}
	}
	if o.Step == "" {
		return o, errors.New("a step is missing")
	}
	return o, nil
}

// names lists the names of all steps, for error messages.
func names() string { return "result, seed, diagram, rule and everything" }

// String returns a plan in the form that Parse reads, with times that mean the same in every time zone.
func (p Plan) String() string {
	var all []string
	for _, o := range p {
		text := string(o.Step)
		if !o.From.IsZero() {
			text += ":" + o.From.Format(time.RFC3339)
		}
		all = append(all, text)
	}
	return strings.Join(all, ",")
}

// At returns the level of detail that students may see at the given time.
func (p Plan) At(now time.Time) Step {
	step := Everything
	for i, o := range p {
		if i == 0 || !now.Before(o.From) {
			step = o.Step
		}
	}
	return step
}

// Words tells students what they can see now, what they will see later, and what stays hidden. It returns "" if they
// can see everything.
func (p Plan) Words(now time.Time) string {
	open := p.At(now)
	if open.Has(Everything) {
		return ""
	}
	at := open.index() + 1
	text := "Your teacher lets you see " + describeSteps(0, at) + "."
	for _, o := range p {
		if o.From.After(now) {
			next := o.Step.index() + 1
			text += fmt.Sprintf(" From %s: %s.", o.From.Format("2 January 2006"), describeSteps(at, next))
			at = next
		}
	}
	if at < len(steps) {
		text += " Closed: " + describeSteps(at, len(steps)) + "."
	}
	return text
}

// describeSteps describes what the steps in a range reveal.
func describeSteps(from, to int) string { return strings.Join(adds[from:to], "; ") }
