package rules

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// A Raft often has several bugs, and a run often violates a rule without any consequence. So a finding counts as the
// cause of a failure only if it is connected to that failure in three ways:
//
//   - the violation can produce that kind of failure;
//   - the run shows the step in between, such as a restart after an unsaved write;
//   - the rule was violated at a time when it could matter.

var (
	logFailures      = []Kind{ApplyDiffers, LostCommand, UnexpectedCommit, Contradiction}
	electionFailures = append([]Kind{TwoLeaders, UnexpectedLeader}, logFailures...)
	applyFailures    = []Kind{ApplyOrder, ApplyDiffers, BadSnapshot}
)

// consequences lists the failures that a proven violation can produce, in addition to those in ruleInfo.explains.
var consequences = []struct {
	failures []Kind
	rules    []Rule
}{
	{electionFailures, []Rule{DoubleVote, VoteNotSaved, OldTermVote, TwoLeadersInTerm, ElectedWithoutMajority,
		VotesOfOtherTerms, VoteCountedTwice, StaysLeader, TermNotAdopted, TermWentBack, TermNotSaved}},
	{logFailures, []Rule{StaleLogVote, LogNotChecked, LogNotSaved, LogMisstated, HeartbeatTruncates, OldAppendTruncates,
		AcknowledgedLost, LogWentBack, AppliedUncommitted, CommitUnchecked, CommitWithoutMajority, OldTermCommit}},
	{applyFailures, []Rule{StateMachineSafety, AppliedTwice, AppliedGap, AppliedNotRestored, SnapshotRollback,
		SnapshotContent, SnapshotLost}},
	{[]Kind{NoLeader, Unstable}, []Rule{TermWentBack}},
	{[]Kind{NoAgreement, BadState, UnexpectedCommit}, []Rule{StartUnwritten}},
}

// lookBack maps a kind of failure to the longest possible time between the cause and the failure, which is the test's
// timeout plus a margin. For other kinds, the cause may be anywhere in the run.
var lookBack = map[Kind]time.Duration{
	NoLeader: 7 * time.Second, NoAgreement: 14 * time.Second, Panicked: 50 * time.Millisecond,
}

// settleTime is how long a cluster must have kept the same leader, or have had none, before a failure is attributed to
// that state. The course's tests give each command 2 s.
const settleTime = 2500 * time.Millisecond

// isConnected reports whether a finding can be the cause of a failure of the given kind.
func (o *Observer) isConnected(f Finding, kind Kind) bool {
	if kind == RuleBroken { // the finding itself is the failure
		return true
	}
	canProduce := catalog[f.Rule].explains[kind] > 0
	for _, c := range consequences {
		if f.provable && slices.Contains(c.rules, f.Rule) && slices.Contains(c.failures, kind) {
			canProduce = true
		}
	}
	if f.Certain && slices.Contains(losesEntries, f.Rule) && !canProduce {
		i := slices.IndexFunc(o.findings, func(f Finding) bool { return f.Rule == NoBackup })
		return i >= 0 && o.isConnected(o.findings[i], kind) && o.hadEffect(f.Rule, kind)
	}
	return canProduce && o.occurred[f.Rule].last >= o.mattersSince(f, kind) && o.hadEffect(f.Rule, kind)
}

// mattersSince returns the earliest time at which the violation of a finding's rule can have caused a failure.
func (o *Observer) mattersSince(f Finding, kind Kind) time.Duration {
	window, ok := lookBack[kind]
	if !ok {
		return o.contestedSince
	}
	since := o.now - window
	if kind == Panicked || f.Certain {
		return since
	}
	// A suspected violation of an election rule explains a stall only while it goes on. Damage to a log persists, but
	// does not explain why no new leader was elected.
	switch led := o.lastLed(); {
	case catalog[f.Rule].explains[NoLeader] > 0:
		return max(since, min(led, o.now-settleTime))
	case led > 0 && o.now-led > settleTime:
		return math.MaxInt64
	}
	return since
}

// lastLed returns the last time at which a majority had heard from a leader, or 0.
func (c *cluster) lastLed() time.Duration {
	var contacts []time.Duration
	for _, s := range c.servers {
		contacts = append(contacts, s.lastContact)
	}
	slices.Sort(contacts)
	return contacts[(len(contacts)-1)/2]
}

// hadEffect reports whether the run contains the event that makes a violation of the rule harmful, such as a restart.
func (o *Observer) hadEffect(rule Rule, kind Kind) bool {
	// Wrong votes explain two leaders in a term only if both had a majority.
	twoLeaders := o.leaderChecker.hadTwoLeaders || kind == TwoLeaders && !o.leaderChecker.hadUnelectedLeader
	restarted := slices.ContainsFunc(o.servers, func(s *server) bool {
		return s.starts > 1 && o.occurred[rule].servers>>s.id&1 == 1
	})
	switch rule {
	case DoubleVote, OldTermVote:
		return twoLeaders
	case VoteNotSaved:
		return restarted && twoLeaders
	case TermNotSaved:
		wentBack := o.termForgotten && kind != TwoLeaders
		return restarted && (twoLeaders || wentBack)
	case LogNotSaved:
		return restarted
	case StaleLogVote:
		for vote := range o.voteChecker.forStaleLogs {
			if _, won := o.leaderChecker.elected[vote]; won {
				return true
			}
		}
		return false
	}
	return true
}

