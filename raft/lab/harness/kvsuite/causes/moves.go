//go:build !js

package causes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/linearizability"
)

// This file explains failures of a sharded service that no single request revealed.

var StoreDiffers = define("config-store-inconsistent",
	"The configuration store behaves like a single versioned map.",
	"Controllers rely on the store. What did it return to them?",
	"Run the tests of your kvsrv1 again: `tabraft lab run` with its folder.")

var TwoConfigs = define("duplicate-config-number",
	"Only one controller decides what the next configuration is.",
	"Two controllers have read the same configuration, and both want to change it. Which one may proceed?",
	"Write the next configuration with the version that you read. After ErrMaybe, check whose write succeeded.")

var FreezeAgain = define("freeze-not-idempotent",
	"FreezeShard is idempotent: a retry for the same configuration returns the same state.",
	"The first reply was lost, or its controller was partitioned. What does the next attempt install?",
	"What does DoOp return for a shard that is already frozen, and for one that was deleted?")

var WrongStateInstalled = define("wrong-state-installed",
	"A controller installs exactly the state that FreezeShard returned, and nothing if the group rejected the request.",
	"What does your controller do when FreezeShard returns ErrWrongGroup?",
	"Follow the shard's bytes from FreezeShard to InstallShard.")

var ConfigNotReread = define("config-not-refreshed",
	"After ErrWrongGroup, or if a group does not reply, a client reads the configuration again.",
	"The shard has moved. How does the client find out where it is?",
	"Does the group client pass ErrWrongGroup on? Does its retry loop end if no server replies?")

var ChangeUnfinished = define("config-change-incomplete",
	"Every configuration change is completed, either by its own controller or by the next one.",
	"A shard is frozen, and its controller has stopped. How does the next one know where the shard should go?",
	"Store the next configuration before the first shard moves, and have InitController check for it.")

var PublishedEarly = define("config-published-early",
	"A new configuration is published only after all of its shards have been installed.",
	"Clients already use the new configuration. Does the new group have the shard yet?",
	"Move all shards first, and only then store the configuration as the current one.")

var NotDeleted = define("moved-shard-not-deleted",
	"A group deletes a shard's data after the shard has moved to another group.",
	"The new group has the shard now. Who tells the old group to delete its copy?",
	"Look at what DoOp does for DeleteShard, and at what is in the snapshot afterwards.")

// checkStore returns a finding if the history of the configuration store is not linearizable, and otherwise nil.
func (r *Shards) checkStore() *rules.Finding {
	errs := map[string]linearizability.Err{"OK": linearizability.OK, "ErrNoKey": linearizability.NoKey,
		"ErrVersion": linearizability.WrongVersion}
	var ops []linearizability.Op
	for _, q := range r.requests {
		if q.group > 0 || q.handled == 0 || errs[q.err] == "" {
			continue
		}
		op := linearizability.Op{Call: q.delivered, Return: q.handled, Kind: linearizability.Get, Key: q.key,
			Got: q.got, GotVersion: q.gotVersion, Err: errs[q.err]}
		if q.method == put {
			op.Kind, op.Value, op.Version, op.Got, op.GotVersion = linearizability.PutVersion, q.value, q.version, "", 0
		}
		ops = append(ops, op)
	}
	v := linearizability.Check(ops)
	if v.OK || v.Undecided {
		return nil
	}
	last := ops[v.Last]
	return newFinding(StoreDiffers, last.Return, -1, "The store is a single server, so nothing else can change its data.",
		"the configuration store is not linearizable; %.60s returned %.60s",
		last.String(), last.Answer())
}

// conflictingConfigs finds a shard that was installed in two groups for the same configuration number.
func (r *Shards) conflictingConfigs(shard int, proof string) *rules.Finding {
	first := map[int]*request{}
	for _, i := range r.moves[shard] {
		if i.method != install || !i.ok() {
			continue
		}
		if f := first[i.num]; f != nil && f.group != i.group {
			conflict := newFinding(TwoConfigs, i.handled, -1, proof,
				"%s installed shard %d in group %d for configuration %d; "+
					"%s had installed it in group %d for the same number",
				r.names[i.clerk], shard, i.group, i.num, r.names[f.clerk], f.group)
			return about(conflict, i.group, shard)
		}
		first[i.num] = i
	}
	return nil
}

// contradiction explains a history that is not linearizable.
func (r *Shards) contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	if len(verdict.Ops) == 0 {
		return nil
	}
	last := ops[verdict.Last]
	shard := int(shardcfg.Key2Shard(last.Key))
	moves := slices.DeleteFunc(slices.Clone(r.moves[shard]),
		func(q *request) bool { return !q.ok() || q.delivered > last.Return })
	return cmp.Or(r.lostStateInMove(moves), r.missingMaybe(ops, verdict))
}

