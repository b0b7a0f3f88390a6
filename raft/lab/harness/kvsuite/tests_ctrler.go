//go:build !js

package kvsuite

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
)

// ctrler.go: the tests of the shardctrler until 2024. No group runs: only the configurations count.

func testsOfCtrler(year course.Year) (tests []test) {
	for _, c := range []struct {
		name, title string
		steps       func(*sharded)
	}{
		{"Basic", "Basic leave/join", ctrlerBasic},
		{"MinimalAgain", "minimal movement again", minimalAgain},
		{"Multi", "Multi-group join/leave", ctrlerMulti},
	} {
		if hasOlder(year) && year.Has(c.name) {
			tests = append(tests, test{maxState: -1, body: func(l *lab) { c.steps(newOlder(l, 0, 0)) }, course: suite.Case{
				Name: c.name, Part: 'A', Service: true, Year: year, Servers: perGroup, Title: "Test: " + c.title,
			}})
		}
	}
	return tests
}

// named returns groups with the names of some servers that do not run.
func named(gids ...int) map[int][]string {
	groups := map[int][]string{}
	for _, gid := range gids {
		groups[gid] = []string{fmt.Sprintf("%da", gid), fmt.Sprintf("%db", gid), fmt.Sprintf("%dc", gid)}
	}
	return groups
}

// joins and leaves change the groups, and hasGroups checks the newest configuration. It returns it.
func (s *sharded) joins(gids ...int) {
	s.change("Join", func(c olderCtrler) { c.changes.Join(named(gids...)) })
}

func (s *sharded) leaves(gids ...int) {
	s.change("Leave", func(c olderCtrler) { c.changes.Leave(gids) })
}

func (s *sharded) hasGroups(gids ...int) *shardcfg.ShardConfig {
	cfg := s.sck.query()
	if len(cfg.Groups) != len(gids) {
		s.Failf(WrongConfig, "configuration %d has %d groups, want %v", cfg.Num, len(cfg.Groups), gids)
	}
	least, most := olderShards, 0
	for _, gid := range gids {
		if !slices.Equal(cfg.Groups[tester.Tgid(gid)], named(gid)[gid]) {
			s.Failf(WrongConfig, "configuration %d has servers %v in group %d, want %v",
				cfg.Num, cfg.Groups[tester.Tgid(gid)], gid, named(gid)[gid])
		}
		has := len(shardsOf(cfg, tester.Tgid(gid)))
		least, most = min(least, has), max(most, has)
	}
	for shard, gid := range cfg.Shards[:olderShards] {
		if cfg.Groups[gid] == nil && len(gids) > 0 {
			s.Failf(WrongConfig, "configuration %d gives shard %d to group %d, which is not there", cfg.Num, shard, gid)
		}
	}
	if len(gids) > 0 && most > least+1 {
		s.Failf(WrongConfig, "in configuration %d a group has %d shards, and another one has %d: they may differ by 1",
			cfg.Num, most, least)
	}
	return cfg
}

// stay checks that a change has moved no shard but those from or to some groups.
func (s *sharded) stay(before, after *shardcfg.ShardConfig, unless ...int) {
	for shard, gid := range before.Shards {
		now := after.Shards[shard]
		if now != gid && !slices.Contains(unless, int(gid)) && !slices.Contains(unless, int(now)) {
			s.Failf(WrongConfig, "between configurations %d and %d shard %d moves from group %d to group %d. That is not "+
				"necessary, and as few as possible shall move",
				before.Num, after.Num, shard, gid, now)
		}
	}
}

// same checks that configurations have not changed, whichever server answers. Raft has the same log everywhere.
func (s *sharded) same(before []*shardcfg.ShardConfig, down int) {
	for _, was := range before {
		var is *shardcfg.ShardConfig
		s.sck.call("Query", func(c ctrler) { is = c.(olderCtrler).at(int(was.Num)) })
		if is.String() == was.String() {
			continue
		}
		differs := fmt.Sprintf("has groups %v, and had %v before", is.Groups, was.Groups)
		for shard, gid := range was.Shards {
			if is.Shards[shard] != gid {
				differs = fmt.Sprintf("has shard %d in group %d, and had it in group %d before", shard, is.Shards[shard], gid)
			}
		}
		s.broken.Store(causes.Differ(s.Now(),
			fmt.Sprintf("while server %d is down, configuration %d %s", down, was.Num, differs)))
		s.Failf(rules.RuleBroken, "%s", s.broken.Load().Text)
	}
}

