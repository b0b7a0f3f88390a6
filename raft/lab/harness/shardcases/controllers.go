package shardcases

import (
	"cmp"
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"time"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"
	"tabraft/raft/lab/tester"
)

// controllers.go: the gaps in the controller.

const (
	// patience is how long a controller may ask, in virtual time.
	patience = 5 * time.Second
	// never is a number of requests that no controller reaches.
	never = 1 << 20
)

// A world is what controllers see: the store of configurations, and two groups with one server each.
type world struct {
	began   time.Time
	store   map[string]entry
	read    string                             // the key that was read last
	current string                             // the key with the current configuration
	groups  map[string]*[shardcfg.NShards]held // by server
	leave   bool                               // the second group leaves, and does not join
	refuse  bool                               // the groups know a later configuration
	left    int                                // after so many requests for shards the controller stops
	told    string                             // who had data when clients learned of the new configuration
}

// held is what a group knows of a shard, as in the plain service.
type held struct {
	num         shardcfg.Tnum
	serves, has bool
}

type entry struct {
	text    string
	version rpc.Tversion
}

var oldGroup, newGroup = tester.ServerName(first, 0), tester.ServerName(second, 0)

// end leads to a server of a world.
type end struct {
	*world
	server string
}

// RoundTrip implements labrpc.Transport.
func (e end) RoundTrip(request labrpc.Request) ([]byte, bool) {
	if time.Since(e.began) > patience {
		runtime.Goexit()
	}
	time.Sleep(time.Millisecond)
	data, err := labgob.Marshal(e.answer(request.Value))
	return data, err == nil
}

func (e end) answer(request any) any {
	switch args := request.(type) {
	case *rpc.GetArgs:
		e.read = args.Key
		found, ok := e.store[args.Key]
		if !ok {
			return rpc.GetReply{Err: rpc.ErrNoKey}
		}
		return rpc.GetReply{Value: found.text, Version: found.version, Err: rpc.OK}
	case *rpc.PutArgs:
		if args.Key == e.current {
			e.count()
		}
		if e.store[args.Key].version != args.Version {
			return rpc.PutReply{Err: rpc.ErrVersion}
		}
		if args.Key == e.current {
			e.told = e.data()
		}
		e.store[args.Key] = entry{args.Value, args.Version + 1}
		return rpc.PutReply{Err: rpc.OK}
	}
	e.count()
	switch args := request.(type) {
	case *shardrpc.FreezeShardArgs:
		s := &e.groups[e.server][args.Shard]
		if !s.has || e.refuse || args.Num < s.num {
			return shardrpc.FreezeShardReply{Err: rpc.ErrWrongGroup}
		}
		s.num, s.serves = args.Num, false
		return shardrpc.FreezeShardReply{State: []byte{1 + byte(args.Shard)}, Num: args.Num, Err: rpc.OK}
	case *shardrpc.InstallShardArgs:
		s := &e.groups[e.server][args.Shard]
		if e.refuse || args.Num < s.num || !slices.Equal(args.State, []byte{1 + byte(args.Shard)}) {
			return shardrpc.InstallShardReply{Err: rpc.ErrWrongGroup}
		}
		if args.Num > s.num {
			*s = held{args.Num, true, true}
		}
		return shardrpc.InstallShardReply{Err: rpc.OK}
	case *shardrpc.DeleteShardArgs:
		s := &e.groups[e.server][args.Shard]
		if s.serves || e.refuse || args.Num != s.num {
			return shardrpc.DeleteShardReply{Err: rpc.ErrWrongGroup}
		}
		s.has = false
		return shardrpc.DeleteShardReply{Err: rpc.OK}
	}
	return nil
}

// count lets the controller stop when its time has come.
func (w *world) count() {
	if w.left == 0 {
		runtime.Goexit()
	}
	w.left--
}

// data says of how many shards each group has the data, and serving how many it serves.
func (w *world) data() string { return w.say("has", func(s held) bool { return s.has }) }
func (w *world) serving() string {
	return w.say("serves", func(s held) bool { return s.serves })
}

func (w *world) say(what string, counts func(held) bool) string {
	n := map[string]int{}
	for server, shards := range w.groups {
		for _, s := range shards {
			if counts(s) {
				n[server]++
			}
		}
	}
	return fmt.Sprintf("group 1 %s %d shards, and group 2 %d", what, n[oldGroup], n[newGroup])
}

