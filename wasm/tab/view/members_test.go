package view

import (
	"fmt"
	"slices"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
)

func TestQuorum(t *testing.T) {
	type conf = raft.Configuration
	ids := func(ids ...raft.ID) []raft.ID { return ids }
	for name, c := range map[string]struct {
		conf  conf
		alive []raft.ID
		want  Quorum
	}{
		"no voters":                   {conf{}, nil, Quorum{}},
		"one":                         {conf{Voters: ids(1)}, ids(1), Quorum{Alive: 1, Needed: 1, Voters: 1}},
		"one of three":                {conf{Voters: ids(1, 2, 3)}, ids(1), Quorum{Alive: 1, Needed: 2, Voters: 3}},
		"learners do not count":       {conf{Voters: ids(1, 2, 3), Learners: ids(4)}, ids(1, 2, 4), Quorum{Alive: 2, Needed: 2, Voters: 3}},
		"of four":                     {conf{Voters: ids(1, 2, 3, 4)}, ids(1, 2, 3, 4), Quorum{Alive: 4, Needed: 3, Voters: 4}},
		"joint, all there":            {conf{Voters: ids(1, 2, 3), Outgoing: ids(1, 2)}, ids(1, 2, 3), Quorum{Alive: 2, Needed: 2, Voters: 2}},
		"joint, an old voter is away": {conf{Voters: ids(1, 2, 3), Outgoing: ids(1, 2)}, ids(1, 3), Quorum{Alive: 1, Needed: 2, Voters: 2}},
		"joint, new voters are away":  {conf{Voters: ids(1, 4, 5), Outgoing: ids(1, 2, 3)}, ids(1, 2, 3), Quorum{Alive: 1, Needed: 2, Voters: 3}},
	} {
		var members []Member
		for _, id := range c.conf.Members() {
			members = append(members, Member{ID: id, Reachable: slices.Contains(c.alive, id)})
		}
		if got := quorum(node.Status{Status: raft.Status{Configuration: c.conf}}, members); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestVotesAndConfigurationInState(t *testing.T) {
	st := node.Status{Status: raft.Status{View: raft.View{Role: raft.Candidate, ConfigurationIndex: 8, CommitIndex: 7},
		Configuration: raft.Configuration{Voters: []raft.ID{1, 2, 3}, Outgoing: []raft.ID{1, 2}, Learners: []raft.ID{4}},
		Votes:         map[raft.ID]bool{1: true, 2: false}}}
	if v := votes(st); v == nil || !slices.Equal(v.Granted, []raft.ID{1}) || !slices.Equal(v.Refused, []raft.ID{2}) {
		t.Errorf("%+v", v)
	}
	c := configurationState(st)
	want := fmt.Sprintf("Joint majority: 2 of %s, %s and 2 of %s, %s, %s; learners: %s",
		Name(1), Name(2), Name(1), Name(2), Name(3), Name(4))
	if c.Index != 8 || c.Committed || c.Text != want || len(c.Voters) != 3 || len(c.Outgoing) != 2 || len(c.Learners) != 1 {
		t.Errorf("%+v", c)
	}
	if c := configurationState(node.Status{}); c.Text != "" || c.Voters == nil || c.Outgoing == nil {
		t.Errorf("without members: %+v", c)
	}
	st.Role = raft.Follower
	if votes(st) != nil {
		t.Error("a follower has votes")
	}
}
