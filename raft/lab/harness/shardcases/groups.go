// Package shardcases has the tables of cases for the gaps in the service with shards: see package gapcases. Only programs
// with such a service contain it.
//
// It calls what the course's tests call, too: a server of a group carries out requests as if they came from Raft's log,
// and a controller has groups that only remember what they were asked.
package shardcases

import (
	"fmt"
	"testing/synctest"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"
	"tabraft/raft/lab/tester"
)

// key is the key of all requests. Most rows are about its shard.
const key = "x"

var shard = shardcfg.Key2Shard(key)

// A member is a server of a group. The first group begins with all shards, the second one with none.
type member struct {
	machine interface{ DoOp(request any) any }
	version rpc.Tversion // of key
	moved   []byte       // what the last freeze has returned
}

type startFunc = func([]*labrpc.ClientEnd, tester.Tgid, int, *tester.Persister, int) []tester.IService

// with starts a server of a group, and ends it after do.
func with(find gapcases.Finder, gid tester.Tgid, do func(*member) string) string {
	start, ok := find("StartServerShardGrp").(startFunc)
	if !ok {
		panic(gapcases.Missing("StartServerShardGrp"))
	}
	alone := []*labrpc.ClientEnd{
		labrpc.NewClientEnd(nobody{}), labrpc.NewClientEnd(nobody{}), labrpc.NewClientEnd(nobody{}),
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

// nobody is a server that never answers.
type nobody struct{}

func (nobody) RoundTrip(labrpc.Request) ([]byte, bool) { return nil, false }

func (m *member) write(value string) string {
	reply, _ := m.machine.DoOp(rpc.PutArgs{Key: key, Value: value, Version: m.version}).(rpc.PutReply)
	if reply.Err == rpc.OK {
		m.version++
		return "that it is done"
	}
	return said(reply.Err)
}

func (m *member) read() string {
	reply, _ := m.machine.DoOp(rpc.GetArgs{Key: key}).(rpc.GetReply)
	if reply.Err == rpc.OK {
		return reply.Value
	}
	return said(reply.Err)
}

func said(err rpc.Err) string {
	switch err {
	case rpc.ErrWrongGroup:
		return "that it is the wrong group"
	case rpc.ErrNoKey:
		return "that there is no x"
	}
	return fmt.Sprintf("%q", string(err))
}

// freeze returns whether the server has frozen the shard.
func (m *member) freeze(num shardcfg.Tnum) bool {
	reply, _ := m.machine.DoOp(shardrpc.FreezeShardArgs{Shard: shard, Num: num}).(shardrpc.FreezeShardReply)
	m.moved = reply.State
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

// A groupRow is a case with the steps that lead to it. The last one returns what the student's code does.
type groupRow struct {
	situation, paper string
	gid              tester.Tgid
	steps            func(m *member, other others) string
}

// others are the groups that have had the shard before, or get it next.
type others struct{ find gapcases.Finder }

// give returns the shard while x has a value.
func (o others) give(value string) (state []byte) {
	with(o.find, first, func(m *member) string {
		m.write(value)
		m.freeze(shardcfg.NumFirst)
		state = m.moved
		return ""
	})
	return state
}

// take says what another group gets when the shard is frozen.
func (o others) take(m *member, num shardcfg.Tnum) string {
	if !m.freeze(num) {
		return "nothing"
	}
	return with(o.find, second, func(next *member) string {
		next.install(num, m.moved)
		if next.read() == "1" {
			return "the shard with x=1"
		}
		return "a shard without x"
	})
}

// addGroup adds the table of a gap in a group's server.
func addGroup(gap int, you string, needs []int, cases []groupRow) {
	t := gapcases.Table{Gap: gap, You: you, Needs: needs}
	for _, c := range cases {
		t.Rows = append(t.Rows, gapcases.Row{Case: c.situation, Paper: c.paper})
	}
	gapcases.Add(t, func(find gapcases.Finder, row int) string {
		return with(find, cases[row].gid, func(m *member) string { return cases[row].steps(m, others{find}) })
	})
}

const first, second = shardcfg.Gid1, shardcfg.Gid1 + 1

func init() {
	addGroup(17, "You answer %s.", []int{19}, []groupRow{
		{"You serve the shard of x, and x is 1. A client reads x.", "1", first, func(m *member, _ others) string {
			m.write("1")
			return m.read()
		}},
		{"You serve the shard of x. A client writes x.", "that it is done", first,
			func(m *member, _ others) string { return m.write("1") }},
		{"You have frozen the shard of x, where x is 1. A client reads x.", "that it is the wrong group", first,
			func(m *member, _ others) string {
				m.write("1")
				m.freeze(2)
				return m.read()
			}},
		{"You have frozen the shard of x. A client writes x.", "that it is the wrong group", first,
			func(m *member, _ others) string {
				m.freeze(2)
				return m.write("1")
			}},
		{"You have never had the shard of x. A client reads x.", "that it is the wrong group", second,
			func(m *member, _ others) string { return m.read() }},
		{"You have never had the shard of x. A client writes x.", "that it is the wrong group", second,
			func(m *member, _ others) string { return m.write("1") }},
	})
	addGroup(18, "Then you answer %s.", []int{17, 19}, []groupRow{
		{"The shard of x comes for configuration 2, with x=1. A client reads x.", "1", second,
			func(m *member, other others) string {
				m.install(2, other.give("1"))
				return m.read()
			}},
		{"It comes for configuration 2, with x=1. A client writes x=2. The same request comes again, and a client reads x.",
			"2", second, func(m *member, other others) string {
				m.install(2, other.give("1"))
				m.version = 1
				m.write("2")
				m.install(2, other.give("1"))
				return m.read()
			}},
		{"It has come for configuration 2. The controller did not hear that, and asks again.", "yes", second,
			func(m *member, other others) string {
				m.install(2, other.give("1"))
				return yes(m.install(2, other.give("1")))
			}},
		{"It has come for configuration 4, with x=4. Now a late request for configuration 2 brings x=2. A client reads x.",
			"4", second, func(m *member, other others) string {
				m.install(4, other.give("4"))
				m.install(2, other.give("2"))
				return m.read()
			}},
		{"You had it, and gave it away for configuration 3. It comes back for configuration 4, with x=4. A client reads x.",
			"4", second, func(m *member, other others) string {
				m.install(2, other.give("2"))
				m.freeze(3)
				m.install(4, other.give("4"))
				return m.read()
			}},
		{"You gave it away for configuration 3. Now a late request for configuration 2 brings it. A client reads x.",
			"that it is the wrong group", second, func(m *member, other others) string {
				m.install(2, other.give("2"))
				m.freeze(3)
				m.install(2, other.give("2"))
				return m.read()
			}},
	})
	addGroup(19, "You give %s.", []int{17, 18}, []groupRow{
		{"You serve the shard of x, and x is 1. A controller freezes it for configuration 2.", "the shard with x=1", first,
			func(m *member, other others) string {
				m.write("1")
				return other.take(m, 2)
			}},
		{"Your answer got lost, and the controller freezes it for configuration 2 again.", "the shard with x=1", first,
			func(m *member, other others) string {
				m.write("1")
				m.freeze(2)
				return other.take(m, 2)
			}},
		{"You have the shard since configuration 3. An old controller wants to freeze it for configuration 2.", "nothing",
			second, func(m *member, other others) string {
				m.install(3, other.give("1"))
				return other.take(m, 2)
			}},
		{"You have frozen the shard for configuration 2, and then deleted it. An old controller freezes it again.", "nothing",
			first, func(m *member, other others) string {
				m.write("1")
				m.freeze(2)
				m.delete(2)
				return other.take(m, 2)
			}},
		{"You have frozen the shard for configuration 2. A client reads x.", "no value", first,
			func(m *member, _ others) string {
				m.write("1")
				m.freeze(2)
				if value := m.read(); value == "1" {
					return "the value 1"
				}
				return "no value"
			}},
	})
}

func yes(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}