// eachDown crashes one server after another, and looks at the configurations meanwhile.
func (s *sharded) eachDown(configs []*shardcfg.ShardConfig) {
	for i := range s.group().servers {
		s.group().crash(i)
		s.same(configs, i)
		s.group().start(i)
	}
}

func ctrlerBasic(s *sharded) {
	configs := []*shardcfg.ShardConfig{s.hasGroups()}
	s.joins(1)
	configs = append(configs, s.hasGroups(1))
	s.joins(2)
	configs = append(configs, s.hasGroups(1, 2))
	s.leaves(1)
	configs = append(configs, s.hasGroups(2))
	s.leaves(2)
	s.eachDown(append(configs, s.sck.query()))
	s.move()
	s.atOnce(func(c olderCtrler, gid int) {
		c.changes.Join(named(gid + 1000))
		c.changes.Join(named(gid))
		c.changes.Leave([]int{gid + 1000})
	})
	before := s.sck.query()
	few := []int{11, 12, 13, 14, 15}
	for _, gid := range few {
		s.joins(gid)
	}
	more := s.sck.query()
	s.stay(before, more, few...)
	for _, gid := range few {
		s.leaves(gid)
	}
	s.stay(more, s.sck.query(), few...)
}

// move gives shards to groups by hand.
func (s *sharded) move() {
	const first, second = 503, 504
	s.joins(first)
	s.joins(second)
	for shard := range olderShards {
		gid := first + 2*shard/olderShards
		before := s.sck.query()
		s.change("Move", func(c olderCtrler) { c.changes.Move(shard, gid) })
		if after := s.sck.query(); before.Shards[shard] != tester.Tgid(gid) && after.Num <= before.Num {
			s.Failf(WrongConfig, "Move of shard %d to group %d makes no new configuration", shard, gid)
		}
	}
	for shard, gid := range s.sck.query().Shards[:olderShards] {
		if want := tester.Tgid(first + 2*shard/olderShards); gid != want {
			s.Failf(WrongConfig, "shard %d was moved to group %d, and is in group %d", shard, want, gid)
		}
	}
	s.leaves(first)
	s.leaves(second)
}

// atOnce lets ten controllers change the configuration at the same time. Each leaves one group.
func (s *sharded) atOnce(changes func(c olderCtrler, gid int)) {
	const controllers = 10
	var all sync.WaitGroup
	var gids []int
	for i := range controllers {
		c, gid := s.controller(), 100+10*i
		gids = append(gids, gid)
		s.Go(&all, func() { c.wait("Join or Leave", func(c ctrler) { changes(c.(olderCtrler), gid) }) })
	}
	s.await(&all)
	s.hasGroups(gids...)
}

func ctrlerMulti(s *sharded) {
	configs := []*shardcfg.ShardConfig{s.hasGroups()}
	s.joins(1, 2)
	configs = append(configs, s.hasGroups(1, 2))
	s.joins(3)
	configs = append(configs, s.hasGroups(1, 2, 3))
	s.leaves(1, 3)
	configs = append(configs, s.hasGroups(2))
	s.leaves(2)
	s.atOnce(func(c olderCtrler, gid int) {
		c.changes.Join(named(gid, gid+1000, gid+2000))
		c.changes.Leave([]int{gid + 1000, gid + 2000})
	})
	before := s.sck.query()
	few := []int{11, 12, 13, 14, 15}
	s.joins(few...)
	more := s.sck.query()
	s.stay(before, more, few...)
	s.leaves(few...)
	after := s.sck.query()
	s.stay(more, after, few...)
	s.Sleep(time.Second)
	s.eachDown(append(configs, before, more, after))
}

// minimalAgain: a third of the shards moves.
func minimalAgain(s *sharded) {
	s.joins(1)
	s.joins(2)
	two := s.sck.query()
	s.joins(3)
	three := s.sck.query()
	s.leaves(1)
	for _, c := range []struct {
		before, after *shardcfg.ShardConfig
		gid           int
	}{{two, three, 3}, {three, s.sck.query(), 1}} {
		s.stay(c.before, c.after, c.gid)
		moved := 0
		for shard := range olderShards {
			if c.before.Shards[shard] != c.after.Shards[shard] {
				moved++
			}
		}
		if most := olderShards/3 + 1; moved > most {
			s.Failf(WrongConfig, "between configurations %d and %d %d shards move, and %d are enough",
				c.before.Num, c.after.Num, moved, most)
		}
	}
}
