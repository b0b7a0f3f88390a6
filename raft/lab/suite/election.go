package suite

import "tabraft/raft/lab/harness/rules"

// Part A: elections.

// newTermsWithoutFailure is how many new terms in two seconds are too many for a warning.
const newTermsWithoutFailure = 3

// initialElection: three servers elect a leader, and the term stays the same while nothing fails.
func initialElection(l *lab) {
	l.oneLeader()
	// The other servers need time to learn the term.
	l.sleep(electionTimeout / 20)
	before := l.agreedTerm()
	if before < 1 && !l.form.Old { // the courses until 2018 did not ask for it
		l.failf(rules.BadState, "the term is %d, but should be at least 1", before)
	}
	l.sleep(2 * electionTimeout)
	switch after := l.agreedTerm(); {
	case after-before >= newTermsWithoutFailure:
		l.failf(rules.Unstable, "the term went from %d to %d in %v although nothing had failed: no leader stays", before, after, 2*electionTimeout)
	case after != before:
		l.warnf("the term went from %d to %d although nothing had failed", before, after)
	}
	l.oneLeader()
}

// reElection: a disconnected leader is replaced, its return does not disturb the new one, and
// without a majority there is no leader.
func reElection(l *lab) {
	first := l.oneLeader()
	l.disconnect(first)
	l.oneLeader()

	l.connect(first)
	second := l.oneLeader()

	other := (second + 1) % l.n
	l.disconnect(second)
	l.disconnect(other)
	l.sleep(2 * electionTimeout)
	l.noLeader()

	l.connect(other)
	l.oneLeader()
	l.connect(second)
	l.oneLeader()
}

// manyElections: three random servers of seven are disconnected, ten times. Either the leader is
// among the other four, or they elect a new one.
func manyElections(l *lab) {
	l.oneLeader()
	for range 10 {
		away := l.perm(l.n)[:3]
		for _, i := range away {
			l.disconnect(i)
		}
		l.oneLeader()
		for _, i := range away {
			l.connect(i)
		}
	}
	l.oneLeader()
}
