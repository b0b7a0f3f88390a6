// Package shardcases adds the cases of the sharded service's gaps to package gapcases. It is a separate package so that
// only programs with such a service link it.
//
// groups.go applies requests to one of the student's group servers as if they came from the Raft log. controllers.go
// runs the student's controller against simulated groups.
//
// This package is no API for other modules.
package shardcases

import (
	"cmp"
	"testing/synctest"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"
	"tabraft/raft/lab/tester"
)

// key is the key that all requests use.
const key = "x"

var shard = shardcfg.Key2Shard(key)

// A member is a student's server in a shard group. Group 1 begins with all shards, and group 2 with none.
type member struct {
	machine     interface{ DoOp(request any) any }
	version     rpc.Tversion // the current version of the key x
	frozenState []byte       // the state returned by the last freeze
}

type startFunc = func([]*labrpc.ClientEnd, tester.Tgid, int, *tester.Persister, int) []tester.IService

// withServer starts a server of a group, runs do, and kills the server.
func withServer(find gapcases.Finder, gid tester.Tgid, do func(*member) string) string {
	start, ok := find("StartServerShardGrp").(startFunc)
	if !ok {
		panic(gapcases.Missing("StartServerShardGrp"))
	}
	alone := []*labrpc.ClientEnd{
		labrpc.NewClientEnd(unreachable{}), labrpc.NewClientEnd(unreachable{}), labrpc.NewClientEnd(unreachable{}),
	}
	services := start(alone, gid, 0, tester.MakePersister(), -1)
	defer func() {
		for _, s := range services {
			if killer, ok := s.(interface{ Kill() }); ok {
				go killer.Kill()
			}
		}
		synctest.Wait()
	}()
	m := &member{}
	if m.machine, ok = services[0].(interface{ DoOp(any) any }); !ok {
		panic(gapcases.Missing("DoOp"))
	}
	return do(m)
}

// unreachable is a labrpc.Transport on which every call fails.
type unreachable struct{}

func (unreachable) RoundTrip(labrpc.Request) ([]byte, bool) { return nil, false }

func (m *member) write(value string) string {
	reply, _ := m.machine.DoOp(rpc.PutArgs{Key: key, Value: value, Version: m.version}).(rpc.PutReply)
	if reply.Err == rpc.OK {
		m.version++
		return "OK"
	}
	return errorName(reply.Err)
}

func (m *member) read() string {
	reply, _ := m.machine.DoOp(rpc.GetArgs{Key: key}).(rpc.GetReply)
	if reply.Err == rpc.OK {
		return reply.Value
	}
	return errorName(reply.Err)
}

func errorName(err rpc.Err) string {
	return cmp.Or(string(err), "an empty Err")
}

// freeze asks the server to freeze the shard for configuration num, and reports whether it agreed.
func (m *member) freeze(num shardcfg.Tnum) bool {
	reply, _ := m.machine.DoOp(shardrpc.FreezeShardArgs{Shard: shard, Num: num}).(shardrpc.FreezeShardReply)
	m.frozenState = reply.State
	return reply.Err == rpc.OK
}

func (m *member) install(num shardcfg.Tnum, state []byte) bool {
	args := shardrpc.InstallShardArgs{Shard: shard, Num: num, State: state}
	reply, _ := m.machine.DoOp(args).(shardrpc.InstallShardReply)
	return reply.Err == rpc.OK
}

func (m *member) delete(num shardcfg.Tnum) {
	m.machine.DoOp(shardrpc.DeleteShardArgs{Shard: shard, Num: num})
}

// A groupCase is a case for a group's server. steps sets up the situation and returns the student's answer.
type groupCase struct {
	situation, expected string
	gid                 tester.Tgid
	steps               func(m *member, other otherGroups) string
}

// otherGroups simulates the shard's previous and next owner, by running more servers with the student's code.
type otherGroups struct{ find gapcases.Finder }

// frozenWith returns the frozen state of a shard in which x has the given value.
func (o otherGroups) frozenWith(value string) (state []byte) {
	withServer(o.find, first, func(m *member) string {
		m.write(value)
		m.freeze(shardcfg.NumFirst)
		state = m.frozenState
		return ""
	})
	return state
}

// receive freezes the shard at m, and describes the state that the next owner receives.
func (o otherGroups) receive(m *member, num shardcfg.Tnum) string {
	if !m.freeze(num) {
		return "an error"
	}
	return withServer(o.find, second, func(next *member) string {
		next.install(num, m.frozenState)
		if next.read() == "1" {
			return "the shard with x=1"
		}
		return "a shard without x"
	})
}

