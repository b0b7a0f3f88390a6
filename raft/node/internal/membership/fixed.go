package membership

import (
	"slices"
	"time"

	"tabraft/raft"
)

// fixed.go: with a fixed quorum, every member votes, up to Policy.Voters. Further members remain learners, and soon
// replace a voter that has disconnected. So a large room keeps its quorum when many of its guests leave.
//
// Members that are always on vote in preference to the others, which are called visitors. Once they have a majority of
// Policy.Voters, the cluster must not come to depend on visitors, who may all leave at once. So visitors give up their
// votes, and an always-on voter that is gone keeps its vote until another always-on member can take it.

const (
	// ReplaceVoterAfter is how long a voter must be disconnected before a learner replaces it. Reloading a page takes
	// less.
	ReplaceVoterAfter = 2 * time.Second
	// promoteWithin is how recently a learner must have answered in order to be promoted.
	promoteWithin = 250 * time.Millisecond
)

// fixedVoters promotes learners that have caught up, until there are p.Voters voters. Further learners replace
// disconnected voters, which are demoted to learners.
func (p *Policy) fixedVoters(c *Cluster, voters, learners []raft.ID) (_, _ []raft.ID) {
	var gone, ready []raft.ID
	for _, f := range c.Progress {
		switch silence := c.Now - f.LastHeard; {
		case slices.Contains(voters, f.ID) && !c.Connected[f.ID] && silence >= ReplaceVoterAfter:
			gone = append(gone, f.ID)
		case slices.Contains(learners, f.ID) && c.caughtUp(f) && silence < promoteWithin:
			ready = append(ready, f.ID)
		}
	}
	members := slices.Concat(voters, learners)
	connectedVisitors := without(c.visitors(voters), gone...)
	replaceable := slices.Concat(gone, without(connectedVisitors, c.ID))
	voters = p.promote(voters, c.alwaysOn(ready), replaceable)

	gone = among(gone, voters) // without those that were just replaced
	switch alwaysOn := c.alwaysOn(voters); {
	case len(alwaysOn) < p.majority():
		voters = p.promote(voters, c.visitors(ready), gone)
	case c.majorityAnswered(alwaysOn, moment{time: c.Now - promoteWithin}):
		voters = alwaysOn
	}
	return voters, without(members, voters...)
}

// promote adds candidates to voters, until there are p.Voters. Further candidates take the places of the replaceable
// voters, in order.
func (p *Policy) promote(voters, candidates, replaceable []raft.ID) []raft.ID {
	for _, id := range candidates {
		switch {
		case len(voters) < p.Voters:
			voters = append(voters, id)
		case len(replaceable) > 0:
			voters, replaceable = append(without(voters, replaceable[0]), id), replaceable[1:]
		}
	}
	return voters
}

// withoutNeeded returns the silent members that may be removed without costing the always-on voters their majority.
func (p *Policy) withoutNeeded(c *Cluster, silent []raft.ProgressStatus) (removable []raft.ProgressStatus) {
	alwaysOn := c.alwaysOn(c.Configuration.Voters)
	spare := len(alwaysOn) - p.majority()
	if spare < 0 {
		return silent
	}
	for _, f := range silent {
		if slices.Contains(alwaysOn, f.ID) {
			if spare == 0 {
				continue
			}
			spare--
		}
		removable = append(removable, f)
	}
	return removable
}

// majority returns the quorum of the largest number of voters.
func (p *Policy) majority() int { return p.Voters/2 + 1 }

func (c *Cluster) visitors(ids []raft.ID) []raft.ID { return without(ids, c.AlwaysOn...) }
func (c *Cluster) alwaysOn(ids []raft.ID) []raft.ID { return among(ids, c.AlwaysOn) }

// among returns those of ids that set contains, in their order.
func among(ids, set []raft.ID) []raft.ID {
	others := without(ids, set...)
	return without(ids, others...)
}
