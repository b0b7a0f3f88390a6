// Package shardkv is a sharded key/value service with the interface that the course used until 2024. Groups read the
// configurations themselves, and send one another the shards that move.
package shardkv

import "tabraft/raft/lab/service/shardctrler"

// An Err is the result of a request.
type Err string

const (
	OK             Err = "OK"
	ErrNoKey       Err = "ErrNoKey"
	ErrWrongGroup  Err = "ErrWrongGroup" // the group does not have the shard, or not yet
	ErrWrongLeader Err = "ErrWrongLeader"
)

// key2shard returns the shard of a key.
func key2shard(key string) int {
	if key == "" {
		return 0
	}
	return int(key[0]) % shardctrler.NShards
}

type GetArgs struct {
	Key string
}

type PutAppendArgs struct {
	// Client and Number identify the request. A client has one request in flight, and a retry has the same Number, even
	// if it goes to another group.
	Client int64
	Number int

	Key   string
	Value string
	Op    string // "Put" or "Append"
}

// InstallArgs carries a shard's state to the group that owns the shard in configuration Num.
type InstallArgs struct {
	Num   int
	Shard int
	State Shard
}

// A Reply is the reply to any of these requests.
type Reply struct {
	Err   Err
	Value string
}
