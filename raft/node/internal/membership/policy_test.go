package membership

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/tier"
)

const removeAfter, refuseAfter, here = 10 * time.Second, 2 * time.Second, 0 * time.Second

// silence maps each member to the time since the leader last heard from it.
type silence = map[raft.ID]time.Duration

func newPolicy() *Policy {
	return &Policy{Voters: 5, RemoveAfter: removeAfter, RefuseAfter: refuseAfter}
}

// newCluster returns a cluster whose leader is server 1, and whose members all have the whole log. A member is
// connected only if its duration in silent is zero.
func newCluster(voters, learners []raft.ID, silent silence) *Cluster {
	c := &Cluster{Now: 2 * time.Hour, Connected: map[raft.ID]bool{}}
	c.ID, c.CommitIndex, c.TermCommitted = 1, 100, true
	c.Configuration = raft.Configuration{Voters: voters, Learners: learners}
	for _, id := range slices.Sorted(maps.Keys(silent)) {
		c.Progress = append(c.Progress,
			raft.ProgressStatus{ID: id, State: raft.Replicate, Match: 100, Next: 101, LastHeard: c.Now - silent[id]})
		c.Connected[id] = silent[id] == here
	}
	return c
}

func TestDecide(t *testing.T) {
	for name, test := range map[string]struct {
		voters, learners []raft.ID
		silence          silence
		joining, leaving []raft.ID
		busy             bool
		want             string // the Voters, Learners, Away and Due of the decision; "-" for no change
	}{
		"nothing to do": {voters: []raft.ID{1, 2, 3},
			silence: silence{2: here, 3: here}, want: "-"},
		"a new server becomes a learner": {voters: []raft.ID{1},
			joining: []raft.ID{2}, want: "[1] [2] [] []"},
		"two new servers in one change": {voters: []raft.ID{1},
			joining: []raft.ID{2, 3}, want: "[1] [2 3] [] []"},
		"not during another change": {voters: []raft.ID{1},
			joining: []raft.ID{2}, busy: true, want: "-"},
		"a learner with the log becomes a voter": {voters: []raft.ID{1}, learners: []raft.ID{2},
			silence: silence{2: here}, want: "[1 2] [] [] []"},
		"a silent learner does not": {voters: []raft.ID{1}, learners: []raft.ID{2},
			silence: silence{2: time.Second}, want: "-"},
		"the sixth server is a learner": {voters: []raft.ID{1, 2, 3, 4, 5}, learners: []raft.ID{6},
			silence: silence{2: here, 3: here, 4: here, 5: here, 6: here}, want: "-"},
		"it replaces a voter that is gone": {voters: []raft.ID{1, 2, 3, 4, 5}, learners: []raft.ID{6},
			silence: silence{2: here, 3: here, 4: here, 5: ReplaceVoterAfter, 6: here}, want: "[1 2 3 4 6] [5] [] []"},
		"people remove a voter": {voters: []raft.ID{1, 2, 3},
			silence: silence{2: here, 3: here}, leaving: []raft.ID{3}, want: "[1 2] [] [] []"},
		"people remove one, and another one comes": {voters: []raft.ID{1, 2},
			silence: silence{2: here}, leaving: []raft.ID{2}, joining: []raft.ID{3}, want: "[1] [3] [] []"},
		"one of three that is away stays": {voters: []raft.ID{1, 2, 3},
			silence: silence{2: here, 3: time.Hour}, want: "-"},
		"one of four that is away goes": {voters: []raft.ID{1, 2, 3, 4},
			silence: silence{2: here, 3: here, 4: removeAfter}, want: "[1 2 3] [] [4] [4]"},
		"it is announced before": {voters: []raft.ID{1, 2, 3, 4},
			silence: silence{2: here, 3: here, 4: silenceShown}, want: "- [4]"},
		"two of five go together": {voters: []raft.ID{1, 2, 3, 4, 5},
			silence: silence{2: here, 3: here, 4: removeAfter, 5: time.Hour}, want: "[1 2 3] [] [5 4] [4 5]"},
		"nobody goes while no majority answers": {voters: []raft.ID{1, 2, 3, 4},
			silence: silence{2: here, 3: time.Hour, 4: time.Hour}, want: "-"},
		"a new server takes the place of one of three": {voters: []raft.ID{1, 2, 3}, learners: []raft.ID{4},
			silence: silence{2: here, 3: time.Hour, 4: here}, want: "[1 2 4] [] [3] []"},
		"a learner that is away goes": {voters: []raft.ID{1, 2, 3}, learners: []raft.ID{4},
			silence: silence{2: here, 3: here, 4: removeAfter}, want: "[1 2 3] [] [4] [4]"},
	} {
		p, c := newPolicy(), newCluster(test.voters, test.learners, test.silence)
		c.TermCommitted = !test.busy
		for _, id := range test.joining {
			p.Admit(id)
			c.Connected[id] = true
		}
		for _, id := range test.leaving {
			p.Remove(id, c.Now-growInterval, c.CommitIndex)
		}
		d := p.Decide(c)
		due := slices.Sorted(maps.Keys(d.Due))
		got := fmt.Sprint(d.Voters, d.Learners, d.Away, due)
		if !d.Changed {
			got = "-"
			if len(due) > 0 {
				got = fmt.Sprint("- ", due)
			}
		}
		if got = strings.ReplaceAll(got, "000000000000000", ""); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
		if waits := d.Next - c.Now; waits <= 0 || waits > reviewInterval {
			t.Errorf("%s: the next look is after %v", name, waits)
		}
	}
}

