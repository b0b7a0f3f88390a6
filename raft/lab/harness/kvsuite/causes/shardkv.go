//go:build !js

package causes

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/linearizability"
)

// This file covers the sharded service until 2024. Students design the shard migration themselves, so only the clients'
// requests and the configurations can be analyzed.

var WithoutData = define("shard-served-before-migration",
	"A group serves a shard only after it has received the data from the previous owner.",
	"Where does this group get the shard's data, and does it wait for it? What else can replace it?",
	"Move to the next configuration only when no shard of the current one is still in transit.")

var DedupTableNotMoved = define("dedup-table-not-migrated",
	"The deduplication table moves with the shard.",
	"The old group's reply was lost, and the shard has moved. How can the new group recognize the retry?",
	"Send each client's last sequence number along with the data.")

var MoveForgotten = define("migration-abandoned",
	"Every shard migration is completed, if necessary by the next leader.",
	"The group is waiting for a shard. Which server sends or fetches it, and what if that server has crashed?",
	"Record in the replicated state which shards are in transit, and have every leader retry them periodically. A new "+
		"leader must first commit an entry of its own term.")

var ServersDiffer = define("nondeterministic-config",
	"All servers compute the same configuration from the same requests.",
	"Two servers have applied the same log. What else does the result depend on?",
	"Go iterates over a map in random order. Sort the keys first.")

// A ShardKV records the client requests of the sharded service until 2024. Locate maps a server to its group and its
// number there, and Shard maps a key to its shard.
type ShardKV struct {
	*Recorder
	Locate func(server int) (group, index int)
	Shard  func(key string) int
	// Owners has the group of each shard, by configuration number.
	Owners [][]int
}

func (r *ShardKV) groupOf(server int) int {
	group, _ := r.Locate(server)
	return group
}

// A served records a client request that a group has executed.
type served struct {
	*call
	shard, group int
	num          int // the earliest configuration in which the group can have executed the request
}

// CheckOwnership finds a shard that two groups have served at once, or that a group has served without owning it.
func (r *ShardKV) CheckOwnership(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.analyze(ops)
	var all []served
	for op := range ops {
		// Only the first attempt counts, because a group may answer a retry from its cache after the shard has moved.
		if calls := l.delivered(op); len(calls) > 0 && wasExecuted(calls[0].reply) {
			all = append(all, served{calls[0], r.Shard(ops[op].Key), r.groupOf(calls[0].server), 0})
		}
	}
	slices.SortFunc(all, func(a, b served) int { return cmp.Compare(a.handled, b.handled) })
	for i := range all {
		q, before := &all[i], (*served)(nil)
		for j := range i {
			if p := &all[j]; p.shard == q.shard && p.handled < q.delivered && (before == nil || p.num > before.num) {
				before = p
			}
		}
		if before != nil {
			q.num = before.num
		}
		for q.num < len(r.Owners) && r.Owners[q.num][q.shard] != q.group {
			q.num++
		}
		switch {
		case q.num < len(r.Owners):
		case before == nil || !slices.ContainsFunc(r.Owners, func(owners []int) bool { return owners[q.shard] == q.group }):
			f := newFinding(UnassignedShardServed, q.handled, -1, "",
				"group %d served shard %d (%v), which no configuration assigns to it",
				q.group, q.shard, ops[q.op])
			return about(f, q.group, q.shard)
		default:
			f := newFinding(TwoGroups, q.handled, -1, "",
				"shard %d was served by groups %d and %d; group %d answered %v after group %d had served it, "+
					"and no configuration from %d on assigns it to group %[4]d",
				q.shard, min(q.group, before.group), max(q.group, before.group), q.group, ops[q.op], before.group, before.num)
			return about(f, min(q.group, before.group), q.shard)
		}
	}
	return nil
}

// wasExecuted reports whether a reply says that the request was executed.
func wasExecuted(reply any) bool {
	return slices.ContainsFunc(leaves(reply), func(l leaf) bool {
		return strings.Contains(strings.ToLower(l.name), "err") && (l.text == "OK" || l.text == "ErrNoKey")
	})
}

// contradiction explains a history that is not linearizable.
func (r *ShardKV) contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	l, last := r.analyze(ops), verdict.Last
	if f := l.anyReturnedWithoutResult(); f != nil || ops[last].Kind != linearizability.Get {
		return f
	}
	// Replies do not show in which group or move a value went wrong, so both findings name the groups at the ends.
	state := func(rule rules.Rule, how string, write int) *rules.Finding {
		calls, got := l.delivered(write), l.answer(last)
		if len(calls) == 0 || got == nil {
			return nil
		}
		f := observed(rule, got.handled, -1, "%s read from group %d %s %v; that write had first reached "+
			"group %d, and last group %d", l.client(last), r.groupOf(got.server), how, &ops[write],
			r.groupOf(calls[0].server), r.groupOf(calls[len(calls)-1].server))
		f.Group = r.groupOf(got.server)
		return f
	}
	return l.wrongValue(verdict, func(write, _ int) *rules.Finding {
		return cmp.Or(l.retryWithoutID(write), state(DedupTableNotMoved, "more than one copy of", write))
	}, func(write, _ int) *rules.Finding { return state(WithoutData, "without getting", write) })
}

// unanswered says whether a waiting client has found the group that owns its shard.
func (r *ShardKV) unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	l, op, num := r.analyze(ops), waiting(ops, now), len(r.Owners)-1
	calls := l.callsOf[op]
	if len(calls) < 3 || num < 0 {
		return nil // a server may be waiting for its Raft
	}
	rule, shard, last := MoveForgotten, r.Shard(ops[op].Key), calls[len(calls)-1]
	if r.groupOf(last.server) != r.Owners[num][shard] {
		rule = ConfigNotReread
	}
	stall := stalled(rule, last.sent, -1, "%s has sent %d requests for %v, the last to group %d; "+
		"configuration %d assigns shard %d to group %d",
		l.client(op), len(calls), &ops[op], r.groupOf(last.server), num, shard, r.Owners[num][shard])
	stall.Group = r.groupOf(last.server)
	return withReply(stall, ops[op], repeated(repliesTo(calls, r.Locate), now), rule == ConfigNotReread)
}

// ConfigsDiffer returns the finding that servers have computed different configurations.
func ConfigsDiffer(now time.Duration, text string) *rules.Finding {
	return newFinding(ServersDiffer, now, -1, "", "%s", text)
}
