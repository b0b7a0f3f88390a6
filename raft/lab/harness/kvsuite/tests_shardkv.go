//go:build !js

package kvsuite

import (
	"fmt"
	"reflect"
	"strconv"
	"strings"
	"time"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
	"tabraft/raft/linearizability"
)

// older.go: the tests of a service with shards until 2024. Its groups ask the servers of the shardctrler themselves,
// and send one another the shards that move.

// olderShards is the number of shards. A key's shard follows from its first letter.
const olderShards = 10

func olderShard(key string) int { return int(key[0]) % olderShards }

// An older is what a sharded has more for these services.
type older struct {
	*causes.Older
	s   *sharded
	old []*client // by key: clients with an old configuration
}

// newOlder makes the three groups of the tests. Unlike in later years, they run before they join.
func newOlder(l *lab, groups, keys int) *sharded {
	s := newSharded(l, groups)
	s.keys = nil
	for n := range keys {
		s.keys = append(s.keys, key(n))
	}
	l.calls = causes.NewRecorder(l.Servers + groups*perGroup)
	s.older = &older{s: s, Older: &causes.Older{Recorder: l.calls, Shard: olderShard, Restarts: map[int]time.Duration{},
		Group: func(server int) int { group, _ := s.groupIn(server); return group }}}
	s.sck = s.controller()
	s.learn()
	for range groups {
		s.startGroup(tester.Tgid(s.newest.Load()))
		s.newest.Add(1)
	}
	return s
}

// An olderCtrler is a student's Clerk of the shardctrler. The methods of later years are missing.
type olderCtrler struct {
	ctrler
	changes interface {
		Join(servers map[int][]string)
		Leave(gids []int)
		Move(shard int, gid int)
	}
}

func olderCtrlerOf(made any) (c olderCtrler, ok bool) {
	query := reflect.ValueOf(made).MethodByName("Query")
	if !query.IsValid() || query.Type().NumIn() != 1 || query.Type().In(0).Kind() != reflect.Int ||
		query.Type().NumOut() != 1 || query.Type().Out(0).Kind() != reflect.Struct {
		return c, false
	}
	for _, name := range []string{"Num", "Shards", "Groups"} {
		if _, has := query.Type().Out(0).FieldByName(name); !has {
			return c, false
		}
	}
	c.changes, ok = made.(interface {
		Join(servers map[int][]string)
		Leave(gids []int)
		Move(shard int, gid int)
	})
	return c, ok
}

// Query returns the newest configuration, and at the one with a number. They have the form of later years.
func (c olderCtrler) Query() *shardcfg.ShardConfig { return c.at(-1) }

func (c olderCtrler) at(num int) *shardcfg.ShardConfig {
	query := reflect.ValueOf(c.changes).MethodByName("Query")
	is := query.Call([]reflect.Value{reflect.ValueOf(num)})[0]
	cfg := shardcfg.MakeShardConfig()
	cfg.Num = shardcfg.Tnum(is.FieldByName("Num").Int())
	for shard := range min(olderShards, is.FieldByName("Shards").Len()) {
		cfg.Shards[shard] = tester.Tgid(is.FieldByName("Shards").Index(shard).Int())
	}
	groups, _ := is.FieldByName("Groups").Interface().(map[int][]string)
	for gid, servers := range groups {
		cfg.Groups[tester.Tgid(gid)] = servers
	}
	return cfg
}

// change lets the test's own controller change the configuration.
func (s *sharded) change(what string, how func(olderCtrler)) {
	s.sck.call(what, func(c ctrler) { how(c.(olderCtrler)) })
	s.learn()
}

// learn reads the configurations that are new.
func (s *sharded) learn() {
	newest := int(s.sck.query().Num)
	for num := len(s.older.Owners); num <= newest; num++ {
		owners := make([]int, olderShards)
		s.sck.call("Query", func(c ctrler) {
			for shard, gid := range c.(olderCtrler).at(num).Shards[:olderShards] {
				owners[shard] = int(gid)
			}
		})
		s.older.Owners, s.older.Since = append(s.older.Owners, owners), append(s.older.Since, s.Now())
	}
}

