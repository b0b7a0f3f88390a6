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

var InstallAgain = define("install-not-idempotent",
	"InstallShard takes effect only once per configuration, because clients may have written since the first call.",
	"Another controller finishes the change and installs the same shard again. What happens to the new values?",
	"Compare args.Num with the number of the shard's last move.")

var OldMove = define("stale-config-accepted",
	"A group rejects a move whose configuration is older than the newest one it has seen for that shard.",
	"A controller was partitioned and comes back late. What is it still allowed to change?",
	"Each group must remember the highest Num. Is it also in the snapshot?")

var AsksDepartedGroup = define("retries-departed-group",
	"A client that gets no reply from a group reads the configuration again.",
	"The group has left and has been shut down. When does your client notice?",
	"Does the group client's retry loop ever end if no server replies?")

var ConfigNotReread = define("config-not-refreshed",
	"After ErrWrongGroup, a client reads the configuration again.",
	"The shard has moved. How does the client find out where it is?",
	"Does the group client pass ErrWrongGroup on to the client that calls it?")

var ChangeUnfinished = define("config-change-incomplete",
	"Every configuration change is completed, either by its own controller or by the next one.",
	"A shard is frozen, and its controller has stopped. How does the next one know where the shard should go?",
	"Store the next configuration before the first shard moves, and have InitController check for it.")

var PublishedLate = define("config-published-late",
	"A new configuration is published as soon as all of its shards are installed.",
	"The new group has the shard. What is your controller still waiting for?",
	"Does DeleteShard come before or after the new configuration is stored?")

var PublishedEarly = define("config-published-early",
	"A new configuration is published only after all of its shards have been installed.",
	"Clients already use the new configuration. Does the new group have the shard yet?",
	"Move all shards first, and only then store the configuration as the current one.")

var MoveRefused = define("migration-rejected",
	"A group executes FreezeShard, InstallShard and DeleteShard for the newest configuration, in that order.",
	"All three requests of a move have the same Num. Which comparison rejects the last one?",
	"A request is stale only if its Num is lower than the shard's.")

var MaybeTreatedAsFailure = define("errmaybe-treated-as-failure",
	"After ErrMaybe, a controller checks whose configuration is in the store.",
	"Put returned ErrMaybe. Is your configuration in the store or not?",
	"Look at every place where the controller writes to the store.")

var NotDeleted = define("moved-shard-not-deleted",
	"A group deletes a shard's data after the shard has moved to another group.",
	"The new group has the shard now. Who tells the old group to delete its copy?",
	"Look at what DoOp does for DeleteShard, and at what is in the snapshot afterwards.")

// CheckStore returns a finding if the history of the configuration store is not linearizable, and otherwise nil.
func (r *Shards) CheckStore() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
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

// ConflictingConfigs finds a shard that was installed in two groups for the same configuration number.
func (r *Shards) ConflictingConfigs() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, shard := range r.shards() {
		if f := r.conflictingConfigs(shard, ""); f != nil {
			return f
		}
	}
	return nil
}

func (r *Shards) conflictingConfigs(shard int, proof string) *rules.Finding {
	first := map[int]*request{}
	for _, i := range r.moves[shard] {
		if i.method != install || !i.ok() {
			continue
		}
		if f := first[i.num]; f != nil && f.group != i.group {
			return newFinding(TwoConfigs, i.handled, -1, proof,
				"%s installed shard %d in group %d for configuration %d; "+
					"%s had installed it in group %d for the same number",
				r.names[i.clerk], shard, i.group, i.num, r.names[f.clerk], f.group)
		}
		first[i.num] = i
	}
	return nil
}

// shards returns the shards that have moved.
func (r *Shards) shards() []int {
	var all []int
	for shard := range shardcfg.NShards {
		if len(r.moves[shard]) > 0 {
			all = append(all, shard)
		}
	}
	return all
}

// Contradiction explains a history that is not linearizable.
func (r *Shards) Contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(verdict.Ops) == 0 {
		return nil
	}
	last := ops[verdict.Last]
	shard := int(shardcfg.Key2Shard(last.Key))
	moves := slices.DeleteFunc(slices.Clone(r.moves[shard]),
		func(q *request) bool { return !q.ok() || q.delivered > last.Return })
	return cmp.Or(r.lostStateInMove(moves), r.staleInstall(moves), r.missingMaybe(ops, verdict))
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
				return newFinding(FreezeAgain, q.handled, -1, "",
					"group %d returned only %d bytes when it froze shard %d "+
						"again for configuration %d; the first freeze returned %d",
					q.group, q.size, q.shard, q.num, before.size)
			}
			if q.method == install && q.size < before.size {
				return newFinding(WrongStateInstalled, q.handled, -1, "",
					"%s installed shard %d in group %d with only %d bytes; FreezeShard in group %d had returned %d",
					r.names[q.clerk], q.shard, q.group, q.size, before.group, before.size)
			}
			break
		}
	}
	return nil
}

