//go:build !js

package kvsuite

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
)

// shards.go: the tests of a service with shards.

func init() {
	shardTests = map[course.Kind]func(course.Year) []test{
		course.Shards: testsOfShards, course.ShardCtrler: testsOfCtrler, course.ShardKV: testsOfOlder,
	}
}

func testsOfShards(year course.Year) []test {
	one := func(name, title string, unreliable bool, clients int, steps func(*sharded)) test {
		return test{clients: clients, maxState: -1, body: withShards(steps), course: suite.Case{
			Name: name, Part: name[len(name)-1], Service: true, Year: year, Servers: 1, Unreliable: unreliable,
			Title: fmt.Sprintf("Test (%s): %s", name[len(name)-2:], title) + network(unreliable),
		}}
	}
	tests := []test{
		one("InitQuery5A", "Init and Query ...", false, 0, nil),
		one("StaticOneShardGroup5A", "one shard group ...", false, 1, staticOneGroup),
		one("JoinBasic5A", "a group joins...", false, 1, joinBasic),
		one("DeleteBasic5A", "delete ...", false, 1, deleteBasic),
		one("JoinLeaveBasic5A", "basic groups join/leave ...", false, 1, joinLeaveBasic),
		one("ManyJoinLeaveReliable5A", "many groups join/leave ...", false, 1, manyJoinLeave),
		one("ManyJoinLeaveUnreliable5A", "many groups join/leave ...", true, 1, manyJoinLeave),
		one("Shutdown5A", "shutdown ...", false, 1, shutdown),
		one("ProgressShutdown5A", "progress ...", false, 1, progressShutdown),
		one("ProgressJoin5A", "progress ...", false, 1, progressJoin),
		one("OneConcurrentClerkReliable5A", "one concurrent clerk reliable...", false, 1, whileGroupsChange),
		one("ManyConcurrentClerkReliable5A", "many concurrent clerks reliable...", false, 10, whileGroupsChange),
		one("OneConcurrentClerkUnreliable5A", "one concurrent clerk unreliable ...", true, 1, whileGroupsChange),
		one("ManyConcurrentClerkUnreliable5A", "many concurrent clerks unreliable...", true, 10, whileGroupsChange),
		one("JoinLeave5B", "Join/leave while a shardgrp is down...", false, 1, changeWhileDown),
		one("RecoverCtrler5B", "recover controller ...", false, 0, replaced(5, false)),
		one("ConcurrentReliable5C", "Concurrent ctrlers ...", false, 1, rivalControllers),
		one("AcquireLockConcurrentUnreliable5C", "Concurrent ctrlers ...", true, 1, rivalControllers),
		one("PartitionControllerJoin5C", "partition controller in join...", false, 1, cutOffInJoin),
		one("PartitionRecoveryReliableNoClerk5C", "controllers with leased leadership ...", false, 0, replaced(5, true)),
		one("PartitionRecoveryUnreliableNoClerk5C", "controllers with leased leadership ...", true, 0, replaced(3, true)),
		one("PartitionRecoveryReliableClerks5C", "controllers with leased leadership ...", false, 5, replaced(5, true)),
		one("PartitionRecoveryUnreliableClerks5C", "controllers with leased leadership ...", true, 5, replaced(3, true)),
	}
	tests[0].body = initQuery
	tests[3].maxState = 10 * maxState
	return tests
}

// keysOfShards has five keys of each shard. The first ones have one of each.
var keysOfShards = sync.OnceValue(func() (keys []string) {
	const each = 5
	of := [shardcfg.NShards]int{}
	keys = make([]string, each*shardcfg.NShards)
	for n, found := 0, 0; found < len(keys); n++ {
		if shard := shardcfg.Key2Shard(key(n)); of[shard] < each {
			keys[of[shard]*shardcfg.NShards+int(shard)] = key(n)
			of[shard]++
			found++
		}
	}
	return keys
})

// initQuery: the store keeps the first configuration.
func initQuery(l *lab) {
	s := newSharded(l, maxGroups)
	sck := s.controller()
	cfg := shardcfg.MakeShardConfig()
	cfg.JoinBalance(map[tester.Tgid][]string{shardcfg.Gid1: {"xxx"}})
	sck.call("InitConfig", func(c ctrler) { c.InitConfig(cfg) })
	if got := sck.query(); got.String() != cfg.String() {
		s.Failf(WrongConfig, "Query returns %s after InitConfig(%s)", got, cfg)
	}
}

