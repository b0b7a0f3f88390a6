//go:build !js

package causes

import (
	"cmp"
	"slices"
	"time"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/linearizability"
)

// RaftKind is like Recorder.RaftKind, for groups of the given number of servers. The result group is the ID of a group
// that has no leader or does not reply, or 0 if there is none.
func (r *Shards) RaftKind(s Symptom, servers int) (kind rules.Kind, group int) {
	if !s.waits() {
		return s.raftKind(), 0
	}
	if group := r.Leaderless(s.At, servers); group > 0 {
		return rules.NoLeader, group
	}
	if group := r.BlockedGroup(s.At); group > 0 {
		return rules.Stalled, group
	}
	return s.raftKind(), 0
}

// Explain returns the violation that explains a symptom of the sharded service since 2025, or nil.
func (r *Shards) Explain(s Symptom) *rules.Finding {
	cause := r.cause(s)
	if cause != nil {
		r.AddMoves(cause)
	}
	return cause
}

func (r *Shards) cause(s Symptom) *rules.Finding {
	if s.Kind == rules.Panicked {
		return Panicked(s.Message)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	why := r.checkStore()
	for shard := range shardcfg.NShards {
		why = cmp.Or(why, r.conflictingConfigs(shard, ""))
	}
	if why != nil {
		return why
	}
	switch s.Kind {
	case rules.Contradiction:
		return r.contradiction(s.Ops, s.Verdict)
	case NoAnswer, TooSlow, rules.Timeout:
		return r.stall(s.Ops, s.At)
	case WrongConfig:
		return r.unfinishedMove(ChangeUnfinished, freeze, install)
	case StaysLarge:
		return r.unfinishedMove(NotDeleted, remove)
	}
	return nil
}

// Explain returns the violation that explains a symptom of the sharded service until 2024, or nil.
func (r *ShardKV) Explain(s Symptom) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch s.Kind {
	case rules.Panicked:
		return Panicked(s.Message)
	case rules.Contradiction:
		return r.contradiction(s.Ops, s.Verdict)
	case NoAnswer, TooSlow, rules.Timeout:
		return r.unanswered(s.Ops, s.At)
	}
	return nil
}

// Stall is like Recorder.Stall.
func (r *ShardKV) Stall(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	return stallOf(ops, now, func() *rules.Finding { return r.unanswered(ops, now) })
}

// Stall is like Recorder.Stall. It also describes the move in which a controller is stuck.
func (r *Shards) Stall(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	stall := stallOf(ops, now, func() *rules.Finding { return r.stall(ops, now) })
	if stall == nil && r.movesAreStuck(now) {
		record.Aside(func() { stall = r.unfinishedMove(ChangeUnfinished, freeze, install, remove) })
	}
	return stall
}

// movesAreStuck reports whether controllers have been trying to move shards for rules.StallAfter, without any success.
func (r *Shards) movesAreStuck(now time.Duration) bool {
	since := now
	for _, q := range slices.Backward(r.requests) {
		if q.method != freeze && q.method != install && q.method != remove {
			continue
		}
		hasPaused := q.returned > 0 && since-q.returned > recentReply
		if q.ok() || hasPaused {
			break
		}
		since = q.sent
	}
	return now-since >= rules.StallAfter
}
