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

// older.go: services with shards until 2024. Students design there how shards move, so only the requests of clients and
// the configurations say what went wrong.

var WithoutData = define("shard-without-its-data",
	"A group serves a shard when it has got the data from the group that had it before.",
	"Where does this group have the shard's data from, and does it wait for it?",
	"Take the next configuration only when no shard of the present one travels any more. "+
		"Then it is clear who has the data.")

var FinishedStay = define("finished-requests-stay-behind",
	"The list of finished requests moves with the shard.",
	"The reply of the first group was lost, and the shard has moved. How can the next group know what is done?",
	"Send the numbers of the clients' last requests together with the data.")

var RefusedIsDone = define("refused-request-noted-as-finished",
	"A request that was refused is not finished.",
	"The group has refused this request, since it did not have the shard. What does it say when the client asks again?",
	"Note the number of a request where you change the data, not before.")

var DataAgain = define("older-data-comes-again",
	"When a shard arrives a second time, the group keeps the data that it has.",
	"The group has had this write, and lost it without a move. What has replaced the data?",
	"A reply can be lost, and the log is read again after a restart. So each arrival must be recognized: "+
		"by the number of its configuration, and by whether the group still waits for the shard.")

var MoveForgotten = define("move-forgotten",
	"All that a configuration begins is finished, also by the next leader.",
	"The group waits for a shard. Who sends or fetches it, and what if that server has crashed?",
	"Keep in the replicated state which shards travel, and let every leader look for them again and again. "+
		"Its first entry must be of its own term, and the next configuration waits until no shard travels.")

var ServersDiffer = define("servers-with-different-configurations",
	"All servers make the same configuration of the same requests.",
	"Two servers have carried out the same log. What else does the result depend on?",
	"Go visits the keys of a map in another order each time. Sort them first.")

// An Older records what clients ask of groups. Servers have the numbers that Group knows.
type Older struct {
	*Recorder
	Group func(server int) int
	Shard func(key string) int
	// Owners has the group of each shard, by the number of the configuration. Since has the times.
	Owners [][]int
	Since  []time.Duration
	// Restarts has the last start with a snapshot, by group.
	Restarts map[int]time.Duration
}

// A served is a request that a group has carried out.
type served struct {
	*call
	shard, group int
	num          int // the first configuration in which it can have been
}

// Served looks for a shard that two groups have served, or a group to which no configuration gives it.
func (r *Older) Served(ops []linearizability.Op) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.look(ops)
	var all []served
	for op := range ops {
		// A group may know the answer to a request that comes again, although the shard has moved.
		if calls := l.delivered(op); len(calls) > 0 && carriedOut(calls[0].reply) {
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
			return found(NeverGiven, q.handled, -1, "",
				"group %d answers for shard %d (%v), which no configuration gives to it",
				q.group, q.shard, ops[q.op])
		default:
			return found(TwoGroups, q.handled, -1, "",
				"shard %d was served by groups %d and %d: group %d answers %v, and "+
					"group %d has had the shard since configuration %d",
				q.shard, min(q.group, before.group), max(q.group, before.group), q.group, ops[q.op], before.group, before.num)
		}
	}
	return nil
}

// carriedOut reports whether a reply says that the request was carried out.
func carriedOut(reply any) bool {
	return slices.ContainsFunc(leaves(reply), func(l leaf) bool {
		return strings.Contains(strings.ToLower(l.name), "err") && (l.text == "OK" || l.text == "ErrNoKey")
	})
}

// Contradiction explains answers about a key that have no order.
func (r *Older) Contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l, last := r.look(ops), verdict.Last
	if f := l.anyBelieved(verdict.Ops); f != nil || ops[last].Kind != linearizability.Get {
		return f
	}
	for op := range ops {
		if o := &ops[op]; o.Key == ops[last].Key && o.Kind == linearizability.Append && o.Value != "" &&
			o.Call < ops[last].Return && strings.Count(ops[last].Got, o.Value) > l.times(op) {
			return r.doubled(l, op, last)
		}
	}
	if f := l.misplaced(last); f != nil {
		return f
	}
	for _, op := range slices.Backward(verdict.Ops) {
		if op != last && l.misses(last, op) {
			return r.missing(l, op, last)
		}
	}
	return nil
}

// doubled explains why an Append has happened twice.
func (r *Older) doubled(l *look, write, read int) *rules.Finding {
	calls := l.delivered(write)
	if len(calls) > 1 {
		if f := l.unrecognizable(write, calls); f != nil {
			return f
		}
	}
	first, last := r.groupsOf(calls)
	if first != last {
		return found(FinishedStay, calls[len(calls)-1].delivered, -1, "",
			"%s has asked group %d to %v, and then group %d, which carries it out again",
			l.client(write), first, &l.ops[write], last)
	}
	return found(RepetitionCounts, l.ops[read].Return, -1, "",
		"group %d has carried out %v twice; %s had sent it %d times",
		first, &l.ops[write], l.client(write), len(calls))
}