// fill writes all keys, each with a text of this size.
func (s *sharded) fill(size int) {
	s.inTime(func() {
		for _, where := range s.keys {
			s.first.write(where, where+strings.Repeat(".", size))
		}
	})
}

// inTime runs f, which asks the service, and must end while all groups are up.
func (s *sharded) inTime(f func()) {
	var asks sync.WaitGroup
	s.Go(&asks, f)
	s.await(&asks)
}

// check reads all keys.
func (s *sharded) check() {
	s.inTime(func() {
		for _, where := range s.keys {
			s.first.get(where)
		}
	})
	s.judge()
}

// join and leave change the configuration by one group. They report whether that has worked: another controller may
// have been faster.
func (s *sharded) join(c *controller, gid tester.Tgid) bool {
	cfg := c.query().Copy()
	if !cfg.JoinBalance(map[tester.Tgid][]string{gid: s.of(gid).names()}) {
		s.Failf(WrongConfig, "Query of %s returns configuration %d with group %d, which is about to join", c.name(), cfg.Num,
			gid)
	}
	c.wait("ChangeConfigTo", func(sck ctrler) { sck.ChangeConfigTo(cfg) })
	return c.query().IsMember(gid)
}

func (s *sharded) leave(c *controller, gid tester.Tgid) bool {
	cfg := c.query().Copy()
	if !cfg.LeaveBalance([]tester.Tgid{gid}) {
		s.Failf(WrongConfig, "Query of %s returns configuration %d without group %d, which is about to leave", c.name(),
			cfg.Num, gid)
	}
	c.wait("ChangeConfigTo", func(sck ctrler) { sck.ChangeConfigTo(cfg) })
	return !c.query().IsMember(gid)
}

// joinNew starts a group that joins, and leaveAndEnd ends a group that leaves.
func (s *sharded) joinNew(c *controller, gid tester.Tgid) bool {
	s.startGroup(gid)
	joined := s.join(c, gid)
	s.Sleep(pause)
	return joined
}

func (s *sharded) leaveAndEnd(c *controller, gid tester.Tgid) bool {
	if !s.leave(c, gid) {
		return false
	}
	s.of(gid).crashAll()
	s.Sleep(pause)
	return true
}

// must runs a change of the configuration that nothing can prevent. All groups that it needs are up.
func (s *sharded) must(change func(*controller, tester.Tgid) bool, groups ...tester.Tgid) {
	for _, gid := range groups {
		var done sync.WaitGroup
		changed := false
		s.Go(&done, func() { changed = change(s.sck, gid) })
		if s.within(answerLimit, &done) < 0 {
			s.FailWaiting(NoAnswer, "a change of the configuration with group %d has not ended after %v, although %s", gid,
				answerLimit, s.whoIsUp())
		}
		if !changed {
			cfg := s.sck.query()
			s.Failf(WrongConfig, "no other controller was there, and ChangeConfigTo has changed nothing: configuration %d "+
				"still has shards %v in group %d", cfg.Num, shardsOf(cfg, gid), gid)
		}
	}
}

// joinSome lets new groups join.
func (s *sharded) joinSome(n int) (groups []tester.Tgid) {
	for range n {
		groups = append(groups, s.newGid())
	}
	s.must(s.joinNew, groups...)
	return groups
}

// readers makes a client for each key.
func (s *sharded) readers() (readers []*client) {
	for i := range s.keys {
		readers = append(readers, s.client(1+i))
	}
	return readers
}

// tryAll lets each client read its key. It returns those that were answered after a while, and the reads, which go on.
func (s *sharded) tryAll(readers []*client) (answered map[string]bool, reads *sync.WaitGroup) {
	const patience = 2 * time.Second
	reads = &sync.WaitGroup{}
	ended := make([]atomic.Bool, len(s.keys))
	for i, where := range s.keys {
		s.Go(reads, func() {
			readers[i].get(where)
			ended[i].Store(true)
		})
	}
	s.Sleep(patience)
	answered = map[string]bool{}
	for i, where := range s.keys {
		answered[where] = ended[i].Load()
	}
	return answered, reads
}

// without shuts a group down and reads all keys. Those of its shards must wait for it.
func (s *sharded) without(gid tester.Tgid) {
	s.of(gid).crashAll()
	answered, reads := s.tryAll(s.readers())
	if !slices.Contains(slices.Collect(maps.Values(answered)), false) {
		s.judge()
		s.Failf(NotSharded, "group %d is down, and yet all keys can be read, also those of its shards %v", gid,
			shardsOf(s.sck.query(), gid))
	}
	if s.older != nil {
		s.older.othersAnswer(gid, answered)
	}
	s.restart(gid)
	s.await(reads)
	s.judge()
}