// addGroup adds the table of a gap in a group's server.
func addGroup(gap int, needs []int, cases []groupCase) {
	t := gapcases.Table{Gap: gap, Needs: needs}
	for _, c := range cases {
		t.Rows = append(t.Rows, gapcases.Row{Case: c.situation, Expected: c.expected})
	}
	gapcases.Add(t, func(find gapcases.Finder, row int) string {
		return withServer(find, cases[row].gid, func(m *member) string { return cases[row].steps(m, otherGroups{find}) })
	})
}

const first, second = shardcfg.Gid1, shardcfg.Gid1 + 1

func init() {
	addGroup(17, []int{19}, []groupCase{
		{"You serve the shard of x, and x is 1. What does Get(x) return?",
			"1", first, func(m *member, _ otherGroups) string {
				m.write("1")
				return m.read()
			}},
		{"You serve the shard of x. What does Put(x) return?", "OK", first,
			func(m *member, _ otherGroups) string { return m.write("1") }},
		{"You have frozen the shard of x, where x is 1. What does Get(x) return?", "ErrWrongGroup", first,
			func(m *member, _ otherGroups) string {
				m.write("1")
				m.freeze(2)
				return m.read()
			}},
		{"You have frozen the shard of x. What does Put(x) return?", "ErrWrongGroup", first,
			func(m *member, _ otherGroups) string {
				m.freeze(2)
				return m.write("1")
			}},
		{"You have never had the shard of x. What does Get(x) return?", "ErrWrongGroup", second,
			func(m *member, _ otherGroups) string { return m.read() }},
		{"You have never had the shard of x. What does Put(x) return?", "ErrWrongGroup", second,
			func(m *member, _ otherGroups) string { return m.write("1") }},
	})
	addGroup(18, []int{17, 19}, []groupCase{
		{"You install a shard with x=1 for configuration 2. What does Get(x) return?", "1", second,
			func(m *member, other otherGroups) string {
				m.install(2, other.frozenWith("1"))
				return m.read()
			}},
		{"You install x=1, a client writes x=2, and the install request is repeated. What does Get(x) return?",
			"2", second, func(m *member, other otherGroups) string {
				m.install(2, other.frozenWith("1"))
				m.version = 1
				m.write("2")
				m.install(2, other.frozenWith("1"))
				return m.read()
			}},
		{"Your reply is lost, and the install request is repeated. Do you acknowledge it?", "yes", second,
			func(m *member, other otherGroups) string {
				m.install(2, other.frozenWith("1"))
				return yesOrNo(m.install(2, other.frozenWith("1")))
			}},
		{"You install x=4 for configuration 4. A late request for configuration 2 brings x=2. What does Get(x) return?",
			"4", second, func(m *member, other otherGroups) string {
				m.install(4, other.frozenWith("4"))
				m.install(2, other.frozenWith("2"))
				return m.read()
			}},
		{"You install a shard for configuration 4. A late request for configuration 3 arrives. Do you acknowledge it?",
			"no", second, func(m *member, other otherGroups) string {
				m.install(4, other.frozenWith("4"))
				return yesOrNo(m.install(3, other.frozenWith("3")))
			}},
		{"The shard left in configuration 3, and returns in configuration 4 with x=4. What does Get(x) return?",
			"4", second, func(m *member, other otherGroups) string {
				m.install(2, other.frozenWith("2"))
				m.freeze(3)
				m.install(4, other.frozenWith("4"))
				return m.read()
			}},
		{"The shard left in configuration 3. A late install for configuration 2 arrives. What does Get(x) return?",
			"ErrWrongGroup", second, func(m *member, other otherGroups) string {
				m.install(2, other.frozenWith("2"))
				m.freeze(3)
				m.install(2, other.frozenWith("2"))
				return m.read()
			}},
	})
	addGroup(19, []int{17, 18}, []groupCase{
		{"You serve the shard of x, and x is 1. A controller freezes it. What do you return?",
			"the shard with x=1", first,
			func(m *member, other otherGroups) string {
				m.write("1")
				return other.receive(m, 2)
			}},
		{"Your reply is lost, and the controller repeats the freeze. What do you return?", "the shard with x=1", first,
			func(m *member, other otherGroups) string {
				m.write("1")
				m.freeze(2)
				return other.receive(m, 2)
			}},
		{"You got the shard in configuration 3. A late freeze for configuration 2 arrives. What do you return?",
			"an error",
			second, func(m *member, other otherGroups) string {
				m.install(3, other.frozenWith("1"))
				return other.receive(m, 2)
			}},
		{"You have frozen and deleted the shard. The freeze is repeated. What do you return?", "an error",
			first, func(m *member, other otherGroups) string {
				m.write("1")
				m.freeze(2)
				m.delete(2)
				return other.receive(m, 2)
			}},
		{"You have frozen the shard. Can a client still read x?", "no", first,
			func(m *member, _ otherGroups) string {
				m.write("1")
				m.freeze(2)
				return yesOrNo(m.read() == "1")
			}},
	})
}

func yesOrNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
