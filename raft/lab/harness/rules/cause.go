package rules

import (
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
		canProduce = canProduce || f.provable && slices.Contains(c.rules, f.Rule) && slices.Contains(c.failures, kind)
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
	// When a cluster stalls, a suspected violation that had stopped before the stall began cannot be its cause. If the
	// cluster stalls under a stable leader, only violations of the election rules are ruled out like this, because
	// earlier damage to a log persists.
	if led := o.lastLed(); o.now-led > settleTime {
		if led > 0 && catalog[f.Rule].explains[NoLeader] == 0 {
			return math.MaxInt64 // the rule does not explain why no new leader was elected
		}
		return max(since, led)
	}
	if elected, stable := o.stableLeaderSince(); stable && catalog[f.Rule].explains[NoLeader] > 0 {
		return max(since, elected)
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

// stableLeaderSince returns when the current leader took office, and whether a majority has followed it for settleTime.
func (o *Observer) stableLeaderSince() (time.Duration, bool) {
	for _, leader := range o.servers {
		followers := 0
		for _, s := range o.servers {
			if s.up && s.heard.term == leader.leaderTerm && o.now-s.lastContact < settleTime {
				followers++
			}
		}
		if leader.up && leader.leaderTerm > 0 && leader.heard.term == leader.leaderTerm && o.isMajority(followers) {
			return leader.leaderSince, o.now-leader.leaderSince > settleTime
		}
	}
	return 0, false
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
		return restarted && (twoLeaders || o.termForgotten && kind != TwoLeaders)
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
// never a diagnosis, because progress.go finds the missing step itself.
var guesses = []Rule{SlowBackup, NoBackup, VoteRefused, NotElected, AppendRefused, NotCommitted, NotRestored}

// brokenRule is like cause, but returns only a finding that can be a diagnosis.
func (o *Observer) brokenRule(kind Kind) *Finding {
	if f := o.cause(kind, func(f Finding) bool {
		return o.isPlausible(f) && !slices.Contains(guesses, f.Rule) && (f.Certain || kind != Panicked) &&
			!(slices.Contains(stalls, kind) && f.Rule == ResendsMatched)
	}); f != nil {
		return new(*f)
	}
	return nil
}

// cause selects the finding that best explains a failure, among the findings that are connected to that failure. In
// order of preference, it returns the root cause of the first certain finding, the suspected cause with the best rank,
// or a violation whose assumptions are unconfirmed.
// It considers only the eligible findings.
func (o *Observer) cause(kind Kind, isEligible func(Finding) bool) *Finding {
	first := func(matches func(Finding) bool) *Finding {
		if i := slices.IndexFunc(o.findings, func(f Finding) bool { return isEligible(f) && matches(f) }); i >= 0 {
			return &o.findings[i]
		}
		return nil
	}
	var best *Finding
	for cause := first(func(f Finding) bool { return f.Certain && o.isConnected(f, kind) }); cause != nil; {
		best = cause
		cause = first(func(f Finding) bool {
			return f.firstSeen <= best.firstSeen && slices.Contains(catalog[f.Rule].causes, best.Rule) &&
				o.occurred[f.Rule].last >= o.contestedSince && o.hadEffect(f.Rule, kind)
		})
	}
	if best != nil {
		return best
	}
	for i, f := range o.findings {
		rank := catalog[f.Rule].explains[kind]
		if rank > 0 && isEligible(f) && o.isConnected(f, kind) &&
			(best == nil || rank < catalog[best.Rule].explains[kind]) {
			best = &o.findings[i]
		}
	}
	if best != nil {
		return best
	}
	return first(func(f Finding) bool { return f.provable && o.isConnected(f, kind) })
}

// isPlausible reports whether a finding may be shown, which requires its assumptions to be confirmed. assumeVotes is
// exempt, because the bug may prevent the election that would confirm it. The other assumptions, if true, are confirmed
// as soon as entries are replicated.
func (o *Observer) isPlausible(f Finding) bool {
	return f.Certain || f.assumes&^assumeVotes&^o.confirmed == 0
}

// secondaryFindings returns the findings to list in addition to cause, which may be nil. It includes the certain
// findings, and the suspected causes that are connected to the failure. Certain findings without such a connection are
// marked as Unrelated, and come last.
func (o *Observer) secondaryFindings(cause *Finding, kind Kind) (all []Finding) {
	for _, unrelated := range []bool{false, true} {
		listed := 0
		for _, f := range o.findings {
			sameRule := func(other Finding) bool { return other.Rule == f.Rule }
			f.Unrelated = !o.isConnected(f, kind)
			if f.Unrelated == unrelated && listed < maxAlso && (cause == nil || !sameRule(*cause)) &&
				!slices.ContainsFunc(all, sameRule) &&
				(f.Certain || !unrelated && catalog[f.Rule].explains[kind] > 0 && o.isPlausible(f)) {
				all, listed = append(all, f), listed+1
			}
		}
	}
	return all
}
