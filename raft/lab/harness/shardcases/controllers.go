package shardcases

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp/shardrpc"
	"tabraft/raft/lab/tester"
)

// This file has the cases of gaps 16 and 20, which are in the controller.

const (
	// timeout is how long a controller may run, in virtual time.
	timeout = 5 * time.Second
	// never is a value of cluster.budget that is so large that the controller never crashes.
	never = 1 << 20
	// owner and joiner are the IDs of the groups that the cases call 1 and 2, and oldVersion is the version of the old
	// configuration. None is the number of a shard, so that code which confuses them fails. The IDs are consecutive, as
	// in the lab's tests, so that a comparison that is off by one fails too.
	owner, joiner, oldVersion = 100, 101, 40
)

// A cluster simulates everything that a controller talks to: the configuration store, and two groups of one server
// each.
type cluster struct {
	began        time.Time
	store        map[string]entry
	lastReadKey  string
	next         string                                   // the text of the configuration to publish
	currentKey   string                                   // the key with the current configuration
	groups       map[string]*[shardcfg.NShards]shardState // by server
	leave        bool                                     // group 2 leaves instead of joining
	refuse       bool                                     // the groups reject moves as outdated
	budget       int                                      // the number of requests after which the controller crashes
	published    *int                                     // shards that group 2 stored at publication, or nil
	deletedEarly int                                      // shards deleted by group 1 before publication
}

// shardState is a group's state for one shard, as in the reference service.
type shardState struct {
	num         shardcfg.Tnum
	serves, has bool
}

type entry struct {
	text    string
	version rpc.Tversion
}

var oldGroup, newGroup = tester.ServerName(owner, 0), tester.ServerName(joiner, 0)

// end is the transport to one server of a cluster.
type end struct {
	*cluster
	server string
}

// RoundTrip implements labrpc.Transport.
func (e end) RoundTrip(request labrpc.Request) ([]byte, bool) {
	if time.Since(e.began) > timeout {
		runtime.Goexit()
	}
	time.Sleep(time.Millisecond)
	data, err := labgob.Marshal(e.answer(request.Value))
	return data, err == nil
}