// lostStateInMove finds a repeated FreezeShard that returned less state than the first, or an InstallShard with less
// state than FreezeShard returned.
func (r *Shards) lostStateInMove(moves []*request) *rules.Finding {
	for i, q := range moves {
		for _, before := range slices.Backward(moves[:i]) {
			if before.method != freeze || before.num != q.num || before.handled > q.delivered {
				continue
			}
			if q.method == freeze && q.group == before.group && q.size < before.size {
				f := newFinding(FreezeAgain, q.handled, -1, "",
					"group %d returned only %d bytes when it froze shard %d "+
						"again for configuration %d; an earlier freeze returned %d",
					q.group, q.size, q.shard, q.num, before.size)
				return about(f, q.group, q.shard)
			}
			if q.method == install && q.size < before.size {
				f := newFinding(WrongStateInstalled, q.handled, -1, "",
					"%s installed shard %d in group %d with only %d bytes; FreezeShard in group %d had returned %d",
					r.names[q.clerk], q.shard, q.group, q.size, before.group, before.size)
				return about(f, q.group, q.shard)
			}
			break
		}
	}
	return nil
}

// missingMaybe finds a Put that returned ErrVersion although one of its attempts was executed.
func (r *Shards) missingMaybe(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	for _, i := range verdict.Ops {
		o := &ops[i]
		if o.Kind != linearizability.PutVersion || o.Err != linearizability.WrongVersion {
			continue
		}
		for _, q := range r.requests {
			if q.method == put && q.ok() && q.key == o.Key && q.value == o.Value && q.version == o.Version && q.group > 0 {
				f := newFinding(MaybeNotReturned, o.Return, -1, "The group had replied OK to it.",
					"client %d returned ErrVersion for %v, which group %d had received", o.Client, o, q.group)
				f.Group = q.group
				return f
			}
		}
	}
	return nil
}

// BlockedGroup returns a group with a server that has been handling one request for a long time, or 0.
func (r *Shards) BlockedGroup(now time.Duration) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range slices.Backward(r.requests) {
		if q.group > 0 && q.delivered > 0 && q.handled == 0 && q.returned == 0 && now-q.delivered > longWait {
			return q.group
		}
	}
	return 0
}

// stall returns the step that a client or a move lacks, with the last reply to that client. It may return nil.
func (r *Shards) stall(ops []linearizability.Op, now time.Duration) *rules.Finding {
	stall := cmp.Or(r.unanswered(ops, now), r.unfinishedMove(ChangeUnfinished, freeze, install, remove))
	i := waiting(ops, now)
	if i < 0 {
		return stall
	}
	op, client := ops[i], fmt.Sprintf("client %d", ops[i].Client)
	var replies []reply
	var asked, queried *request // the client's last requests to a group, and to the configuration store
	for _, q := range r.requests {
		switch {
		case q.sent < op.Call || r.names[q.clerk] != client:
		case q.group == 0:
			queried = q
		case q.key == op.Key:
			asked = q
			if q.replied && !isWrongLeader(q.err) {
				replies = append(replies, reply{q.handled, q.group, q.server, q.err})
			}
		}
	}
	if len(replies) == 0 {
		return stall
	}
	// Some Clerks ask a group only once, and then poll for another configuration.
	last := &replies[len(replies)-1]
	if isPolling := last.at == asked.handled && queried != nil && now-queried.sent < longWait; !isPolling {
		last = repeated(replies, now)
	}
	isMisdirected := stall != nil && stall.Rule == ConfigNotReread && r.neverArrived(asked.shard, asked.group)
	return withReply(stall, op, last, isMisdirected)
}

// unanswered returns the step that a waiting client lacks: reading the configuration, or the arrival of its shard.
func (r *Shards) unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	op := waiting(ops, now)
	if op < 0 {
		return nil
	}
	client, shard := fmt.Sprintf("client %d", ops[op].Client), int(shardcfg.Key2Shard(ops[op].Key))
	read := ops[op].Call // when the client last read the configuration
	var asked []*request
	for _, q := range r.requests {
		switch {
		case r.names[q.clerk] != client || q.sent < read:
		case q.group == 0:
			read, asked = q.sent, nil
		default:
			asked = append(asked, q)
		}
	}
	if n := len(asked); n > 2 && now-read > longWait {
		f := stalled(ConfigNotReread, asked[n-1].sent, -1, "%s waits for shard %d, but has not read the "+
			"configuration since %s; it has sent %d requests, the last to group %d",
			client, shard, seconds(read), n, asked[n-1].group)
		return about(f, asked[n-1].group, shard)
	}
	q := r.lastRefusal(client, shard)
	if q != nil && q.sent >= ops[op].Call && r.neverArrived(shard, q.group) && !r.mayHaveArrived(shard, q.group) {
		f := stalled(PublishedEarly, q.handled, -1, "%s waits for shard %d, which group %d rejects; "+
			"no InstallShard has made that group its latest owner", client, shard, q.group)
		return about(f, q.group, shard)
	}
	return nil
}