// staleInstall finds an InstallShard that a group executed but should have ignored. Either the request was a duplicate
// and clients had written since the original, or the group had already seen a newer configuration.
func (r *Shards) staleInstall(moves []*request) *rules.Finding {
	for i, q := range moves {
		if q.method != install {
			continue
		}
		for _, before := range moves[:i] {
			if before.group != q.group || before.handled > q.delivered || before.delivered < r.groupStarts[q.group] {
				continue
			}
			if before.num > q.num {
				return newFinding(OldMove, q.handled, -1, "",
					"group %d installed shard %d for the stale configuration %d; it had already seen configuration %d",
					q.group, q.shard, q.num, before.num)
			}
			if before.method == install && before.num == q.num && r.written(before, q) {
				return newFinding(InstallAgain, q.handled, -1, "",
					"group %d installed shard %d for configuration %d a second "+
						"time; clients had written to it in between", q.group, q.shard, q.num)
			}
		}
	}
	return nil
}

// written reports whether a client has written to a shard between two moves.
func (r *Shards) written(from, to *request) bool {
	return slices.ContainsFunc(r.requests, func(p *request) bool {
		return p.method == put && p.ok() && p.group == from.group && p.shard == from.shard &&
			p.handled > from.delivered && p.delivered < to.handled
	})
}

