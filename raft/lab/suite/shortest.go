package suite

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
)

const (
	// shortRuns is the number of runs in which Shortest looks for a story.
	shortRuns = 400
	// singleRuns is how many of them change one message. The others change two.
	singleRuns = 250
	// shortStories is how many stories Shortest returns.
	shortStories = 2
	// near is how many messages lie at most between two that are changed together. Those of other elections, or of
	// other entries, have little to do with one another.
	near = 8
)

// delays are how late a changed message comes: after the next election has begun, or after several. 0 stands for
// never.
var delays = []time.Duration{400 * time.Millisecond, 1200 * time.Millisecond, 0}

// A ShortRun is a short run that breaks a rule: a test, its seed, and what happens to its messages.
type ShortRun struct {
	Test    string          `json:"test"`
	Seed    uint64          `json:"seed,string"`
	Changes []labrpc.Change `json:"changes"`
}

// Shortest looks for short runs in which a Raft breaks a rule, those with the fewest servers and changes first. A
// program that repeats one of them can have another run, since chance has a small part also with the same seed (see
// Options). So there is a second one. tell is called before each run.
func Shortest(mk any, rule rules.Rule, tell func(tried int)) []ShortRun {
	s := &shortener{lab: Scenes(mk), rule: rule, tell: tell}
	for seed := range uint64(3) {
		for _, c := range s.lab.Cases() {
			s.try(ShortRun{Test: c.ID(), Seed: seed + 1}, seed == 0)
		}
	}
	for _, late := range delays {
		for _, m := range s.messages {
			if s.tried < singleRuns {
				s.try(ShortRun{m.test, 1, []labrpc.Change{m.change(late)}}, false)
			}
		}
	}
	r := rand.New(rand.NewPCG(1, 1))
	for range shortRuns {
		if len(s.messages) == 0 {
			break
		}
		i := r.IntN(len(s.messages))
		a, b := s.messages[i], s.messages[min(i+1+r.IntN(near), len(s.messages)-1)]
		if a.test == b.test && a != b {
			s.try(ShortRun{a.test, 1, []labrpc.Change{a.change(delays[r.IntN(3)]), b.change(delays[r.IntN(3)])}}, false)
		}
	}
	slices.SortStableFunc(s.found, func(a, b ShortRun) int { return cmp.Compare(s.servers(a), s.servers(b)) })
	return s.found
}

// A shortener is a search for short runs.
type shortener struct {
	lab      Lab
	rule     rules.Rule
	tell     func(tried int)
	tried    int
	messages []message
	found    []ShortRun
}

// A message is one that may be changed.
type message struct {
	test  string
	call  uint64
	reply bool
}

func (m message) change(late time.Duration) labrpc.Change {
	return labrpc.Change{Call: m.call, Reply: m.reply, Late: late, Lost: late == 0}
}

func (s *shortener) done() bool { return s.tried == shortRuns || len(s.found) == shortStories }

// servers returns the number of servers in a run.
func (s *shortener) servers(short ShortRun) int {
	c, _ := FindIn(s.lab.Cases(), short.Test)
	return c.Servers
}

// try runs a test, and keeps it if it breaks the rule. With note set, it notes the messages that are worth a change.
// A story with many servers is hard to read, so one of them is enough.
func (s *shortener) try(short ShortRun, note bool) {
	if s.done() || len(s.found) > 0 && s.servers(short) > 3 {
		return
	}
	s.tell(s.tried)
	s.tried++
	o := Options{Make: s.lab, Run: "^Test" + short.Test + "$", Seed: short.Seed, Changes: short.Changes}
	if note {
		o.hears = s.listen(short.Test)
	}
	report, err := Run(o)
	if err != nil {
		return
	}
	if f := report.Results[0].Failure; f != nil && f.Finding != nil && f.Finding.Rule == s.rule {
		s.found = append(s.found, short)
	}
}

// listen returns a function that notes the messages of a run. Most heartbeats are like the one before, and say
// nothing new. So a message counts only if its size differs from that of the last one on the same way.
func (s *shortener) listen(test string) func(labrpc.Event) {
	type way struct {
		end    any
		method string
		step   labrpc.Step
	}
	sizes := map[way]int{}
	return func(e labrpc.Event) {
		on := way{e.End, e.Method, e.Step}
		if (e.Step == labrpc.Sent || e.Step == labrpc.Replied) && sizes[on] != e.Bytes {
			sizes[on] = e.Bytes
			s.messages = append(s.messages, message{test, e.Call, e.Step == labrpc.Replied})
		}
	}
}