func (e end) answer(request any) any {
	switch args := request.(type) {
	case *rpc.GetArgs:
		e.lastReadKey = args.Key
		found, ok := e.store[args.Key]
		if !ok {
			return rpc.GetReply{Err: rpc.ErrNoKey}
		}
		return rpc.GetReply{Value: found.text, Version: found.version, Err: rpc.OK}
	case *rpc.PutArgs:
		if args.Key == e.currentKey {
			e.countRequest()
		}
		if e.store[args.Key].version != args.Version {
			return rpc.PutReply{Err: rpc.ErrVersion}
		}
		if args.Key == e.currentKey {
			installed := e.count(newGroup, stored)
			e.published, e.deletedEarly = &installed, shardcfg.NShards-e.count(oldGroup, stored)
		}
		e.store[args.Key] = entry{args.Value, args.Version + 1}
		return rpc.PutReply{Err: rpc.OK}
	}
	e.countRequest()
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
			*s = shardState{args.Num, true, true}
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

// countRequest counts one request against the budget, and crashes the controller when the budget is used up.
func (w *cluster) countRequest() {
	if w.budget == 0 {
		runtime.Goexit()
	}
	w.budget--
}

func stored(s shardState) bool { return s.has }
func served(s shardState) bool { return s.serves }

// count returns the number of matching shards in a group.
func (w *cluster) count(group string, matches func(shardState) bool) (n int) {
	for _, s := range w.groups[group] {
		if matches(s) {
			n++
		}
	}
	return n
}

// serving describes how many shards each group serves.
func (w *cluster) serving() string {
	return fmt.Sprintf("group 1: %d, group 2: %d", w.count(oldGroup, served), w.count(newGroup, served))
}

// installed describes how many shards group 2 had when the configuration was published. Group 1 must keep its frozen
// copies until then, because a controller that takes over repeats the moves.
func (w *cluster) installed() string {
	switch {
	case w.published == nil:
		return "never published"
	case w.store[w.currentKey].text != w.next:
		return "you published something else"
	case w.deletedEarly > 0:
		return fmt.Sprintf("%d, but you deleted the old copies too early", *w.published)
	case *w.published == shardcfg.NShards/2:
		return "all 6"
	}
	return fmt.Sprint(*w.published)
}

// leftovers describes how many frozen copies of the moved shards their previous group still stores.
func (w *cluster) leftovers() string {
	n := w.count(oldGroup, stored) - shardcfg.NShards/2
	if w.leave {
		n = w.count(newGroup, stored)
	}
	if n == 0 {
		return "none"
	}
	return fmt.Sprint(n)
}

func (w *cluster) controller(find gapcases.Finder) shardcfg.Controller {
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

// change runs the student's controller while group 2 joins or leaves. Group 2 owns the odd shards.
func (w *cluster) change(find gapcases.Finder) {
	one, two := shardcfg.MakeShardConfig(), shardcfg.MakeShardConfig()
	one.Groups = map[tester.Tgid][]string{owner: {oldGroup}}
	two.Groups = map[tester.Tgid][]string{owner: {oldGroup}, joiner: {newGroup}}
	for s := range shardcfg.NShards {
		one.Shards[s], two.Shards[s] = owner, []tester.Tgid{owner, joiner}[s%2]
	}
	old, next := one, two
	if w.leave {
		old, next = two, one
	}
	old.Num, next.Num = 1, 2
	w.began, w.store = time.Now(), map[string]entry{}
	w.groups = map[string]*[shardcfg.NShards]shardState{oldGroup: {}, newGroup: {}}
	for s, gid := range old.Shards {
		w.groups[tester.ServerName(gid, 0)][s] = shardState{serves: true, has: true}
	}
	sck := w.controller(find)
	sck.InitConfig(old)
	sck.Query()
	w.currentKey, w.next = w.lastReadKey, next.String()
	w.store[w.currentKey] = entry{old.String(), oldVersion}
	w.wait(func() { sck.ChangeConfigTo(next) })
}

// wait runs f until it returns, the controller crashes, or the timeout expires.
func (w *cluster) wait(f func()) {
	over := make(chan struct{})
	gapcases.Go(func() {
		defer close(over)
		f()
	})
	select {
	case <-over:
		synctest.Wait() // until a panic has been noted
	case <-time.After(timeout):
	}
}

// changes lists the cases of gap 16, in which the controller changes the configuration.
var changes = []struct {
	situation, right string
	cluster          cluster
	describe         func(w *cluster) string
}{
	{"Group 2 joins. How many shards does each group serve afterwards?",
		"group 1: 6, group 2: 6", cluster{budget: never},
		(*cluster).serving},
	{"Group 2 leaves. How many shards does each group serve afterwards?", "group 1: 12, group 2: 0",
		cluster{budget: never, leave: true}, (*cluster).serving},
	{"Group 2 joins. How many of its 6 shards are installed when you publish the configuration?",
		"all 6", cluster{budget: never}, (*cluster).installed},
	{"Group 2 has joined. How many frozen copies are left in group 1?", "none",
		cluster{budget: never}, (*cluster).leftovers},
	{"Group 2 has left. How many frozen copies are left in it?", "none",
		cluster{budget: never, leave: true}, (*cluster).leftovers},
	{"A move fails because another controller has taken over. Do you still publish?",
		"no", cluster{budget: never, refuse: true}, func(w *cluster) string { return yesOrNo(w.published != nil) }},
}

func init() {
	t := gapcases.Table{Gap: 16}
	for _, c := range changes {
		t.Rows = append(t.Rows, gapcases.Row{Case: c.situation, Expected: c.right})
	}
	gapcases.Add(t, func(find gapcases.Finder, row int) string {
		w := changes[row].cluster
		w.change(find)
		return changes[row].describe(&w)
	})

	// For each case, the number of requests that the first controller sends before it crashes.
	stops := []int{0, 1, 5, shardcfg.NShards, never}
	const done = "finish the change"
	gapcases.Add(gapcases.Table{Gap: 20,
		Question: "Group 2 was joining when the last controller stopped. You take over.",
		Needs:    []int{16}, Rows: []gapcases.Row{
			{Case: "It had only stored the next configuration. What do you do?", Expected: done},
			{Case: "It had frozen the first shard. What do you do?", Expected: done},
			{Case: "It had moved two shards and frozen a third. What do you do?", Expected: done},
			{Case: "It had moved all shards, but not published. What do you do?", Expected: done},
			{Case: "It had finished the change. What do you do?", Expected: "nothing"},
		}}, func(find gapcases.Finder, row int) string {
		w := cluster{budget: stops[row]}
		w.change(find)
		w.budget, w.began = never, time.Now()
		next := w.controller(find)
		w.wait(next.InitController)
		if w.budget == never {
			return "nothing"
		}
		num := next.Query().Num
		if num == 2 && w.count(oldGroup, served) == 6 && w.count(newGroup, served) == 6 {
			return done
		}
		return fmt.Sprintf("leave configuration %d; shards served by %s", num, w.serving())
	})
}
