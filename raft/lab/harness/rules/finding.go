package rules

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// assumptions is a set of guesses about the meaning of a Raft's messages, whose fields students name freely.
//
// Each assumption is confirmed or refuted by data that needs no guessing: the results of Start and GetState, and the
// applied commands. An assumption that has been confirmed cannot be refuted later, and vice versa. A finding becomes
// certain when all its assumptions are confirmed, and is dropped when one is refuted.
type assumptions uint8

const (
	// assumeVotes is the assumption that a positive reply to RequestVote is a vote in the request's term. It is
	// confirmed when a server becomes leader on exactly the reply that completes its majority.
	assumeVotes assumptions = 1 << iota
	// assumeIndexes is the assumption that the entries of AppendEntries, their terms, and prevLogIndex are decoded
	// correctly. It is confirmed when a command is sent at the index that Start returned for it.
	assumeIndexes
	// assumeAcks is the assumption that a positive reply to AppendEntries means that the entries are in the log. It is
	// confirmed when a leader continues with the next entries after such a reply.
	assumeAcks
	// assumeGetState is the assumption that GetState returns the server's term. It holds until a leader's messages
	// rule out the term that it returns.
	assumeGetState

	assumeNothing assumptions = 0
	assumeAll                 = assumeVotes | assumeIndexes | assumeAcks
)

// A Label says what kind of fact a diagnosis states. A report prints it before that fact.
type Label string

const (
	LabelStalled  Label = "Stalled"  // a step of progress did not happen
	LabelObserved Label = "Observed" // a service did something that several bugs can cause
	LabelBlocked  Label = "Blocked"  // the holder of a lock waits
	LabelDeadlock Label = "Deadlock" // a lock can never be released
	LabelCause    Label = "Cause"    // one line of the student's code is wrong
)

// A Finding reports that a server has violated a rule, or is suspected of having done so.
type Finding struct {
	Rule   Rule          `json:"rule"`
	At     time.Duration `json:"at"`     // nanoseconds since the start of the test
	Server int           `json:"server"` // -1 if unknown
	// Text says what happened. The page shows the part before the first "; " as a headline.
	Text string `json:"text"`
	// Certain is set if the run has confirmed that the messages are decoded correctly, and no Raft that follows the
	// paper behaves like this. Reports still label the finding "Suspected" until a safety violation is observed.
	Certain bool `json:"certain"`
	// Label is set for a diagnosis that is no violation seen in messages.
	Label Label `json:"label,omitempty"`
	// Unrelated is set if the lab cannot tell whether the finding led to the test's failure.
	Unrelated bool `json:"unrelated,omitempty"`
	// Service is set if the rule is for a service, not for the Raft underneath it.
	Service bool `json:"service,omitempty"`
	// IsRetry is set if At is the time of a reply after which the longest-waiting client has tried again.
	IsRetry  bool   `json:"-"`
	Sentence string `json:"sentence"` // the rule's statement
	Where    string `json:"where"`    // the rule's source
	// Proof explains, for some rules of services, why the Raft cannot be the cause.
	Proof string   `json:"proof,omitempty"`
	Hints []string `json:"hints"`
	// Notes are the events that led to a service's bug. Timeline.AddClientOps shows them as evidence.
	Notes []Note `json:"-"`
	// Written is the value of the Put or Append that a service mishandled, by which a recording finds that request.
	Written string `json:"-"`
	// Read is set if a read has missed that value.
	Read *Read `json:"-"`
	// Request has the numbers and strings that identify a request which a server has not answered.
	Request []string `json:"-"`
	// Group is the group of a sharded service whose diagram shows the finding, or 0. Shard is nil unless the finding is
	// about one shard.
	Group int  `json:"-"`
	Shard *int `json:"-"`

	ask       query // finds the lines of a stall
	code      *Code // the handler that did not take a step of progress, if the messages show it
	provable  bool  // the finding becomes certain when its assumptions are confirmed
	assumes   assumptions
	position  int   // the number of events at the time of the finding
	firstSeen int   // position of the first finding for this rule
	evidence  []int // positions of the events that demonstrate the finding; the trigger is last
}

func newFinding(rule Rule, at time.Duration, server int, text string) Finding {
	f := Finding{Rule: rule, At: at, Server: server, Text: text, Service: rule.IsForService(), Hints: rule.Hints()}
	f.Sentence, f.Where = rule.Statement()
	return f
}

// NewFinding returns a suspected cause that another package has found. server is a goroutine label, usually a digit.
func NewFinding(rule Rule, server, text string) *Finding {
	id := -1
	if len(server) == 1 && server[0] >= '0' && server[0] <= '9' {
		id = int(server[0] - '0')
	}
	return new(newFinding(rule, 0, id, text))
}

// Line formats the finding as one line.
func (f Finding) Line() string {
	line := fmt.Sprintf("%s [%s]", f.Text, f.Rule)
	if f.At == 0 { // the time is unknown
		return line
	}
	return seconds(f.At) + ": " + line
}

// IsHarm reports whether the finding is itself a safety violation, independent of how messages are decoded.
func (f Finding) IsHarm() bool {
	return f.Certain && (f.Rule == TwoLeadersInTerm || f.Rule == StateMachineSafety)
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }
func millis(d time.Duration) string  { return fmt.Sprintf("%.0f ms", d.Seconds()*1000) }

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}

const (
	maxFindings = 128
	// maxShown is how many events a failure's timeline shows, unless the evidence starts earlier.
	maxShown = 1000
)

