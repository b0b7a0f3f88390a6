//go:build !js

package causes

import (
	"cmp"
	"fmt"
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
	"Where does this group get the shard's data, and does it wait for it?",
	"Move to the next configuration only when no shard of the current one is still in transit.")

var DedupTableNotMoved = define("dedup-table-not-migrated",
	"The deduplication table moves with the shard.",
	"The old group's reply was lost, and the shard has moved. How can the new group recognize the retry?",
	"Send each client's last sequence number along with the data.")

var RejectedMarkedDone = define("rejected-request-marked-executed",
	"A rejected request is not recorded as executed.",
	"The group rejected this request because it did not have the shard. What does it reply to the retry?",
	"Record a request's sequence number where you change the data, not before.")

var ShardOverwritten = define("shard-overwritten",
	"If a shard arrives a second time, the group keeps the data that it already has.",
	"The group had this write, and lost it although the shard did not move. What replaced the data?",
	"Replies get lost, and the log is replayed after a restart. Recognize a duplicate by its configuration number, "+
		"and by whether the group is still waiting for the shard.")

var MoveForgotten = define("migration-abandoned",
	"Every shard migration is completed, if necessary by the next leader.",
	"The group is waiting for a shard. Which server sends or fetches it, and what if that server has crashed?",
	"Record in the replicated state which shards are in transit, and have every leader retry them periodically. A new "+
		"leader must first commit an entry of its own term.")

var ServersDiffer = define("nondeterministic-config",
	"All servers compute the same configuration from the same requests.",
	"Two servers have applied the same log. What else does the result depend on?",
	"Go iterates over a map in random order. Sort the keys first.")

// A ShardKV records the client requests of the sharded service until 2024. Group maps a server to its group, and Shard
// maps a key to its shard.
type ShardKV struct {
	*Recorder
	Group func(server int) int
	Shard func(key string) int
	// Owners has the group of each shard, by configuration number. Since has the time at which each configuration was
	// created.
	Owners [][]int
	Since  []time.Duration
	// Restarts has the time of each group's last restart from a snapshot.
	Restarts map[int]time.Duration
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
			all = append(all, served{calls[0], r.Shard(ops[op].Key), r.Group(calls[0].server), 0})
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
			return newFinding(UnassignedShardServed, q.handled, -1, "",
				"group %d served shard %d (%v), which no configuration assigns to it",
				q.group, q.shard, ops[q.op])
		default:
			return newFinding(TwoGroups, q.handled, -1, "",
				"shard %d was served by groups %d and %d; group %d executed %v, but group %d has owned the shard since "+
					"configuration %d",
				q.shard, min(q.group, before.group), max(q.group, before.group), q.group, ops[q.op], before.group, before.num)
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

// Contradiction explains a history that is not linearizable.
func (r *ShardKV) Contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, last := r.analyze(ops), verdict.Last
	if f := l.anyReturnedWithoutResult(verdict.Ops); f != nil || ops[last].Kind != linearizability.Get {
		return f
	}
	for op := range ops {
		if o := &ops[op]; o.Key == ops[last].Key && o.Kind == linearizability.Append && o.Value != "" &&
			o.Call < ops[last].Return && strings.Count(ops[last].Got, o.Value) > l.appendCount(op) {
			return r.executedTwice(l, op, last)
		}
	}
	if f := l.misplacedAppend(last); f != nil {
		return f
	}
	for _, op := range slices.Backward(verdict.Ops) {
		if op != last && l.misses(last, op) {
			return r.lostWrite(l, op, last)
		}
	}
	return nil
}

// executedTwice explains why an Append took effect twice.
func (r *ShardKV) executedTwice(l *analysis, write, read int) *rules.Finding {
	calls := l.delivered(write)
	if len(calls) > 1 {
		if f := l.retryWithoutID(write, calls); f != nil {
			return f
		}
	}
	first, last := r.groupsOf(calls)
	if first != last {
		return newFinding(DedupTableNotMoved, calls[len(calls)-1].delivered, -1, "",
			"%s sent group %d %v, and retried it with group %d, which executed it again",
			l.client(write), first, &l.ops[write], last)
	}
	return newFinding(DuplicateExecuted, l.ops[read].Return, -1, "",
		"group %d executed %v twice; %s sent it %d times",
		first, &l.ops[write], l.client(write), len(calls))
}

// groupsOf returns the groups that the first call and the last call were sent to.
func (r *ShardKV) groupsOf(calls []*call) (first, last int) {
	if len(calls) == 0 {
		return 0, 0
	}
	return r.Group(calls[0].server), r.Group(calls[len(calls)-1].server)
}

