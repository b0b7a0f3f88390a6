// Package exam asks questions about a run of a student's own Raft:
//
//	S1 asks S0 for its vote in term 5. What does S0 answer, and why?
//
// The Raft plays short scenes on a calm network, chosen by a seed. So no two exams are alike, and the right answers
// are what the run did next. A question stops the story at its moment:
//
//	votes.go   elections: votes, terms, leaders
//	logs.go    entries: what a server takes, keeps, commits
//	own.go     the student's own lines and variables
//
// # Why an answer is right
//
// A kind of question has two sources for its answer, and asks only where both agree. One is Raft's rule, applied to
// what the picture shows. The other one is the run itself: the reply that was sent, the entry that was applied. So a
// Raft with a mistake is asked about the places where it does the right thing, and nobody learns a wrong answer. All
// other choices are wrong by the same rule, or are other lines and numbers.
package exam

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

// A Question has one right choice.
type Question struct {
	// Kind names the kind of question: the same kinds for everybody.
	Kind string `json:"kind"`
	// Story is the run up to the moment of the question.
	Story   *rules.Story `json:"story"`
	Text    string       `json:"text"`
	Choices []string     `json:"choices"`
	Right   int          `json:"right"`
	// Why explains the right choice in a sentence.
	Why string `json:"why"`
	// Own is set if the question is about the program, not only about the run.
	Own bool `json:"own,omitempty"`

	place int // of the moment, in the story of the whole run
}

// A kind makes all questions of its kind that a run offers.
type kind struct {
	name string
	ask  func(*run) []Question
	own  bool // see Question
}

// kinds has the kinds in the order of an exam.
var kinds = []kind{
	{name: "term of a candidate", ask: nextTerm},
	{name: "answer to a candidate", ask: voteAnswer},
	{name: "deciding vote", ask: decidingVote},
	{name: "two leaders", ask: twoLeaders},
	{name: "answer to a leader", ask: appendAnswer},
	{name: "log after a message", ask: logAfter},
	{name: "what can be committed", ask: commitNow},
	{name: "which command wins", ask: whichCommand},
	{name: "line that sends", ask: sendingLine, own: true},
	{name: "own variable", ask: ownVariable, own: true},
}

// scenes are the tests that exams use. Three servers fit into a picture, five have majorities worth thinking about.
const scenes = "SceneCut|SceneRestart|SceneLeaders|SceneMinority"

// Make returns an exam about the Raft that the student's function Make starts: at most one question of each kind. A
// Raft that is not ready gets fewer, and one that elects nobody gets none.
func Make(makeRaft any, seed uint64) ([]Question, error) {
	report, err := suite.Run(suite.Options{
		Make: suite.Scenes(makeRaft), Run: scenes, Seed: seed, Story: true, Lines: true,
	})
	if err != nil {
		return nil, err
	}
	var stories []*rules.Story
	for _, r := range report.Results {
		if r.Story != nil {
			stories = append(stories, r.Story)
		}
	}
	return choose(stories, seed), nil
}

// choose chooses an exam's questions among all that some runs offer.
func choose(stories []*rules.Story, seed uint64) []Question {
	chance := rand.New(rand.NewPCG(seed, 0))
	var chosen []Question
	for _, k := range kinds {
		var all []Question
		for _, story := range stories {
			all = append(all, questions(k, story)...)
		}
		if len(all) > 0 {
			chosen = append(chosen, chooseOne(all, chance))
		}
	}
	return chosen
}

// chooseOne chooses a question. First it chooses among the answers that are right in some of them, since most
// candidates get a yes.
func chooseOne(all []Question, chance *rand.Rand) Question {
	byAnswer := map[string][]Question{}
	for _, q := range all {
		answer := q.Choices[q.Right]
		byAnswer[answer] = append(byAnswer[answer], q)
	}
	answers := slices.Sorted(maps.Keys(byAnswer))
	group := byAnswer[answers[chance.IntN(len(answers))]]
	return group[chance.IntN(len(group))]
}

// questions returns the questions of a kind about a run.
func questions(k kind, story *rules.Story) []Question {
	r := newRun(story)
	all := k.ask(r)
	for i := range all {
		all[i].Kind, all[i].Own, all[i].Story = k.name, k.own, r.until(all[i].place)
	}
	return all
}

// A choice of a question, and whether it is the right one.
type choice struct {
	text  string
	right bool
}

// question returns a question, or false if its choices do not have exactly one that is right.
func question(place int, text, why string, choices ...choice) (Question, bool) {
	q := Question{Text: text, Why: why, Right: -1, place: place}
	for _, c := range choices {
		if slices.Contains(q.Choices, c.text) {
			return q, false
		}
		if c.right && q.Right >= 0 {
			return q, false
		}
		if c.right {
			q.Right = len(q.Choices)
		}
		q.Choices = append(q.Choices, c.text)
	}
	return q, q.Right >= 0 && len(q.Choices) > 1
}

// numbers returns choices of which right is the right one. The others are the first different ones, in order.
func numbers(right int, others ...int) []choice {
	const most = 4
	all := []int{right}
	for _, n := range others {
		if len(all) < most && n >= 0 && !slices.Contains(all, n) {
			all = append(all, n)
		}
	}
	slices.Sort(all)
	var choices []choice
	for _, n := range all {
		choices = append(choices, choice{fmt.Sprint(n), n == right})
	}
	return choices
}