// A reporter collects the findings of a run.
type reporter struct {
	now    time.Duration // the time of the event being processed
	events eventLog
	group  string // see Config.Name

	confirmed, refuted assumptions
	findings           []Finding // in the order in which the rules were first violated
	pending            []Finding // certain findings that have not been passed to Config.OnViolation yet
	occurred           map[Rule]occurrences
}

// occurrences summarizes all violations of a rule, because reporter.findings keeps only the first violation.
type occurrences struct {
	last    time.Duration
	servers uint64 // a bit set of the offending servers
}

// violation reports that a server broke a rule, provided that the assumptions hold. The formatted text is prefixed with
// the server's name, as in "server 2 voted twice".
func (r *reporter) violation(rule Rule, assumes assumptions, server int, format string, args ...any) {
	r.add(r.draft(rule, assumes, server, format, args...))
}

// suspect is like violation, but for behavior that a correct Raft can also show. It may explain a later failure.
func (r *reporter) suspect(rule Rule, assumes assumptions, server int, format string, args ...any) {
	f := r.draft(rule, assumes, server, format, args...)
	f.provable = false
	r.add(f)
}

var termInText = regexp.MustCompile(`(\bterm )(-?\d+)`)

// draft returns a violation without adding it, for checkers that need a later event to decide.
func (r *reporter) draft(rule Rule, assumes assumptions, server int, format string, args ...any) Finding {
	text := fmt.Sprintf("server %d ", server) + fmt.Sprintf(format, args...)
	if r.group != "" {
		text = r.group + ": " + text
	}
	if shift := r.events.termShift; shift != 0 { // show the student's numbering
		text = termInText.ReplaceAllStringFunc(text, func(found string) string {
			part := termInText.FindStringSubmatch(found)
			term, _ := strconv.Atoi(part[2])
			return part[1] + strconv.Itoa(term-shift)
		})
	}
	f := newFinding(rule, r.now, server, text)
	f.provable, f.assumes, f.position, f.firstSeen = catalog[rule].certain, assumes, r.events.next, r.events.next
	return f
}

// add records findings. It skips a finding if an equally or more certain finding for the same rule exists.
func (r *reporter) add(findings ...Finding) {
	for _, f := range findings {
		if f.assumes&r.refuted != 0 || len(r.findings) >= maxFindings {
			continue
		}
		all := r.occurred[f.Rule]
		r.occurred[f.Rule] = occurrences{max(all.last, f.At), all.servers | 1<<f.Server}
		i := slices.IndexFunc(r.findings, func(old Finding) bool {
			assumesNoMore := old.provable == f.provable && old.assumes&^f.assumes == 0
			isStronger := old.Certain || old.provable && !f.provable
			return old.Rule == f.Rule && (assumesNoMore || isStronger)
		})
		if i < 0 {
			r.findEvidence(&f)
			r.promote(&f)
			r.findings = append(r.findings, f)
			slices.SortStableFunc(r.findings, func(a, b Finding) int { return cmp.Compare(a.firstSeen, b.firstSeen) })
		} else if old := &r.findings[i]; old.provable == f.provable && !old.Certain &&
			f.position-old.position > maxEvents-maxShown {
			// The events of the earlier finding are about to leave the event log, so replace it with the new finding.
			f.firstSeen, f.assumes = old.firstSeen, old.assumes
			r.findEvidence(&f)
			*old = f
		}
	}
}

// promote makes a finding certain if all its assumptions are confirmed.
func (r *reporter) promote(f *Finding) {
	if !f.Certain && f.provable && f.assumes&^r.confirmed == 0 {
		f.Certain = true
		r.pending = append(r.pending, *f)
	}
}

// confirm marks assumptions as true, unless they have been refuted.
func (r *reporter) confirm(a assumptions) {
	a &^= r.refuted | r.confirmed
	if a != 0 {
		r.confirmed |= a
		for i := range r.findings {
			r.promote(&r.findings[i])
		}
	}
}

// refute marks assumptions as false, unless they have been confirmed.
func (r *reporter) refute(a assumptions) {
	a &^= r.confirmed
	if a&^r.refuted != 0 {
		r.refuted |= a
		r.findings = slices.DeleteFunc(r.findings, func(f Finding) bool { return !f.Certain && f.assumes&a != 0 })
	}
}

// abandon refutes assumptions even if they were confirmed. It is used when a Raft sends an unknown kind of message,
// which may carry any information and change the meaning of other messages.
func (r *reporter) abandon(a assumptions) {
	r.confirmed &^= a
	r.refute(a)
}

// findEvidence sets f.evidence to the positions of the events that demonstrate the finding. The evidence stays empty if
// the triggering event is no longer in the event log.
func (r *reporter) findEvidence(f *Finding) {
	log, info, position := &r.events, catalog[f.Rule], f.position-1
	if info.trigger != nil {
		position = log.lastBefore(f.position, func(e *event) bool { return int(e.server) == f.Server && info.trigger(e) })
	}
	if position < log.first() {
		return
	}
	trigger := log.at(position)
	if term := trigger.leaderTerm(); term > 0 && info.atTermStart {
		leads := func(e *event) bool { return e.server == trigger.server && e.leaderTerm() == term }
		for earlier := position; earlier >= 0; earlier = log.lastBefore(earlier, leads) {
			position = earlier
		}
		trigger = log.at(position)
	}
	f.evidence = []int{position}
	for _, matches := range info.evidence {
		if position = log.lastBefore(position, func(e *event) bool { return matches(trigger, e) }); position < 0 {
			break
		}
		f.evidence = append(f.evidence, position)
	}
	slices.Reverse(f.evidence)
}
