package membership

import (
	"maps"
	"slices"
	"time"

	"tabraft/raft"
)

const (
	// RetryInterval is the time between two requests to join, or to remove a server.
	RetryInterval = 250 * time.Millisecond
	// StrandedAfter is how long a member goes without a leader before it asks whether it is still a member.
	StrandedAfter = 2 * time.Second
	// maxUnanswered is how many requests the supposed leader may leave unanswered before this server asks others.
	maxUnanswered = 4
)

// A Joiner chooses where to send the Join requests of a server that is not a member, or cannot know whether it still
// is. The zero value is ready to use.
type Joiner struct {
	leader     raft.ID // the leader that another server named, or None
	unanswered int     // requests to that leader since its last reply; at most maxUnanswered
	turn       int     // which of the connected servers to ask next
	// leaderless is set while this server is a member that knows no leader. lost is the time at which that began.
	leaderless bool
	lost       time.Duration
}

// Follow records the leader that a reply names, and reports whether it differs from the last one.
func (j *Joiner) Follow(leader raft.ID) (changed bool) {
	changed, j.leader = j.leader != leader, leader
	return changed
}

// Answered records a reply. useless is set if its sender neither leads this server's cluster nor knows who does.
func (j *Joiner) Answered(from raft.ID, useless bool) {
	if from != j.leader {
		return
	}
	j.unanswered = 0
	if useless {
		j.leader = raft.None
	}
}

// Leads records that this server is the leader.
func (j *Joiner) Leads() { j.leaderless = false }

// NextTarget returns the server to send a Join to now, or None, and when to try again. expelled is set if this server
// knows that it was removed.
//
// A member that knows no leader also sends Joins, because its log can be wrong about its membership in two ways. First,
// it may have been removed while it was away, and cannot find that out by campaigning if it is in recovery or if all
// members that it knows were replaced. Second, a learner may have been admitted by a leader that crashed before the
// change was committed.
func (j *Joiner) NextTarget(
	now time.Duration, self raft.ID, v raft.View, conf raft.Configuration, connected map[raft.ID]bool,
) (to raft.ID, expelled bool, next time.Duration) {
	expelled, next = v.LeftOut, now+RetryInterval
	if conf.IsMember(self) {
		switch {
		case v.Leader != raft.None:
			j.leaderless = false
			return raft.None, false, Never
		case !j.leaderless:
			j.leaderless, j.lost = true, now
		}
		if now-j.lost < StrandedAfter {
			return raft.None, false, j.lost + StrandedAfter
		}
		expelled = conf.IsVoter(self) || v.ConfigurationIndex <= v.CommitIndex
	} else {
		j.leaderless = false
	}
	if j.unanswered >= maxUnanswered {
		j.leader, j.unanswered = raft.None, 0
	}
	leader := v.Leader
	if leader == raft.None {
		leader = j.leader
	}
	if to = j.pick(leader, connected); to != raft.None && to == j.leader {
		j.unanswered++
	}
	return to, expelled, next
}

// pick returns the preferred server if it is connected. Otherwise it rotates through the connected servers.
func (j *Joiner) pick(preferred raft.ID, connected map[raft.ID]bool) raft.ID {
	if connected[preferred] {
		return preferred
	}
	all := slices.Sorted(maps.Keys(connected))
	if len(all) == 0 {
		return raft.None
	}
	j.turn++
	return all[j.turn%len(all)]
}
