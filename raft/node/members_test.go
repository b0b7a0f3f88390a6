package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
)

// The leader is server 1. A member's silence is how long the leader has heard nothing of it. Silent
// members are disconnected, others have the whole log.
func TestDecide(t *testing.T) {
	const removeAfter, here = 10 * time.Second, 0 * time.Second
	type silence = map[raft.ID]time.Duration
	for name, test := range map[string]struct {
		voters, learners []raft.ID
		silence          silence
		joining, leaving []raft.ID
		busy             bool
		want             string // voters, learners, removed because they are away, and due for that
	}{
		"nothing to do":                          {voters: []raft.ID{1, 2, 3}, silence: silence{2: here, 3: here}, want: "-"},
		"a new server becomes a learner":         {voters: []raft.ID{1}, joining: []raft.ID{2}, want: "[1] [2] [] []"},
		"two new servers in one change":          {voters: []raft.ID{1}, joining: []raft.ID{2, 3}, want: "[1] [2 3] [] []"},
		"not during another change":              {voters: []raft.ID{1}, joining: []raft.ID{2}, busy: true, want: "-"},
		"a learner with the log becomes a voter": {voters: []raft.ID{1}, learners: []raft.ID{2}, silence: silence{2: here}, want: "[1 2] [] [] []"},
		"a silent learner does not":              {voters: []raft.ID{1}, learners: []raft.ID{2}, silence: silence{2: time.Second}, want: "-"},
		"the sixth server stands by":             {voters: []raft.ID{1, 2, 3, 4, 5}, learners: []raft.ID{6}, silence: silence{2: here, 3: here, 4: here, 5: here, 6: here}, want: "-"},
		"it replaces a voter that is gone": {voters: []raft.ID{1, 2, 3, 4, 5}, learners: []raft.ID{6},
			silence: silence{2: here, 3: here, 4: here, 5: replaceVoterAfter, 6: here}, want: "[1 2 3 4 6] [5] [] []"},
		"people remove a voter":                        {voters: []raft.ID{1, 2, 3}, silence: silence{2: here, 3: here}, leaving: []raft.ID{3}, want: "[1 2] [] [] []"},
		"people remove one, and another one comes":     {voters: []raft.ID{1, 2}, silence: silence{2: here}, leaving: []raft.ID{2}, joining: []raft.ID{3}, want: "[1] [3] [] []"},
		"one of three that is away stays":              {voters: []raft.ID{1, 2, 3}, silence: silence{2: here, 3: time.Hour}, want: "-"},
		"one of four that is away goes":                {voters: []raft.ID{1, 2, 3, 4}, silence: silence{2: here, 3: here, 4: removeAfter}, want: "[1 2 3] [] [4] [4]"},
		"it is announced before":                       {voters: []raft.ID{1, 2, 3, 4}, silence: silence{2: here, 3: here, 4: silenceShown}, want: "- [4]"},
		"two of five go together":                      {voters: []raft.ID{1, 2, 3, 4, 5}, silence: silence{2: here, 3: here, 4: removeAfter, 5: time.Hour}, want: "[1 2 3] [] [5 4] [4 5]"},
		"nobody goes while no majority answers":        {voters: []raft.ID{1, 2, 3, 4}, silence: silence{2: here, 3: time.Hour, 4: time.Hour}, want: "-"},
		"a new server takes the place of one of three": {voters: []raft.ID{1, 2, 3}, learners: []raft.ID{4}, silence: silence{2: here, 3: time.Hour, 4: here}, want: "[1 2 4] [] [3] []"},
		"a learner that is away goes":                  {voters: []raft.ID{1, 2, 3}, learners: []raft.ID{4}, silence: silence{2: here, 3: here, 4: removeAfter}, want: "[1 2 3] [] [4] [4]"},
	} {
		m := members{
			now: 2 * time.Hour, conf: raft.Configuration{Voters: test.voters, Learners: test.learners}, busy: test.busy, commit: 100,
			connected: map[raft.ID]bool{}, joining: test.joining, leaving: test.leaving, voters: DefaultVoters, removeAfter: removeAfter,
		}
		for _, id := range slices.Sorted(maps.Keys(test.silence)) {
			m.progress = append(m.progress, raft.ProgressStatus{ID: id, State: raft.Replicate, Next: 101, LastHeard: m.now - test.silence[id]})
			m.connected[id] = test.silence[id] == here
		}
		d := m.decide()
		due := slices.Sorted(maps.Keys(d.due))
		got := fmt.Sprint(d.voters, d.learners, d.away, due)
		if !d.changed {
			if got = "-"; len(due) > 0 {
				got = fmt.Sprint("- ", due)
			}
		}
		if got = strings.ReplaceAll(got, "000000000000000", ""); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
		if waits := d.next - m.now; waits <= 0 || waits > reviewInterval {
			t.Errorf("%s: the next look is after %v", name, waits)
		}
	}
}

// Server 9 asks. Servers 1 to 3 are the cluster that it knows, 4 and 5 are others.
func TestWhomToAsk(t *testing.T) {
	connected := map[raft.ID]bool{2: true, 4: true, 5: true}
	outside, voter, learner := raft.Configuration{}, raft.Configuration{Voters: []raft.ID{1, 2, 3, 9}}, raft.Configuration{Voters: []raft.ID{1, 2, 3}, Learners: []raft.ID{9}}
	for name, test := range map[string]struct {
		asker joiner
		view  raft.View
		conf  raft.Configuration
		want  string // the server for each of five questions, and whether it knows that it was a member
	}{
		"a new server asks one after the other": {joiner{lost: -1}, raft.View{}, outside, "4 5 2 4 5 false"},
		"it asks the leader that another server named": {joiner{lost: -1, leader: 5}, raft.View{}, outside,
			"5 5 5 5 4 false"},
		"a removed server knows that it was a member": {joiner{lost: -1, leader: 5}, raft.View{LeftOut: true}, outside,
			"5 5 5 5 4 true"},
		"a member with a leader does not ask":             {joiner{lost: 0}, raft.View{Leader: 1}, voter, "0 0 0 0 0 false"},
		"a member without a leader waits first":           {joiner{lost: -1}, raft.View{}, voter, "0 0 0 0 0 false"},
		"then a voter asks servers that it does not know": {joiner{lost: 0}, raft.View{}, voter, "5 4 5 4 5 true"},
		"a learner asks any server":                       {joiner{lost: 0}, raft.View{}, learner, "4 5 2 4 5 true"},
		"perhaps it was never let in": {joiner{lost: 0}, raft.View{ConfigurationIndex: 1}, learner,
			"4 5 2 4 5 false"},
	} {
		got, expelled := "", false
		for range 5 {
			var to raft.ID
			to, expelled, _ = test.asker.nextTarget(time.Hour, 9, test.view, test.conf, connected)
			got += fmt.Sprint(uint64(to), " ")
		}
		if got += fmt.Sprint(expelled); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
