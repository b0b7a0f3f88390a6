package stage

import (
	"embed"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// lesson.go: each file in lessons/ is a lesson, ordered by name. The leading digits are the lesson's permanent id,
// which links, stored progress and the lessons in real tabs use. Users see and type the lesson's position instead, as
// in /learn/#13. A new lesson needs a three-digit id, such as 130_NAME.txt, so that its id cannot be confused with a
// position in lesson=13.
//
// A line that starts with one of these keys begins an item, which ends at the next such line:
//
//	title:     of the lesson
//	text:      a paragraph; the first is one short sentence, set large
//	picture:   "logs" to show the logs instead of the ring; below a goal, from that goal on
//	question:  a question to answer before trying
//	wrong:     a wrong answer
//	right:     the right answer
//	why:       the explanation, shown once the goals above it are reached
//	start:     the commands that set the scene
//	still:     [condition] and a text: time is paused until the condition holds
//	goal:      [condition, condition] and a text; see conditions.go
//	again:     a goal for which the student starts over
//	next:      for the goal above it: [condition] and the label of the primary button, and below it its commands
//	pause:     for the goal above it: the page pauses when it is reached, and shows this caption (captions.go)
//	hint:      for the goal above it; each hint says more than the one before
//	else:      for the "hint" or "why" above it: the general rule, shown while that item's condition does not hold
//	stuck:     [condition] and a text, for the goal above it: what the student can learn from this dead end
//	do:        the label of a button for experiments after the last goal, and below it the commands that it runs
//	real:      what to try with real tabs
//	steps:     commands that reach all goals, for the test
//
// A "hint" or "why" that says what a certain server has or does begins with the [condition] under which that is true.
//
// Texts name the servers by the numbers that commands use, starting at S1. The page displays the names starting at S0,
// as the lab does.
//
// attempt.go says when a goal is reached, and lookahead.go when it is out of reach.
// In the "steps" item, "back" starts over.

// lesson is a parsed lesson file.
type lesson struct {
	number    int
	title     string
	text      []string
	picture   string
	question  question
	start     string
	waitUntil *goal // time is paused until this holds; nil if the lesson never waits
	goals     []goal
	actions   []action
	real      string
	steps     []string
}

// question is asked before the experiment. right is the index of the correct choice, and revealAfter is the number of
// goals that must be reached before the answer is revealed.
type question struct {
	text        string
	choices     []string
	right       int
	why         statement
	revealAfter int
}

// goal is one task of a lesson, with the conditions under which the student has completed it.
type goal struct {
	text    string
	when    []condition
	again   bool // the student must restart the scenario for this goal
	hints   []statement
	pause   string // the caption for the moment when the goal is reached, or ""
	moves   []move // the first whose conditions hold is offered
	picture string
	stuck   []goal // explanations of dead ends, which lookahead.go finds
}

// statement is a text that is true while its conditions hold, and the text for all other times.
type statement struct {
	goal
	otherwise string
}

// in returns the text that is true in a world, which may be "".
func (s *statement) in(w *World) string {
	if s.holds(w) {
		return w.expand(s.text)
	}
	return s.otherwise
}

// general returns the text that is true in every run.
func (s *statement) general() string {
	if len(s.when) == 0 {
		return s.text
	}
	return s.otherwise
}

// action is a button that runs commands.
type action struct{ label, commands string }

//go:embed lessons/*.txt
var lessonFiles embed.FS

// readLessons returns all lessons. Its callers share the result, and must not change it.
var readLessons = sync.OnceValue(parseLessons)

// parseLessons reads all lessons. They are part of the program, so a mistake in one is a panic,
// which the tests find.
func parseLessons() []lesson {
	files, err := lessonFiles.ReadDir("lessons")
	if err != nil {
		panic(err)
	}
	// The digits are compared as text, so that a new lesson 035 can be placed between 03 and 04.
	digits := func(file fs.DirEntry) string { before, _, _ := strings.Cut(file.Name(), "_"); return before }
	slices.SortFunc(files, func(a, b fs.DirEntry) int { return strings.Compare(digits(a), digits(b)) })
	var all []lesson
	for _, file := range files {
		text, err := lessonFiles.ReadFile("lessons/" + file.Name())
		if err != nil {
			panic(err)
		}
		l, err := parseLesson(string(text))
		if err != nil {
			panic(fmt.Errorf("lessons/%s: %w", file.Name(), err))
		}
		if l.number, err = strconv.Atoi(digits(file)); err != nil {
			panic(err)
		}
		all = append(all, l)
	}
	return all
}

// keys are the keys of a lesson's items.
var keys = []string{
	"title", "text", "question", "wrong", "right", "why", "start", "still", "goal", "again", "hint", "stuck",
	"pause", "picture", "next", "do", "real", "steps", "else",
}

func parseLesson(text string) (lesson, error) {
	var l lesson
	var key, previous string
	var lines []string
	for line := range strings.Lines(text + "\ntitle:") {
		line = strings.TrimSpace(line)
		next, first, found := strings.Cut(line, ":")
		if !found || !slices.Contains(keys, next) {
			if line != "" {
				lines = append(lines, line)
			}
			continue
		}
		if err := l.add(key, previous, lines); err != nil {
			return l, err
		}
		previous, key, lines = key, next, nil
		if first = strings.TrimSpace(first); first != "" {
			lines = []string{first}
		}
	}
	return l, nil
}

// add adds an item. previous is the key of the item before it.
func (l *lesson) add(key, previous string, lines []string) (err error) {
	text := strings.Join(lines, " ")
	q := &l.question
	switch key {
	case "title":
		l.title = text
	case "text":
		l.text = append(l.text, text)
	case "picture":
		if len(l.goals) == 0 {
			l.picture = text
		} else {
			l.goals[len(l.goals)-1].picture = text
		}
	case "next":
		g, err := parseGoal(lines[0])
		its := &l.goals[len(l.goals)-1]
		its.moves = append(its.moves, move{g, strings.Join(lines[1:], "\n")})
		return err
	case "question":
		q.text = text
	case "right", "wrong":
		if key == "right" {
			q.right = len(q.choices)
		}
		q.choices = append(q.choices, text)
	case "why":
		q.revealAfter = len(l.goals)
		q.why, err = parseStatement(text)
	case "else":
		if hints := l.goals[len(l.goals)-1].hints; previous == "hint" {
			hints[len(hints)-1].otherwise = text
		} else {
			q.why.otherwise = text
		}
	case "start":
		l.start = strings.Join(lines, "\n")
	case "goal", "again", "still", "stuck":
		g, err := parseGoal(text)
		if err != nil {
			return err
		}
		switch key {
		case "still":
			l.waitUntil = &g
		case "stuck":
			its := &l.goals[len(l.goals)-1]
			its.stuck = append(its.stuck, g)
		default:
			g.again = key == "again"
			l.goals = append(l.goals, g)
		}
	case "do":
		l.actions = append(l.actions, action{lines[0], strings.Join(lines[1:], "\n")})
	case "hint":
		its := &l.goals[len(l.goals)-1]
		hint, err := parseStatement(text)
		its.hints = append(its.hints, hint)
		return err
	case "pause":
		l.goals[len(l.goals)-1].pause = text
	case "real":
		l.real = text
	case "steps":
		l.steps = lines
	}
	return err
}

// parseStatement reads a text that may begin with conditions in brackets.
func parseStatement(text string) (statement, error) {
	if !strings.HasPrefix(text, "[") {
		return statement{goal: goal{text: text}}, nil
	}
	g, err := parseGoal(text)
	return statement{goal: g}, err
}

// parseGoal reads conditions in brackets, and the text after them.
func parseGoal(text string) (goal, error) {
	conditions, text, found := strings.Cut(strings.TrimPrefix(text, "["), "] ")
	if !found {
		return goal{}, fmt.Errorf("%q has no [condition]", text)
	}
	g := goal{text: text}
	for c := range strings.SplitSeq(conditions, ", ") {
		when, err := parseCondition(c)
		if err != nil {
			return g, err
		}
		g.when = append(g.when, when)
	}
	return g, nil
}

func (g *goal) holds(w *World) bool {
	return !slices.ContainsFunc(g.when, func(holds condition) bool { return !holds(w) })
}