// staticOneGroup: one group works without its leader.
func staticOneGroup(s *sharded) {
	s.fill(0)
	s.check()
	g := s.of(shardcfg.Gid1)
	leader, _ := g.leader()
	g.crash(leader)
	s.check()
}

// joinBasic: a group that joins gets half of the shards.
func joinBasic(s *sharded) {
	s.fill(0)
	before := s.sck.query().Num
	second := s.joinSome(1)[0]
	if now := s.sck.query().Num; now != before+1 {
		s.Failf(WrongConfig, "a group has joined, and configuration %d was followed by %d", before, now)
	}
	for _, gid := range []tester.Tgid{shardcfg.Gid1, second} {
		s.without(gid)
		s.check()
	}
	s.strangers(shardcfg.Gid1, second)
}

// deleteBasic: a group forgets what it has given away.
func deleteBasic(s *sharded) {
	const size, more, rounds = 1000, 10_000, 10
	s.fill(size)
	largest := func(gid tester.Tgid) int {
		_, snapshot := s.of(gid).largest()
		return snapshot
	}
	before := largest(shardcfg.Gid1)
	second := s.joinSome(1)[0]
	for round := range rounds { // so that all servers take a snapshot
		s.check()
		now := largest(shardcfg.Gid1) + largest(second)
		if round > 0 && now <= before+more {
			break
		}
		if round == rounds-1 {
			s.Failf(StaysLarge, "the snapshots of groups %d and %d have %d bytes together; before half of the shards moved, "+
				"one had %d, and %d more are allowed", shardcfg.Gid1, second, now, before, more)
		}
	}
	for _, gid := range []tester.Tgid{shardcfg.Gid1, second} { // they begin with a snapshot
		s.of(gid).crashAll()
		s.restart(gid)
	}
	s.strangers(shardcfg.Gid1, second)
	s.check()
}

// joinLeaveBasic: the first group leaves, and comes back.
func joinLeaveBasic(s *sharded) {
	s.fill(0)
	second := s.joinSome(1)[0]
	s.without(shardcfg.Gid1)
	s.check()
	s.must(s.leave, shardcfg.Gid1)
	s.of(shardcfg.Gid1).crashAll()
	s.check()
	s.restart(shardcfg.Gid1)
	s.must(s.join, shardcfg.Gid1)
	s.check()
	s.without(second)
}

// manyGroups is how many groups join and leave in the tests of many.
const manyGroups = 8

func manyJoinLeave(s *sharded) {
	s.fill(0)
	groups := s.joinSome(manyGroups)
	s.without(groups[0])
	s.check()
	s.must(s.leaveAndEnd, groups...)
	s.check()
}

// shutdown: all groups restart.
func shutdown(s *sharded) {
	s.fill(0)
	groups := append(s.joinSome(2), shardcfg.Gid1)
	s.without(groups[0])
	s.check()
	for _, gid := range groups {
		s.of(gid).crashAll()
	}
	for _, gid := range groups {
		s.restart(gid)
	}
	s.check()
}

// progressShutdown: two groups are down, and the others go on.
func progressShutdown(s *sharded) {
	const limit = 2 * time.Second
	s.fill(0)
	groups := s.joinSome(4)
	for _, gid := range groups[:2] {
		s.of(gid).crashAll()
	}
	cfg := s.sck.query()
	var reads sync.WaitGroup
	s.Go(&reads, func() {
		for _, where := range s.keys {
			if gid := cfg.Shards[shardcfg.Key2Shard(where)]; gid == groups[2] || gid == groups[3] {
				s.first.get(where)
			}
		}
	})
	if s.within(limit, &reads) < 0 {
		s.FailWaiting(NoAnswer, "%s, although only groups %v are down", s.open(), groups[:2])
	}
	s.judge()
}