// judge fails the test if a group has served a shard that was another's.
func (o *older) judge(ops []linearizability.Op) {
	if f := o.Served(ops); f != nil {
		o.s.broken.Store(f)
		o.s.Violation(f.Text)
		o.s.Sleep(0) // ends if the test has failed
	}
}

func (o *older) explain(f *suite.Failure, ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	switch f.Kind {
	case Contradiction:
		return o.Contradiction(ops, verdict)
	case NoAnswer, TooSlow, rules.Timeout:
		return o.Unanswered(ops, time.Duration(f.At*float64(time.Second)))
	}
	return nil
}

// An olderRow is a test of the service. Its steps are those of do.
type olderRow struct {
	name, title string
	part        byte
	unreliable  bool
	maxState    int
	// Clients work during the second steps, if there are any.
	before, during string
}

const (
	everybodyRestarts = "down 1 2 3; up 1 2 3"
	comeAndGo         = "wait 150; join 2; wait 500; join 3; wait 500; leave 1; wait 500; leave 2; wait 500; " +
		"join 2; join 1; wait 2000"
	onceAround       = "join 2; leave 1; join 3; wait 3000; read 3; leave 2; join 1; leave 3; wait 3000; read 3; "
	restartsAndMoves = "join 3; join 2; pause; " + everybodyRestarts + "; pause; leave 2; leave 3; pause; "
)

var olderRows = []olderRow{
	{name: "StaticShards", title: "static shards", part: 'A', maxState: -1,
		before: "join 1; join 2; write; read; without 2; read"},
	{name: "Rejection", title: "rejection", part: 'A', maxState: -1,
		before: "join 1; write; old; join 2; wait 1000; read; refused"},
	{name: "JoinLeave", title: "join then leave", maxState: -1,
		before: "join 1; write; read; join 2; append; leave 1; append; wait 1000; sizes; down 1; read"},
	{name: "Snapshot", title: "snapshots, join, and leave", maxState: 1000,
		before: "join 1; write; read; join 2; join 3; leave 1; append; leave 2; join 1; append; " +
			"wait 1000; read; wait 1000; sizes; " + everybodyRestarts + "; read"},
	{name: "MissChange", title: "servers miss configuration changes", maxState: 1000,
		before: "join 1; write; read; join 2; crash 0; join 3; leave 2; leave 1; append; join 2; append; start 0; append; " +
			"wait 2000; crash 1; join 1; leave 3; append; start 1; read"},
	{name: "Concurrent1", title: "concurrent puts and configuration changes", maxState: 100, before: "join 1; write",
		during: "wait 150; join 2; wait 500; join 3; wait 500; leave 1; down 1; wait 100; down 2; wait 100; " +
			"down 3; leave 3; wait 100; up 1 2 3; wait 100; join 1; leave 2; wait 500; join 2; wait 1000"},
	{name: "Concurrent2", title: "more concurrent puts and configuration changes", maxState: -1,
		before: "join 2; join 1; join 3; write",
		during: "leave 1; leave 3; wait 3000; join 1; join 3; leave 2; wait 3000; join 2; leave 1; leave 3; wait 3000; " +
			"down 2 3; wait 1000; up 2 3; wait 2000"},
	{name: "Concurrent3", title: "concurrent configuration change and restart", maxState: 300, before: "join 1; write",
		during: strings.Repeat(restartsAndMoves, 8) + "wait 2000"},
	{name: "Unreliable1", title: "unreliable 1", unreliable: true, maxState: 100,
		before: "join 1; write; join 2; join 3; leave 1; append; append; join 1; leave 2; read; read"},
	{name: "Unreliable2", title: "unreliable 2", unreliable: true, maxState: 100,
		before: "join 1; write", during: comeAndGo},
	{name: "Unreliable3", title: "unreliable 3", unreliable: true, maxState: 100,
		before: "join 1; write", during: comeAndGo},
	{name: "Challenge1Delete", title: "shard deletion (challenge 1)", part: 'C', maxState: 1,
		before: "join 1; write 1000; read 3; " + onceAround + onceAround +
			"join 2; join 3; wait 1000; read 3; wait 1000; read 3; wait 1000; read 3; small; read"},
	{name: "Challenge1Concurrent", title: "concurrent configuration change and restart (challenge 1)",
		part: 'C', maxState: 300, before: "join 1; write",
		during: strings.Repeat(restartsAndMoves, 8) + "wait 2000"},
	{name: "Challenge2Unaffected", title: "unaffected shard access (challenge 2)",
		part: 'C', unreliable: true, maxState: 100,
		before: "join 1; write; join 2; wait 1000; own 2; append; down 1; leave 1; wait 1000; append"},
	{name: "Challenge2Partial", title: "partial migration shard access (challenge 2)",
		part: 'C', unreliable: true, maxState: 100,
		before: "join 1 2 3; wait 1000; write; own 3; down 1; leave 1 3; wait 1000; append"},
}

