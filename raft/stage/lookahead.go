package stage

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tabraft/raft"
)

// lookahead.go: noticing a dead end. A student who acts in the picture can reach states from which the primary button
// leads nowhere, and no lesson could list them all. So the story follows the button in a copy of the world.

// A lookahead gives up after this many presses, or after this much time. The time allows for several elections.
const (
	lookaheadPresses = 6
	lookaheadTime    = 3 * time.Second
	// lookaheadPause is the time between two presses. It is enough for a request and its reply.
	lookaheadPause = 50 * time.Millisecond
)

// detour is what the page shows if the lesson's own actions do not reach the next goal.
type detour struct {
	reason string
	action action
}

// situation is the part of a story whose change, while time passes, calls for another lookahead. Heartbeats leave it as
// it is, so an idle lesson costs nothing.
type situation struct {
	nextGoal int
	servers  [maxServers]raft.View
}

func (s *Story) situation() situation {
	now := situation{nextGoal: s.attempt.nextGoal()}
	for i, h := range s.hosts {
		now.servers[i] = h.seen.View
		now.servers[i].Deadline = 0
	}
	return now
}

// lookAhead finds out whether the student needs a detour.
func (s *Story) lookAhead() {
	a := &s.attempt
	a.detour = detour{}
	if a.nextGoal() < 0 || len(s.hosts) < a.servers {
		return
	}
	if next := a.nextAction(s.World); next == startOverAction || s.leadsToGoal(next.commands) {
		return
	}
	if regain := s.regainQuorum(); regain.reason != "" && s.leadsToGoal(regain.action.commands) {
		a.detour = regain
		return
	}
	a.detour = detour{"From here, the lesson's steps no longer lead to its goal. Start over, or experiment further.",
		startOverAction}
	for _, explanation := range a.lesson.goals[a.nextGoal()].stuck {
		if explanation.holds(s.World) {
			a.detour.reason = s.expand(explanation.text)
		}
	}
}

// leadsToGoal reports whether one press of a button with these commands, and then following the primary button,
// reaches the next goal.
func (s *Story) leadsToGoal(first string) bool {
	w, a := s.fork(), s.attempt
	a.done, w.afterInput = slices.Clone(a.done), a.evaluate
	goal, end := a.nextGoal(), w.at+lookaheadTime
	for commands, presses := first, 0; commands != startOver; commands = a.nextAction(w).commands {
		if commands != "" {
			presses++
		}
		isPausedForever := commands == "" && a.waitReason() != ""
		if isPausedForever || presses > lookaheadPresses || w.at > end {
			break
		}
		err := w.runAll(commands)
		if err == nil && !a.done[goal] && a.waitReason() == "" {
			_, err = w.Run(playText(lookaheadPause))
		}
		if err != nil || a.done[goal] {
			break
		}
	}
	return a.done[goal]
}

// runAll runs commands, one per line, until one fails.
func (w *World) runAll(commands string) error {
	for command := range strings.Lines(commands) {
		if _, err := w.Run(strings.TrimSpace(command)); err != nil {
			return err
		}
	}
	return nil
}

// regainQuorum returns the detour that brings back enough servers for a quorum. It is zero if there is a quorum.
func (w *World) regainQuorum() detour {
	var stopped, cutOff, both []*host
	for _, h := range w.hosts {
		switch {
		case h.core == nil && w.isCutOff(h):
			both = append(both, h)
		case h.core == nil:
			stopped = append(stopped, h)
		case w.isCutOff(h):
			cutOff = append(cutOff, h)
		}
	}
	verb, away := "Bring back", slices.Concat(stopped, cutOff, both)
	quorum := len(w.hosts)/2 + 1
	missing := quorum - (len(w.hosts) - len(away))
	switch {
	case missing <= 0:
		return detour{}
	case len(stopped) >= missing:
		verb = "Restart"
	case len(cutOff) >= missing:
		verb, away = "Reconnect", cutOff
	}
	var names, commands []string
	for _, h := range away[:missing] {
		names = append(names, serverName(h.id))
		if h.core == nil {
			commands = append(commands, fmt.Sprintf("restart %d", h.id))
		}
		if w.isCutOff(h) {
			commands = append(commands, fmt.Sprintf("heal %d", h.id))
		}
	}
	reason := fmt.Sprintf("No quorum: elections and commits need %d of the %d servers.", quorum, len(w.hosts))
	return detour{reason, action{verb + " " + enumerate(names), strings.Join(commands, "\n")}}
}
