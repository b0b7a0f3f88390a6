package membership

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft"
)

// Server 9 sends the join requests. Servers 1 to 3 are in its last known configuration, and 4 and 5 are not.
func TestJoinRequestTargets(t *testing.T) {
	connected := map[raft.ID]bool{2: true, 4: true, 5: true}
	outside, voter := raft.Configuration{}, raft.Configuration{Voters: []raft.ID{1, 2, 3, 9}}
	learner := raft.Configuration{Voters: []raft.ID{1, 2, 3}, Learners: []raft.ID{9}}
	for name, test := range map[string]struct {
		asker Joiner
		view  raft.View
		conf  raft.Configuration
		want  string // the targets of five requests, and whether server 9 knows that it was a member
	}{
		"a new server asks one after the other": {Joiner{}, raft.View{}, outside,
			"4 5 2 4 5 false"},
		"it asks the leader that another server named": {Joiner{leader: 5}, raft.View{}, outside,
			"5 5 5 5 4 false"},
		"a removed server knows that it was a member": {Joiner{leader: 5}, raft.View{LeftOut: true}, outside,
			"5 5 5 5 4 true"},
		"a member with a leader does not ask": {Joiner{leaderless: true}, raft.View{Leader: 1}, voter,
			"0 0 0 0 0 false"},
		"a member without a leader waits first": {Joiner{}, raft.View{}, voter,
			"0 0 0 0 0 false"},
		"then a voter asks any server": {Joiner{leaderless: true}, raft.View{}, voter,
			"4 5 2 4 5 true"},
		"a learner asks any server": {Joiner{leaderless: true}, raft.View{}, learner,
			"4 5 2 4 5 true"},
		"perhaps it was never admitted": {Joiner{leaderless: true}, raft.View{ConfigurationIndex: 1}, learner,
			"4 5 2 4 5 false"},
	} {
		got, expelled := "", false
		for range 5 {
			var to raft.ID
			to, expelled, _ = test.asker.NextTarget(time.Hour, 9, test.view, test.conf, connected)
			got += fmt.Sprint(uint64(to), " ")
		}
		if got += fmt.Sprint(expelled); got != test.want {
			t.Errorf("%s: %s, want %s", name, got, test.want)
		}
	}
}
