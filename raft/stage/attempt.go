package stage

import (
	"slices"
	"strings"
	"time"
)

// attempt.go: a student's progress through a lesson's goals.
//
// A goal is reached when all earlier goals are reached and all its conditions hold at once. Progress follows from the
// history up to the current moment, so a student who rewinds and acts differently has to reach the later goals again.
// The two facts that commands do not tell are the history's origin.

// attempt is the open lesson or playground, and the student's progress in it.
type attempt struct {
	lesson       *lesson // nil if there is none
	isPlayground bool
	setup        []line        // the start commands
	begin        time.Duration // the time at the end of the start commands
	servers      int           // the number of servers at that time
	origin
	progress
}

// origin says how a lesson's history came about.
type origin struct {
	again  bool // the student has reached the goals before the "again" item in an earlier history
	shared bool // some of the actions came with a link, so reaching the goals does not complete the lesson
}

// A scenario's text begins with its origin. These lines are comments, so that any release can open the text.
const (
	sharedLine = "# shared\n"
	againLine  = "# again\n"
)

func (o origin) text() (text string) {
	if o.shared {
		text += sharedLine
	}
	if o.again {
		text += againLine
	}
	return text
}

// cutOrigin splits a scenario's text into its origin and its commands.
func cutOrigin(text string) (o origin, commands string) {
	for strings.HasPrefix(text, sharedLine) { // a shared run can be shared again
		o.shared, text = true, text[len(sharedLine):]
	}
	commands, o.again = strings.CutPrefix(text, againLine)
	return o, commands
}

// progress is what the history has achieved so far.
type progress struct {
	reached   int           // the number of goals that are reached
	started   bool          // the lesson's "still" condition has held, so time may pass
	caption   string        // of the last goal that was reached and has one
	captionAt time.Duration // when that goal was reached
	situation situation     // see lookahead.go
	changedAt time.Duration // when the situation last changed
}

// errBeforeLesson refuses an action in the middle of the start commands. They are not a run of Raft, and the lesson's
// text describes their result.
const errBeforeLesson usageError = "This moment is before the beginning. Go forward in time to act."

// Begin opens the lesson with this id. The first lesson is 1, and 0 closes the current lesson.
func (s *Story) Begin(number int) error {
	if number == 0 {
		s.attempt = attempt{}
		return s.Open("")
	}
	lessons := readLessons()
	i := slices.IndexFunc(lessons, func(l lesson) bool { return l.number == number })
	if i < 0 {
		return usagef("there is no lesson %d", number)
	}
	return s.setUp(lessons[i].start, attempt{lesson: &lessons[i]})
}

// setUp runs the start commands of a lesson or of the playground.
func (s *Story) setUp(start string, a attempt) error {
	s.attempt = attempt{}
	err := s.Open(start)
	a.setup, a.begin, a.servers = slices.Clone(s.lines), s.at, len(s.hosts)
	s.attempt = a
	s.attempt.evaluate(s.World)
	return err
}

// StartOver returns to the start of the lesson or of the playground, and keeps the current history as a branch. If the
// lesson has asked for a second experiment, that one begins. Another scenario returns to the given time.
func (s *Story) StartOver(at time.Duration) {
	a := &s.attempt
	if a.setup == nil {
		if at < s.at {
			s.saveBranch(at)
			s.rewind(at)
		}
		return
	}
	if !slices.Equal(s.lines, a.setup) {
		s.saveBranch(a.begin)
	}
	a.again = a.nextGoal() >= 0 && a.lesson.firstExperiment() > 0 && a.reached >= a.lesson.firstExperiment()
	s.replay(a.setup) // a link may have brought other start commands
	s.checkOwnership()
}

// checkOwnership makes a shared history the student's own if nothing that somebody else did is left in it.
func (s *Story) checkOwnership() {
	a := &s.attempt
	if a.lesson == nil || !a.again && slices.Equal(actionsIn(s.lines), actionsIn(a.setup)) {
		a.shared = false
	}
}

// actionsIn returns the commands that do more than let time pass.
func actionsIn(lines []line) []line {
	return slices.DeleteFunc(slices.Clone(lines), func(l line) bool { return isPlay(l.text) })
}

// firstExperiment returns the number of goals before the "again" item, or 0 if the lesson has none.
func (l *lesson) firstExperiment() int {
	return max(0, slices.IndexFunc(l.goals, func(g goal) bool { return g.again }))
}

// nextGoal returns the index of the first goal that is not reached, or -1.
func (a *attempt) nextGoal() int {
	if a.lesson == nil || a.reached == len(a.lesson.goals) {
		return -1
	}
	return a.reached
}

// done returns whether each goal is reached.
func (a *attempt) done() []bool {
	if a.lesson == nil {
		return nil
	}
	done := make([]bool, len(a.lesson.goals))
	for i := range a.reached {
		done[i] = true
	}
	return done
}

// forgetHistory resets what the current history has achieved, because that history is about to be replaced.
func (a *attempt) forgetHistory() {
	a.progress = progress{}
	if a.again && a.lesson != nil {
		a.reached = a.lesson.firstExperiment()
	}
}

// hasBegun reports whether the start commands have run. A link may combine a lesson with any scenario.
func (a *attempt) hasBegun(w *World) bool { return w.at >= a.begin && len(w.hosts) >= a.servers }

// waitReason says which action the lesson is waiting for before time may pass, or returns "".
func (a *attempt) waitReason() string {
	if a.lesson == nil || a.lesson.waitUntil == nil || a.started {
		return ""
	}
	return a.lesson.waitUntil.text
}

// evaluate checks the lesson's conditions after an input, and marks the goals that are reached.
func (a *attempt) evaluate(w *World) {
	if a.lesson == nil || !a.hasBegun(w) {
		return
	}
	if a.waitReason() != "" {
		a.started = a.lesson.waitUntil.holds(w)
	}
	for a.nextGoal() >= 0 && a.lesson.goals[a.reached].holds(w) {
		if pause := a.lesson.goals[a.reached].pause; pause != "" {
			a.caption, a.captionAt = w.expand(pause), w.inputAt
		}
		a.reached++
		a.changedAt = max(w.inputAt, a.begin)
	}
	if now := w.situation(); now != a.situation {
		a.situation, a.changedAt = now, max(w.inputAt, a.begin)
	}
}
