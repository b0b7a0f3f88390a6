package sim

import "tabraft/raft"

// rules.go: the invariants, and when they are checked. Each invariant has its own file, check_*.go. Checks look only at
// what an input changed, because by the Log Matching Property one equal entry proves that all earlier entries are
// equal.

// The invariants, as they are named in Broken.Rule.
const (
	ruleElection        = "election safety"
	ruleMatching        = "log matching"
	ruleComplete        = "leader completeness"
	ruleMachine         = "state machine safety"
	ruleCommitted       = "committed entries stay"
	ruleQuorum          = "committed is on a quorum of disks"
	ruleOrder           = "compacted <= snapshot <= applied <= committed <= last"
	ruleMonotonic       = "terms, votes and commitIndex do not go back"
	ruleDurable         = "saves are whole and in order"
	rulePromise         = "nothing is promised before it is stored"
	ruleSnapshot        = "a snapshot is the state up to its index"
	ruleRead            = "reads see what was committed before them"
	ruleLinear          = "histories are linearizable"
	ruleLive            = "without faults there is progress"
	ruleStable          = "without faults the leader stays"
	rulePossible        = "correct servers do nothing impossible"
	ruleStart           = "a server starts from what it stored"
	ruleCore            = "the core's own invariants"
	ruleVotes           = "a leader has the votes of a quorum"
	ruleLease           = "while a lease holds, nobody else leads"
	ruleTransfer        = "without faults leadership is transferred"
	ruleTransferEnd     = "a transfer ends in time"
	ruleMatch           = "a leader counts only what is stored"
	ruleTransferRefuses = "a leader that makes way takes no commands"
	ruleMembers         = "each configuration follows from the one before"
	rulePanic           = "the core does not panic"
	ruleReadyComplete   = "Ready gives everything at once"
	ruleWire            = "what is encoded is decoded"
)

// observe checks a server after an input.
func (w *world) observe(s *server) {
	s.core.CheckInvariants()
	was := s.view
	s.view = s.core.View()
	now := &s.view
	w.checkMonotonic(s, &was)
	replaced := w.checkLog(s)
	if now.Role == raft.Leader && (was.Role != raft.Leader || was.Term != now.Term) {
		w.checkElected(s)
		w.checkComplete(s)
	}
	if now.CommitIndex > was.CommitIndex {
		w.checkCommit(s, &was)
	}
	w.checkOrder(s)
	if replaced > 0 && was.ConfigurationIndex >= replaced {
		w.stats[ConfigurationsUndone]++
	}
	if replaced > 0 || now.ConfigurationIndex != was.ConfigurationIndex {
		s.conf = copyOf(s.core.Configuration()) // copied, so that the next input can be checked against it
		if w.set.DamageEvery > 0 {
			w.noteVoters(now.ConfigurationIndex, s.conf.Voters)
			w.noteVoters(now.ConfigurationIndex, s.conf.Outgoing)
		}
	}
	w.observeRecovery(s)
	w.noteTransfer(s, &was)
	w.countChanges(s, &was)
	if w.trace != nil {
		w.trace.changes(s, &was)
	}
}

// input is called after every call into a core except Ready, because the core may then have new output.
func (w *world) input(s *server) {
	w.observe(s)
	if w.scheduler != nil {
		w.scheduler.afterInput(s)
	}
}

func copyOf(c *raft.Configuration) *raft.Configuration {
	kept := *c
	return &kept
}