// progressJoin: shards that do not move are served while others do.
func progressJoin(s *sharded) {
	const lasts, least, rest = 4 * time.Second, 100, 5 * time.Millisecond
	s.fill(0)
	s.joinSome(4)
	guest := s.newGid()
	with := s.sck.query().Copy()
	with.JoinBalance(map[tester.Tgid][]string{guest: {"xxx"}})
	without := with.Copy()
	without.LeaveBalance([]tester.Tgid{guest})
	busy := map[tester.Tgid]bool{} // groups that move shards
	for shard, gid := range without.Shards {
		busy[gid] = busy[gid] || with.Shards[shard] != gid
	}
	var over atomic.Bool
	var changes, reads sync.WaitGroup
	s.Go(&changes, func() {
		for !over.Load() {
			s.must(s.joinNew, guest)
			s.must(s.leaveAndEnd, guest)
		}
	})
	n := 0
	s.Go(&reads, func() {
		for begun := s.Now(); s.Now()-begun < lasts; {
			for _, where := range s.keys {
				if shard := shardcfg.Key2Shard(where); with.Shards[shard] == without.Shards[shard] && busy[with.Shards[shard]] {
					s.first.get(where)
					n++
					s.Sleep(rest)
				}
			}
		}
	})
	if s.within(2*lasts, &reads) < 0 || n < least {
		s.FailWaiting(TooSlow, "while a group joins and leaves, %d reads of shards that stay were answered in %v, and at "+
			"least %d are needed", n, lasts, least)
	}
	over.Store(true)
	s.await(&changes)
	s.judge()
}

// work is what a client does while groups change: it writes and reads one key of each shard.
func (s *sharded) work(c *client, over *atomic.Bool) {
	keys := s.keys[:min(len(s.keys), shardcfg.NShards)]
	for n := 0; !over.Load(); n++ {
		where := keys[s.Intn(len(keys))]
		if c.texts != nil {
			if !s.randomKeys {
				where = keys[c.id%len(keys)]
			}
			c.append(where, fmt.Sprintf("x %d %d y", c.id, n))
			s.Sleep(time.Duration(s.Intn(s.clients*10)) * time.Millisecond)
			continue
		}
		c.put(where, fmt.Sprintf("%d of client %d", n, c.id), c.known[where])
		c.get(where)
		s.Sleep(time.Duration(s.Intn(s.clients*40)) * time.Millisecond)
	}
}

// whileWorking runs steps while clients work, and checks all answers.
func (s *sharded) whileWorking(steps func()) {
	var clients sync.WaitGroup
	var over atomic.Bool
	for id := range s.clients {
		c := s.client(1 + id)
		s.Go(&clients, func() { s.work(c, &over) })
	}
	steps()
	over.Store(true)
	s.await(&clients)
	s.judge()
}

func whileGroupsChange(s *sharded) {
	s.whileWorking(func() {
		groups := s.joinSome(manyGroups)
		s.must(s.leaveAndEnd, groups...)
	})
}

// changeWhileDown: a change needs the group that has the shards. It waits until the group is back.
func changeWhileDown(s *sharded) {
	const down, limit = 2 * time.Second, 5 * time.Second
	s.fill(0)
	second := s.newGid()
	before := s.sck.query().Num
	for _, c := range []struct {
		what   string
		down   tester.Tgid
		change func() bool
	}{
		{"a join", shardcfg.Gid1, func() bool { return s.joinNew(s.sck, second) }},
		{"a leave", second, func() bool { return s.leave(s.sck, shardcfg.Gid1) }},
	} {
		s.of(c.down).crashAll()
		var change, reads sync.WaitGroup
		changed := false
		s.Go(&change, func() { changed = c.change() })
		s.Sleep(down / 2)
		for i, where := range s.keys[:shardcfg.NShards] { // a shard that waits for its new group must not be read
			reader := s.client(1 + i)
			s.Go(&reads, func() { reader.get(where) })
		}
		if s.within(down/2, &change) >= 0 {
			s.Failf(WrongConfig, "%s has ended while group %d, which takes part in it, is down", c.what, c.down)
		}
		s.restart(c.down)
		if s.within(limit, &change) < 0 {
			s.FailWaiting(NoAnswer, "%s has not ended %v after the start of group %d, for which it had to wait", c.what, limit,
				c.down)
		}
		if !changed {
			s.Failf(WrongConfig, "%s has ended, and has changed nothing", c.what)
		}
		s.await(&reads)
	}
	if now := s.sck.query().Num; now != before+2 {
		s.Failf(WrongConfig, "the configuration was changed twice, and %d was followed by %d", before, now)
	}
	s.check()
}

