package node

import (
	"cmp"
	"slices"
	"time"

	"tabraft/raft"
)

// members.go: the membership policy, as pure functions of a server's state. join.go calls them and carries out their
// decisions.
//
// A leader admits, promotes and removes servers. New servers become learners, and are promoted to voters when they have
// caught up with the log. One membership change can do several of these things.
//
// A server is "away" if its connection to the leader is down and the leader has not heard from it for
// Config.RemoveAfter. A server that is silent on an open connection is not away: somebody has blocked its link to show
// a partition, which may last as long as the lesson.
//
// A voter that is away still counts toward the quorum size. So the leader removes it, but only if that lowers the
// quorum: one of an even number of voters, or two of an odd number, so that an odd number is left. Four voters with a
// dead phone become three. Three voters with a dead phone stay three, because two voters would tolerate no failure
// either, and the phone could not come back as the same server.
//
// Members beyond Config.Voters remain learners, and are soon promoted to replace a voter that has disconnected. So most
// of a room's guests may leave at once.
//
// The leader removes no member while it does not hear from a majority. Time during which it was suspended does not
// count, because the core takes it out of LastHeard. A new leader counts from its election.

const (
	// MinRemoveAfter is the least Config.RemoveAfter. Shorter times are raised to it.
	MinRemoveAfter = time.Second
	// growInterval is how often a leader that needs more voters checks whether learners have caught up.
	growInterval = 50 * time.Millisecond
	// reviewInterval is the time between two checks for silent members.
	reviewInterval = 250 * time.Millisecond
	// A learner becomes a voter when at most caughtUp committed entries have not been sent to it yet. The learner need
	// not have acknowledged the entries.
	caughtUp = 64
	// replaceVoterAfter is how long a voter must be disconnected before a learner replaces it. Reloading a page takes
	// less.
	replaceVoterAfter = 2 * time.Second
	// responsiveWithin is the greatest age of a member's last message for which the member counts as responsive.
	responsiveWithin = time.Second
	// silenceShown is how long a member must be silent before Status shows its upcoming removal.
	silenceShown = 2 * time.Second
)

// members is the input of the membership policy: a leader's knowledge of the cluster's servers at one moment.
type members struct {
	now       time.Duration
	conf      raft.Configuration // the latest configuration
	busy      bool               // another membership change cannot start yet
	commit    uint64
	progress  []raft.ProgressStatus
	connected map[raft.ID]bool
	// joining has the servers that asked to join, and leaving the members whose removal was requested.
	joining, leaving []raft.ID
	// voters and removeAfter are Config.Voters and the present Config.RemoveAfter.
	voters      int
	removeAfter time.Duration
}

// decision is the membership change that a leader has decided on, if any.
type decision struct {
	// changed is set if voters and learners are a new configuration to propose. away lists the members that this
	// configuration removes because they have been disconnected for too long.
	changed                bool
	voters, learners, away []raft.ID
	// due has the time at which each disconnected member will be removed.
	due map[raft.ID]time.Duration
	// next is the time of the next decision, unless the leader's state changes earlier.
	next time.Duration
}

// decide returns the membership change that the leader should start now.
func (m *members) decide() (d decision) {
	d.next = never
	if m.removeAfter > 0 && len(m.progress) > 0 || len(m.conf.Learners) > 0 {
		d.next = m.now + reviewInterval
	}
	if m.busy || len(m.joining)+len(m.leaving) > 0 || len(m.conf.Learners) > 0 && len(m.conf.Voters) < m.voters {
		d.next = m.now + growInterval
	}
	var away []raft.ID
	away, d.due = m.silentMembers()
	if m.busy {
		return d
	}
	voters, learners := m.chooseVoters()
	learners = append(learners, m.joining...)
	left := func(id raft.ID) bool { return slices.Contains(m.leaving, id) }
	voters, learners = slices.DeleteFunc(voters, left), slices.DeleteFunc(learners, left)
	d.voters, d.learners, d.away = withoutAway(voters, learners, away)
	d.changed = !sameServers(d.voters, m.conf.Voters) || !sameServers(d.learners, m.conf.Learners)
	return d
}

func sameServers(a, b []raft.ID) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id raft.ID) bool { return !slices.Contains(b, id) })
}

// chooseVoters promotes learners that have caught up, until there are m.voters voters. Further learners replace
// disconnected voters, which are demoted to learners.
func (m *members) chooseVoters() (voters, learners []raft.ID) {
	voters, learners = slices.Clone(m.conf.Voters), slices.Clone(m.conf.Learners)
	var gone []raft.ID
	for _, p := range m.progress {
		if m.conf.IsVoter(p.ID) && !m.connected[p.ID] && m.now-p.LastHeard >= replaceVoterAfter {
			gone = append(gone, p.ID)
		}
	}
	for _, p := range m.progress {
		if !slices.Contains(learners, p.ID) || p.State != raft.Replicate || p.Next+caughtUp < m.commit ||
			m.now-p.LastHeard >= joinRetryInterval {
			continue
		}
		switch {
		case len(voters) < m.voters:
		case len(gone) > 0:
			voters, learners = without(voters, gone[0]), append(learners, gone[0])
			gone = gone[1:]
		default:
			return voters, learners
		}
		voters, learners = append(voters, p.ID), without(learners, p.ID)
	}
	return voters, learners
}