func (w *world) controller(find gapcases.Finder) shardcfg.Controller {
	create := reflect.ValueOf(find("MakeShardCtrler"))
	if t := create.Type(); t.NumIn() != 1 || t.In(0) != reflect.TypeFor[*tester.Clnt]() || t.NumOut() != 1 {
		panic(gapcases.Missing("MakeShardCtrler"))
	}
	clnt := tester.ClntTo(func(server string) *labrpc.ClientEnd { return labrpc.NewClientEnd(end{w, server}) })
	sck, ok := create.Call([]reflect.Value{reflect.ValueOf(clnt)})[0].Interface().(shardcfg.Controller)
	if !ok {
		panic(gapcases.Missing("ShardCtrler"))
	}
	return sck
}

// change lets a second group join, which gets every other shard, or leave.
func (w *world) change(find gapcases.Finder) {
	one, two := shardcfg.MakeShardConfig(), shardcfg.MakeShardConfig()
	one.Groups = map[tester.Tgid][]string{first: {oldGroup}}
	two.Groups = map[tester.Tgid][]string{first: {oldGroup}, second: {newGroup}}
	for s := range shardcfg.NShards {
		one.Shards[s], two.Shards[s] = first, first+tester.Tgid(s%2)
	}
	old, next := one, two
	if w.leave {
		old, next = two, one
	}
	old.Num, next.Num = 1, 2
	w.began, w.store = time.Now(), map[string]entry{}
	w.groups = map[string]*[shardcfg.NShards]held{oldGroup: {}, newGroup: {}}
	for s, gid := range old.Shards {
		w.groups[tester.ServerName(gid, 0)][s] = held{serves: true, has: true}
	}
	sck := w.controller(find)
	sck.InitConfig(old)
	sck.Query()
	w.current = w.read
	w.wait(func() { sck.ChangeConfigTo(next) })
}

// wait calls a function of a controller, and waits until it ends or the controller has stopped.
func (w *world) wait(f func()) {
	over := make(chan struct{})
	go func() {
		defer close(over)
		f()
	}()
	select {
	case <-over:
	case <-time.After(patience):
	}
}

// changes are the rows of gap 16.
var changes = []struct {
	situation, right string
	world            world
	says             func(w *world) string
}{
	{"Group 2 joins, and gets 6 of the 12 shards.", "group 1 serves 6 shards, and group 2 6", world{left: never},
		(*world).serving},
	{"Group 2 leaves, and group 1 gets its 6 shards.", "group 1 serves 12 shards, and group 2 0",
		world{left: never, leave: true}, (*world).serving},
	{"Group 2 joins. Clients look there as soon as they read the new configuration.",
		"group 1 has 12 shards, and group 2 6", world{left: never}, (*world).known},
	{"Group 2 has joined, and the change is over. Old data takes memory.", "group 1 has 6 shards, and group 2 6",
		world{left: never}, (*world).data},
	{"Group 2 has left, and the change is over. Old data takes memory.", "group 1 has 12 shards, and group 2 0",
		world{left: never, leave: true}, (*world).data},
	{"Another controller has gone on to a later configuration, so the groups refuse to move a shard for you.",
		"clients never read your configuration", world{left: never, refuse: true}, (*world).known},
}

// known says who had data when clients learned of the configuration.
func (w *world) known() string { return cmp.Or(w.told, "clients never read your configuration") }

func init() {
	t := gapcases.Table{Gap: 16, You: "Then %s."}
	for _, c := range changes {
		t.Rows = append(t.Rows, gapcases.Row{Case: c.situation, Paper: c.right})
	}
	gapcases.Add(t, func(find gapcases.Finder, row int) string {
		w := changes[row].world
		w.change(find)
		return changes[row].says(&w)
	})

	// By row: how many requests for shards the first controller sends before it stops.
	stops := []int{0, 1, 5, shardcfg.NShards, never}
	const done = "configuration 2 is there: group 1 serves 6 shards, and group 2 6"
	gapcases.Add(gapcases.Table{Gap: 20, You: "Then %s.", Needs: []int{16}, Rows: []gapcases.Row{
		{Case: "Another controller has written the next configuration, and has stopped. You start.", Paper: done},
		{Case: "Another controller has stopped when it had frozen the first shard. You start.", Paper: done},
		{Case: "Another controller has stopped when it had moved two shards and frozen a third one. You start.", Paper: done},
		{Case: "Another controller has moved all shards, and stopped before clients learned of it. You start.", Paper: done},
		{Case: "Another controller has ended its change, and nothing is left to do. You start.", Paper: "you change nothing"},
	}}, func(find gapcases.Finder, row int) string {
		w := world{left: stops[row]}
		w.change(find)
		w.left, w.began = never, time.Now()
		next := w.controller(find)
		w.wait(next.InitController)
		if w.left == never {
			return "you change nothing"
		}
		return fmt.Sprintf("configuration %d is there: %s", next.Query().Num, w.serving())
	})
}
