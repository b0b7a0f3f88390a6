package membership

import (
	"maps"
	"math"
	"slices"
	"time"

	"tabraft/raft"
)

const (
	// Never is the time of something that is not scheduled.
	Never time.Duration = math.MaxInt64
	// reviewInterval is the time between two checks for silent members.
	reviewInterval = 250 * time.Millisecond
	// growInterval replaces reviewInterval while a change is waiting.
	growInterval = 50 * time.Millisecond
	// A learner may be promoted when at most maxLag committed entries have not been sent to it yet. The learner need
	// not have acknowledged the entries that were sent.
	maxLag = 64
	// responsiveWithin is how recently a member must have answered in order to count as responsive.
	responsiveWithin = time.Second
)

// Policy is the state of a leader's membership decisions.
type Policy struct {
	// Voters is the largest number of voters to which learners are promoted.
	Voters int
	// RemoveAfter is how long a member may be disconnected. With 0, no member is removed automatically.
	RemoveAfter time.Duration
	// RefuseAfter is how long a request to remove a voter waits for a majority of the remaining voters to answer, and
	// to store the entries that were committed before the request.
	RefuseAfter time.Duration

	// joining has the servers that have asked to join. After Decide, all are connected and none is a member.
	joining map[raft.ID]bool
	// leaving has the moment at which each member's removal was first requested. After Decide, all are members. It has
	// at most raft.MaxMembers entries.
	leaving map[raft.ID]moment
	// refused has the time at which each removal was last refused. Policy.Remove deletes the old ones.
	refused map[raft.ID]time.Duration
}

// A moment is a time, with the leader's commitIndex at that time.
type moment struct {
	time      time.Duration
	committed uint64
}

func later(a, b moment) moment { return moment{max(a.time, b.time), max(a.committed, b.committed)} }

// Cluster is a leader's knowledge of its cluster at one moment.
type Cluster struct {
	raft.Status
	Now       time.Duration
	Connected map[raft.ID]bool
	// Abstaining has the servers that do not count toward a quorum, because they are recovering lost storage.
	Abstaining []raft.ID
	// Recovering has those, and also the servers that would abstain again after a restart.
	Recovering []raft.ID
	// Devices selects a dynamic quorum unless it is nil. It has the servers that may vote, grouped by device. The first
	// device is the host, which is preferred.
	Devices [][]raft.ID
	// AlwaysOn has the members that are meant to run all the time, if others are not. It applies to a fixed quorum.
	AlwaysOn []raft.ID
}

// Decision is what a leader should do now.
type Decision struct {
	// Changed is set if Voters and Learners are a new configuration to propose.
	Changed          bool
	Voters, Learners []raft.ID
	// Away has the members that this configuration removes because they have been disconnected for too long.
	Away []raft.ID
	// Requested has the members that this configuration removes on request.
	Requested []raft.ID
	// Refused has the voters whose requested removal would leave no live quorum. Those requests are dropped.
	Refused []raft.ID
	// Due has the time at which each disconnected member will be removed.
	Due map[raft.ID]time.Duration
	// Next is the time of the next decision, unless the leader's state changes earlier.
	Next time.Duration
}

// HasRoom reports whether the cluster has room for a server that is not in conf, in addition to the others that have
// asked to join.
func (p *Policy) HasRoom(id raft.ID, conf raft.Configuration) bool {
	return p.joining[id] || len(conf.Members())+len(p.joining) < raft.MaxMembers
}

// Admit records that a server has asked to join. The caller has checked HasRoom.
func (p *Policy) Admit(id raft.ID) {
	if p.joining == nil {
		p.joining = map[raft.ID]bool{}
	}
	p.joining[id] = true
}

// Remove records a request to remove a member. Repeating a request has no effect. A request that arrives just after a
// refusal is ignored, because its sender may not have received the refusal yet.
func (p *Policy) Remove(id raft.ID, now time.Duration, commitIndex uint64) {
	if p.leaving == nil {
		p.leaving, p.refused = map[raft.ID]moment{}, map[raft.ID]time.Duration{}
	}
	maps.DeleteFunc(p.refused, func(_ raft.ID, at time.Duration) bool { return now-at >= responsiveWithin })
	if _, refused := p.refused[id]; refused {
		return
	}
	if _, known := p.leaving[id]; !known && len(p.leaving) < raft.MaxMembers {
		p.leaving[id] = moment{now, commitIndex}
	}
}

// Reset drops all requests, when this server no longer leads. Their senders repeat them.
func (p *Policy) Reset() { p.joining, p.leaving, p.refused = nil, nil, nil }

// Changing reports whether a leader must commit an entry before it can start a membership change.
func Changing(v raft.View, conf raft.Configuration) bool {
	return conf.Joint() || v.ConfigurationIndex > v.CommitIndex || !v.TermCommitted
}

