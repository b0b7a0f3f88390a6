package membership

import (
	"slices"
	"time"

	"tabraft/raft"
)

// fixed.go: with a fixed quorum, every member votes, up to Policy.Voters. Further members remain learners, and soon
// replace a voter that has disconnected. So a large room keeps its quorum when many of its guests leave.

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
	var gone []raft.ID
	for _, f := range c.Progress {
		if slices.Contains(voters, f.ID) && !c.Connected[f.ID] && c.Now-f.LastHeard >= ReplaceVoterAfter {
			gone = append(gone, f.ID)
		}
	}
	for _, f := range c.Progress {
		if !slices.Contains(learners, f.ID) || !c.caughtUp(f) || c.Now-f.LastHeard >= promoteWithin {
			continue
		}
		switch {
		case len(voters) < p.Voters:
		case len(gone) > 0:
			voters, learners = without(voters, gone[0]), append(learners, gone[0])
			gone = gone[1:]
		default:
			return voters, learners
		}
		voters, learners = append(voters, f.ID), without(learners, f.ID)
	}
	return voters, learners
}
