// Package disclosure cuts what the lab says of a run to what a teacher has chosen. Some courses say only whether a test
// passed, since students shall learn to find the reason. Others open one thing more on a given day.
//
//	plan, err := disclosure.Parse("result,diagram:2027-02-10,everything:2027-02-17", time.Local)
//	shown := plan.At(time.Now()).Cut(result)
//
// What a step closes is not in the result, so it cannot be in a page, a file or a link made from it.
package disclosure

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
)

// A Step says how much students see. Each step has all of the steps before it.
type Step string

const (
	Result     Step = "result"
	Seed       Step = "seed"
	Diagram    Step = "diagram"
	Rule       Step = "rule"
	Everything Step = "everything"
)

// steps has the steps in order, and adds what each one adds to the one before. www/src/lab/tells.ts says the same.
var (
	steps = []Step{Result, Seed, Diagram, Rule, Everything}
	adds  = []string{"whether a test passed", "the seed that repeats a run, and how it failed",
		"the diagram of what happened", "the rule that was broken", "the line of code, and hints"}
)

// index returns the place of a step. If nobody has chosen one, it is the last.
func (s Step) index() int {
	if i := slices.Index(steps, s); i >= 0 {
		return i
	}
	return len(steps) - 1
}

// Has reports whether students see what a step adds.
func (s Step) Has(other Step) bool { return s.index() >= other.index() }

// Cut returns what students see of a result. It copies what is open, so a new field of a result is closed at first.
func (s Step) Cut(r suite.Result) suite.Result {
	if s.Has(Everything) {
		return r
	}
	cut := suite.Result{
		Test: r.Test, Title: r.Title, Service: r.Service, Year: r.Year, Verdict: r.Verdict, Why: r.Why,
		Seconds: r.Seconds, Peers: r.Peers, RPCs: r.RPCs, Bytes: r.Bytes, Commits: r.Commits, Agreed: r.Agreed,
		RealSeconds: r.RealSeconds, Gauges: r.Gauges, Course: r.Course,
	}
	if s.Has(Seed) {
		cut.Seed, cut.Digest = r.Seed, r.Digest
	}
	if s.Has(Diagram) {
		cut.Story = s.story(r.Story)
	}
	if s.Has(Rule) {
		cut.Trials = r.Trials
	}
	if r.Failure != nil {
		cut.Failure = s.failure(r.Failure)
	}
	if r.Beyond != nil {
		cut.Beyond = s.failure(r.Beyond)
	}
	return cut
}

func (s Step) failure(f *suite.Failure) *suite.Failure {
	cut := &suite.Failure{Running: f.Running}
	if s.Has(Seed) {
		cut.Kind, cut.At, cut.Message = f.Kind, f.At, string(f.Kind)
		if f.Kind == "" {
			cut.Message = "the program ended"
		}
	}
	if s.Has(Diagram) {
		cut.Trace, cut.Story = f.Trace, s.story(f.Story)
	}
	if !s.Has(Rule) {
		return cut
	}
	cut.Message, cut.Harm = withoutLines(f.Message), withoutLines(f.Harm)
	if f.Finding != nil {
		found := cutFinding(*f.Finding)
		cut.Finding = &found
	}
	for _, also := range f.Also {
		cut.Also = append(cut.Also, cutFinding(also))
	}
	return cut
}

func cutFinding(f rules.Finding) rules.Finding {
	return rules.Finding{Rule: f.Rule, At: f.At, Server: f.Server, Text: withoutLines(f.Text), Certain: f.Certain,
		Service: f.Service, Sentence: f.Sentence, Where: f.Where, Proof: f.Proof, Hints: []string{}}
}

// place matches a place in the student's code, as sentences and stacks have it.
var place = regexp.MustCompile(`[\w./\\-]*\w\.go:\d+`)

// withoutLines returns the first line of a text, since stacks follow it, without places in the student's code.
func withoutLines(text string) string {
	text, _, _ = strings.Cut(text, "\n")
	return place.ReplaceAllString(text, "your code")
}

// story returns a story without lines of code and, before the step Rule, without the events that point to the mistake.
func (s Step) story(story *rules.Timeline) *rules.Timeline {
	if story == nil {
		return nil
	}
	cut := *story
	cut.Events, cut.Calls = nil, nil
	for _, e := range story.Events {
		isMistake := e["kind"] == "broken"
		if !s.Has(Rule) && (isMistake || e["proof"] == true) {
			continue
		}
		if text, ok := e["text"].(string); ok && isMistake {
			e = maps.Clone(e)
			e["text"] = withoutLines(text)
		}
		cut.Events = append(cut.Events, e)
	}
	return &cut
}
