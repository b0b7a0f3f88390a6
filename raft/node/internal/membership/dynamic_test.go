package membership

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
)

// The leader is server 1. A server that belongs to no device is leaving.
func TestDynamicVoters(t *testing.T) {
	type ids = []raft.ID
	for name, test := range map[string]struct {
		voters, learners ids
		devices          [][]raft.ID
		silent           silence // all other members have just replied
		want             ids
	}{
		"a guest does not vote": {
			ids{1}, ids{2}, [][]raft.ID{{1}, {2}}, nil, ids{1}},
		"two guests do": {
			ids{1}, ids{2, 3}, [][]raft.ID{{1}, {2}, {3}}, nil, ids{1, 2, 3}},
		"two tabs of one guest do not": {
			ids{1}, ids{2, 3}, [][]raft.ID{{1}, {2, 3}}, nil, ids{1}},
		"a fourth device moves no vote": {
			ids{1, 3, 4}, ids{2}, [][]raft.ID{{1}, {2}, {3}, {4}}, nil, ids{1, 3, 4}},
		"unless it is the host": {
			ids{1, 3, 4}, ids{2}, [][]raft.ID{{2}, {1}, {3}, {4}}, nil, ids{1, 2, 3}},
		"it replaces a silent voter": {
			ids{1, 3, 4}, ids{2}, [][]raft.ID{{1}, {2}, {3}, {4}}, silence{3: time.Second}, ids{1, 2, 4}},
		"a short silence changes nothing": {
			ids{1, 2, 3}, nil, [][]raft.ID{{1}, {2}, {3}}, silence{3: 900 * time.Millisecond}, ids{1, 2, 3}},
		"three shrink to the host": {
			ids{1, 2, 3}, nil, [][]raft.ID{{2}, {1}, {3}}, silence{3: time.Second}, ids{2}},
		"or else to the leader": {
			ids{1, 2, 3}, nil, [][]raft.ID{{3}, {2}, {1}}, silence{3: time.Second}, ids{1}},
		"the leader leaves": {
			ids{1}, ids{2}, [][]raft.ID{nil, {2}}, nil, ids{2}},
		"but waits for a recent answer": {
			ids{1}, ids{2}, [][]raft.ID{nil, {2}}, silence{2: confirmWithin}, ids{1}},
		"nobody may take the vote": {
			ids{1}, ids{2}, [][]raft.ID{nil}, nil, ids{1}},
	} {
		silent := silence{}
		for _, id := range slices.Concat(test.voters[1:], test.learners) {
			silent[id] = test.silent[id]
		}
		c := newCluster(test.voters, test.learners, silent)
		for id := range silent {
			c.Connected[id] = true
		}
		c.Devices = test.devices
		if got := newPolicy().Decide(c).Voters; !sameServers(got, test.want) {
			t.Errorf("%s: the voters are %v, want %v", name, got, test.want)
		}
	}
}

func TestDynamicQuorumKeepsTheMembersThatLeftLast(t *testing.T) {
	for _, test := range []struct{ present, away, removed int }{
		{0, 3, 0}, {0, keptAway + 2, 2}, {40, 10, 3}, {50, 5, 5},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			var learners []raft.ID
			silent := silence{}
			for i := range test.away + test.present {
				id := raft.ID(i + 2)
				learners, silent[id] = append(learners, id), time.Duration(max(0, test.away-i))*time.Hour/100
			}
			c := newCluster([]raft.ID{1}, learners, silent)
			c.Devices = [][]raft.ID{{1}}
			if got := newPolicy().Decide(c).Away; !slices.Equal(got, learners[:test.removed]) {
				t.Errorf("removed %v, want the first %d", got, test.removed)
			}
		})
	}
}
