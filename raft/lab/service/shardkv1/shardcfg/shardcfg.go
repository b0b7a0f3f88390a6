// Package shardcfg has the configurations of a sharded service, as the course has provided them since 2025: which group
// of servers has which shard.
package shardcfg

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"tabraft/raft/lab/tester"
)

type (
	// A Tshid is the number of a shard, from 0 to NShards-1.
	Tshid int
	// A Tnum is the number of a configuration. Each change adds one.
	Tnum int
)

const (
	// NShards is the number of shards. Each key belongs to one of them.
	NShards = 12
	// NumFirst is the number of the first configuration with a group.
	NumFirst = Tnum(1)
	// Gid1 is the group that has all shards in the first configuration.
	Gid1 = tester.Tgid(1)
)

// Key2Shard returns the shard of a key.
func Key2Shard(key string) Tshid {
	h := fnv.New32a()
	h.Write([]byte(key))
	return Tshid(h.Sum32()) % NShards
}

// A ShardConfig is a numbered configuration: it lists the groups, and assigns each shard to a group.
type ShardConfig struct {
	Num    Tnum
	Shards [NShards]tester.Tgid     // by shard: the group that has it, or 0
	Groups map[tester.Tgid][]string // by group: the names of its servers
}

// MakeShardConfig returns a configuration without groups.
func MakeShardConfig() *ShardConfig {
	return &ShardConfig{Groups: map[tester.Tgid][]string{}}
}

// String returns the configuration as a text that FromString reads, so that a key/value service can keep it.
func (cfg *ShardConfig) String() string {
	text, err := json.Marshal(cfg)
	if err != nil {
		panic(fmt.Sprintf("cannot encode a configuration: %v", err))
	}
	return string(text)
}

func FromString(text string) *ShardConfig {
	cfg := MakeShardConfig()
	if err := json.Unmarshal([]byte(text), cfg); err != nil {
		panic(fmt.Sprintf("%.100q is no configuration: %v", text, err))
	}
	return cfg
}

// Copy returns a deep copy of the configuration.
func (cfg *ShardConfig) Copy() *ShardConfig {
	c := &ShardConfig{Num: cfg.Num, Shards: cfg.Shards, Groups: map[tester.Tgid][]string{}}
	for gid, servers := range cfg.Groups {
		c.Groups[gid] = slices.Clone(servers)
	}
	return c
}

// Join adds groups without giving them shards. It returns false and changes nothing if any of the groups already
// exists.
func (cfg *ShardConfig) Join(groups map[tester.Tgid][]string) bool {
	for gid := range groups {
		if cfg.Groups[gid] != nil {
			return false
		}
	}
	maps.Copy(cfg.Groups, groups)
	cfg.Num++
	return true
}

// Leave removes groups, and leaves their shards unassigned. It returns false and changes nothing if a group is unknown.
func (cfg *ShardConfig) Leave(groups []tester.Tgid) bool {
	for _, gid := range groups {
		if cfg.Groups[gid] == nil {
			return false
		}
	}
	for _, gid := range groups {
		delete(cfg.Groups, gid)
	}
	cfg.Num++
	return true
}

// Rebalance gives each shard a group: see Balance.
func (cfg *ShardConfig) Rebalance() { Balance(cfg.Shards[:], slices.Sorted(maps.Keys(cfg.Groups))) }

// Balance assigns the shards to groups so that their counts differ by at most one, moving as few shards as possible. It
// is deterministic.
func Balance[Gid ~int](shards, groups []Gid) {
	if len(groups) == 0 {
		clear(shards)
		return
	}
	// Ties go to the first group.
	extremes := func() (least, most Gid) {
		byShards := func(a, b Gid) int { return has(shards, a) - has(shards, b) }
		return slices.MinFunc(groups, byShards), slices.MaxFunc(groups, byShards)
	}
	for shard, gid := range shards {
		if !slices.Contains(groups, gid) {
			shards[shard], _ = extremes()
		}
	}
	for {
		least, most := extremes()
		if has(shards, most) < has(shards, least)+2 {
			return
		}
		shards[slices.Index(shards, most)] = least
	}
}

// has returns the number of shards that are assigned to a group.
func has[Gid ~int](shards []Gid, gid Gid) (n int) {
	for _, g := range shards {
		if g == gid {
			n++
		}
	}
	return n
}

// JoinBalance calls Join and then Rebalance. LeaveBalance does the same with Leave.
func (cfg *ShardConfig) JoinBalance(groups map[tester.Tgid][]string) bool {
	if !cfg.Join(groups) {
		return false
	}
	cfg.Rebalance()
	return true
}

func (cfg *ShardConfig) LeaveBalance(groups []tester.Tgid) bool {
	if !cfg.Leave(groups) {
		return false
	}
	cfg.Rebalance()
	return true
}

// GidServers returns the group that has a shard, and its servers. ok is false if no group has it.
func (cfg *ShardConfig) GidServers(shard Tshid) (gid tester.Tgid, servers []string, ok bool) {
	gid = cfg.Shards[shard]
	servers, ok = cfg.Groups[gid]
	return gid, servers, ok
}

// IsMember reports whether a group has a shard.
func (cfg *ShardConfig) IsMember(gid tester.Tgid) bool { return slices.Contains(cfg.Shards[:], gid) }

// Controller is the interface of a student's ShardCtrler, which stores and changes the configuration.
type Controller interface {
	InitController()
	InitConfig(*ShardConfig)
	ChangeConfigTo(*ShardConfig)
	Query() *ShardConfig
}
