package stage

import (
	"slices"
	"strconv"
	"strings"

	"tabraft/raft"
)

// next.go: a lesson's current step. It depends only on the world and on the goals that are reached, so it is also right
// after the student has acted in the picture instead.

// startOver is the command with which a lesson's button or steps return to its start.
const startOver = "back"

var startOverAction = action{"Start over", startOver}

// move is an action that leads toward a goal while its conditions hold.
type move struct {
	goal
	commands string
}

// nextAction returns the lesson's primary button, or the zero action if only time has to pass.
func (a *attempt) nextAction(w *World) action {
	next := a.nextGoal()
	if next < 0 {
		return action{}
	}
	goals := a.lesson.goals
	if w.broken != nil || goals[next].again && goals[next-1].holds(w) {
		return startOverAction
	}
	for _, m := range goals[next].moves {
		if !m.holds(w) {
			continue
		}
		if id := w.stoppedTarget(m.commands); id != "" {
			return action{"Restart S" + id, "restart " + id}
		}
		return action{w.expand(m.text), m.commands}
	}
	return action{}
}

// stoppedTarget returns a server that the commands need, and that the student has stopped, or "".
func (w *World) stoppedTarget(commands string) string {
	for line := range strings.Lines(commands) {
		a, _ := parse(line) // the tests run every command of a lesson
		if a.name == "ask" {
			a.words = a.words[:1] // the second number is a client
		}
		for _, h := range w.hosts {
			if id := strconv.Itoa(int(h.id)); h.core == nil && a.name != "restart" && a.has(id) {
				return id
			}
		}
	}
	return ""
}

// picture returns the name of the picture for the current step. A caption belongs to the step that it ends.
func (a *attempt) picture(w *World) string {
	if a.lesson == nil {
		return ""
	}
	picture := a.lesson.picture
	for i, g := range a.lesson.goals {
		if g.picture != "" && (i < a.reached || i == a.reached && w.at > a.captionAt) {
			picture = g.picture
		}
	}
	return picture
}

// tally says how many of a configuration's voters have stored an entry.
type tally struct{ stored, voters int }

func (t tally) isQuorum() bool { return 2*t.stored > t.voters }

// jointTallies counts the old and the new voters that have stored the leader's joint configuration, if it has one.
func (w *World) jointTallies() (before, after tally) {
	leader := w.currentLeader()
	if leader == nil {
		return before, after
	}
	count := func(e raft.Entry) {
		if e.Kind != raft.EntryConfiguration {
			return
		}
		among := func(voters []raft.ID) tally {
			has := func(h *host) bool { return slices.Contains(voters, h.id) && w.diskHasEntry(&h.disk, e) }
			return tally{w.countHosts(has), len(voters)}
		}
		if conf, err := raft.DecodeConfiguration(e.Data); err == nil && conf.Joint() {
			before, after = among(conf.Outgoing), among(conf.Voters)
		}
	}
	for _, compacted := range w.commits[:min(leader.seen.log.base, w.committed())] {
		count(compacted.Entry)
	}
	for _, e := range leader.seen.log.entries {
		count(e)
	}
	return before, after
}
