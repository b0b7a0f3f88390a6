//go:build !js

package causes

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/linearizability"
)

// Group 1 owns all shards, and group 0 is the configuration store.
func TestRefusalLeadsToTheClerkOnlyIfItKeepsToTheWrongGroup(t *testing.T) {
	for name, c := range map[string]struct {
		groups      []int // those that the client calls, one every 5 s
		showsServer bool
	}{
		"it keeps asking the owner":         {[]int{0, 1, 1, 1, 1}, true},
		"it asks the owner once, and polls": {[]int{0, 1, 0, 0, 0}, true},
		"it keeps asking another group":     {[]int{0, 2, 2, 2, 2}, false},
	} {
		r, now := NewShards(), time.Duration(0)
		r.NameClerk(0, "client 0")
		for _, group := range c.groups {
			now += 5 * time.Second
			e := labrpc.Event{Method: "KVServer.Get", Args: rpc.GetArgs{Key: "k"}, Reply: rpc.GetReply{Err: rpc.ErrWrongGroup}}
			for _, e.Step = range []labrpc.Step{labrpc.Sent, labrpc.Delivered, labrpc.Handled, labrpc.Replied} {
				r.ClientRPC(now, 0, group, 0, e)
			}
		}
		f := r.Stall([]linearizability.Op{{Kind: linearizability.Get, Key: "k"}}, now)
		if f.IsRetry != c.showsServer || !strings.HasSuffix(f.Text, "answered client 0 with ErrWrongGroup") {
			t.Errorf("%s: %+v", name, f)
		}
	}
}

func TestShardIsNotCalledMissingAfterAnInstallThatTheLabCannotRead(t *testing.T) {
	type usual struct{ Shard, Num int }
	type renamed struct{ Which, Num int }
	shard := int(shardcfg.Key2Shard("k"))
	for name, c := range map[string]struct {
		method    string
		args      any
		err       rpc.Err
		isMissing bool
	}{
		"refused":        {"InstallShard", usual{shard, 2}, rpc.ErrWrongGroup, true},
		"an empty error": {"InstallShard", usual{shard, 2}, "", false},
		"another field":  {"InstallShard", renamed{shard, 2}, rpc.OK, false},
		"another method": {"Receive", usual{shard, 2}, rpc.OK, false},
	} {
		r := NewShards()
		r.NameClerk(1, "client 0")
		for clerk, e := range []labrpc.Event{
			{Method: "KVServer." + c.method, Args: c.args, Reply: rpc.PutReply{Err: c.err}},
			{Method: "KVServer.Get", Args: rpc.GetArgs{Key: "k"}, Reply: rpc.GetReply{Err: rpc.ErrWrongGroup}},
		} {
			for _, e.Step = range []labrpc.Step{labrpc.Sent, labrpc.Delivered, labrpc.Handled, labrpc.Replied} {
				r.ClientRPC(time.Second, int64(clerk), 2, 0, e)
			}
		}
		f := r.Stall([]linearizability.Op{{Kind: linearizability.Get, Key: "k"}}, time.Minute)
		if strings.Contains(f.Text, "no InstallShard") != c.isMissing {
			t.Errorf("%s: %s", name, f.Text)
		}
	}
}
