//go:build !js

package causes

import (
	"cmp"
	"slices"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
)

// Ownership returns which groups served each shard over time, for display above the page's diagram. A group serves a
// shard from InstallShard until FreezeShard. A buggy group that answers requests outside that interval also counts as
// serving until it rejects a request, so a shard can have two groups at once.
func (r *Shards) Ownership() (all []rules.ShardChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.moved {
		return nil // the service may move shards with other RPCs
	}
	answered := slices.Clone(r.requests)
	slices.SortStableFunc(answered, func(a, b *request) int { return cmp.Compare(a.done, b.done) })
	var groups [shardcfg.NShards][]int
	var since [shardcfg.NShards]map[int]time.Duration // by group: when it last started or stopped serving the shard
	change := func(at time.Duration, shard int, now []int) {
		groups[shard] = now
		all = append(all, rules.ShardChange{At: float64(at) / float64(time.Millisecond), Shard: shard, Groups: now})
	}
	for shard := range groups {
		since[shard] = map[int]time.Duration{}
		change(0, shard, []int{int(shardcfg.Gid1)})
	}
	for _, q := range answered {
		if q.done == 0 || q.group == 0 || q.shard < 0 || q.shard >= shardcfg.NShards {
			continue
		}
		now := slices.Clone(groups[q.shard])
		has, late := slices.Contains(now, q.group), q.delivered <= since[q.shard][q.group]
		refuses := (q.method == get || q.method == put) && q.err == "ErrWrongGroup" && !late
		switch {
		case has && ((q.method == freeze || q.method == remove) && q.ok() || refuses):
			now = slices.DeleteFunc(now, func(g int) bool { return g == q.group })
		case !has && (q.method == install && q.ok() || q.wasServed() && !late):
			now = append(now, q.group)
			slices.Sort(now)
		default:
			continue
		}
		since[q.shard][q.group] = q.done
		change(q.done, q.shard, now)
	}
	return all
}
