package main

import (
	"testing"

	"tabraft/raft/bench/load/replica"
	"tabraft/raft/testkit/must"
)

func TestProcessesEndWithTheSameState(t *testing.T) {
	for _, k := range []contender{ourServer, ourDatabase} {
		t.Run(k.program, func(t *testing.T) { checkProcesses(t, k) })
	}
}

func checkProcesses(t *testing.T, k contender) {
	s, err := newSession(options{})
	must.Succeed(t, err)
	defer s.close()
	program, err := s.build(k)
	must.Succeed(t, err)
	c := s.startCluster(program, k.program == ourDatabase.program)
	res := c.leader.request(replica.Request{Op: replica.Load, Clients: 2, Millis: 500})
	c.settle()
	must.Succeed(t, c.close())
	if res.Commits == 0 || res.Bytes == 0 {
		t.Errorf("nothing was committed: %+v", res)
	}
}