// groupsOf returns the groups of the first and the last of some calls.
func (r *Older) groupsOf(calls []*call) (first, last int) {
	if len(calls) == 0 {
		return 0, 0
	}
	return r.Group(calls[0].server), r.Group(calls[len(calls)-1].server)
}

// missing explains why an answer lacks a write that a client was told of.
func (r *Older) missing(l *look, write, read int) *rules.Finding {
	o, told, got := &l.ops[write], l.answer(write), l.answer(read)
	if told == nil || got == nil {
		return nil
	}
	shard, from, to := r.Shard(o.Key), r.Group(told.server), r.Group(got.server)
	num, since := r.owns(shard, to)
	if restart := r.Restarts[to]; from == to && restart > told.handled && restart > since {
		return found(FrozenForgotten, restart, -1, "",
			"group %d has restarted with a snapshot at %s, and lacks %v, which it had carried out",
			to, seconds(restart), o)
	}
	if num > 0 && since > told.delivered || from != to {
		return found(WithoutData, got.handled, -1, "",
			"group %d has shard %d since configuration %d (%s), and lacks %v, which group %d had carried out",
			to, shard, num, seconds(since), o, from)
	}
	for _, c := range l.delivered(write) {
		if c != told && c.handled > 0 && c.handled < told.handled && refusedShard(c.reply) {
			return found(RefusedIsDone, told.handled, -1, "",
				"group %d has refused %v, and group %d says later that it is done; it was not carried out",
				r.Group(c.server), o, from)
		}
	}
	return found(DataAgain, got.handled, -1, "",
		"group %d had carried out %v and lacks it now, and shard %d has not moved meanwhile",
		to, o, shard)
}

// refusedShard reports whether a reply says that the group does not have the shard.
func refusedShard(reply any) bool {
	return slices.ContainsFunc(leaves(reply), func(l leaf) bool {
		return strings.Contains(strings.ToLower(l.text), "group")
	})
}

// owns returns the newest configuration that has given a shard to a group which has it now, or 0.
func (r *Older) owns(shard, group int) (num int, since time.Duration) {
	for num = len(r.Owners) - 1; num > 0 && r.Owners[num][shard] == group; num-- {
		if r.Owners[num-1][shard] != group {
			return num, r.Since[num]
		}
	}
	return 0, 0
}

// Unanswered explains why a client waits.
func (r *Older) Unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	l := r.look(ops)
	for op := range ops {
		o, calls := &ops[op], l.of[op]
		if o.Return > 0 || now-o.Call < long || len(calls) < 3 || len(r.Owners) == 0 {
			continue
		}
		shard, last := r.Shard(o.Key), calls[len(calls)-1]
		owner := r.Owners[len(r.Owners)-1][shard]
		num, since := r.owns(shard, owner)
		asked := slices.DeleteFunc(slices.Clone(calls), func(c *call) bool {
			return r.Group(c.server) != owner || c.sent < since
		})
		switch {
		case last.delivered > 0 && last.handled == 0:
			return nil // perhaps it waits for its Raft
		case len(asked) == 0 && now-since > long && last.delivered == 0:
			return found(AsksGone, last.sent, -1, "", "%s gets no answer from group %d, and keeps asking it for shard %d, "+
				"which group %d has since configuration %d (%s)", l.client(op), r.Group(last.server), shard, owner, num,
				seconds(since))
		case len(asked) == 0 && now-since > long:
			return found(NotRead, last.sent, -1, "",
				"%s asks group %d for shard %d, which group %d has since configuration %d (%s)",
				l.client(op), r.Group(last.server), shard, owner, num, seconds(since))
		case len(asked) == 0 || !slices.ContainsFunc(asked, func(c *call) bool { return c.why == 0 && c.ended > 0 }):
			continue
		}
		what := fmt.Sprintf("group %d has shard %d since configuration %d (%s), and still refuses it", owner, shard, num,
			seconds(since))
		if restart := r.Restarts[owner]; restart > since && slices.ContainsFunc(l.calls, func(c *call) bool {
			return r.Group(c.server) == owner && c.handled > since && c.handled < restart && r.Shard(ops[c.op].Key) == shard &&
				carriedOut(c.reply)
		}) {
			return found(FrozenForgotten, restart, -1, "", "%s. It had served it until it restarted with a snapshot at %s", what,
				seconds(restart))
		}
		return found(MoveForgotten, since, -1, "", "%s", what)
	}
	return nil
}

// Differ returns the finding that servers have made different configurations.
func Differ(now time.Duration, text string) *rules.Finding {
	return found(ServersDiffer, now, -1, "", "%s", text)
}
