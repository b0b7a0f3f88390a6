package main

import (
	"testing"

	"tabraft/raft/bench/load/replica"
	"tabraft/raft/testkit/must"
)

func TestProcessesEndWithTheSameState(t *testing.T) {
	s, err := newSession(options{})
	must.Succeed(t, err)
	defer s.close()
	program, err := s.build(ourServer)
	must.Succeed(t, err)
	c := s.startCluster(program)
	res := c.leader.request(replica.Request{Op: replica.Load, Clients: 2, Millis: 500})
	c.settle()
	must.Succeed(t, c.close())
	if res.Commits == 0 || res.Bytes == 0 {
		t.Errorf("nothing was committed: %+v", res)
	}
}
