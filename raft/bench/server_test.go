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
	filled := c.fill(megabyte)
	res := c.leader.request(replica.Request{Op: replica.Snapshot, Clients: 2})
	_, memory := c.join()
	must.Succeed(t, c.close())
	if filled.Bytes < megabyte || res.Commits == 0 || res.Longest == 0 || res.Sum == filled.Sum || memory < megabyte {
		t.Errorf("filled %+v, then %+v; the new member has %d bytes of memory", filled, res, memory)
	}
}
