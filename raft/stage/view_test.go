package stage

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// moment is a time, with the scenario's text and the page's view when the learner played there.
type moment struct {
	at         time.Duration
	text, view string
}

// reopen opens a text in a new page with the learner's lesson or playground.
func (l *learner) reopen(text string) (s *Story, reply string) {
	s = NewStory()
	a := l.story.attempt
	s.attempt = attempt{lesson: a.lesson, isPlayground: a.isPlayground, setup: a.setup, begin: a.begin,
		servers: a.servers}
	return s, s.Call("open", 0, text)
}

// checkArrivals compares the last n moments that the learner has played to with the three other ways to arrive there.
// It returns the number of moments.
func (l *learner) checkArrivals(n int) int {
	moments := l.seen[max(0, len(l.seen)-n):]
	linked, _ := l.reopen(sharedLine + l.story.Text())
	for _, m := range moments {
		ms := float64(m.at) / 1e6
		_, reloaded := l.reopen(m.text)
		for way, reply := range map[string]string{
			"a rewind": l.story.Call("look", ms, ""),
			"a reload": reloaded,
			"a link":   strings.Replace(linked.Call("look", ms, ""), `"shared":true`, `"shared":false`, 1),
		} {
			if view := viewIn(reply); view != m.view {
				l.failf("at %v, the page said\n%s\nand after %s it says\n%s", m.at, m.view, way, view)
			}
		}
	}
	return len(moments)
}

// A slow reader's history has checkpoints, and the page gets it in frames.
func TestViewOfALongLessonDoesNotDependOnTheWay(t *testing.T) {
	for _, lesson := range []int{1, 6, 12} {
		l := newLearner(t, lesson)
		l.act("play 8s, cut 3, play 3s, crash 2")
		for range 60 {
			l.watch(7 * time.Millisecond)
		}
		l.act("play 4s, restart 2, heal 3, play 1s")
		l.follow(100 * time.Millisecond)
		l.checkArrivals(len(l.seen))
	}
}

func TestMomentsBeforeALessonHaveNoVerdictOfLaterOnes(t *testing.T) {
	s := try(t, 11, readLessons()[12].steps)
	if view := s.Call("look", 0, ""); s.broken == nil || strings.Contains(view, `"holds":false`) {
		t.Errorf("the run ends with %v, and begins with %s", s.broken, view)
	}
}

// Reaching the goals completes a lesson only if no action of the history, or of its first experiment, came with a link.
func TestOnlyOwnActionsCompleteALesson(t *testing.T) {
	for _, lesson := range readLessons() {
		sender := newLearner(t, lesson.number)
		sender.watch(10 * time.Millisecond)
		links := []string{sender.story.Text()}
		for _, step := range stepsOf(t, lesson.number)[1:] {
			links = append(links, learnerAt(t, lesson.number, step).story.Text())
		}
		sender.follow(100 * time.Millisecond)
		for i, link := range append(links, sender.story.Text()) {
			l := newLearner(t, lesson.number)
			l.removedRule = true
			l.read(l.story.Call("open", 0, sharedLine+link))
			l.follow(100 * time.Millisecond)
			if hasActions := i > 0; !l.isFinished() || l.page.Shared != hasActions {
				l.failf("lesson %d has the goals %v, shared: %v, from\n%s", lesson.number, l.page.Done,
					l.page.Shared, link)
			}
			if _, reply := l.reopen(l.story.Text()); strings.Contains(reply, `"shared":true`) != l.page.Shared {
				l.failf("a reload changes whose run it is")
			}
			wasShared := l.page.Shared
			l.act(startOver)
			l.read(l.story.Call("branch", 0, ""))
			if l.page.Shared != wasShared {
				l.failf("the earlier attempt has changed hands")
			}
			l.act(startOver)
			l.follow(100 * time.Millisecond)
			if !l.isFinished() || l.page.Shared {
				l.failf("after Start over, lesson %d is not the learner's own", lesson.number)
			}
		}
	}
}

// Switching a bug changes no value that was applied before, in either direction.
func TestSwitchingABugLeavesThePastAlone(t *testing.T) {
	for _, bug := range bugs {
		for _, was := range []string{"off", "on"} {
			other := map[string]string{"on": "off", "off": "on"}[was]
			s := try(t, 107, []string{"bug " + bug.name + " " + was, "ask leader 1 again", "play 80ms"})
			values := func() (all []string) {
				for index := range s.committed() {
					all = append(all, s.valueAt(index+1))
				}
				return all
			}
			before := values()
			_, err := s.Do(s.at, "bug "+bug.name+" "+other)
			must.Succeed(t, err)
			if !slices.Equal(values(), before) {
				t.Errorf("switching %s %s changes %q to %q", bug.name, other, before, values())
			}
		}
	}
	s := try(t, 11, []string{"bug forget-votes", "restart 3", "bug forget-votes off", "tick 2", "play 50ms"})
	if s.broken == nil || !strings.Contains(s.broken.Text, "both lead") {
		t.Errorf("a vote that was forgotten before the rule was restored leads to %v", s.broken)
	}
}

func TestHeartbeatsAreNotCalledATimeout(t *testing.T) {
	s := try(t, 2, []string{"tick leader", "tick 2", startOver})
	if label := s.branches[0].label; label != "S1 sends heartbeats, timeout on S2" {
		t.Errorf("the actions are called %q", label)
	}
}