// rivalControllers: several controllers change the configuration at the same time.
func rivalControllers(s *sharded) {
	const lasts, rivals, beat = 2 * time.Second, 4, 100 * time.Millisecond
	s.fill(0)
	var all sync.WaitGroup
	var over atomic.Bool
	for range rivals {
		s.Go(&all, func() {
			for !over.Load() {
				c, gid := s.controller(), s.newGid()
				c.wait("InitController", ctrler.InitController)
				s.startGroup(gid)
				s.Sleep(beat - s.Now()%beat) // so that several change the same configuration
				if s.join(c, gid) {
					s.Sleep(pause)
					s.leaveAndEnd(c, gid)
				}
			}
		})
	}
	s.whileWorking(func() { s.Sleep(lasts) })
	over.Store(true)
	s.await(&all)
	s.check()
	var up []tester.Tgid
	for gid := shardcfg.Gid1; gid <= tester.Tgid(s.newest.Load()); gid++ {
		if g := s.of(gid); g.servers[0].run.Load() != nil {
			up = append(up, gid)
		}
	}
	s.strangers(up...)
}

// cutOffInJoin: a controller is cut off while it waits for a group. The next one finishes the join. When the old one is
// back, it must change nothing.
func cutOffInJoin(s *sharded) {
	s.fill(0)
	old, gid := s.controller(), s.newGid()
	old.call("InitController", ctrler.InitController)
	s.startGroup(gid)
	s.of(gid).crashAll()
	var join sync.WaitGroup
	s.Go(&join, func() { s.join(old, gid) })
	s.Sleep(time.Second)
	old.reach(nowhere)
	s.Sleep(time.Second)
	s.restart(gid)
	next := s.controller()
	next.call("InitController", ctrler.InitController)
	if cfg := next.query(); !cfg.IsMember(gid) {
		s.Failf(WrongConfig, "a controller was cut off while group %d joined. The next one has not finished that: "+
			"configuration %d has no shard in group %d", gid, cfg.Num, gid)
	}
	old.reach(everywhere)
	s.await(&join)
	s.Sleep(time.Second)
	s.check()
}

// replaced returns a test in which controllers are cut off in the middle of a change, again and again. If they return,
// each comes back after the next one has finished its change.
func replaced(times int, returns bool) func(*sharded) {
	return func(s *sharded) {
		if s.clients == 0 {
			s.fill(0)
		}
		s.whileWorking(func() {
			for range times {
				s.replace(returns)
				if s.clients == 0 {
					s.check()
				}
			}
		})
	}
}

// A change is what a controller is doing.
type change struct {
	gid   tester.Tgid
	joins bool
	since time.Duration
}

func (s *sharded) replace(returns bool) {
	const works, surely = time.Second, time.Second
	old := s.controller()
	old.call("InitController", ctrler.InitController)
	before := s.sck.query().Num
	var present atomic.Pointer[change]
	var over atomic.Bool
	var changes sync.WaitGroup
	s.Go(&changes, func() {
		for !over.Load() {
			gid := s.newGid()
			s.startGroup(gid)
			present.Store(&change{gid, true, s.Now()})
			joined := s.join(old, gid)
			present.Store(nil)
			if !joined || over.Load() {
				return
			}
			s.Sleep(pause)
			present.Store(&change{gid, false, s.Now()})
			left := s.leave(old, gid)
			present.Store(nil)
			if !left {
				return
			}
			s.Sleep(pause)
		}
	})
	s.Sleep(works + time.Duration(s.Intn(400))*time.Millisecond)
	s.of(shardcfg.Gid1).crashAll()
	// Every change needs this group, so the controller is soon in the middle of one.
	was := present.Load()
	for ; was == nil || s.Now()-was.since < surely; was = present.Load() {
		s.Sleep(10 * time.Millisecond)
	}
	old.reach(nowhere)
	over.Store(true)
	if returns {
		s.Sleep(time.Second)
	}
	s.restart(shardcfg.Gid1)

	next := s.controller()
	next.call("InitController", ctrler.InitController)
	cfg := next.query()
	what := map[bool]string{true: "joined", false: "left"}[was.joins]
	if cfg.Num <= before || cfg.IsMember(was.gid) != was.joins {
		s.Failf(WrongConfig, "a controller was cut off while group %d %s. The next one has not finished that: "+
			"configuration %d has shards %v in this group", was.gid, what, cfg.Num, shardsOf(cfg, was.gid))
	}
	if was.joins && !s.leave(next, was.gid) {
		s.Failf(WrongConfig, "group %d cannot leave, although no other controller is there", was.gid)
	}
	if returns {
		s.Sleep(pause) // clients write to what has moved
		old.reach(everywhere)
		s.await(&changes)
	}
}
