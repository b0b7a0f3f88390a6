package raft

import (
	"slices"
	"time"
)

// recovery.go: recovers a server whose storage has lost data, or may have. Raft assumes that this never happens. Such a
// server has forgotten votes and acknowledgments that others rely on, so it must not simply resume (compare Viewstamped
// Replication Revisited, 4.3, and Protocol-Aware Recovery, FAST 2018). It recovers in two phases, and starts over after
// a restart.
//
// Survey. The server ignores Raft's messages and does not campaign, so it counts toward no quorum. It reads the other
// servers' reports until it has a floor: a log position that covers everything that it may have promised. survey.go
// has those rules.
//
// Catch-up. The server abstains in the latest term in which its forgotten vote could count. It follows the leader and
// counts toward commits. In elections it acts as if its log ended at the floor, until it has stored such a log.
//
// The methods silent and mayElect are the only places where recovery restricts a server.

// Abstained is the vote of a server that may have voted in the term, and has forgotten for whom. No server has this
// id.
const Abstained ID = 1<<64 - 1

// RecoveryPhase says how far a server has recovered from a loss of storage.
type RecoveryPhase uint8

const (
	// Intact: the server is not recovering.
	Intact RecoveryPhase = iota
	// Surveying: the server neither votes nor counts toward a quorum.
	Surveying
	// MajorityLost: as Surveying, but a majority of the voters may have lost data, so their reports prove nothing.
	MajorityLost
	// CatchingUp: the server counts toward a quorum, but votes only for a candidate whose log has every entry that this
	// server may have lost.
	CatchingUp
)

// recovery is a server's state for recovering, and for helping others to recover.
type recovery struct {
	// reports has the latest report of each connected server, ordered by id.
	reports []Report

	// The other fields are zero while the phase is Intact.
	phase RecoveryPhase
	// lost and servers are the arguments of Recover.
	lost    bool
	servers []ID
	// forced is set once AcceptLoss was called, here or on a server that recovers at the same time.
	forced bool
	// waiting lists the servers without which this phase cannot end.
	waiting []ID
	// fence is where the latest leader's log ended in the first report that this survey received from that leader.
	// Every entry after the fence was appended after the data loss.
	fence Position
	// floor is the log position that the survey has found, and holder is a server whose log reaches that position. Both
	// are set only in CatchingUp.
	floor  Position
	holder ID
}

// Recover starts the recovery of a server whose storage may have lost data. Set lost if the loss is certain. The driver
// must call Recover again after each restart until Recovery returns Intact, and must exchange reports: see TakeReport.
//
// servers lists all servers of the cluster, if the driver knows them without the log, as from a list of addresses.
// Without that list, recovery waits for AcceptLoss whenever a majority of the voters recovers at once.
func (c *Core) Recover(now time.Duration, lost bool, servers []ID) {
	c.setNow(now)
	c.recovery.lost, c.recovery.servers = lost, servers
	c.beginSurvey()
}

// AcceptLoss forces a recovery to continue as soon as the connected servers can elect a leader. Committed entries that
// they lack are lost. The decision spreads to the other recovering servers. On an intact server it does nothing.
func (c *Core) AcceptLoss(now time.Duration) {
	c.setNow(now)
	c.recovery.forced = c.recovery.phase != Intact
	c.advanceRecovery()
}

// Recovery returns the phase of this server's recovery, and the servers that it waits for. The slice must not be
// changed.
func (c *Core) Recovery() (phase RecoveryPhase, waiting []ID) {
	return c.recovery.phase, c.recovery.waiting
}

// silent reports whether a server in this phase stays out of Raft altogether.
func (p RecoveryPhase) silent() bool { return p == Surveying || p == MajorityLost }

// mayElect reports whether this server may vote for a server, possibly itself, whose log ends at the given position.
// Apart from the limits of recovery, it refuses a log that lacks entries which a connected voter has committed. That
// check matters only after an undetected loss, because otherwise no majority would vote for such a log.
func (c *Core) mayElect(last Position) bool {
	r := &c.recovery
	return !r.phase.silent() && !last.before(r.floor) && !slices.ContainsFunc(r.reports, func(other Report) bool {
		return last.before(other.Commit) && c.Configuration().IsVoter(other.From)
	})
}

func (c *Core) beginSurvey() {
	r := &c.recovery
	c.becomeFollower(c.currentTerm, None)
	r.phase, r.fence, r.floor, r.holder = Surveying, Position{}, Position{}, None
	c.advanceRecovery()
}

// advanceRecovery ends the current phase if it can.
func (c *Core) advanceRecovery() {
	switch r := &c.recovery; {
	case r.phase.silent():
		c.advanceSurvey()
	case r.phase == CatchingUp:
		c.advanceCatchUp()
	}
}

func (c *Core) advanceSurvey() {
	r := &c.recovery
	for _, other := range r.reports {
		r.forced = r.forced || other.Forced
		if other.Role == Leader && other.Term > r.fence.Term {
			r.fence = other.Last
		}
	}
	s := survey{reports: append(slices.Clip(r.reports), c.Report()),
		fence: r.fence, servers: r.servers, forced: r.forced}
	result := s.conclude()
	r.phase, r.waiting, r.floor, r.holder = result.phase, result.waiting, result.floor, result.holder
	if r.phase == CatchingUp {
		c.Abstain(c.now, result.term)
	}
}

func (c *Core) advanceCatchUp() {
	r := &c.recovery
	r.waiting = nil
	if c.leader != None {
		if c.saves.hardIsDurable(c.hardState()) && !c.position(c.saves.durableIndex).before(r.floor) {
			*r = recovery{reports: r.reports}
		}
		return
	}
	reachesFloor := func(other Report) bool { return other.MayLead && !other.Last.before(r.floor) }
	if reachesFloor(c.Report()) || slices.ContainsFunc(r.reports, reachesFloor) {
		return
	}
	r.forced = r.forced || slices.ContainsFunc(r.reports, func(other Report) bool { return other.Forced })
	if _, connected := r.find(r.holder); connected || r.holder == c.cfg.ID || r.forced {
		c.beginSurvey() // the holder has lost those entries in a restart, or the operator has accepted their loss
		return
	}
	r.waiting = []ID{r.holder}
}

// helpRecover is the leader's part in the recovery of the server that sent a report.
func (c *Core) helpRecover(from *Report) {
	if p := c.peer(from.From); p != nil && (from.Last.Index < p.match || from.Last.Term < c.log.term(p.match)) {
		c.Forget(from.From)
	}
	if from.Phase.silent() && c.commitIndex == c.log.lastIndex() && c.transfer.target == None {
		c.appendOwn(EntryNoop, nil) // the survey waits for a new commit
	}
}

// Abstain makes this server a follower, in the given term if that is later than its own. Unless it remembers a vote in
// that term, it grants no vote until the next term. Recovery calls it; a driver that uses Recover need not.
func (c *Core) Abstain(now time.Duration, term uint64) {
	c.setNow(now)
	c.becomeFollower(min(term, maxTerm), None)
	if c.votedFor == None && c.currentTerm > 0 {
		c.votedFor = Abstained
	}
	c.drawElectionDeadline()
}

// Forget tells a leader that a follower has lost entries that it has acknowledged. The leader probes the follower's
// log again. Other servers ignore the call. Recovery calls it; a driver that uses TakeReport need not.
func (c *Core) Forget(id ID) {
	if p := c.peer(id); p != nil {
		p.match = 0
		p.probe()
		p.next = c.log.lastIndex() + 1
	}
}