func TestRemovalNeedsALiveMajorityOfTheRemainingVoters(t *testing.T) {
	for name, test := range map[string]struct {
		prepare func(c *Cluster)
		remove  []raft.ID
		refused []raft.ID
	}{
		"all are up":                {func(*Cluster) {}, []raft.ID{2}, nil},
		"the dead server":           {func(c *Cluster) { c.Connected[3] = false }, []raft.ID{3}, nil},
		"another server is dead":    {func(c *Cluster) { c.Connected[3] = false }, []raft.ID{2}, []raft.ID{2}},
		"the leader, and 3 is dead": {func(c *Cluster) { c.Connected[3] = false }, []raft.ID{1}, []raft.ID{1}},
		"another one fell silent just before the request": {
			func(c *Cluster) { c.Progress[1].LastHeard -= refuseAfter }, []raft.ID{2}, []raft.ID{2}},
		"another one has not answered the new leader": {
			func(c *Cluster) { c.Progress[1].Match = 0 }, []raft.ID{2}, []raft.ID{2}},
		"another one lacks an entry that was committed before the request": {
			func(c *Cluster) { c.Progress[1].Match-- }, []raft.ID{2}, []raft.ID{2}},
		"another one is recovering": {func(c *Cluster) { c.Abstaining = []raft.ID{3} }, []raft.ID{2}, []raft.ID{2}},
		"all at once":               {func(*Cluster) {}, []raft.ID{1, 2, 3}, []raft.ID{3}},
	} {
		p, c := newPolicy(), newCluster([]raft.ID{1, 2, 3}, nil, silence{2: here, 3: here})
		test.prepare(c)
		for _, id := range test.remove {
			p.Remove(id, c.Now-refuseAfter, c.CommitIndex)
		}
		d := p.Decide(c)
		want := without([]raft.ID{1, 2, 3}, without(test.remove, test.refused...)...)
		if !slices.Equal(d.Refused, test.refused) || !slices.Equal(d.Voters, want) {
			t.Errorf("%s: refused %v with voters %v, want %v with %v", name, d.Refused, d.Voters, test.refused, want)
		}
		for _, id := range d.Refused {
			p.Remove(id, c.Now+RetryInterval, c.CommitIndex)
			if _, accepted := p.leaving[id]; accepted {
				t.Errorf("%s: a request that crossed its refusal was accepted", name)
			}
		}
	}
}

// randomCluster returns a policy with random requests, and a cluster of up to 8 members in random states.
func randomCluster(r *rand.Rand) (*Policy, *Cluster) {
	voters, learners, silent := []raft.ID{1}, []raft.ID(nil), silence{}
	for id, last := raft.ID(2), raft.ID(1+r.IntN(8)); id <= last; id++ {
		if r.IntN(2) == 0 {
			voters = append(voters, id)
		} else {
			learners = append(learners, id)
		}
		silent[id] = []time.Duration{here, here, here, 600 * time.Millisecond, 3 * time.Second, time.Minute}[r.IntN(6)]
	}
	p, c := newPolicy(), newCluster(voters, learners, silent)
	for i := range c.Progress {
		f := &c.Progress[i]
		c.Connected[f.ID] = c.Connected[f.ID] || r.IntN(2) == 0
		if r.IntN(6) == 0 {
			f.Match, f.Next = 1, 2
		}
	}
	if r.IntN(2) == 0 {
		c.Devices = make([][]raft.ID, 8)
		for id := raft.ID(1); id <= 10; id++ {
			// One time in nine, the server is on no device, which means that it is leaving.
			if i := r.IntN(9); i < len(c.Devices) {
				c.Devices[i] = append(c.Devices[i], id)
			}
		}
	}
	for _, id := range c.Configuration.Members() {
		if r.IntN(2) == 0 {
			c.AlwaysOn = append(c.AlwaysOn, id)
		}
	}
	for id := raft.ID(1); id <= 10; id++ {
		switch member := c.Configuration.IsMember(id); {
		case r.IntN(8) > 0:
		case member:
			p.Remove(id, c.Now-time.Duration(1+r.IntN(3000))*time.Millisecond, c.CommitIndex)
		default:
			p.Admit(id)
			c.Connected[id] = true
		}
	}
	return p, c
}

