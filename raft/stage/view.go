package stage

import (
	"strconv"
	"time"
)

// view.go: all that the page says about one moment, apart from the events. It is computed from the history up to that
// moment, so it is the same after playing there, rewinding there, reloading, or following a link.

// view is what the page says about one moment.
type view struct {
	stands string // the action that the lesson waits for before time may pass
	stuck  string // why the lesson's own actions would miss the next goal
	step   action // the primary button; zero if only time has to pass
	hints  []string
	why    string // the explanation of the question's answer
}

// viewOf returns the view of a story's last moment. That story is s, or the result of s.earlier.
func (s *Story) viewOf(moment *Story) view {
	a, w := &moment.attempt, moment.World
	if a.lesson == nil {
		return view{}
	}
	if !a.hasBegun(w) {
		return view{why: a.lesson.question.why.general()}
	}
	v := view{stands: a.waitReason(), step: a.nextAction(w), why: a.lesson.question.why.in(w)}
	if a.nextGoal() < 0 {
		return v
	}
	goal := &a.lesson.goals[a.nextGoal()]
	switch s.lookAhead(a.changedAt) {
	case needsQuorum:
		v.stuck, v.step = w.regainQuorum()
	case needsAll:
		v.stuck, v.step = w.regainAll()
	case deadEnd:
		v.stuck, v.step = goal.deadEndReason(w), startOverAction
	case onPath:
		for _, hint := range goal.hints {
			if text := hint.in(w); text != "" {
				v.hints = append(v.hints, text)
			}
		}
	}
	return v
}

// viewJSON describes the moment at a time, as View in www/src/simulator/view.ts.
func (s *Story) viewJSON(at time.Duration) string {
	moment := s.earlier(at)
	a, v, o := &moment.attempt, s.viewOf(moment), object{'{'}
	servers := len(moment.hosts)
	if !s.continuesOther() {
		servers = max(servers, a.servers)
	}
	o.number("servers", servers)
	o.raw("lights", moment.properties())
	o.raw("bugs", switchList(bugs[:], moment.bugs[:]))
	var done []string
	for _, d := range a.done() {
		done = append(done, strconv.FormatBool(d))
	}
	o.raw("done", list(done))
	o.bool("shared", a.shared)
	o.text("stands", v.stands)
	o.text("stuck", v.stuck)
	o.raw("step", v.step.json())
	o.raw("hints", texts(v.hints))
	o.text("why", v.why)
	o.text("caption", a.caption)
	o.time("captionAt", a.captionAt)
	o.text("picture", a.picture(moment.World))
	o.raw("quorums", moment.quorumList())
	if a.isPlayground {
		o.raw("playground", moment.playgroundJSON())
	}
	return o.end()
}

func (a action) json() string {
	o := object{'{'}
	o.text("label", a.label)
	o.text("command", a.commands)
	return o.end()
}

// isRelevant reports whether a rule is one of Figure 3, or one about clients that applies to this scenario.
func (w *World) isRelevant(rule int) bool {
	hasNumberedClients := len(w.last) > 0
	switch rule {
	case ruleReads:
		return w.bugs[readAtOnce] && !hasNumberedClients
	case ruleLinear:
		return hasNumberedClients
	}
	return rule != ruleCore
}

// properties lists the rules that are relevant or violated, and whether each holds.
func (w *World) properties() string {
	var all []string
	for i, r := range rules {
		holds := w.broken == nil || w.broken.Rule != r.name
		if holds && !w.isRelevant(i) {
			continue
		}
		o := object{'{'}
		o.text("name", r.name)
		o.text("text", r.text)
		o.bool("holds", holds)
		all = append(all, o.end())
	}
	return list(all)
}

func switchList(switches []toggle, on []bool) string {
	var all []string
	for i, t := range switches {
		o := object{'{'}
		o.text("name", t.name)
		o.text("label", t.label)
		o.bool("on", on[i])
		all = append(all, o.end())
	}
	return list(all)
}

// quorumList says, during joint consensus, how many of the old voters and of the new ones have the joint entry.
func (s *Story) quorumList() string {
	leader := s.currentLeader()
	if s.attempt.setup == nil || leader == nil || !leader.seen.conf.Joint() {
		return list(nil)
	}
	var quorums []string
	before, after := s.jointTallies()
	for _, t := range []tally{before, after} {
		o := object{'{'}
		o.number("stored", t.stored)
		o.number("voters", t.voters)
		quorums = append(quorums, o.end())
	}
	return list(quorums)
}
