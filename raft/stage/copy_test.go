package stage

import (
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// At each line of each scenario, a fork plays the rest with the same events, and leaves the original untouched.
func TestForkContinuesAsItsOriginal(t *testing.T) {
	scenarios := map[string]string{}
	for _, l := range readLessons() {
		steps := l.steps[:slices.Index(append(l.steps, startOver), startOver)]
		scenarios[l.title] = l.start + "\n" + strings.Join(steps, "\n")
	}
	for _, name := range scenarioNames(t) {
		s := NewStory()
		must.Succeed(t, s.OpenNamed(name))
		scenarios[name] = s.Text()
	}
	for name, text := range scenarios {
		lines := strings.Split(strings.TrimSpace(text), "\n")
		want := play(New(), lines)
		w := New()
		for i, line := range lines {
			if got := play(w.fork(), lines[i:]); !slices.Equal(got, want[len(w.events):]) {
				t.Fatalf("%s: a fork before line %d has other events", name, i+1)
			}
			play(w, []string{line})
		}
		if !slices.Equal(play(w, nil), want) {
			t.Errorf("%s: its forks have changed the original", name)
		}
	}
}

// play runs commands, and returns all events of the world. It omits a violation's proof, which refers to earlier ones.
func play(w *World, commands []string) (events []string) {
	for _, command := range commands {
		_, _ = w.Run(command)
	}
	for _, e := range w.events {
		e, _, _ = strings.Cut(e, `"proof":`)
		events = append(events, e)
	}
	return events
}
