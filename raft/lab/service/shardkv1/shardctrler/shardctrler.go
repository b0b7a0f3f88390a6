// Package shardctrler changes the configuration of a sharded service. Several
// controllers may try it at the same time, and each may stop in the middle of a
// change.
package shardctrler

import (
	"time"

	kvsrv "tabraft/raft/lab/service/kvsrv1"
	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/service/shardkv1/shardgrp"
	"tabraft/raft/lab/tester"
)

// The keys in the configuration store. A controller writes the next configuration first. As long as the next
// configuration is newer than the current configuration, shards are moving, and any controller can finish the change.
const (
	currentKey = "current"
	nextKey    = "next"
)

// retryInterval is the pause before a group is asked again.
const retryInterval = 50 * time.Millisecond

// A ShardCtrler changes the configuration, and moves shards accordingly. It keeps its state in a single-server
// key/value store.
type ShardCtrler struct {
	clnt  *tester.Clnt
	store kvtest.IKVClerk
}

func MakeShardCtrler(clnt *tester.Clnt) *ShardCtrler {
	return &ShardCtrler{clnt: clnt, store: kvsrv.MakeClerk(clnt, tester.ServerName(tester.GRP0, 0))}
}

// InitConfig stores the first configuration.
func (sck *ShardCtrler) InitConfig(cfg *shardcfg.ShardConfig) {
	sck.store.Put(nextKey, cfg.String(), 0)
	sck.store.Put(currentKey, cfg.String(), 0)
}

// Query returns the current configuration.
func (sck *ShardCtrler) Query() *shardcfg.ShardConfig {
	cfg, _ := sck.read(currentKey)
	return cfg
}

func (sck *ShardCtrler) read(key string) (*shardcfg.ShardConfig, rpc.Tversion) {
	for {
		if text, version, err := sck.store.Get(key); err == rpc.OK {
			return shardcfg.FromString(text), version
		}
		time.Sleep(retryInterval)
	}
}

// InitController runs when a controller starts. It finishes any change that a
// crashed controller left behind.
func (sck *ShardCtrler) InitController() {
	// Read the current configuration first, so that a change that begins
	// between the two reads is seen as unfinished.
	old, version := sck.read(currentKey)
	if next, _ := sck.read(nextKey); next.Num > old.Num {
		sck.change(old, next, version)
	}
}

// ChangeConfigTo makes cfg the current configuration, unless another controller
// starts a change first.
func (sck *ShardCtrler) ChangeConfigTo(cfg *shardcfg.ShardConfig) {
	old, version := sck.read(currentKey)
	next, nextVersion := sck.read(nextKey)
	if old.Num+1 != cfg.Num || next.Num != old.Num {
		return
	}
	switch sck.store.Put(nextKey, cfg.String(), nextVersion) {
	case rpc.ErrMaybe: // it was this Put or that of another controller
		if next, _ = sck.read(nextKey); next.String() != cfg.String() {
			return
		}
	case rpc.ErrVersion:
		return
	}
	sck.change(old, cfg, version)
}

// change moves the shards from old to cfg, and then publishes cfg as the
// current configuration. version is the store's version of old.
func (sck *ShardCtrler) change(old, cfg *shardcfg.ShardConfig, version rpc.Tversion) {
	for shard := range shardcfg.Tshid(shardcfg.NShards) {
		if old.Shards[shard] != cfg.Shards[shard] && !sck.move(shard, old, cfg) {
			return
		}
	}
	if sck.store.Put(currentKey, cfg.String(), version) == rpc.ErrVersion {
		return // another controller has finished this change
	}
	// Delete last, so that an unresponsive old group cannot delay clients. A
	// crash here only leaves frozen copies behind, which are harmless.
	for shard, gid := range old.Shards {
		if gid != cfg.Shards[shard] {
			shardgrp.MakeClerk(sck.clnt, old.Groups[gid]).DeleteShard(shardcfg.Tshid(shard), cfg.Num)
		}
	}
}

// move freezes a shard at its old group and installs it at its new group. It returns false if another controller has
// already completed the change to cfg.
func (sck *ShardCtrler) move(shard shardcfg.Tshid, old, cfg *shardcfg.ShardConfig) bool {
	_, from, _ := old.GidServers(shard)
	_, to, _ := cfg.GidServers(shard)
	var state []byte
	return sck.insist(cfg, func() (err rpc.Err) {
		state, err = shardgrp.MakeClerk(sck.clnt, from).FreezeShard(shard, cfg.Num)
		return err
	}) && sck.insist(cfg, func() rpc.Err {
		return shardgrp.MakeClerk(sck.clnt, to).InstallShard(shard, state, cfg.Num)
	})
}

// insist retries a request until the group replies, since all its servers may
// be down for a while. It gives up once cfg or a later configuration has been
// published, because the group may then have left for good.
func (sck *ShardCtrler) insist(cfg *shardcfg.ShardConfig, ask func() rpc.Err) bool {
	for {
		switch ask() {
		case rpc.OK:
			return true
		case rpc.ErrWrongGroup:
			return false
		}
		if sck.Query().Num >= cfg.Num {
			return false
		}
		time.Sleep(retryInterval)
	}
}