// The first argument of each call of check is the number of an invariant in the package comment.
func TestDecisionsKeepTheInvariants(t *testing.T) {
	r := tier.Rand(t)
	for range 10_000 {
		p, c := randomCluster(r)
		before, leaving := c.Configuration, maps.Clone(p.leaving)
		d := p.Decide(c)
		check := func(invariant int, holds bool) {
			if !holds {
				t.Fatalf("invariant %d: %+v\nfor %+v\nwith %+v", invariant, d, c, leaving)
			}
		}
		progress := map[raft.ID]raft.ProgressStatus{1: {LastHeard: c.Now}}
		for _, f := range c.Progress {
			progress[f.ID] = f
		}
		after := raft.Configuration{Voters: d.Voters, Learners: d.Learners}
		check(1, len(d.Voters) > 0 && len(after.Members()) == len(d.Voters)+len(d.Learners))
		for _, id := range without(after.Members(), before.Members()...) {
			check(2, p.joining[id] && !after.IsVoter(id))
		}
		for _, id := range without(d.Voters, before.Voters...) {
			check(3, c.Now-progress[id].LastHeard < responsiveWithin && progress[id].Match > 1)
		}
		for _, id := range without(before.Members(), after.Members()...) {
			away := !c.Connected[id] && c.Now-progress[id].LastHeard >= removeAfter
			requested, asked := leaving[id]
			check(4, asked || away)
			unready := slices.DeleteFunc(slices.Clone(d.Voters), func(v raft.ID) bool {
				return progress[v].LastHeard > requested.time && (v == c.ID || progress[v].Match >= requested.committed)
			})
			check(5, away || !before.IsVoter(id) || 2*len(unready) < len(d.Voters))
		}
		if c.Devices == nil && len(d.Requested) == 0 && len(c.alwaysOn(before.Voters)) >= 3 {
			check(7, len(c.alwaysOn(d.Voters)) >= 3)
		}
		promoted := slices.ContainsFunc(before.Learners, after.IsVoter)
		demoted := slices.ContainsFunc(d.Learners, before.IsVoter)
		if c.Devices == nil || !promoted && !demoted {
			continue
		}
		voting := 0
		for i, servers := range c.Devices {
			votes := len(servers) - len(without(servers, d.Voters...))
			present := slices.ContainsFunc(servers,
				func(id raft.ID) bool { return after.IsMember(id) && c.present(id) })
			check(6, votes <= 1 && (i > 0 || !present || votes == 1))
			voting += votes
		}
		justAnswered := c.majorityAnswered(d.Voters, moment{time: c.Now - confirmWithin})
		check(6, voting == len(d.Voters) && voting%2 == 1 && justAnswered)
	}
}

// With voter 3 down, the new quorum would need server 4.
func TestLearnerThatMayStopVotingIsNotPromoted(t *testing.T) {
	for name, change := range map[string]func(*Cluster){
		"it is still recovering":          func(c *Cluster) { c.Recovering = []raft.ID{4} },
		"it has not stored its admission": func(c *Cluster) { c.Progress[2].Match = c.ConfigurationIndex - 1 },
	} {
		c := newCluster([]raft.ID{1, 2, 3}, []raft.ID{4}, silence{2: here, 3: time.Second, 4: here})
		c.ConfigurationIndex = c.CommitIndex
		if !newPolicy().Decide(c).Changed {
			t.Fatal("a learner that has caught up is not promoted")
		}
		change(c)
		if newPolicy().Decide(c).Changed {
			t.Errorf("the learner is promoted, although %s", name)
		}
	}
}
