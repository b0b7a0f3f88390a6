//go:build !js

package kvsuite

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
	"tabraft/raft/linearizability"
)

// sharded.go: a service with shards. Its groups come and go, and controllers move shards between them.

const (
	// perGroup is the number of servers of a group.
	perGroup = 3
	// maxGroups is how many groups a test can start, one after another.
	maxGroups = 200
)

// The ways in which only tests of shards fail.
const (
	WrongConfig rules.Kind = "a wrong configuration"
	NotSharded  rules.Kind = "a group answers for others"
	StaysLarge  rules.Kind = "moved data stays behind"
)

// A sharded is one run of a test of the service with shards.
type sharded struct {
	*lab
	keys        []string    // that the test writes. The first ones have one of each shard
	sck         *controller // that of the test itself
	first       *client     // writes all keys before groups change
	older       *older      // nil since 2025
	requests    *causes.Shards
	broken      atomic.Pointer[rules.Finding] // by a request
	newest      atomic.Int64
	controllers atomic.Int64
}

// newSharded prepares a run that starts up to a number of groups.
func newSharded(l *lab, groups int) *sharded {
	s := &sharded{lab: l, keys: keysOfShards(), requests: causes.NewShards()}
	s.newest.Store(int64(shardcfg.Gid1))
	for gid := shardcfg.Gid1; int(gid) <= groups; gid++ {
		for i := range perGroup {
			s.AddServers(fmt.Sprintf("%d of group %d", i, gid))
		}
	}
	l.shards = s
	return s
}

// withShards returns the steps of a test. Before them, the service has one group with all shards.
func withShards(steps func(*sharded)) func(*lab) {
	return func(l *lab) {
		s := newSharded(l, maxGroups)
		s.sck = s.controller()
		cfg := shardcfg.MakeShardConfig()
		cfg.JoinBalance(map[tester.Tgid][]string{shardcfg.Gid1: s.startGroup(shardcfg.Gid1)})
		s.sck.call("InitConfig", func(c ctrler) { c.InitConfig(cfg) })
		s.first = s.client(0)
		steps(s)
	}
}

// step implements explainer. It fails the test if two groups serve a shard.
func (s *sharded) step(w way, e labrpc.Event) {
	group, server := s.groupIn(w.server)
	f := s.requests.Step(s.Now(), w.client, group, server, e)
	switch {
	case s.older != nil && group > 0:
		s.older.ByClient(s.Now(), w.client, w.server, e)
	case s.older == nil && f != nil && s.broken.CompareAndSwap(nil, f):
		s.Violation(f.Text)
	}
}

// groupIn returns the group of a server, by its number among all, and its number there.
func (s *sharded) groupIn(number int) (group, server int) {
	if number < s.Servers {
		return 0, number
	}
	return (number-s.Servers)/perGroup + int(shardcfg.Gid1), (number - s.Servers) % perGroup
}

// asOfRaft implements explainer. If a leader does not answer for long, its Raft may stand still.
func (s *sharded) asOfRaft(f *suite.Failure) rules.Kind {
	if f.Kind != NoAnswer && f.Kind != rules.Timeout {
		return f.Kind
	}
	now := time.Duration(f.At * float64(time.Second))
	if group := s.requests.Leaderless(now, perGroup); group > 0 {
		s.ExplainWith(s.groupOf(group).watch)
		return rules.NoLeader
	}
	if group := s.requests.Waits(now); group > 0 {
		s.ExplainWith(s.groupOf(group).watch)
		return rules.Stalled
	}
	return f.Kind
}

// explain implements explainer.
func (s *sharded) explain(f *suite.Failure, ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	if f.Kind == rules.Panicked {
		return causes.Panicked(f.Message)
	}
	if broken := s.broken.Load(); broken != nil && f.Kind == rules.RuleBroken {
		return broken
	}
	if f.Finding != nil && s.asOfRaft(f) != f.Kind {
		return nil
	}
	if s.older != nil {
		return s.older.explain(f, ops, verdict)
	}
	if why := cmp.Or(s.requests.Store(), s.requests.Plans()); why != nil {
		return why
	}
	now := time.Duration(f.At * float64(time.Second))
	switch f.Kind {
	case Contradiction:
		return s.requests.Contradiction(ops, verdict)
	case NoAnswer, TooSlow, rules.Timeout:
		return s.requests.Unanswered(ops, now)
	case WrongConfig:
		return s.requests.Unchanged(now)
	case StaysLarge:
		return s.requests.Undeleted()
	}
	return nil
}

// stalled implements explainer.
func (s *sharded) stalled() bool {
	return s.older == nil && s.requests.Stalled(s.history.Ops(), s.Now(), stallLimit)
}

// served implements explainer.
func (s *sharded) served() []rules.ShardChange { return s.requests.Served() }

// restart starts the servers of a group that is down.
func (s *sharded) restart(gid tester.Tgid) {
	g := s.of(gid)
	if _, snapshot := g.largest(); snapshot > 0 {
		s.requests.Restarts(s.Now(), g.id)
		if s.older != nil {
			s.older.Restarts[g.id] = s.Now()
		}
	}
	g.startAll()
}

// startGroup makes a group and returns the names of its servers. A group that had this id before is gone, and its
// servers have lost everything.
func (s *sharded) startGroup(gid tester.Tgid) []string {
	name := fmt.Sprintf("group %d", gid)
	g := &group{l: s.lab, id: int(gid), watch: s.WatchGroup(int(gid), name, perGroup), calls: causes.NewRecorder(perGroup)}
	for i := range perGroup {
		g.add(s.Servers + int(gid-shardcfg.Gid1)*perGroup + i)
	}
	s.requests.Begins(s.Now(), int(gid))
	s.mu.Lock()
	s.groups = append(slices.Clone(s.groups), g)
	s.mu.Unlock()
	g.startAll()
	return g.names()
}

