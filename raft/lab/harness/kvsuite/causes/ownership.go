//go:build !js

package causes

import (
	"cmp"
	"encoding/json"
	"fmt"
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
	if !r.moved && len(r.moves) == 0 {
		return nil // the service may move shards with other RPCs
	}
	answered := slices.Clone(r.requests)
	slices.SortStableFunc(answered, func(a, b *request) int { return cmp.Compare(a.handled, b.handled) })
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
		if q.handled == 0 || q.group == 0 || q.shard < 0 || q.shard >= shardcfg.NShards {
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
		since[q.shard][q.group] = q.handled
		change(q.handled, q.shard, now)
	}
	return all
}

// maxMoveNotes is the maximum number of notes that AddMoves adds.
const maxMoveNotes = 8

// AddMoves adds evidence to a finding about one shard: the last operations of the store and the groups on that shard.
func (r *Shards) AddMoves(f *rules.Finding) {
	if f.Shard == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var notes []rules.Note
	for _, q := range r.requests {
		note := rules.Note{At: q.handled, Actor: fmt.Sprint("G", q.group), Text: r.describe(q, *f.Shard)}
		if q.group == 0 {
			note.Actor = "Store"
		}
		isSame := func(n rules.Note) bool { return n.Actor == note.Actor && n.Text == note.Text }
		if note.Text != "" && !slices.ContainsFunc(notes, isSame) && q.handled > 0 && (f.At == 0 || q.handled <= f.At) {
			notes = append(notes, note)
		}
	}
	f.Notes = notes[max(0, len(notes)-maxMoveNotes):]
}

// describe describes a request's effect on a shard. It returns "" if the request does not concern the shard's
// ownership.
func (r *Shards) describe(q *request, shard int) string {
	var config struct {
		Num    int
		Shards []int
	}
	switch {
	case q.group == 0 && q.method == put && q.ok() && json.Unmarshal([]byte(q.value), &config) == nil &&
		shard < len(config.Shards):
		return fmt.Sprintf("saves configuration %d as %q for %s: shard %d belongs to G%d", config.Num, q.key,
			r.names[q.clerk], shard, config.Shards[shard])
	case q.group == 0 || q.shard != shard || q.err == "ErrWrongLeader":
	case q.method != get && q.method != put:
		return fmt.Sprintf("replies %s to %s of shard %d for configuration %d, from %s", q.err, q.method, shard, q.num,
			r.names[q.clerk])
	case q.err == "ErrWrongGroup":
		return fmt.Sprintf("replies ErrWrongGroup to %s for shard %d", r.names[q.clerk], shard)
	}
	return ""
}
