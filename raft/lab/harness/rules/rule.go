package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// A Kind is the way in which a test failed.
type Kind string

const (
	NoLeader         Kind = "no leader"
	TwoLeaders       Kind = "two leaders in one term"
	UnexpectedLeader Kind = "a leader without a majority"
	NoAgreement      Kind = "no agreement"
	UnexpectedCommit Kind = "applied without a majority"
	LostCommand      Kind = "a command was lost"
	ApplyOrder       Kind = "applied out of order"
	ApplyDiffers     Kind = "servers applied different commands"
	BadSnapshot      Kind = "a wrong snapshot was applied"
	BadState         Kind = "wrong answer"
	Unstable         Kind = "the term keeps changing"
	TooManyRPCs      Kind = "too many RPCs"
	TooManyBytes     Kind = "too many bytes in RPCs"
	LogTooLarge      Kind = "the saved state is too large"
	Timeout          Kind = "it took too long"
	Blocked          Kind = "a call did not return"
	Deadlock         Kind = "deadlock"
	Spin             Kind = "endless loop"
	Panicked         Kind = "panic"
	RuleBroken       Kind = "a rule was broken"
	// Contradiction: the history of a service's clients is not linearizable.
	Contradiction Kind = "answers contradict one another"
	// Stalled: a service waits for its Raft. Only the Raft's own messages can explain it.
	Stalled Kind = "the Raft below stands still"
)

// A Rule names a rule of Raft, or of the lab.
type Rule string

// An about has all that is known of a rule, except for the check that finds a breach. It stands in
// the same file as the check.
type about struct {
	sentence string // states the rule
	where    string // the place in the paper
	// certain is set if a breach is worth a report even if the course's test passes.
	certain bool
	// Two hints help to find the bug: a question to think about, then where to look. They do not give
	// the solution.
	question, look string

	// explains has the kinds of failures that a breach can explain. Of several breaches, the one
	// with the lowest rank is shown.
	explains ranks
	// causes has rules whose breach may only be a consequence of this one. Then this one is shown.
	causes []Rule

	// did is for a rule whose breach is found later than the event that broke it. This is the last
	// event at the server for which did returns true.
	did func(r *record) bool
	// elects is set if the rule says which server may lead.
	elects bool
	// because finds the earlier events that made this one wrong: see prove.
	because []reason
	service bool // see Define
}

type ranks map[Kind]int

// rulebook has an entry for each rule.
var rulebook = map[Rule]about{}

// rule adds a rule. Its name is part of reports, stories and table.md.
func rule(name Rule, a about) Rule {
	rulebook[name] = a
	return name
}

// Define adds a rule for a service above Raft. Package causes has these rules.
func Define(name Rule, sentence, where, question, look string) Rule {
	return rule(name, about{sentence: sentence, where: where, question: question, look: look, service: true})
}

// IsForService reports whether the rule is for a service above Raft.
func (r Rule) IsForService() bool { return rulebook[r].service }

// Statement returns a sentence that states the rule, and the place in the paper.
func (r Rule) Statement() (sentence, where string) { return rulebook[r].sentence, rulebook[r].where }

// Hints returns two hints to the bug behind a broken rule, step by step.
func (r Rule) Hints() []string { return []string{rulebook[r].question, rulebook[r].look} }

// All returns every rule, in the order of their names.
func All() []Rule { return slices.Sorted(maps.Keys(rulebook)) }

// A Finding is a breach of a rule by a server.
type Finding struct {
	Rule   Rule          `json:"rule"`
	At     time.Duration `json:"at"`     // nanoseconds since the test began
	Server int           `json:"server"` // -1 if it is not known
	Text   string        `json:"text"`
	// Certain is set if the run confirms how the watch reads the messages, and no Raft that follows the paper does
	// this. It is still a suspicion until harm is observed.
	Certain bool `json:"certain"`
	// Service is set for a rule of a service, not of the Raft below it.
	Service  bool   `json:"service,omitempty"`
	Sentence string `json:"sentence"`
	Where    string `json:"where"`
	// Proof has more evidence, for some rules of services.
	Proof string `json:"proof,omitempty"`
	// Hints help to find the bug, step by step.
	Hints []string `json:"hints"`

	breach bool  // it is certain after all guesses in rests are confirmed
	rests  guess // the guesses that it depends on
	number int   // the number of records when it was found
	first  int   // the same for the first breach of this rule
	proof  []int // places of the records that prove it
	// creator is for codeOfCreator, if a request broke the rule.
	creator []byte
}

func makeFinding(rule Rule, at time.Duration, server int, text string) Finding {
	f := Finding{Rule: rule, At: at, Server: server, Text: text, Service: rule.IsForService()}
	f.Sentence, f.Where = rule.Statement()
	f.Hints = rule.Hints()
	return f
}

// NewFinding returns a likely cause that was found in stacks. server is a label, usually a number.
func NewFinding(rule Rule, server, text string) *Finding {
	n := -1
	if len(server) == 1 && server[0] >= '0' && server[0] <= '9' {
		n = int(server[0] - '0')
	}
	f := makeFinding(rule, 0, n, text)
	return &f
}

// Line returns the finding in one line.
func (f Finding) Line() string {
	return fmt.Sprintf("%.3f s: %s [%s]", f.At.Seconds(), f.Text, f.Rule)
}

// IsHarm reports whether the finding is itself a violation of safety, which needs no reading of messages.
func (f Finding) IsHarm() bool {
	return f.Certain && (f.Rule == TwoLeadersInTerm || f.Rule == StateMachineSafety)
}

// Report returns the finding in a few lines, for a report. harmed says whether harm was observed.
func (f Finding) Report(harmed bool) string {
	var b strings.Builder
	title := "Perhaps: "
	if f.Certain && harmed {
		title = "Broken:  "
	} else if f.Certain {
		title = "Suspected:"
	}
	fmt.Fprintf(&b, "  %-9s %s [%s]\n", title, f.Sentence, f.Rule)
	when := ""
	if f.At > 0 {
		when = fmt.Sprintf("at %.3f s ", f.At.Seconds())
	}
	fmt.Fprintf(&b, "            %s%s\n", when, strings.ReplaceAll(f.Text, "\n", "\n            "))
	if f.Proof != "" {
		fmt.Fprintf(&b, "            %s\n", f.Proof)
	}
	fmt.Fprintf(&b, "            Rule: %s\n", f.Where)
	return b.String()
}
