package membership

import (
	"slices"
	"sort"
	"time"

	"tabraft/raft"
)

// away.go: a server is "away" if its connection to the leader is down and the leader has not heard from it for
// Policy.RemoveAfter. A server that is silent on an open connection is not away: a user has blocked its link to
// demonstrate a partition, which may last as long as the lesson.
//
// A voter that is away still counts toward the quorum size. So the leader removes it, but only if that lowers the
// quorum: one of an even number of voters, or two of an odd number, so that an odd number is left. Four voters with a
// dead phone become three. Three voters with a dead phone stay three, because two voters would tolerate no failure
// either, and the phone could not come back as the same server.
//
// With a dynamic quorum, members that are away are learners, and cost no availability. Their devices are expected back,
// and a removed server would have to start over under a new id. So the leader keeps the ones that left most recently.
//
// The leader removes no member while it does not hear from a majority. Time during which it was suspended does not
// count, because the core advances LastHeard by that time. A new leader measures silence from its election.

const (
	// silenceShown is how long a member must be silent before Decision.Due shows its upcoming removal.
	silenceShown = 2 * time.Second
	// keptAway is how many absent members a dynamic quorum keeps, provided that there is still room for the same number
	// of new servers.
	keptAway = 16
)

// silentMembers returns the members that are away, the longest silence first, and the times at which silent members
// will be removed.
func (p *Policy) silentMembers(c *Cluster) (away []raft.ID, due map[raft.ID]time.Duration) {
	if p.RemoveAfter == 0 {
		return nil, nil
	}
	conf := &c.Configuration
	var silent []raft.ProgressStatus // members that may soon be removed
	answering := 1                   // responsive voters, including the leader
	for _, f := range c.Progress {
		switch silence := c.Now - f.LastHeard; {
		case !conf.IsMember(f.ID): // the server is being removed
		case silence < responsiveWithin && conf.IsVoter(f.ID):
			answering++
		case silence >= min(silenceShown, p.RemoveAfter/2) && !c.Connected[f.ID]:
			silent = append(silent, f)
		}
	}
	if answering <= len(conf.Voters)/2 {
		return nil, nil
	}
	sort.SliceStable(silent, func(i, j int) bool { return silent[i].LastHeard < silent[j].LastHeard })
	if c.Devices != nil {
		others := len(conf.Members()) - len(silent)
		kept := min(keptAway, max(0, raft.MaxMembers-keptAway-others))
		silent = silent[:max(0, len(silent)-kept)]
	} else {
		silent = p.withoutNeeded(c, silent)
	}
	due = map[raft.ID]time.Duration{}
	var voters []raft.ID // the silent voters
	for _, f := range silent {
		at := f.LastHeard + p.RemoveAfter
		if at <= c.Now {
			away = append(away, f.ID)
		}
		if !conf.IsVoter(f.ID) {
			due[f.ID] = at
			continue
		}
		voters = append(voters, f.ID)
		for _, id := range voters[:removableVoters(len(conf.Voters), len(voters))] {
			if _, earlier := due[id]; !earlier {
				due[id] = at
			}
		}
	}
	return away, due
}

// removableVoters returns how many of the disconnected voters may be removed, so that an odd number of voters is left.
func removableVoters(voters, away int) int {
	if (voters-away)%2 == 0 {
		away--
	}
	return max(away, 0)
}

// withoutAway removes the members in away from a new configuration, as far as removableVoters allows. It returns the
// remaining voters, the remaining learners and the removed members.
func withoutAway(voters, learners, away []raft.ID) (_, _, removed []raft.ID) {
	var silent []raft.ID
	for _, id := range away {
		switch {
		case slices.Contains(voters, id):
			silent = append(silent, id)
		case slices.Contains(learners, id):
			removed = append(removed, id)
		}
	}
	removed = append(removed, silent[:removableVoters(len(voters), len(silent))]...)
	return without(voters, removed...), without(learners, removed...), removed
}
