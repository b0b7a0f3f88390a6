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

func TestClusterRecoversFromEachKill(t *testing.T) {
	s, err := newSession(options{})
	must.Succeed(t, err)
	defer s.close()
	program, err := s.build(ourServer)
	must.Succeed(t, err)
	c := s.startCluster(program, setting{})
	first := c.leader
	measureRecovery(c, 200)
	state := c.leader.request(replica.Request{Op: replica.Status})
	isReplaced := c.leader != first
	must.Succeed(t, c.close())
	if want := int64(199*bulkValue + smallValue); !isReplaced || state.Bytes != want {
		t.Errorf("the leader was replaced: %v. The state has %d bytes, want %d", isReplaced, state.Bytes, want)
	}
}