func (s *sharded) of(gid tester.Tgid) *group { return s.groupOf(int(gid)) }

// newGid returns the id of a group that there has never been.
func (s *sharded) newGid() tester.Tgid {
	gid := tester.Tgid(s.newest.Add(1))
	if gid > maxGroups {
		s.Failf(rules.Timeout, "the test has started %d groups, since the configuration changes too often", maxGroups)
	}
	return gid
}

// A ctrler is a student's ShardCtrler.
type ctrler = shardcfg.Controller

// A controller is a student's ShardCtrler with its connection.
type controller struct {
	*connection
	id     int64
	ctrler ctrler
}

func (s *sharded) controller() *controller {
	c := &controller{connection: s.connect(), id: s.controllers.Add(1)}
	s.requests.Is(c.client, c.name())
	s.CallAs(c.name(), "the function that makes a controller", func() {
		made := c.made(s.functions.controller)
		var ok bool
		if c.ctrler, ok = made.(ctrler); !ok {
			c.ctrler, ok = olderCtrlerOf(made)
		}
		if !ok {
			s.Failf(WrongAnswer, "the function that makes a controller returns a %T, which lacks a method in the form of the "+
				"course", made)
		}
	})
	return c
}

// made calls a function that makes a client of any kind.
func (c *connection) made(by function, more ...any) any {
	ctrlers := c.to(c.l.group().names())
	return by.call(append([]any{ctrlers, tester.ClntTo(c.end), "", []string(nil), ctrlers[0], c.end}, more...)...)
}

func (c *controller) name() string { return fmt.Sprintf("controller %d", c.id) }

// call calls a method of the student's controller. All groups that it needs must be up, so it returns in time.
func (c *controller) call(what string, f func(ctrler)) {
	var done sync.WaitGroup
	c.l.Go(&done, func() { c.wait(what, f) })
	if c.l.within(answerLimit, &done) < 0 {
		c.l.FailWaiting(NoAnswer, "%s of %s has not returned for %v, although %s", what, c.name(), answerLimit,
			c.l.whoIsUp())
	}
}

// wait is like call, but may take any time.
func (c *controller) wait(what string, f func(ctrler)) {
	c.l.CallAs(c.name(), what, func() { f(c.ctrler) })
}

func (c *controller) query() (cfg *shardcfg.ShardConfig) {
	c.wait("Query", func(sck ctrler) { cfg = sck.Query() })
	if cfg == nil {
		c.l.Failf(WrongConfig, "Query of %s returns nil", c.name())
	}
	return cfg
}

// client makes a client of all groups.
func (s *sharded) client(id int) *client {
	sck, to := s.controller(), s.connect()
	for _, clerk := range []int64{sck.client, to.client} {
		s.requests.Is(clerk, fmt.Sprintf("client %d", id))
	}
	c := &client{l: s.lab, id: id, ways: []way{{to.client, 0}}, outside: to, known: map[string]uint64{}}
	s.CallAsClient(c.id, "MakeClerk", func() {
		made, err := asClerk(to.made(s.functions.clerk, sck.ctrler))
		if err != nil {
			s.Failf(WrongAnswer, "%v", err)
		}
		c.texts, _ = made.(textClerk)
		c.versions, _ = made.(kvtest.IKVClerk)
	})
	return c
}

// judge checks that all answers so far fit together.
func (s *sharded) judge() {
	ops := s.history.Ops()
	if s.older != nil {
		s.older.judge(ops)
	}
	v := linearizability.Check(ops)
	s.verdict.Store(&v)
	switch {
	case v.Undecided:
		s.Warnf("%s", v.Text)
	case !v.OK:
		s.Failf(Contradiction, "%s", v.Text)
	}
}

// strangers ask each group for keys of the shards that other groups have, like clients with an old configuration. The
// groups must refuse: see step.
func (s *sharded) strangers(groups ...tester.Tgid) { s.ExtraSteps(func() { s.askAsStrangers(groups) }) }

func (s *sharded) askAsStrangers(groups []tester.Tgid) {
	cfg := s.sck.query()
	for _, gid := range groups {
		c := s.connect()
		s.requests.Is(c.client, "a client with an old configuration")
		ck, ok := s.functions.groupClerk.call([]*labrpc.ClientEnd(nil), tester.ClntTo(c.end), "",
			s.of(gid).names(), &labrpc.ClientEnd{}, c.end).(interface {
			Get(key string) (string, rpc.Tversion, rpc.Err)
		})
		if !ok {
			s.Failf(WrongAnswer, "what MakeClerk of a group returns lacks Get in the form of the course")
		}
		var asks sync.WaitGroup
		s.Go(&asks, func() {
			for _, where := range s.keys[:shardcfg.NShards] {
				if cfg.Shards[shardcfg.Key2Shard(where)] != gid {
					s.CallAs("client", "Get", func() { ck.Get(where) })
				}
			}
		})
		s.within(time.Second, &asks) // some clients ask until the group has the shard
	}
}

// shardsOf returns the shards of a group in words.
func shardsOf(cfg *shardcfg.ShardConfig, gid tester.Tgid) (shards []int) {
	for shard, g := range cfg.Shards {
		if g == gid {
			shards = append(shards, shard)
		}
	}
	return shards
}

// pause is the time between two changes of the configuration.
const pause = 200 * time.Millisecond