// hasOlder reports whether the labs of a year had shards in this form.
func hasOlder(year course.Year) bool { return year.Labs().Service > 0 && !year.Labs().Versions }

func testsOfOlder(year course.Year) (tests []test) {
	const few, many = 10, 30
	for _, r := range olderRows {
		if !hasOlder(year) || !year.Has(r.name) {
			continue
		}
		part, keys, clients := max(r.part, 'B'), few, 10
		if r.part == 'A' && year.Labs().Shards > 0 {
			part = r.part
		}
		if r.name == "Snapshot" || r.name == "Challenge1Delete" {
			keys = many
		}
		body := func(l *lab) {
			s := newOlder(l, 3, keys)
			s.first = s.client(0)
			s.do(r.before)
			if r.during != "" {
				s.whileWorking(func() { s.do(r.during) })
				s.do("read")
			}
		}
		tests = append(tests, test{
			clients: clients, maxState: r.maxState, randomKeys: r.name == "Unreliable3", body: body,
			course: suite.Case{
				Name: r.name + r.suffix(year, part), Part: part, Service: true, Year: year, Servers: perGroup,
				Unreliable: r.unreliable, Title: r.line(year, part),
			},
		})
	}
	return tests
}

// suffix returns what the course of a year has added to the names of tests: 5B, or _5B after a number.
func (r olderRow) suffix(year course.Year, part byte) string {
	labs := year.Labs()
	if labs.Shards == 0 || r.part == 'C' {
		return ""
	}
	before := ""
	if last := r.name[len(r.name)-1]; '0' <= last && last <= '9' {
		before = "_"
	}
	return fmt.Sprintf("%s%d%c", before, labs.Shards, part)
}

// line returns the line that the course of a year prints before the test.
func (r olderRow) line(year course.Year, part byte) string {
	if labs := year.Labs(); labs.Shards > 0 && r.part != 'C' {
		return fmt.Sprintf("Test (%d%c): %s", labs.Shards, part, r.title)
	}
	return "Test: " + r.title
}

// do carries out steps, which are separated by semicolons. Groups have the numbers 1, 2 and 3.
//
//	join 2, leave 2           change the configuration
//	down 2, up 2              crash all servers of a group, and start them again
//	crash 0, start 0          the same for server 0 of each group
//	without 2                 crash a group, see that only its keys wait, and start it again
//	write, append, read       ask for all keys; read 3 asks for the first 3, and write 1000 writes long values
//	own 2                     from now on only the keys of this group count
//	old, refused              make clients that know this configuration, and see that groups refuse what they ask later
//	sizes, small              look at the size of what is saved
//	wait 500, pause           let some milliseconds pass, or a random time
func (s *sharded) do(steps string) {
	for step := range strings.SplitSeq(steps, ";") {
		verb, rest, _ := strings.Cut(strings.TrimSpace(step), " ")
		var numbers []int
		for word := range strings.FieldsSeq(rest) {
			n, err := strconv.Atoi(word)
			if err != nil {
				panic(err) // the steps are ours
			}
			numbers = append(numbers, n)
		}
		olderSteps[verb](s, numbers)
	}
}

func (s *sharded) groupsOf(numbers []int) (groups []*group) {
	for _, n := range numbers {
		groups = append(groups, s.groupOf(n))
	}
	return groups
}

