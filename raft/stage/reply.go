package stage

import (
	"strconv"
	"time"
)

// reply.go: the request and JSON reply protocol between a Story and www/src/simulator/stage.ts.

// Call executes a request from the page at scenario time ms, in milliseconds, and returns the new events and the view
// of the last moment as JSON. For the verbs branch, lesson and playground, ms is the branch's index, the lesson's id or
// the number of servers instead. The verbs look and until change nothing. They return only the view of the moment at
// ms, or the commands up to that moment.
func (s *Story) Call(verb string, ms float64, text string) string {
	before, known, at := s.World, len(s.events), time.Duration(ms*1000+0.5)*time.Microsecond
	var out string
	var err error
	switch verb {
	case "look":
		return `{"view":` + s.viewJSON(at) + "}"
	case "until":
		return `{"out":` + string(appendText(nil, s.earlier(at).Text())) + "}"
	case "play":
		err = s.playUntilCaption(text)
	case "run":
		out, err = s.Do(at, text)
	case "next":
		out, err = s.Next()
	case "back":
		s.StartOver(at)
	case "playground":
		err = s.BeginPlayground(int(ms))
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
	o.raw("branches", s.branchList())
	o.raw("view", s.viewJSON(s.at))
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
	q.text("why", l.question.why.general())
	q.number("seen", l.question.revealAfter)
	o.raw("question", q.end())
	var goals, actions []string
	for _, g := range l.goals {
		its := object{'{'}
		its.text("text", g.text)
		its.bool("again", g.again)
		goals = append(goals, its.end())
	}
	for _, a := range l.actions {
		actions = append(actions, a.json())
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
