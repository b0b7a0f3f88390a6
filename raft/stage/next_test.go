package stage

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// A student presses only the primary button, at once or after any wait. That reaches every goal without a detour, and
// shows every caption.
func TestPrimaryButtonLeadsThroughEveryLesson(t *testing.T) {
	seeds := uint64(18)
	if testing.Short() {
		seeds = 2
	}
	for _, l := range readLessons() {
		for seed := range seeds {
			s, random := try(t, l.number, nil), rand.New(rand.NewPCG(seed, 0))
			var pressed, captions []string
			call := func(verb string, at time.Duration, text string) {
				before := s.at
				reply := s.Call(verb, float64(at)/1e6, text)
				if strings.Contains(reply, `"error":`) && s.broken == nil {
					t.Fatalf("lesson %d, seed %d: %q fails after %q", l.number, seed, text, pressed)
				}
				if caption := s.attempt.caption; s.attempt.captionAt == s.at && s.at != before {
					captions = append(captions, caption)
					if strings.Contains(caption, "Joint") && !strings.Contains(reply, `"quorums":[{`) {
						t.Errorf("seed %d: the pause at joint consensus shows no quorums", seed)
					}
				}
			}
			for rounds := 0; slices.Contains(s.attempt.done(), false); rounds++ {
				if rounds > 1000 {
					t.Fatalf("lesson %d, seed %d: %q reach only %v", l.number, seed, pressed[:min(9, len(pressed))],
						s.attempt.done())
				}
				next := s.attempt.nextAction(s.World)
				if s.broken == nil && s.attempt.waitReason() == "" && (next.label == "" || random.IntN(2) == 0) {
					wait := 1 + random.IntN([]int{5, 50, 1000}[seed%3])
					call("play", s.at, (time.Duration(wait) * time.Millisecond).String())
				} else if next.commands == startOver {
					pressed = append(pressed, next.label)
					call("back", s.attempt.begin, "")
				} else {
					pressed = append(pressed, next.label)
					for command := range strings.SplitSeq(next.commands, "\n") {
						call("run", s.at, command)
					}
				}
			}
			presses, pauses := 0, 0
			for _, g := range l.goals {
				presses += len(g.moves)
				if g.again {
					presses++
				}
				if g.pause != "" {
					pauses++
				}
			}
			if len(pressed) > presses || len(captions) != pauses {
				t.Errorf("lesson %d, seed %d: buttons %q, captions %q", l.number, seed, pressed, captions)
			}
		}
	}
}

// A student stops a server in the picture, and then follows the primary button.
func TestPrimaryButtonNeverActsOnAStoppedServer(t *testing.T) {
	for _, l := range readLessons() {
		for _, h := range try(t, l.number, nil).hosts {
			s := try(t, l.number, nil)
			s.Call("run", float64(s.at)/1e6, fmt.Sprint("crash ", int(h.id)))
			for range 8 {
				next := s.attempt.nextAction(s.World)
				for command := range strings.SplitSeq(cmp.Or(next.commands, "play 200ms"), "\n") {
					if strings.Contains(s.Call("run", float64(s.at)/1e6, command), "is not running") {
						t.Fatalf("lesson %d: %q fails after S%d was stopped", l.number, next.label, h.id)
					}
				}
			}
		}
	}
}

// The lesson asks about two leaders in one term, so a split vote on one side must not move that side to the next term.
func TestChangeAtOnceElectsTwoLeadersInOneTerm(t *testing.T) {
	for wait := range 40 {
		s := try(t, 12, nil)
		s.Call("play", float64(s.at)/1e6, fmt.Sprint(1+wait*wait, "ms"))
		for command := range strings.SplitSeq(s.attempt.nextAction(s.World).commands+"\nplay 2s", "\n") {
			s.Call("run", float64(s.at)/1e6, command)
		}
		if s.broken == nil || s.broken.Rule != "Election Safety" {
			t.Errorf("after %d ms: %v", 1+wait*wait, s.broken)
		}
	}
}
