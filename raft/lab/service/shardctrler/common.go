// Package shardctrler keeps the configurations of a sharded service, with the interface that the course used until
// 2024: which group of servers has which shard. Until 2020 it was called shardmaster.
package shardctrler

import (
	"maps"
	"slices"

	"tabraft/raft/lab/service/shardkv1/shardcfg"
)

// NShards is the number of shards.
const NShards = 10

// A Config assigns each shard to a replica group. Configuration 0 has no groups. An unassigned shard has group 0.
type Config struct {
	Num    int
	Shards [NShards]int     // by shard: its group
	Groups map[int][]string // by group: the names of its servers
}

// balance assigns each shard to a group. It must be deterministic, so it cannot depend on map order.
func (c *Config) balance() {
	shardcfg.Balance(c.Shards[:], slices.Sorted(maps.Keys(c.Groups)))
}

// A Request identifies a client's request. It keeps its number when it is retried.
type Request struct {
	Client int64
	Number int // 1, 2, ... for each client
}

type JoinArgs struct {
	Request
	Servers map[int][]string
}

type LeaveArgs struct {
	Request
	GIDs []int
}

type MoveArgs struct {
	Request
	Shard, GID int
}

type QueryArgs struct {
	Num int // -1 for the newest configuration
}

// A Reply is the reply to any of these requests.
type Reply struct {
	WrongLeader bool
	Config      Config
}
