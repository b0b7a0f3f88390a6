package stage

import (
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

// verdict says whether the lesson's own actions reach the next goal.
type verdict int

const (
	onPath      verdict = iota + 1
	needsQuorum         // they do once enough voters are back
	needsAll            // they do once all servers are back
	deadEnd
)

// outlook is the verdict for one moment of the current history.
type outlook struct {
	at time.Duration
	verdict
}

// situation is the part of a world whose change calls for another lookahead. Heartbeats leave it as it is, so an idle
// lesson costs nothing. Every moment gets the verdict for the last change before it, however it was reached.
type situation struct {
	actions int
	servers [maxServers]raft.View
}

func (w *World) situation() situation {
	now := situation{actions: w.actions}
	for i, h := range w.hosts {
		now.servers[i] = h.seen.View
		now.servers[i].Deadline = 0
	}
	return now
}

// lookAhead returns the verdict for the moment at a time.
func (s *Story) lookAhead(at time.Duration) verdict {
	if s.outlook.verdict == 0 || s.outlook.at != at {
		s.outlook = outlook{at, s.earlier(at).judge()}
	}
	return s.outlook.verdict
}

// judge returns the verdict for the story's last moment, at which a goal must be left.
func (s *Story) judge() verdict {
	if next := s.attempt.nextAction(s.World); next == startOverAction || s.leadsToGoal(next.commands) {
		return onPath
	}
	if reason, regain := s.regainQuorum(); reason != "" && s.leadsToGoal(regain.commands) {
		return needsQuorum
	}
	if reason, regain := s.regainAll(); reason != "" && s.leadsToGoal(regain.commands) {
		return needsAll
	}
	return deadEnd
}

// deadEndReason explains why a goal is out of reach.
func (g *goal) deadEndReason(w *World) string {
	for _, explanation := range g.stuck {
		if explanation.holds(w) {
			return w.expand(explanation.text)
		}
	}
	return "From here, the lesson's steps no longer lead to its goal. Start over, or experiment further."
}

// leadsToGoal reports whether one press of a button with these commands, and then following the primary button,
// reaches the next goal.
func (s *Story) leadsToGoal(first string) bool {
	w, a := s.fork(), s.attempt
	w.afterInput, w.isMuted = a.evaluate, true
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
		if err == nil && a.reached == goal && a.waitReason() == "" {
			_, err = w.Run(playText(lookaheadPause))
		}
		if err != nil || a.reached > goal {
			break
		}
	}
	return a.reached > goal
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
