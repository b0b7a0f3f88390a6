package main

import (
	"testing"
	"time"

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
	c := s.startCluster(program, setting{database: k.program == ourDatabase.program})
	res := c.leader.request(writes("", 2, smallValue).request)
	c.settle()
	must.Succeed(t, c.close())
	if res.Calls == 0 || res.Bytes == 0 {
		t.Errorf("nothing was committed: %+v", res)
	}
}

func TestDistantReadTakesAtLeastARoundTrip(t *testing.T) {
	const roundTrip = 40 * time.Millisecond
	s, err := newSession(options{})
	must.Succeed(t, err)
	defer s.close()
	program, err := s.build(ourServer)
	must.Succeed(t, err)
	c := s.startCluster(program, setting{roundTrip: roundTrip})
	res := c.leader.request(replica.Request{Op: replica.Read, Clients: 2, Millis: 500, Pause: time.Millisecond})
	must.Succeed(t, c.close())
	if res.Median < roundTrip {
		t.Errorf("%+v", res)
	}
}