func without(ids []raft.ID, id raft.ID) []raft.ID {
	return slices.DeleteFunc(ids, func(x raft.ID) bool { return x == id })
}

// silentMembers returns the members that are away, the longest silence first, and the times at which
// silent members will be removed.
func (m *members) silentMembers() (away []raft.ID, due map[raft.ID]time.Duration) {
	if m.removeAfter == 0 {
		return nil, nil
	}
	var silent []raft.ProgressStatus // members that may soon be removed
	answering := 1                   // responsive voters, including the leader
	for _, p := range m.progress {
		switch silence := m.now - p.LastHeard; {
		case !m.conf.IsMember(p.ID): // being removed
		case silence < responsiveWithin && m.conf.IsVoter(p.ID):
			answering++
		case silence >= min(silenceShown, m.removeAfter/2) && !m.connected[p.ID]:
			silent = append(silent, p)
		}
	}
	if answering <= len(m.conf.Voters)/2 {
		return nil, nil
	}
	slices.SortStableFunc(silent, func(a, b raft.ProgressStatus) int { return cmp.Compare(a.LastHeard, b.LastHeard) })
	due = map[raft.ID]time.Duration{}
	var voters []raft.ID // the silent voters
	for _, p := range silent {
		at := p.LastHeard + m.removeAfter
		if at <= m.now {
			away = append(away, p.ID)
		}
		if !m.conf.IsVoter(p.ID) {
			due[p.ID] = at
			continue
		}
		voters = append(voters, p.ID)
		for _, id := range voters[:removableVoters(len(m.conf.Voters), len(voters))] {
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

// withoutAway removes the long-disconnected members in away from a new configuration, as far as removableVoters allows.
// It returns the remaining voters, the remaining learners and the removed members.
func withoutAway(voters, learners, away []raft.ID) (stay, learn, removed []raft.ID) {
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
	out := func(id raft.ID) bool { return slices.Contains(removed, id) }
	return slices.DeleteFunc(voters, out), slices.DeleteFunc(learners, out), removed
}

// A joiner chooses where to send the Join requests of a server that is not a member, or cannot know whether it still
// is.
type joiner struct {
	leader     raft.ID       // the leader that another server named
	unanswered int           // requests to that leader since its last reply
	turn       int           // which of the connected servers to ask next
	lost       time.Duration // the time since which this member knows no leader; negative if it knows one
}

const (
	// joinRetryInterval is the time between two requests to join, or to remove a server.
	joinRetryInterval = 250 * time.Millisecond
	// strandedAfter is how long a member knows no leader before it asks whether it still is a
	// member.
	strandedAfter = 2 * time.Second
	// maxUnanswered is how many requests the supposed leader may leave unanswered before this
	// server asks others.
	maxUnanswered = 4
)

// nextTarget returns the server to send a Join to now, or None, and when to try again. expelled is set if this server
// knows that it was removed.
//
// A member that knows no leader also sends Joins, because its log can be wrong about its membership in two ways. First,
// while a voter was away, the cluster may have replaced all members that the voter knows. So a voter asks the servers
// outside its configuration; those inside reply when it campaigns. Second, a learner may have been admitted by a leader
// that crashed before the change was committed. So a learner asks any server until it knows that the change is
// committed.
func (a *joiner) nextTarget(
	now time.Duration, self raft.ID, v raft.View, conf raft.Configuration, connected map[raft.ID]bool,
) (to raft.ID, expelled bool, next time.Duration) {
	fits := func(raft.ID) bool { return true }
	expelled, next = v.LeftOut, now+joinRetryInterval
	if conf.IsMember(self) {
		switch {
		case v.Leader != raft.None:
			a.lost = -1
			return raft.None, false, never
		case a.lost < 0:
			a.lost = now
		}
		if now-a.lost < strandedAfter {
			return raft.None, false, a.lost + strandedAfter
		}
		voter := conf.IsVoter(self)
		expelled = voter || v.ConfigurationIndex <= v.CommitIndex
		fits = func(id raft.ID) bool { return !voter || !conf.IsVoter(id) }
	} else {
		a.lost = -1
	}
	if a.unanswered >= maxUnanswered {
		a.leader, a.unanswered = raft.None, 0
	}
	leader := v.Leader
	if leader == raft.None {
		leader = a.leader
	}
	if to = a.pick(leader, connected, fits); to != raft.None && to == a.leader {
		a.unanswered++
	}
	return to, expelled, next
}

// pick returns the preferred server if it is connected. Otherwise it rotates through the connected servers for which
// fits is true.
func (a *joiner) pick(preferred raft.ID, connected map[raft.ID]bool, fits func(raft.ID) bool) raft.ID {
	if connected[preferred] && fits(preferred) {
		return preferred
	}
	var all []raft.ID
	for id := range connected {
		if fits(id) {
			all = append(all, id)
		}
	}
	if len(all) == 0 {
		return raft.None
	}
	slices.Sort(all)
	a.turn++
	return all[a.turn%len(all)]
}
