package view

import (
	"testing"

	"tabraft/raft"
)

func TestChangeText(t *testing.T) {
	type conf = raft.Configuration
	ids := func(ids ...raft.ID) []raft.ID { return ids }
	a, b, c := raft.ID(1), raft.ID(33), raft.ID(66)
	for _, test := range []struct {
		before *conf
		conf   conf
		want   string
	}{
		{&conf{}, conf{Voters: ids(a)}, Name(a) + " bootstraps the cluster"},
		{&conf{Voters: ids(a)}, conf{Voters: ids(a), Learners: ids(b)}, "+ " + Name(b) + " (learner)"},
		{&conf{Voters: ids(a), Learners: ids(b)}, conf{Voters: ids(a, b), Outgoing: ids(a)}, "joint: " + Name(b) + " votes"},
		{&conf{Voters: ids(a, b), Outgoing: ids(a)}, conf{Voters: ids(a, b)}, "configuration: 2 voters"},
		{&conf{Voters: ids(a, b), Outgoing: ids(a)}, conf{Voters: ids(a)}, "configuration: 1 voter"},
		{&conf{Voters: ids(a, b), Learners: ids(c)}, conf{Voters: ids(a, c), Outgoing: ids(a, b)}, "joint: " + Name(c) +
			" votes, − " + Name(b)},
		{&conf{Voters: ids(a, b)}, conf{Voters: ids(a, b, c), Outgoing: ids(a, b)}, "joint: + " + Name(c)},
		{&conf{Voters: ids(a), Learners: ids(b)}, conf{Voters: ids(a)}, "− " + Name(b)},
		{&conf{Voters: ids(a, b)}, conf{Voters: ids(c)}, Name(c) + " forces a new cluster"},
		{nil, conf{Voters: ids(a, b)}, "voters: " + Name(a) + ", " + Name(b)},
		{nil, conf{Voters: ids(a), Outgoing: ids(a, b)}, "joint: − " + Name(b)},
	} {
		if got := changeText(test.before, &test.conf); got != test.want {
			t.Errorf("%v, then %v: %q, want %q", test.before, test.conf, got, test.want)
		}
	}
}
