package shardkv

import (
	"time"

	"tabraft/raft/lab/service/shardctrler"
)

// moveInterval is how often a leader checks for a new configuration and for shards to send.
const moveInterval = 50 * time.Millisecond

// Moved is a log entry that records that another group has received a shard.
type Moved struct{ Num, Shard int }

// Begin is a no-op log entry, which a new leader appends so that entries of earlier terms get committed.
type Begin struct{}

// moves is the loop in which a group's leader fetches the configurations in order, and sends shards to their new
// groups. Its progress is part of the replicated state, so a new leader continues where the previous leader stopped.
func (kv *ShardKV) moves() {
	begun := 0 // the last term in which this server has led
	for ; !kv.killed.Load(); time.Sleep(moveInterval) {
		term, leads := kv.rf.GetState()
		if !leads {
			continue
		}
		if begun < term {
			// A leader commits entries of earlier terms only together with an entry of its own term (section 5.4.2).
			// Without client requests, it would never learn that the earlier entries are committed.
			begun = term
			kv.submit(Begin{})
		}
		kv.mu.Lock()
		config, shards, travels := kv.config, kv.shards, kv.travels()
		kv.mu.Unlock()
		for i, s := range shards {
			if s.Phase == Leaving && kv.send(config, i, s) {
				kv.submit(Moved{config.Num, i})
			}
		}
		if !travels {
			if next := kv.ctrler.Query(config.Num + 1); next.Num == config.Num+1 {
				kv.submit(next)
			}
		}
	}
}

// send installs a shard in its new group, and reports whether it succeeded.
func (kv *ShardKV) send(config shardctrler.Config, shard int, s Shard) bool {
	args := InstallArgs{Num: config.Num, Shard: shard, State: s}
	for _, server := range config.Groups[config.Shards[shard]] {
		var reply Reply
		if kv.makeEnd(server).Call("ShardKV.Install", &args, &reply) && reply.Err == OK {
			return true
		}
	}
	return false
}