// mayHaveArrived reports whether a group has handled a request that the lab cannot read, and that may have installed a
// shard. Students rename methods and fields, and some leave Err empty on success.
func (r *Shards) mayHaveArrived(shard, group int) bool {
	const unknownShard = -1
	return slices.ContainsFunc(slices.Concat(r.moves[shard], r.moves[unknownShard]), func(q *request) bool {
		isUnreadable := q.method == "" || q.method == install && (q.shard == unknownShard || q.err == "")
		return isUnreadable && q.group == group && q.handled > 0 && !q.refused()
	})
}

// LastAsked returns the group that received the last request of an operation, or 0.
func (r *Shards) LastAsked(op linearizability.Op) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range slices.Backward(r.requests) {
		if q.group > 0 && q.key == op.Key && (op.Return == 0 || q.sent <= op.Return) {
			return q.group
		}
	}
	return 0
}

// lastRefusal returns the client's last request for a shard that was answered with ErrWrongGroup, or nil.
func (r *Shards) lastRefusal(client string, shard int) *request {
	for _, q := range slices.Backward(r.requests) {
		if q.group > 0 && q.shard == shard && q.err == "ErrWrongGroup" && r.names[q.clerk] == client {
			return q
		}
	}
	return nil
}

// NeverArrived reports whether a shard has not reached a group: the group is not the shard's latest owner, and has not
// frozen the shard in a move that is still under way.
func (r *Shards) NeverArrived(shard, group int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.neverArrived(shard, group)
}

func (r *Shards) neverArrived(shard, group int) bool {
	owner, num := int(shardcfg.Gid1), 0
	for _, q := range r.moves[shard] {
		if q.method == install && q.ok() && q.num >= num {
			owner, num = q.group, q.num
		}
	}
	return group != owner && !slices.ContainsFunc(r.moves[shard], func(q *request) bool {
		return q.method == freeze && q.ok() && q.group == group && q.num >= num
	})
}

// Stalled reports whether a client with the current configuration has had its requests rejected for longer than limit,
// while no controller sent a request. In that case, waiting longer would not change the outcome.
func (r *Shards) Stalled(ops []linearizability.Op, now, limit time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.requests, func(q *request) bool {
		return strings.HasPrefix(r.names[q.clerk], "controller") && (q.returned == 0 || now-q.returned < limit)
	}) {
		return false
	}
	return slices.ContainsFunc(ops, func(o linearizability.Op) bool {
		if o.Return > 0 || now-o.Call < limit {
			return false
		}
		client := fmt.Sprintf("client %d", o.Client)
		refusal := r.lastRefusal(client, int(shardcfg.Key2Shard(o.Key)))
		return refusal != nil && now-refusal.handled < longWait &&
			slices.ContainsFunc(r.requests, func(q *request) bool {
				return q.group == 0 && r.names[q.clerk] == client && q.ok() && now-q.sent < 2*longWait &&
					q.returned > 0 && q.returned <= refusal.sent
			})
	})
}

// Leaderless returns a group in which every server has recently answered ErrWrongLeader and nothing else, or 0.
func (r *Shards) Leaderless(now time.Duration, servers int) int {
	refusing, led := map[int]map[int]bool{}, map[int]bool{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range r.requests {
		switch {
		case q.group == 0 || q.handled == 0 || now-q.handled > 5*longWait:
		case q.err != "ErrWrongLeader":
			led[q.group] = true
		case refusing[q.group] == nil:
			refusing[q.group] = map[int]bool{q.server: true}
		default:
			refusing[q.group][q.server] = true
		}
	}
	for _, group := range slices.Sorted(maps.Keys(refusing)) {
		if len(refusing[group]) == servers && !led[group] {
			return group
		}
	}
	return 0
}

// unfinishedMove returns the first of some steps that has not succeeded in a shard's latest move, or nil.
func (r *Shards) unfinishedMove(rule rules.Rule, steps ...method) *rules.Finding {
	for _, step := range steps {
		for _, shard := range slices.Sorted(maps.Keys(r.moves)) {
			began := slices.MaxFunc(r.moves[shard], func(a, b *request) int { return a.num - b.num })
			succeeded := func(q *request) bool { return q.method == step && q.num == began.num && q.ok() }
			if began.method == freeze && !slices.ContainsFunc(r.moves[shard], succeeded) {
				f := stalled(rule, began.sent, -1, "no %s of shard %d for configuration %d has got the "+
					"reply OK; its move from group %d began at %s", step, shard, began.num, began.group, seconds(began.sent))
				return about(f, began.group, shard)
			}
		}
	}
	return nil
}
