package membership

import (
	"cmp"
	"slices"
	"time"

	"tabraft/raft"
)

// dynamic.go: with a dynamic quorum, the voters follow the devices that are present. Each device has at most one vote,
// because its servers fail together. The number of voters is odd, because an even number needs one more for a quorum
// and tolerates no more failures:
//
//	devices present   1  2  3  4  5 or more
//	voters            1  1  3  3  5
//
// A voter that disconnects or falls silent is demoted at once, while the others still form a quorum, so the cluster
// survives departures one after another. It remains a learner, and is promoted again when it returns. A wrong suspicion
// therefore costs only two membership changes.

// confirmWithin is how recently a majority of the new voters must have answered before the votes move. A change to
// voters that have just left would block the cluster. It is shorter than responsiveWithin, which has to span the time
// between two heartbeats to an idle learner.
const confirmWithin = 2 * reviewInterval

// dynamicVoters gives one vote each to an odd number of the devices that are present. It changes nothing while no such
// set of voters has answered.
func (p *Policy) dynamicVoters(c *Cluster, voters, learners []raft.ID) (_, _ []raft.ID) {
	members := slices.Concat(voters, learners)
	var chosen []raft.ID // the preferred server of each device
	hosts := 0           // 1 if chosen starts with a server of the host
	for i, servers := range c.Devices {
		present := slices.DeleteFunc(slices.Clone(servers), func(id raft.ID) bool {
			return !slices.Contains(members, id) || !c.present(id) || slices.Contains(chosen, id)
		})
		if len(present) == 0 {
			continue
		}
		chosen = append(chosen, slices.MinFunc(present, c.compare))
		if i == 0 {
			hosts = 1
		}
	}
	slices.SortFunc(chosen[hosts:], c.compare)
	if chosen = chosen[:min(len(chosen), p.Voters)]; len(chosen) > 0 && len(chosen)%2 == 0 {
		chosen = chosen[:len(chosen)-1]
	}
	if !c.majorityAnswered(chosen, moment{time: c.Now - confirmWithin}) {
		return voters, learners
	}
	return chosen, without(members, chosen...)
}

// present reports whether a member could vote now.
func (c *Cluster) present(id raft.ID) bool {
	return id == c.ID || c.counts(id) && slices.ContainsFunc(c.Progress, func(f raft.ProgressStatus) bool {
		return f.ID == id && c.Now-f.LastHeard < responsiveWithin && (c.Configuration.IsVoter(id) || c.caughtUp(f))
	})
}

// compare orders servers by their priority for a vote: the leader, the other voters, then the learners. So votes and
// leadership move only when they have to.
func (c *Cluster) compare(a, b raft.ID) int {
	rank := func(id raft.ID) int {
		switch {
		case id == c.ID:
			return 0
		case c.Configuration.IsVoter(id):
			return 1
		}
		return 2
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a, b))
}

// nextSuspicion returns the time at which the first voter that is now responsive will have been silent for too long.
func (c *Cluster) nextSuspicion() time.Duration {
	next := Never
	for _, f := range c.Progress {
		if at := f.LastHeard + responsiveWithin; at > c.Now && c.Configuration.IsVoter(f.ID) {
			next = min(next, at)
		}
	}
	return next
}
