// Package shardrpc has the messages by which the controller moves a shard, as the course has provided them since 2025.
// Num is always the number of the configuration for which the shard moves.
package shardrpc

import (
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
)

// FreezeShardArgs asks a group to refuse all requests for a shard from now on, and to return its state.
type FreezeShardArgs struct {
	Shard shardcfg.Tshid
	Num   shardcfg.Tnum
}

type FreezeShardReply struct {
	State []byte
	Num   shardcfg.Tnum
	Err   rpc.Err
}

// InstallShardArgs gives a shard to a group, which serves it from now on.
type InstallShardArgs struct {
	Shard shardcfg.Tshid
	State []byte
	Num   shardcfg.Tnum
}

type InstallShardReply struct {
	Err rpc.Err
}

// DeleteShardArgs asks a group to forget the state of a shard that it has frozen.
type DeleteShardArgs struct {
	Shard shardcfg.Tshid
	Num   shardcfg.Tnum
}

type DeleteShardReply struct {
	Err rpc.Err
}
