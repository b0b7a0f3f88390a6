package stage

import (
	"strconv"
	"time"
)

// reply.go: the request and JSON reply protocol between a Story and www/src/simulator/stage.ts.

// Call executes a request from the page at scenario time ms, in milliseconds, and returns the new events and the state
// as JSON. For the verbs branch and lesson, ms is the branch's index or the lesson's id instead.
func (s *Story) Call(verb string, ms float64, text string) string {
	before, known, at := s.World, len(s.events), time.Duration(ms*1000+0.5)*time.Microsecond
	var out string
	var err error
	s.attempt.caption = ""
	situation := s.situation()
	switch verb {
	case "play":
		err = s.playUntilCaption(text)
	case "run":
		out, err = s.Do(at, text)
	case "next":
		out, err = s.Next()
	case "branch":
		err = s.GoBackTo(int(ms))
	case "lesson":
		err = s.Begin(int(ms))
	case "story":
		s.attempt = attempt{}
		err = s.OpenNamed(text)
	case "open":
		err = s.Open(text)
	}
	if verb != "play" || s.situation() != situation {
		s.lookAhead()
	}
	if s.World != before { // after a replay, send only the events that differ
		known = 0
		for known < min(len(before.events), len(s.events)) && before.events[known] == s.events[known] {
			known++
		}
	}
	return s.reply(known, out, err, verb)
}

func (s *Story) reply(from int, out string, err error, verb string) string {
	o := object{'{'}
	o.number("from", from)
	o.raw("events", list(s.events[from:]))
	o.time("end", s.at)
	o.raw("servers", s.servers())
	o.text("out", out)
	if err != nil {
		o.text("error", err.Error())
	}
	o.text("text", s.Text())
	o.raw("lights", s.properties())
	o.raw("bugs", s.bugList())
	o.raw("branches", s.branchList())
	done := make([]string, len(s.attempt.done))
	for i, d := range s.attempt.done {
		done[i] = strconv.FormatBool(d)
	}
	o.raw("done", list(done))
	o.text("stands", s.attempt.waitReason())
	o.text("stuck", s.attempt.detour.reason)
	if s.attempt.lesson != nil && len(s.hosts) >= s.attempt.servers { // a link may combine a lesson with any scenario
		o.raw("step", s.attempt.stepJSON(s.World))
	}
	if verb == "play" || verb == "run" || verb == "next" {
		o.text("caption", s.attempt.caption)
	}
	if verb == "lesson" && s.attempt.lesson != nil {
		o.raw("lesson", s.attempt.json())
	}
	if verb == "start" {
		var titles, numbers []string
		for _, l := range readLessons() {
			titles, numbers = append(titles, l.title), append(numbers, strconv.Itoa(l.number))
		}
		o.raw("lessons", texts(titles))
		o.raw("numbers", list(numbers))
	}
	return o.end()
}

func (a *attempt) json() string {
	l := a.lesson
	o := object{'{'}
	o.number("number", l.number)
	o.text("title", l.title)
	o.raw("text", texts(l.text))
	if l.picture != "" {
		o.text("picture", l.picture)
	}
	q := object{'{'}
	q.text("text", l.question.text)
	q.raw("choices", texts(l.question.choices))
	q.number("right", l.question.right)
	q.text("why", l.question.why)
	q.number("seen", l.question.revealAfter)
	o.raw("question", q.end())
	var goals, actions []string
	for _, g := range l.goals {
		its := object{'{'}
		its.text("text", g.text)
		its.bool("again", g.again)
		its.raw("hints", texts(g.hints))
		goals = append(goals, its.end())
	}
	for _, a := range l.actions {
		action := object{'{'}
		action.text("label", a.label)
		action.text("commands", a.commands)
		actions = append(actions, action.end())
	}
	o.raw("goals", list(goals))
	o.raw("actions", list(actions))
	if l.real != "" {
		o.text("realTabs", l.real)
	}
	return o.end()
}

// texts makes a JSON array of strings.
func texts(all []string) string {
	values := make([]string, len(all))
	for i, s := range all {
		values[i] = string(appendText(nil, s))
	}
	return list(values)
}

func (s *Story) servers() string {
	var all []string
	for _, h := range s.hosts {
		name := strconv.Itoa(int(h.id))
		o := object{'{'}
		o.text("id", name)
		o.text("name", "S"+name)
		all = append(all, o.end())
	}
	return list(all)
}

// isRelevant reports whether a rule is one of Figure 3, or one about clients that applies to this scenario.
func (s *Story) isRelevant(rule int) bool {
	hasNumberedClients := len(s.last) > 0
	switch rule {
	case ruleReads:
		return s.bugs[readAtOnce] && !hasNumberedClients
	case ruleLinear:
		return hasNumberedClients
	}
	return rule != ruleCore
}

// properties lists the rules that are relevant or violated, and whether each holds.
func (s *Story) properties() string {
	var all []string
	for i, r := range rules {
		holds := s.broken == nil || s.broken.Rule != r.name
		if holds && !s.isRelevant(i) {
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

func (s *Story) bugList() string {
	var all []string
	for i, f := range bugs {
		o := object{'{'}
		o.text("name", f.name)
		o.text("label", f.label)
		o.bool("on", s.bugs[i])
		all = append(all, o.end())
	}
	return list(all)
}

func (s *Story) branchList() string {
	var all []string
	for _, b := range s.branches {
		o := object{'{'}
		o.text("label", b.label)
		o.time("at", b.at)
		all = append(all, o.end())
	}
	return list(all)
}

// Failure returns the reply for an internal error of the simulator.
func Failure(what string) string {
	o := object{'{'}
	o.text("error", "The simulator has failed, which is a bug in tabraft: "+what)
	return o.end()
}