// lostWrite explains why a read lacks an acknowledged write.
func (r *ShardKV) lostWrite(l *analysis, write, read int) *rules.Finding {
	o, ack, got := &l.ops[write], l.answer(write), l.answer(read)
	if ack == nil || got == nil {
		return nil
	}
	shard, from, to := r.Shard(o.Key), r.Group(ack.server), r.Group(got.server)
	num, since := r.ownedSince(shard, to)
	if restart := r.Restarts[to]; from == to && restart > ack.handled && restart > since {
		return newFinding(ShardStateNotInSnapshot, restart, -1, "",
			"group %d restarted from a snapshot at %s and lost %v, which it had executed",
			to, seconds(restart), o)
	}
	if num == 0 && from != to { // the group has lost the shard again, or the configuration is unknown
		return newFinding(WithoutData, got.handled, -1, "",
			"group %d served shard %d, but lacks %v, which group %d executed",
			to, shard, o, from)
	}
	if num > 0 && since > ack.delivered || from != to {
		return newFinding(WithoutData, got.handled, -1, "",
			"group %d has owned shard %d since configuration %d (%s), but lacks %v, which group %d executed",
			to, shard, num, seconds(since), o, from)
	}
	for _, c := range l.delivered(write) {
		if c != ack && c.handled > 0 && c.handled < ack.handled && refusedShard(c.reply) {
			return newFinding(RejectedMarkedDone, ack.handled, -1, "",
				"group %d rejected %v, and group %d later acknowledged it without executing it",
				r.Group(c.server), o, from)
		}
	}
	return newFinding(ShardOverwritten, got.handled, -1, "",
		"group %d executed %v but has lost it; shard %d has not moved since",
		to, o, shard)
}

// refusedShard reports whether a reply says that the group does not have the shard.
func refusedShard(reply any) bool {
	return slices.ContainsFunc(leaves(reply), func(l leaf) bool {
		return strings.Contains(strings.ToLower(l.text), "group")
	})
}

// ownedSince returns the number and the time of the configuration that last moved a shard to a group. It returns zeros
// if the group does not own the shard now.
func (r *ShardKV) ownedSince(shard, group int) (num int, since time.Duration) {
	for num = len(r.Owners) - 1; num > 0 && r.Owners[num][shard] == group; num-- {
		if r.Owners[num-1][shard] != group {
			return num, r.Since[num]
		}
	}
	return 0, 0
}

// Unanswered explains why a client is still waiting.
func (r *ShardKV) Unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.analyze(ops)
	for op := range ops {
		o, calls := &ops[op], l.callsOf[op]
		if o.Return > 0 || now-o.Call < longWait || len(calls) < 3 || len(r.Owners) == 0 {
			continue
		}
		shard, last := r.Shard(o.Key), calls[len(calls)-1]
		owner := r.Owners[len(r.Owners)-1][shard]
		num, since := r.ownedSince(shard, owner)
		asked := slices.DeleteFunc(slices.Clone(calls), func(c *call) bool {
			return r.Group(c.server) != owner || c.sent < since
		})
		switch {
		case last.delivered > 0 && last.handled == 0:
			return nil // the server may be waiting for its Raft
		case len(asked) == 0 && now-since > longWait && last.delivered == 0:
			return newFinding(AsksDepartedGroup, last.sent, -1, "",
				"%s gets no reply from group %d, but keeps asking it for shard "+
					"%d; group %d has owned that shard since configuration %d (%s)", l.client(op), r.Group(last.server), shard,
				owner, num,
				seconds(since))
		case len(asked) == 0 && now-since > longWait:
			return newFinding(ConfigNotReread, last.sent, -1, "",
				"%s keeps asking group %d for shard %d; group %d has owned that shard since configuration %d (%s)",
				l.client(op), r.Group(last.server), shard, owner, num, seconds(since))
		case len(asked) == 0 ||
			!slices.ContainsFunc(asked, func(c *call) bool { return c.lossReason == 0 && c.returned > 0 }):
			continue
		}
		what := fmt.Sprintf("group %d has owned shard %d since configuration %d (%s), but still rejects it",
			owner, shard, num,
			seconds(since))
		if restart := r.Restarts[owner]; restart > since && slices.ContainsFunc(l.calls, func(c *call) bool {
			return r.Group(c.server) == owner && c.handled > since && c.handled < restart && r.Shard(ops[c.op].Key) == shard &&
				wasExecuted(c.reply)
		}) {
			return newFinding(ShardStateNotInSnapshot, restart, -1, "",
				"%s; it served the shard until it restarted from a snapshot at %s", what,
				seconds(restart))
		}
		return newFinding(MoveForgotten, since, -1, "", "%s", what)
	}
	return nil
}

// ConfigsDiffer returns the finding that servers have computed different configurations.
func ConfigsDiffer(now time.Duration, text string) *rules.Finding {
	return newFinding(ServersDiffer, now, -1, "", "%s", text)
}
