package server

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/testkit/doctest"
)

func TestManualShowsTheStatus(t *testing.T) {
	st := node.Status{Now: time.Hour, Status: raft.Status{
		ID: 1, View: raft.View{Leader: 1, Term: 2, CommitIndex: 400},
		Configuration: raft.Configuration{Voters: []raft.ID{1, 2, 3}},
		Progress: []raft.ProgressStatus{
			{ID: 2, Match: 401, LastHeard: time.Hour - 12*time.Millisecond},
			{ID: 3, Match: 90, LastHeard: time.Hour - 64200*time.Millisecond},
		},
	}}
	connections := map[raft.ID]string{
		1: "this server", 2: "from 192.0.2.2:50312", 3: "none, dialing three.example.org:7001",
	}
	var page strings.Builder
	writeStatus(&page, st, nil, func(id raft.ID) string { return connections[id] })
	if page.String() != doctest.Find(t, "ENTRIES BEHIND") {
		t.Errorf("the manual does not show\n%s", &page)
	}
}

func TestServerThatIsBeingAddedIsNotCountedAsAVoter(t *testing.T) {
	two, three := []raft.ID{1, 2}, []raft.ID{1, 2, 4}
	for _, c := range []struct {
		conf raft.Configuration
		want int
	}{
		{raft.Configuration{Voters: three, Outgoing: two}, 2},
		{raft.Configuration{Voters: two, Outgoing: three}, 2},
		{raft.Configuration{Voters: three}, 3},
	} {
		if got := votersOf(c.conf); got != c.want {
			t.Errorf("%v has %d voters", c.conf, got)
		}
	}
}