var olderSteps = map[string]func(s *sharded, n []int){
	"": func(*sharded, []int) {},
	"join": func(s *sharded, n []int) {
		servers := map[int][]string{}
		for _, g := range s.groupsOf(n) {
			servers[g.id] = g.names()
		}
		s.change("Join", func(c olderCtrler) { c.changes.Join(servers) })
	},
	"leave": func(s *sharded, n []int) { s.change("Leave", func(c olderCtrler) { c.changes.Leave(n) }) },
	"down": func(s *sharded, n []int) {
		for _, g := range s.groupsOf(n) {
			g.crashAll()
		}
	},
	"up": func(s *sharded, n []int) {
		for _, gid := range n {
			s.restart(tester.Tgid(gid))
		}
	},
	"crash": func(s *sharded, n []int) {
		for _, g := range s.all()[1:] {
			g.crash(n[0])
		}
	},
	"start": func(s *sharded, n []int) {
		for _, g := range s.all()[1:] {
			g.start(n[0])
		}
	},
	"without": func(s *sharded, n []int) { s.without(tester.Tgid(n[0])) },
	"write":   func(s *sharded, n []int) { s.fill(first(n, 0)) },
	"append": func(s *sharded, _ []int) {
		s.inTime(func() {
			for i, where := range s.keys {
				s.first.get(where)
				s.first.append(where, fmt.Sprintf("(%d at %v)", i, s.Now()))
			}
		})
		s.judge()
	},
	"read": func(s *sharded, n []int) {
		all := s.keys
		s.keys = all[:first(n, len(all))]
		s.check()
		s.keys = all
	},
	"own": func(s *sharded, n []int) {
		cfg, all := s.sck.query(), s.keys
		s.keys = nil
		for _, where := range all {
			if cfg.Shards[olderShard(where)] == tester.Tgid(n[0]) {
				s.keys = append(s.keys, where)
			}
		}
	},
	"old": func(s *sharded, _ []int) {
		s.older.old = s.readers()
		s.inTime(func() {
			for i, where := range s.keys {
				s.older.old[i].get(where)
			}
		})
	},
	"refused": (*sharded).refused,
	"sizes":   func(s *sharded, _ []int) { s.checkSizes(stateFactor * s.maxState) },
	"small": func(s *sharded, _ []int) {
		// 27 values are there once, and 3 also in what groups know of finished requests. The rest is for the logs.
		const most = perGroup * (27_000 + 2*3000 + 6000)
		total := 0
		for _, g := range s.all()[1:] {
			for _, at := range g.servers {
				total += at.persister.RaftStateSize() + at.persister.SnapshotSize()
			}
		}
		s.Gauge("bytes", float64(total), most, "saved by all groups")
		if total > most {
			s.Failf(StaysLarge,
				"all servers have saved %d bytes together, and at most %d are allowed for 30 values with 1000 bytes: "+
					"a group that has given a shard away may delete it", total, most)
		}
	},
	"wait":  func(s *sharded, n []int) { s.Sleep(time.Duration(n[0]) * time.Millisecond) },
	"pause": func(s *sharded, _ []int) { s.Sleep(time.Duration(s.Intn(900)) * time.Millisecond) },
}

// refused lets clients with an old configuration ask. They cannot read the new one. So those whose shard has moved must
// wait.
func (s *sharded) refused([]int) {
	for _, c := range s.older.old {
		c.outside.reach(func(server int) bool { return server >= s.Servers })
	}
	answered, reads := s.tryAll(s.older.old)
	s.judge()
	cfg := s.sck.query()
	for _, where := range s.keys {
		if gid := cfg.Shards[olderShard(where)]; answered[where] && gid != shardcfg.Gid1 {
			s.Failf(NotSharded, "group %d answers for shard %d, which group %d has since configuration %d", shardcfg.Gid1,
				olderShard(where), gid, cfg.Num)
		}
	}
	for _, c := range s.older.old {
		c.outside.reach(everywhere)
	}
	s.await(reads)
	s.judge()
}

// othersAnswer fails the test if a group is down, and keys of others cannot be read.
func (o *older) othersAnswer(gid tester.Tgid, answered map[string]bool) {
	cfg := o.s.sck.query()
	for _, where := range o.s.keys {
		if other := cfg.Shards[olderShard(where)]; other != gid && !answered[where] {
			o.s.FailWaiting(NoAnswer, "key %s of group %d cannot be read, although only group %d is down", where, other, gid)
		}
	}
}

// first returns the first number, or another one if there is none.
func first(numbers []int, other int) int {
	if len(numbers) == 0 {
		return other
	}
	return numbers[0]
}
