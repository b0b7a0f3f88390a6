// Package exam generates multiple-choice questions from runs of a student's own Raft:
//
//	S1 requests S0's vote for term 5. How does S0 reply?
//
// The Raft runs short scenarios on a reliable network. A seed selects the runs and the questions, so no two exams are
// alike. Each question pauses a run at one event, and no two questions share a run, because the picture of a later
// event would reveal the answer to an earlier question. Read the files in this order:
//
//	exam.go    the kinds of questions, and how an exam is selected
//	run.go     a recorded run, with each server's state before each event
//	votes.go   questions about elections
//	logs.go    questions about replication and commitment
//	own.go     questions about the student's own code, which a picture cannot answer
//
// # Why an answer is correct
//
// A question is generated only where two sources agree on its answer: Raft's rule, applied to the state that the
// question's picture shows, and what the run did next. A Raft with a bug is therefore asked only about the moments at
// which it behaves correctly.
package exam

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

// A Question is a multiple-choice question with exactly one correct choice.
type Question struct {
	// Kind identifies the kind of question. Every exam draws from the same kinds.
	Kind string `json:"kind"`
	// Timeline holds the events of the run, up to the moment that the question asks about.
	Timeline *rules.Timeline `json:"story"`
	Text     string          `json:"text"`
	Choices  []string        `json:"choices"`
	Right    int             `json:"right"`
	// Why explains the correct choice.
	Why string `json:"why"`
	// Own is set if the question is about the student's source code.
	Own bool `json:"own,omitempty"`

	run   int // the index of the question's run among the exam's runs
	place int // the number of events of the run that precede the question
}

// A kind is a type of question. ask returns all questions of this type that can be asked about a run.
type kind struct {
	name string
	ask  func(*run) []Question
	own  bool // copied to Question.Own
}

// kinds lists the kinds in exam order. The names appear in stored results.
var kinds = []kind{
	{name: "term of a candidate", ask: askCandidateTerm},
	{name: "answer to a candidate", ask: askVoteReply},
	{name: "deciding vote", ask: askDecidingVote},
	{name: "two leaders", ask: askTwoLeaders},
	{name: "answer to a leader", ask: askAppendReply},
	{name: "log after a message", ask: askLogAfterAppend},
	{name: "what can be committed", ask: askCommitIndex},
	{name: "which command wins", ask: askAppliedCommand},
	{name: "line that sends", ask: askSendingLine, own: true},
	{name: "heartbeat interval", ask: askHeartbeatInterval, own: true},
}

// scenarioPattern selects the suite's scenarios for exams. Those scenarios have three or five servers.
const scenarioPattern = "SceneCut|SceneRestart|SceneLeaders|SceneMinority"

// maxRounds limits how often the scenarios run for one exam.
const maxRounds = 5

// Make returns an exam, with at most one question of each kind, about the Raft that makeRaft creates. An unfinished
// Raft gets fewer questions, and one that elects no leader gets none.
func Make(makeRaft any, seed uint64) ([]Question, error) {
	rng := rand.New(rand.NewPCG(seed, 0))
	var offers [][][]Question // by run and kind
	var chosen []Question
	for round := range uint64(maxRounds) {
		plain := (2*(seed*maxRounds+round) + 1) % 1_000_000 // small, odd seeds run on one core and without delays
		report, err := suite.Run(suite.Options{
			Make: suite.Scenarios(makeRaft), Run: scenarioPattern, Seed: plain, Story: true, Lines: true,
		})
		if err != nil {
			return nil, err
		}
		for _, r := range report.Results {
			if r.Timeline != nil {
				offers = append(offers, offersOf(r.Timeline))
			}
		}
		if chosen = choose(offers, rng); len(chosen) == len(kinds) || len(chosen) == 0 {
			break
		}
	}
	return chosen, nil
}

// offersOf returns all questions about a run, by kind.
func offersOf(timeline *rules.Timeline) (all [][]Question) {
	for _, k := range kinds {
		all = append(all, questions(k, timeline))
	}
	return all
}

// choose selects one question of each kind, each from a different run. It handles the rarest kinds first, because few
// runs have a question of those kinds.
func choose(offers [][][]Question, rng *rand.Rand) []Question {
	order, runs := rng.Perm(len(kinds)), make([]int, len(kinds))
	for _, ofRun := range offers {
		for k, all := range ofRun {
			runs[k] += min(1, len(all))
		}
	}
	slices.SortStableFunc(order, func(a, b int) int { return runs[a] - runs[b] })
	chosen, used := make([]Question, len(kinds)), map[int]bool{}
	for _, k := range order {
		var all []Question
		for run, ofRun := range offers {
			for _, q := range ofRun[k] {
				q.run = run
				if !used[run] {
					all = append(all, q)
				}
			}
		}
		if len(all) > 0 {
			chosen[k] = chooseOne(all, rng)
			used[chosen[k].run] = true
		}
	}
	return slices.DeleteFunc(chosen, func(q Question) bool { return q.Timeline == nil })
}

// chooseOne picks a question so that each distinct correct answer is equally likely. Picking uniformly among the
// questions would make "yes" a good guess, because most requests succeed.
func chooseOne(all []Question, rng *rand.Rand) Question {
	byAnswer := map[string][]Question{}
	for _, q := range all {
		answer := q.Choices[q.Right]
		byAnswer[answer] = append(byAnswer[answer], q)
	}
	answers := slices.Sorted(maps.Keys(byAnswer))
	group := byAnswer[answers[rng.IntN(len(answers))]]
	return group[rng.IntN(len(group))]
}

// questions returns the questions of a kind about a run.
func questions(k kind, timeline *rules.Timeline) []Question {
	r := newRun(timeline)
	all := k.ask(r)
	for i := range all {
		all[i].Kind, all[i].Own, all[i].Timeline = k.name, k.own, r.timelineUntil(all[i].place)
	}
	return all
}

// A choice is a possible answer to a question.
type choice struct {
	text  string
	right bool
}

// question builds a Question. It returns false unless there are several distinct choices, of which exactly one is
// correct.
func question(place int, text, why string, choices ...choice) (Question, bool) {
	q := Question{Text: text, Why: why, Right: -1, place: place}
	for _, c := range choices {
		if slices.Contains(q.Choices, c.text) || c.right && q.Right >= 0 {
			return q, false
		}
		if c.right {
			q.Right = len(q.Choices)
		}
		q.Choices = append(q.Choices, c.text)
	}
	return q, q.Right >= 0 && len(q.Choices) > 1
}

// numberChoices returns up to four numeric choices in ascending order: the correct answer, which is the argument right,
// and the first distinct, non-negative numbers in others.
func numberChoices(right int, others ...int) []choice {
	const maxChoices = 4
	all := []int{right}
	for _, n := range others {
		if len(all) < maxChoices && n >= 0 && !slices.Contains(all, n) {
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