// missingMaybe finds a Put that returned ErrVersion although one of its attempts was executed.
func (r *Shards) missingMaybe(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	for _, i := range verdict.Ops {
		o := &ops[i]
		if o.Kind != linearizability.PutVersion || o.Err != linearizability.WrongVersion {
			continue
		}
		for _, q := range r.requests {
			if q.method == put && q.ok() && q.key == o.Key && q.value == o.Value && q.group > 0 {
				return newFinding(MaybeNotReturned, o.Return, -1, "The group had replied OK to it.",
					"%s returned ErrVersion for %v; group %d had executed it, but the reply was lost",
					r.names[q.clerk], o, q.group)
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

// Unanswered explains why clients or controllers are still waiting.
func (r *Shards) Unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range ops {
		if o.Return == 0 && now-o.Call > longWait {
			if f := r.shardNotFound(fmt.Sprintf("client %d", o.Client), int(shardcfg.Key2Shard(o.Key)), o.Call, now); f != nil {
				return f
			}
		}
	}
	return r.rejectedMove(now)
}

// shardNotFound explains why a client cannot find a shard.
func (r *Shards) shardNotFound(client string, shard int, since, now time.Duration) *rules.Finding {
	read := since // when the client last read the configuration
	var asked []*request
	for _, q := range r.requests {
		if r.names[q.clerk] != client || q.sent < since {
			continue
		}
		if q.group == 0 {
			read, asked = q.sent, nil
		} else if q.shard == shard {
			asked = append(asked, q)
		}
	}
	if len(asked) > 2 && now-read > longWait {
		last := asked[len(asked)-1]
		for _, q := range slices.Backward(asked) {
			if q.err == "ErrWrongGroup" {
				return newFinding(ConfigNotReread, q.handled, -1, "",
					"%s got ErrWrongGroup from group %d for shard %d, but has not "+
						"read the configuration since; it has retried %d times", client, q.group, shard, len(asked))
			}
		}
		return newFinding(AsksDepartedGroup, last.sent, -1, "", "%s keeps asking group %d for shard %d without reading the "+
			"configuration; since %s, %d requests have gone unanswered",
			client, last.group, shard, seconds(read), len(asked))
	}
	if q := r.lastRefusal(client, shard); q != nil && q.sent >= since && r.neverArrived(shard, q.group) {
		return newFinding(PublishedEarly, q.handled, -1, "",
			"%s waits for shard %d, which never arrived in group %d; the "+
				"configuration that sends clients there was published before the shard had moved",
			client, shard, q.group)
	}
	return r.shardUnavailable(shard, now)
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

// shardUnavailable explains why the group to which clients are sent does not serve a shard.
func (r *Shards) shardUnavailable(shard int, now time.Duration) *rules.Finding {
	var frozen, installed, deletes *request
	for _, q := range r.moves[shard] {
		switch {
		case q.method == freeze && q.ok() && (frozen == nil || q.num > frozen.num):
			frozen, installed, deletes = q, nil, nil
		case frozen != nil && q.num == frozen.num && q.method == install && q.ok():
			installed = q
		case frozen != nil && q.num == frozen.num && q.method == remove:
			deletes = q
		}
	}
	switch {
	case len(r.moves[shard]) == 0 && slices.ContainsFunc(r.requests, func(q *request) bool {
		return q.group == int(shardcfg.Gid1) && q.shard == shard && q.err == "ErrWrongGroup"
	}):
		return newFinding(UnassignedShardServed, now, -1, "",
			"shard %d has never moved, but group %d rejects it; the first group must start with all shards",
			shard, shardcfg.Gid1)
	case frozen == nil:
		return nil
	case installed == nil:
		return newFinding(ChangeUnfinished, frozen.handled, -1, "",
			"shard %d is in no group; group %d froze it for configuration %d, and no group has installed it",
			shard, frozen.group, frozen.num)
	case deletes != nil && !deletes.ok() && now-installed.handled > longWait:
		return newFinding(PublishedLate, installed.handled, -1, "",
			"group %d has had shard %d since %s, but clients do not know; %s is still waiting for DeleteShard in group %d",
			installed.group, shard,
			seconds(installed.handled), r.names[deletes.clerk], deletes.group)
	}
	return newFinding(ChangeUnfinished, installed.handled, -1, "",
		"group %d has had shard %d since %s, but clients do not look for it there",
		installed.group, shard, seconds(installed.handled))
}

// rejectedMove finds a controller that keeps retrying a move that a group rejects.
func (r *Shards) rejectedMove(now time.Duration) *rules.Finding {
	const often = 5
	refused := map[request]int{}
	for _, q := range slices.Backward(r.requests) {
		if now-q.sent > 5*longWait {
			break
		}
		if q.group == 0 || q.method == get || q.method == put || !q.refused() {
			continue
		}
		what := request{clerk: q.clerk, group: q.group, method: q.method, shard: q.shard, num: q.num}
		if refused[what]++; refused[what] == often {
			return newFinding(MoveRefused, q.handled, -1, "",
				"group %d rejects %s of shard %d for configuration %d; %s keeps retrying it", q.group, q.method, q.shard, q.num,
				r.names[q.clerk])
		}
	}
	return nil
}

// Unchanged explains why a configuration change did not take effect.
func (r *Shards) Unchanged(now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, q := range r.requests {
		if q.group > 0 || q.method != put || !q.ok() || !q.lost || !strings.HasPrefix(r.names[q.clerk], "controller") {
			continue
		}
		for _, next := range r.requests[i+1:] {
			if next.clerk == q.clerk && next.group == 0 && next.method == put &&
				next.err == "ErrVersion" && next.value == q.value && !r.movesAfter(next) {
				return newFinding(MaybeTreatedAsFailure, next.handled, -1, "",
					"%s gave up although its configuration was stored; "+
						"the first reply was lost, and the retry got ErrVersion", r.names[q.clerk])
			}
		}
	}
	for _, shard := range r.shards() {
		if f := r.shardUnavailable(shard, now); f != nil && f.Rule == ChangeUnfinished &&
			strings.Contains(f.Text, "is in no group") {
			return f
		}
	}
	for _, q := range r.requests {
		if (q.method == freeze || q.method == install) && !q.ok() && !r.wasCompleted(q) {
			return newFinding(ChangeUnfinished, q.sent, -1, "",
				"%s sent group %d %s of shard %d for configuration %d, but no controller has completed that move",
				r.names[q.clerk], q.group, q.method, q.shard, q.num)
		}
	}
	return r.rejectedMove(now)
}

// wasCompleted reports whether any controller has completed the same step of a shard's move as q, for the same
// configuration or a later one.
func (r *Shards) wasCompleted(q *request) bool {
	return slices.ContainsFunc(r.moves[q.shard], func(p *request) bool {
		return p.ok() && p.method == q.method && p.num >= q.num
	})
}

// movesAfter reports whether the sender of a request moved any shard afterwards.
func (r *Shards) movesAfter(q *request) bool {
	return slices.ContainsFunc(r.requests, func(p *request) bool {
		return p.clerk == q.clerk && p.sent >= q.handled && (p.method == freeze || p.method == install)
	})
}

// Undeleted explains why a group still has the data of shards that have moved away.
func (r *Shards) Undeleted() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, shard := range r.shards() {
		var frozen, deleted *request
		for _, q := range r.moves[shard] {
			if q.method == freeze && q.ok() {
				frozen, deleted = q, nil
			} else if q.method == remove && q.handled > 0 {
				deleted = q
			}
		}
		switch {
		case frozen == nil:
		case deleted == nil:
			return newFinding(NotDeleted, frozen.handled, -1, "",
				"group %d froze shard %d for configuration %d, but never received DeleteShard for it", frozen.group, shard,
				frozen.num)
		case deleted.ok():
			return newFinding(NotDeleted, deleted.handled, -1, "",
				"group %d replied OK to DeleteShard of shard %d for configuration %d, but still has the data", deleted.group,
				shard, deleted.num)
		default:
			return newFinding(NotDeleted, deleted.handled, -1, "", "group %d rejected DeleteShard of shard %d for "+
				"configuration %d (%s); it had frozen the shard for that configuration", deleted.group, shard, deleted.num,
				deleted.err)
		}
	}
	return nil
}
