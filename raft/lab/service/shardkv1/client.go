// Package shardkv is the client of a sharded key/value service, with the
// interface that the course has used since 2025. Each shard has some of the
// keys, and one group of servers serves it.
package shardkv

import (
	"time"

	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardctrler"
	"tabraft/raft/lab/service/shardkv1/shardgrp"
	"tabraft/raft/lab/tester"
)

// retryInterval is the pause before the configuration is read again.
const retryInterval = 10 * time.Millisecond

// A Clerk is a client of the sharded service. It sends each request to the group that owns the key's shard.
type Clerk struct {
	clnt   *tester.Clnt
	sck    *shardctrler.ShardCtrler
	config *shardcfg.ShardConfig           // the most recently fetched configuration
	groups map[tester.Tgid]*shardgrp.Clerk // kept, since each remembers its group's leader
}

func MakeClerk(clnt *tester.Clnt, sck *shardctrler.ShardCtrler) kvtest.IKVClerk {
	return &Clerk{clnt: clnt, sck: sck, config: shardcfg.MakeShardConfig()}
}

// GetClerk returns the client of a group.
func (ck *Clerk) GetClerk(gid tester.Tgid) (*shardgrp.Clerk, bool) {
	group, known := ck.groups[gid]
	return group, known
}

// groupOf returns the Clerk of the group that owns a key, according to the
// cached configuration.
func (ck *Clerk) groupOf(key string) *shardgrp.Clerk {
	for {
		if group := ck.groups[ck.config.Shards[shardcfg.Key2Shard(key)]]; group != nil {
			return group
		}
		ck.readConfig()
	}
}

// readConfig pauses and then rereads the configuration. The pause is needed because the configuration does not change
// until the shards have moved.
func (ck *Clerk) readConfig() {
	time.Sleep(retryInterval)
	old := ck.groups
	ck.config, ck.groups = ck.sck.Query(), map[tester.Tgid]*shardgrp.Clerk{}
	for gid, servers := range ck.config.Groups {
		ck.groups[gid] = old[gid]
		if old[gid] == nil {
			ck.groups[gid] = shardgrp.MakeClerk(ck.clnt, servers)
		}
	}
}

// Get returns the value and the version of a key.
func (ck *Clerk) Get(key string) (string, rpc.Tversion, rpc.Err) {
	for ; ; ck.readConfig() {
		value, version, err := ck.groupOf(key).Get(key)
		if err != rpc.ErrWrongGroup && err != shardgrp.ErrNoAnswer {
			return value, version, err
		}
	}
}

// Put writes a value if the key's version matches. A group that did not reply
// may have applied the Put before the shard moved, so ErrVersion from the next
// group is ambiguous.
func (ck *Clerk) Put(key, value string, version rpc.Tversion) rpc.Err {
	for certain := true; ; ck.readConfig() {
		switch err := ck.groupOf(key).Put(key, value, version); {
		case err == shardgrp.ErrNoAnswer:
			certain = false
		case err == rpc.ErrVersion && !certain:
			return rpc.ErrMaybe
		case err != rpc.ErrWrongGroup:
			return err
		}
	}
}