// Decide returns the membership change that the leader should start now. One change can admit, promote, demote and
// remove several servers.
func (p *Policy) Decide(c *Cluster) (d Decision) {
	conf := &c.Configuration
	maps.DeleteFunc(p.joining, func(id raft.ID, _ bool) bool { return conf.IsMember(id) || !c.Connected[id] })
	maps.DeleteFunc(p.leaving, func(id raft.ID, _ moment) bool { return !conf.IsMember(id) })
	busy := Changing(c.View, *conf) || c.Transferring != raft.None
	switch {
	case busy || len(p.joining)+len(p.leaving) > 0:
		d.Next = c.Now + growInterval
	case c.Devices != nil && len(c.Progress) > 0:
		d.Next = min(c.Now+reviewInterval, c.nextSuspicion())
	case len(conf.Learners) > 0 && len(conf.Voters) < p.Voters:
		d.Next = c.Now + growInterval
	case p.RemoveAfter > 0 && len(c.Progress) > 0 || len(conf.Learners) > 0:
		d.Next = c.Now + reviewInterval
	default:
		d.Next = Never
	}
	var away []raft.ID
	away, d.Due = p.silentMembers(c)
	if busy {
		return d
	}
	d.Requested, d.Refused = p.reviewRemovals(c)
	voters, learners := p.assignVotes(c, d.Requested)
	learners = append(learners, slices.Sorted(maps.Keys(p.joining))...)
	d.Voters, d.Learners, d.Away = withoutAway(voters, learners, away)
	d.Changed = !sameServers(d.Voters, conf.Voters) || !sameServers(d.Learners, conf.Learners)
	return d
}

// reviewRemovals returns the requested removals that are safe now, and those that are refused. The others wait.
//
// A configuration takes effect as soon as it is in the log, so a change to voters without a live majority can be
// neither committed nor undone. A server may have failed just before the request, so only answers after the request
// count. A voter that answers may still be far behind, and would stop all commits until it has caught up. So it must
// also have the entries that were committed at the request. Unlike a limit on the lag, that holds under any load.
func (p *Policy) reviewRemovals(c *Cluster) (removed, refused []raft.ID) {
	var since moment // the latest request among the voters in removed
	for _, id := range slices.Sorted(maps.Keys(p.leaving)) {
		if !c.Configuration.IsVoter(id) {
			removed = append(removed, id)
		}
	}
	for _, id := range c.Configuration.Voters {
		requested, ok := p.leaving[id]
		if !ok {
			continue
		}
		switch voters, _ := p.assignVotes(c, append(removed, id)); {
		case c.majorityAnswered(voters, later(since, requested)):
			removed, since = append(removed, id), later(since, requested)
		case c.Now-requested.time >= p.RefuseAfter:
			refused, p.refused[id] = append(refused, id), c.Now
			delete(p.leaving, id)
		}
	}
	return removed, refused
}

// assignVotes divides the members, except the removed ones, into voters and learners.
func (p *Policy) assignVotes(c *Cluster, removed []raft.ID) (voters, learners []raft.ID) {
	voters, learners = without(c.Configuration.Voters, removed...), without(c.Configuration.Learners, removed...)
	if c.Devices != nil {
		return p.dynamicVoters(c, voters, learners)
	}
	return p.fixedVoters(c, voters, learners)
}

// majorityAnswered reports whether a majority of the given voters is connected, has answered after a moment, and
// has stored the entries that were committed then. The leader counts if it is one of them.
func (c *Cluster) majorityAnswered(voters []raft.ID, after moment) bool {
	live := 0
	if slices.Contains(voters, c.ID) {
		live++
	}
	for _, f := range c.Progress {
		// Match is 0 until a follower has answered this leader, whereas LastHeard starts at the election.
		hasAnswered := f.Match > 0 && f.LastHeard > after.time
		if slices.Contains(voters, f.ID) && c.counts(f.ID) && hasAnswered && f.Match >= after.committed {
			live++
		}
	}
	return live > len(voters)/2
}

// counts reports whether another server could count toward a quorum.
func (c *Cluster) counts(id raft.ID) bool {
	return c.Connected[id] && !slices.Contains(c.Abstaining, id)
}

// caughtUp reports whether a learner may be promoted. The new quorum may depend on it at once, so it must be able to
// vote after a restart. It must also know of its latest admission, or an earlier removal could still stop it.
func (c *Cluster) caughtUp(f raft.ProgressStatus) bool {
	return f.State == raft.Replicate && f.Next+maxLag >= c.CommitIndex && f.Match >= c.ConfigurationIndex &&
		!slices.Contains(c.Recovering, f.ID)
}

func sameServers(a, b []raft.ID) bool { return len(a) == len(b) && len(without(a, b...)) == 0 }

// without returns a copy of ids without the excluded servers.
func without(ids []raft.ID, excluded ...raft.ID) []raft.ID {
	return slices.DeleteFunc(slices.Clone(ids), func(id raft.ID) bool { return slices.Contains(excluded, id) })
}
