package stage

import (
	"slices"
	"time"
)

// attempt.go: a student's progress through a lesson's goals.
//
// A goal is reached when all earlier goals are reached and all its conditions hold at once. Goals follow from the
// current history, so a student who rewinds and acts differently has to reach the later ones again. There are two
// exceptions: the goals before an "again" item belong to an earlier experiment, and a finished lesson stays finished
// until the student starts over.

// attempt is the student's progress in the current lesson.
type attempt struct {
	lesson  *lesson       // nil if there is none
	setup   []line        // the lesson's start commands
	begin   time.Duration // the time at the end of the start commands
	servers int           // the number of servers at that time
	done    []bool        // whether each goal is reached
	started bool          // the lesson's "still" condition has held, so time may pass
	caption string        // the caption of the last goal reached during the current request
	detour  detour        // zero unless the lesson's own actions would miss the next goal
}

// errBeforeLesson refuses an action in the middle of the start commands. They are not a run of Raft, and the lesson's
// text describes their result.
const errBeforeLesson usageError = "This moment is before the lesson begins. Go forward in time to act."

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
	l := &lessons[i]
	s.attempt = attempt{}
	err := s.Open(l.start)
	s.attempt = attempt{lesson: l, setup: slices.Clone(s.lines), begin: s.at, servers: len(s.hosts),
		done: make([]bool, len(l.goals))}
	return err
}

// startsOver reports whether an action at this time leaves the current history for the start of the lesson.
func (s *Story) startsOver(at time.Duration) bool {
	return s.attempt.lesson != nil && at == s.attempt.begin && !slices.Equal(s.lines, s.attempt.setup)
}

// nextGoal returns the index of the first goal that is not reached, or -1.
func (a *attempt) nextGoal() int { return slices.Index(a.done, false) }

// forgetHistory resets what the current history has achieved, because that history is about to be replaced.
func (a *attempt) forgetHistory() {
	a.started = false
	kept := a.nextGoal()
	if kept < 0 {
		return
	}
	for kept > 0 && !a.lesson.goals[kept].again {
		kept--
	}
	done := make([]bool, len(a.done)) // a new slice, because Story.Do may restore the old one
	copy(done, a.done[:kept])
	a.done = done
}

// waitReason says which action the lesson is waiting for before time may pass, or returns "".
func (a *attempt) waitReason() string {
	if a.lesson == nil || a.lesson.waitUntil == nil || a.started {
		return ""
	}
	return a.lesson.waitUntil.text
}

// evaluate checks the lesson's conditions after an input, and marks the goals that are reached.
func (a *attempt) evaluate(w *World) {
	if a.lesson == nil || w.at < a.begin || len(w.hosts) < a.servers {
		return
	}
	if a.waitReason() != "" {
		a.started = a.lesson.waitUntil.holds(w)
	}
	for i, done := range a.done {
		g := &a.lesson.goals[i]
		if done {
			continue
		}
		if !g.holds(w) {
			return
		}
		a.done[i] = true
		if g.pause != "" {
			a.caption = w.expand(g.pause)
		}
	}
}
