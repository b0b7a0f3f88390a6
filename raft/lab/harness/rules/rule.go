package rules

import (
	"maps"
	"slices"
)

// A Kind is the way in which a test failed. The values appear in JSON results and must not change.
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
	TooMuchWork      Kind = "too much work"
	LogTooLarge      Kind = "the saved state is too large"
	Timeout          Kind = "it took too long"
	Blocked          Kind = "a call did not return"
	Deadlock         Kind = "deadlock"
	Spin             Kind = "endless loop"
	Panicked         Kind = "panic"
	DataRace         Kind = "data race"
	RuleBroken       Kind = "a rule was broken"
	// Contradiction means that the history of a service's clients is not linearizable.
	Contradiction Kind = "answers contradict one another"
	// Stalled means that a service is waiting for its Raft, so only the Raft's messages can explain the failure.
	Stalled Kind = "the Raft below stands still"
)

// A Rule identifies a rule of Raft or of the lab by a short code, such as "double-vote". Codes appear in JSON results
// and stored data, so they never change. Reports show the rule's name instead, which can change: see codes.go.
type Rule string

// ruleInfo describes a rule. The code that detects a violation is in a checker.
type ruleInfo struct {
	statement string
	source    string // where the paper or the course states the rule
	// hint1 and hint2 lead the student to the bug without giving the solution. hint1 is a question, and hint2 is more
	// specific.
	hint1, hint2 string
	service      bool // the rule is for a service on top of Raft
	// certain is set if a violation is reported even when the course's test passes.
	certain bool

	// explains maps each kind of test failure that a violation can cause to a rank. Among several suspected causes, the
	// rule with the lowest rank is shown.
	explains ranks
	// causes lists the rules that a Raft may violate as a consequence of violating this rule.
	causes []Rule

	// trigger is set for a rule whose violation is detected only some time after it happens. It matches the event in
	// which the server violated the rule.
	trigger func(*event) bool
	// atTermStart moves the triggering event back to the server's first action as leader of that term.
	atTermStart bool
	// evidence finds the earlier events that show why the triggering event is a violation. Each function searches
	// backward from the event that the previous function found.
	evidence []evidenceFunc
}

type ranks map[Kind]int

var catalog = map[Rule]ruleInfo{}

func define(name string, info ruleInfo) Rule {
	code := codeOf(name)
	catalog[code] = info
	return code
}

// Define adds a rule for a service on top of Raft. Package causes defines and checks these rules.
func Define(name, statement, source, hint1, hint2 string) Rule {
	return define(name, ruleInfo{statement: statement, source: source, hint1: hint1, hint2: hint2, service: true})
}

// IsForService reports whether the rule is for a service on top of Raft.
func (r Rule) IsForService() bool { return catalog[r].service }

// Statement returns the rule as a sentence, and where the paper or the course states it.
func (r Rule) Statement() (sentence, source string) { return catalog[r].statement, catalog[r].source }

// Hints returns two hints for finding the bug behind a violation, the less specific hint first.
func (r Rule) Hints() []string { return []string{catalog[r].hint1, catalog[r].hint2} }

// All returns every rule, sorted by code.
func All() []Rule { return slices.Sorted(maps.Keys(catalog)) }

// An evidenceFunc reports whether the earlier event e is a reason why trigger violates a rule.
type evidenceFunc func(trigger, e *event) bool

// atSameServer returns an evidenceFunc that accepts the matching events of the offending server.
func atSameServer(matches func(*event) bool) evidenceFunc {
	return func(trigger, e *event) bool { return e.server == trigger.server && matches(e) }
}

// sameLink reports whether two events concern the same server and the same peer.
func sameLink(a, b *event) bool { return a.server == b.server && a.peer == b.peer }

// sentBefore matches an earlier request of the same kind to the same peer.
func sentBefore(trigger, e *event) bool { return sameLink(trigger, e) && e.is(sent, trigger.args.kind) }

// gotAppendReply matches the follower's reply to an earlier AppendEntries.
func gotAppendReply(trigger, e *event) bool {
	return sameLink(trigger, e) && e.is(replied, appendEntries)
}

// votedBefore matches the server's vote for another candidate, or for itself, in the same term.
func votedBefore(trigger, e *event) bool {
	forOther := e.accepts(requestVote) && e.peer != trigger.peer
	forItself := trigger.kind == handled && e.is(sent, requestVote)
	isInSameTerm := e.server == trigger.server && e.args.term == trigger.args.term
	return isInSameTerm && (forOther || forItself)
}

// knewHigherTerm matches an event that shows that the server already knew a higher term.
func knewHigherTerm(trigger, e *event) bool {
	showsOwnTerm := e.kind != lost && e.kind != replied
	return e.server == trigger.server && showsOwnTerm && e.highestTerm() > trigger.args.term
}

func gotVote(trigger, e *event) bool {
	return e.server == trigger.server && e.is(replied, requestVote) && e.reply.yes
}

// learnedCommit matches an acknowledgment that reaches a leader, or a commit index that reaches a follower.
func learnedCommit(trigger, e *event) bool {
	bringsCommit := e.is(handled, appendEntries) && e.args.commit >= trigger.index
	return e.server == trigger.server && (e.isAccepted(appendEntries) || bringsCommit)
}

// acknowledgedMore matches an event in which the server appended entries that it no longer has.
func acknowledgedMore(trigger, e *event) bool {
	return e.server == trigger.server && e.appendsEntries() &&
		max(e.index, e.args.index+e.args.count) > trigger.maxLastIndex()
}

// acceptedShorter matches an accepted AppendEntries whose entries end at or before the end of the follower's log. Some
// Rafts wrongly truncate their log after such a request.
func acceptedShorter(trigger, e *event) bool {
	return e.server == trigger.server && e.accepts(appendEntries) && e.args.lastIndex() <= trigger.maxLastIndex()
}

func appliedElsewhere(trigger, e *event) bool {
	return e.server != trigger.server && e.kind == applied && e.index == trigger.index
}