// guesses lists the rules whose findings are inferred from something that did not happen. They are
// never a diagnosis, because firstMissingStep finds the missing step itself.
var guesses = []Rule{SlowBackup, NoBackup, VoteRefused, NotElected, AppendRefused, NotCommitted}

// brokenRule is like cause, but returns only a finding that can be a diagnosis.
func (o *Observer) brokenRule(kind Kind) *Finding {
	return o.cause(kind, func(f Finding) bool {
		switch {
		case kind == Panicked && !f.Certain: // the line of the panic says more than a suspicion
			return false
		case slices.Contains(stalls, kind) && f.Rule == ResendsMatched: // the missing step says more than the waste
			return false
		}
		return o.isPlausible(f) && !slices.Contains(guesses, f.Rule)
	})
}

// startsAtTwoLeaders reports whether a failure is explained as one of two leaders in a term. That is so for any broken
// rule, whichever was violated first. It is also so for a stall, because leaders that depose each other leave none.
func (o *Observer) startsAtTwoLeaders(kind Kind) bool {
	bothClaimed := slices.ContainsFunc(o.findings, func(f Finding) bool { return f.Rule == TwoLeadersInTerm })
	if !hasSteps(kind) {
		return kind == RuleBroken && bothClaimed
	}
	// The test may never ask both leaders. A sender of AppendEntries without a majority counts only with a certain
	// violation that led to it, because some correct followers forward entries.
	cause, k := o.brokenRule(TwoLeaders), o.leaderChecker
	return bothClaimed || cause != nil && (k.hadTwoLeaders && cause.provable || k.hadUnelectedLeader && cause.Certain)
}

// certainCause is like brokenRule, but returns only a certain violation. If the test has waited for an
// agreement, that includes any violation that can lose a committed entry: logs and commit indexes that contradict each
// other can stall any later step, so the violation says more than the step.
func (o *Observer) certainCause(kind Kind) *Finding {
	if f := o.brokenRule(kind); f != nil && f.Certain {
		return f
	}
	waitedForAgreement := slices.Contains([]Kind{NoAgreement, Stalled, Timeout}, kind)
	if f := o.brokenRule(LostCommand); waitedForAgreement && f != nil && f.Certain {
		return f
	}
	return nil
}

// cause selects the finding that best explains a failure, among the findings that are connected to that failure. In
// order of preference, it returns the root cause of the first certain finding, the suspected cause with the best rank,
// or a violation whose assumptions are unconfirmed.
// It considers only the eligible findings, and returns a copy, because the observer may continue.
func (o *Observer) cause(kind Kind, isEligible func(Finding) bool) *Finding {
	first := func(matches func(Finding) bool) *Finding {
		if i := slices.IndexFunc(o.findings, func(f Finding) bool { return isEligible(f) && matches(f) }); i >= 0 {
			return new(o.findings[i])
		}
		return nil
	}
	var best *Finding
	for cause := first(func(f Finding) bool { return f.Certain && o.isConnected(f, kind) }); cause != nil; {
		best = cause
		cause = first(func(f Finding) bool {
			leadsToBest := f.firstSeen <= best.firstSeen && slices.Contains(catalog[f.Rule].causes, best.Rule)
			return leadsToBest && o.occurred[f.Rule].last >= o.contestedSince && o.hadEffect(f.Rule, kind)
		})
	}
	if best != nil {
		return best
	}
	for _, f := range o.findings {
		rank := catalog[f.Rule].explains[kind]
		isBetter := rank > 0 && (best == nil || rank < catalog[best.Rule].explains[kind])
		if isBetter && isEligible(f) && o.isConnected(f, kind) {
			best = &f
		}
	}
	return cmp.Or(best, first(func(f Finding) bool { return f.provable && o.isConnected(f, kind) }))
}

// isPlausible reports whether a finding may be shown, which requires its assumptions to be confirmed. assumeVotes is
// exempt, because the bug may prevent the election that would confirm it. The other assumptions, if true, are confirmed
// as soon as entries are replicated.
func (o *Observer) isPlausible(f Finding) bool {
	return f.Certain || f.assumes&^assumeVotes&^o.confirmed == 0
}

// secondaryFindings returns the findings to list in addition to cause, which may be nil. It includes the certain
// findings, and the suspected causes that are connected to the failure. Certain findings without such a connection are
// marked as Unrelated. So is a wrong term from Start, which is a plain fact, and would otherwise stay unnoticed until a
// service relies on it.
func (o *Observer) secondaryFindings(cause *Finding, kind Kind) (all []Finding) {
	for _, f := range o.findings {
		sameRule := func(other Finding) bool { return other.Rule == f.Rule }
		f.Unrelated = !o.isConnected(f, kind)
		isListed := cause != nil && sameRule(*cause) || slices.ContainsFunc(all, sameRule)
		isSuspected := !f.Unrelated && catalog[f.Rule].explains[kind] > 0 && o.isPlausible(f)
		if !isListed && (f.Certain || isSuspected || f.Rule == WrongTermReturned) {
			all = append(all, f)
		}
	}
	return all
}
