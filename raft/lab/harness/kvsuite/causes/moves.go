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

// moves.go: why a test of shards has failed, if no request has shown it at once.

var StoreDiffers = define("store-of-configurations",
	"The store of configurations answers like one map with versions.",
	"Controllers trust the store. What has it told them?",
	"Run the tests of your kvsrv1 again: `tabraft lab run` with its folder.")

var TwoPlans = define("one-number-for-two-configurations",
	"Of several controllers, one decides what the next configuration is.",
	"Two controllers have read the same configuration, and both want to change it. Who of them may go on?",
	"Write the next configuration with the version that you have read. After ErrMaybe, see whose is there.")

var FreezeAgain = define("second-freeze-returns-less",
	"FreezeShard returns the shard's state each time that it is asked for the same configuration.",
	"The first reply was lost, or its controller was cut off. What does the next one install?",
	"What does DoOp return for a shard that is frozen already, and for one that was deleted?")

var OtherState = define("installs-other-state",
	"A controller installs the state that FreezeShard has returned, and nothing if the group has refused.",
	"What does your controller do when FreezeShard returns ErrWrongGroup?",
	"Follow the slice of bytes from FreezeShard to InstallShard.")

var InstallAgain = define("second-install-carried-out",
	"InstallShard has an effect once for each configuration: clients may have written since then.",
	"Another controller finishes the change and installs the same shard again. What happens to the new values?",
	"Compare args.Num with the number of the shard's last move.")

var OldMove = define("old-configuration-carried-out",
	"A group refuses moves for an older configuration than its newest one for this shard.",
	"A controller was cut off, and comes back late. What may it still change?",
	"Each group remembers the highest Num. Is it also in the snapshot?")

var AsksGone = define("asks-group-that-has-left",
	"A client that gets no answer from a group reads the configuration again.",
	"The group has left and was shut down. When does your client notice?",
	"How does the loop of the group's client end if no server answers?")

var NotRead = define("configuration-not-read-again",
	"After ErrWrongGroup a client reads the configuration again.",
	"The shard has moved. Who tells the client where it is?",
	"Does the group's client return ErrWrongGroup to the client around it?")

var Nowhere = define("change-not-finished",
	"A change that has begun is finished, by its own controller or by the next one.",
	"A shard is frozen, and its controller has stopped. Who knows where the shard should go?",
	"Store the next configuration before the first shard moves, and let InitController look for it.")

var Unpublished = define("configuration-published-too-late",
	"Clients learn of a new configuration as soon as all shards are installed.",
	"The new group has the shard. What does your controller still wait for?",
	"Does DeleteShard come before or after the new configuration is stored?")

var PublishedEarly = define("configuration-published-too-early",
	"A new configuration is published only after all of its shards have been installed.",
	"Clients already use the new configuration. Does the new group have the shard yet?",
	"sck.move gives up when the configuration is already current. Move all shards first, then store it.")

var MoveRefused = define("move-refused",
	"A group carries out FreezeShard, InstallShard and DeleteShard for the newest configuration, in this order.",
	"All three requests of a move have the same Num. Which comparison refuses the last one?",
	"Only a lower Num than the shard's own is too old.")

var MaybeIsNo = define("maybe-taken-for-no",
	"After ErrMaybe a controller reads whose configuration the store has.",
	"Put has returned ErrMaybe. Is your configuration in the store?",
	"Look at every place where the controller writes to the store.")

var NotDeleted = define("moved-shard-not-deleted",
	"A group deletes the data of a shard that another group has got.",
	"The other group has the shard now. Who tells the old one that it may forget the data?",
	"Look at what DoOp does for DeleteShard, and at what is in the snapshot afterwards.")

// Store explains a failure by wrong answers of the store of configurations.
func (r *Shards) Store() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	errs := map[string]linearizability.Err{"OK": linearizability.OK, "ErrNoKey": linearizability.NoKey, "ErrVersion": linearizability.WrongVersion}
	var ops []linearizability.Op
	for _, q := range r.requests {
		if q.group > 0 || q.done == 0 || errs[q.err] == "" {
			continue
		}
		op := linearizability.Op{Call: q.given, Return: q.done, Kind: linearizability.Get, Key: q.key, Got: q.got, GotVersion: q.gotVersion,
			Err: errs[q.err]}
		if q.asks == put {
			op.Kind, op.Value, op.Version, op.Got, op.GotVersion = linearizability.PutVersion, q.value, q.version, "", 0
		}
		ops = append(ops, op)
	}
	v := linearizability.Check(ops)
	if v.OK || v.Undecided {
		return nil
	}
	last := ops[v.Last]
	return found(StoreDiffers, last.Return, -1, "It is a single server, and nothing else changes its data.",
		"the store of configurations answers %.60s with %.60s, which fits no order of its requests",
		last.String(), last.Answer())
}

// Plans looks for a shard that went to two groups for the same configuration.
func (r *Shards) Plans() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, shard := range r.shards() {
		if f := r.plans(shard, ""); f != nil {
			return f
		}
	}
	return nil
}

func (r *Shards) plans(shard int, proof string) *rules.Finding {
	first := map[int]*request{}
	for _, i := range r.moves[shard] {
		if i.asks != install || !i.ok() {
			continue
		}
		if f := first[i.num]; f != nil && f.group != i.group {
			return found(TwoPlans, i.done, -1, proof, "%s gives shard %d to group %d for configuration %d; %s has given it "+
				"to group %d for the same one",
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

// Contradiction explains answers about a key that have no order.
func (r *Shards) Contradiction(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(verdict.Ops) == 0 {
		return nil
	}
	last := ops[verdict.Last]
	shard := int(shardcfg.Key2Shard(last.Key))
	moves := slices.DeleteFunc(slices.Clone(r.moves[shard]),
		func(q *request) bool { return !q.ok() || q.given > last.Return })
	return cmp.Or(r.frozenAgain(moves), r.installedAgain(moves), r.notMaybe(ops, verdict))
}

// frozenAgain looks for a freeze that has returned less than the one before, and for what was made of it.
func (r *Shards) frozenAgain(moves []*request) *rules.Finding {
	for i, q := range moves {
		for _, before := range slices.Backward(moves[:i]) {
			if before.asks != freeze || before.num != q.num || before.done > q.given {
				continue
			}
			if q.asks == freeze && q.group == before.group && q.size < before.size {
				return found(FreezeAgain, q.done, -1, "", "group %d returns %d bytes when it freezes shard %d for configuration "+
					"%d; it had returned %d before",
					q.group, q.size, q.shard, q.num, before.size)
			}
			if q.asks == install && q.size < before.size {
				return found(OtherState, q.done, -1, "", "%s installs shard %d in group %d with %d bytes; FreezeShard of group "+
					"%d had returned %d",
					r.names[q.clerk], q.shard, q.group, q.size, before.group, before.size)
			}
			break
		}
	}
	return nil
}

// installedAgain looks for a second install that can have replaced what clients had written, and for one that came too
// late.
func (r *Shards) installedAgain(moves []*request) *rules.Finding {
	for i, q := range moves {
		if q.asks != install {
			continue
		}
		for _, before := range moves[:i] {
			if before.group != q.group || before.done > q.given || before.given < r.began[q.group] {
				continue
			}
			if before.num > q.num {
				return found(OldMove, q.done, -1, "", "group %d installs shard %d for configuration %d, after a move for "+
					"configuration %d", q.group, q.shard, q.num, before.num)
			}
			if before.asks == install && before.num == q.num && r.written(before, q) {
				return found(InstallAgain, q.done, -1, "", "group %d installs shard %d for configuration %d a second time; "+
					"clients have written to it in between", q.group, q.shard, q.num)
			}
		}
	}
	return nil
}

// written reports whether a client has written to a shard between two moves.
func (r *Shards) written(from, to *request) bool {
	return slices.ContainsFunc(r.requests, func(p *request) bool {
		return p.asks == put && p.ok() && p.group == from.group && p.shard == from.shard &&
			p.done > from.given && p.given < to.done
	})
}

// notMaybe looks for a client that was told that its Put had not happened, although one of its requests was carried
// out.
func (r *Shards) notMaybe(ops []linearizability.Op, verdict linearizability.Verdict) *rules.Finding {
	for _, i := range verdict.Ops {
		o := &ops[i]
		if o.Kind != linearizability.PutVersion || o.Err != linearizability.WrongVersion {
			continue
		}
		for _, q := range r.requests {
			if q.asks == put && q.ok() && q.key == o.Key && q.value == o.Value && q.group > 0 {
				return found(NotMaybe, o.Return, -1, "The group had said OK to it.",
					"%s says that %v had the wrong version, but group %d had carried it out, and the reply was lost",
					r.names[q.clerk], o, q.group)
			}
		}
	}
	return nil
}

// long is how long nothing must come of requests before they explain a failure.
const long = time.Second

// Waits returns a group whose server has had a request for long, or 0.
func (r *Shards) Waits(now time.Duration) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range slices.Backward(r.requests) {
		if q.group > 0 && q.given > 0 && q.done == 0 && q.ended == 0 && now-q.given > long {
			return q.group
		}
	}
	return 0
}

// Unanswered explains why clients or controllers wait.
func (r *Shards) Unanswered(ops []linearizability.Op, now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, o := range ops {
		if o.Return == 0 && now-o.Call > long {
			if f := r.lost(fmt.Sprintf("client %d", o.Client), int(shardcfg.Key2Shard(o.Key)), o.Call, now); f != nil {
				return f
			}
		}
	}
	return r.refusedMove(now)
}

// lost explains why a client looks for a shard in vain.
func (r *Shards) lost(client string, shard int, since, now time.Duration) *rules.Finding {
	read := since // when the client has last read the configuration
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
	if len(asked) > 2 && now-read > long {
		last := asked[len(asked)-1]
		for _, q := range slices.Backward(asked) {
			if q.err == "ErrWrongGroup" {
				return found(NotRead, q.done, -1, "", "%s was told by group %d that it does not have shard %d, and has not read "+
					"the configuration since; it has asked %d times", client, q.group, shard, len(asked))
			}
		}
		return found(AsksGone, last.sent, -1, "", "%s has asked group %d about shard %d since %s, %d times without an "+
			"answer, and has not read the configuration meanwhile",
			client, last.group, shard, seconds(read), len(asked))
	}
	if q := r.lastRefusal(client, shard); q != nil && q.sent >= since && r.neverArrived(shard, q.group) {
		return found(PublishedEarly, q.done, -1, "", "%s waits for shard %d, which never arrived in group %d; the "+
			"configuration that sends clients there was published before the shard had moved", client, shard, q.group)
	}
	return r.nowhere(shard, now)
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

// neverArrived reports whether a group is neither the one that installed a shard last nor the one that gave it away.
func (r *Shards) neverArrived(shard, group int) bool {
	owner, num := int(shardcfg.Gid1), 0
	for _, q := range r.moves[shard] {
		if q.asks == install && q.ok() && q.num >= num {
			owner, num = q.group, q.num
		}
	}
	return group != owner && !slices.ContainsFunc(r.moves[shard], func(q *request) bool {
		return q.asks == freeze && q.ok() && q.group == group && q.num >= num
	})
}

// Stalled reports whether a client with the current configuration is still refused after the given time, during which
// no controller has sent a request. Waiting any longer would not change the outcome.
func (r *Shards) Stalled(ops []linearizability.Op, now, limit time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.requests, func(q *request) bool {
		return strings.HasPrefix(r.names[q.clerk], "controller") && (q.ended == 0 || now-q.ended < limit)
	}) {
		return false
	}
	return slices.ContainsFunc(ops, func(o linearizability.Op) bool {
		if o.Return > 0 || now-o.Call < limit {
			return false
		}
		client := fmt.Sprintf("client %d", o.Client)
		refusal := r.lastRefusal(client, int(shardcfg.Key2Shard(o.Key)))
		return refusal != nil && now-refusal.done < long && slices.ContainsFunc(r.requests, func(q *request) bool {
			return q.group == 0 && r.names[q.clerk] == client && q.ok() && now-q.sent < 2*long && q.ended > 0 &&
				q.ended <= refusal.sent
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
		case q.group == 0 || q.done == 0 || now-q.done > 5*long:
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

// nowhere explains why no group that clients know of serves a shard.
func (r *Shards) nowhere(shard int, now time.Duration) *rules.Finding {
	var frozen, installed, deletes *request
	for _, q := range r.moves[shard] {
		switch {
		case q.asks == freeze && q.ok() && (frozen == nil || q.num > frozen.num):
			frozen, installed, deletes = q, nil, nil
		case frozen != nil && q.num == frozen.num && q.asks == install && q.ok():
			installed = q
		case frozen != nil && q.num == frozen.num && q.asks == remove:
			deletes = q
		}
	}
	switch {
	case len(r.moves[shard]) == 0 && slices.ContainsFunc(r.requests, func(q *request) bool {
		return q.group == int(shardcfg.Gid1) && q.shard == shard && q.err == "ErrWrongGroup"
	}):
		return found(NeverGiven, now, -1, "", "shard %d has never moved, and group %d refuses it, which begins with all "+
			"shards", shard, shardcfg.Gid1)
	case frozen == nil:
		return nil
	case installed == nil:
		return found(Nowhere, frozen.done, -1, "", "shard %d is in no group: group %d has frozen it for configuration %d, "+
			"and no group has installed it since", shard, frozen.group, frozen.num)
	case deletes != nil && !deletes.ok() && now-installed.done > long:
		return found(Unpublished, installed.done, -1, "",
			"group %d has had shard %d since %s, and %s still waits for DeleteShard of group %d", installed.group, shard,
			seconds(installed.done), r.names[deletes.clerk], deletes.group)
	}
	return found(Nowhere, installed.done, -1, "", "group %d has had shard %d since %s, and clients do not find it there",
		installed.group, shard, seconds(installed.done))
}

// refusedMove looks for a controller that asks for the same move again and again.
func (r *Shards) refusedMove(now time.Duration) *rules.Finding {
	const often = 5
	refused := map[request]int{}
	for _, q := range slices.Backward(r.requests) {
		if now-q.sent > 5*long {
			break
		}
		if q.group == 0 || q.asks == get || q.asks == put || !q.refused() {
			continue
		}
		what := request{clerk: q.clerk, group: q.group, asks: q.asks, shard: q.shard, num: q.num}
		if refused[what]++; refused[what] == often {
			return found(MoveRefused, q.done, -1, "", "group %d refuses %s of shard %d for configuration %d, and %s asks "+
				"again and again", q.group, q.asks, q.shard, q.num, r.names[q.clerk])
		}
	}
	return nil
}

// Unchanged explains why a configuration has not become what a controller wanted.
func (r *Shards) Unchanged(now time.Duration) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, q := range r.requests {
		if q.group > 0 || q.asks != put || !q.ok() || !q.lost || !strings.HasPrefix(r.names[q.clerk], "controller") {
			continue
		}
		for _, next := range r.requests[i+1:] {
			if next.clerk == q.clerk && next.group == 0 && next.asks == put &&
				next.err == "ErrVersion" && next.value == q.value && !r.movesAfter(next) {
				return found(MaybeIsNo, next.done, -1, "", "%s has written its configuration to the store, and the reply was "+
					"lost. The second attempt was answered with ErrVersion, and it has moved no shard since", r.names[q.clerk])
			}
		}
	}
	for _, shard := range r.shards() {
		if f := r.nowhere(shard, now); f != nil && f.Rule == Nowhere && strings.Contains(f.Text, "is in no group") {
			return f
		}
	}
	for _, q := range r.requests {
		if (q.asks == freeze || q.asks == install) && !q.ok() && !r.carriedOut(q) {
			return found(Nowhere, q.sent, -1, "", "%s has asked group %d for %s of shard %d for configuration %d, and nobody "+
				"has seen to it that this happens", r.names[q.clerk], q.group, q.asks, q.shard, q.num)
		}
	}
	return r.refusedMove(now)
}

// carriedOut reports whether somebody has done what a request was to do, or has gone on to a later configuration.
func (r *Shards) carriedOut(q *request) bool {
	return slices.ContainsFunc(r.moves[q.shard], func(p *request) bool {
		return p.ok() && p.asks == q.asks && p.num >= q.num
	})
}

// movesAfter reports whether the caller of a request has moved shards after it.
func (r *Shards) movesAfter(q *request) bool {
	return slices.ContainsFunc(r.requests, func(p *request) bool {
		return p.clerk == q.clerk && p.sent >= q.done && (p.asks == freeze || p.asks == install)
	})
}

// Undeleted explains why data stays in a group that has given its shards away.
func (r *Shards) Undeleted() *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, shard := range r.shards() {
		var frozen, deleted *request
		for _, q := range r.moves[shard] {
			if q.asks == freeze && q.ok() {
				frozen, deleted = q, nil
			} else if q.asks == remove && q.done > 0 {
				deleted = q
			}
		}
		switch {
		case frozen == nil:
		case deleted == nil:
			return found(NotDeleted, frozen.done, -1, "", "group %d has frozen shard %d for configuration %d, and nobody has "+
				"asked it to delete the data", frozen.group, shard, frozen.num)
		case deleted.ok():
			return found(NotDeleted, deleted.done, -1, "", "group %d says OK to DeleteShard of shard %d for configuration "+
				"%d, and still has its data", deleted.group, shard, deleted.num)
		default:
			return found(NotDeleted, deleted.done, -1, "", "group %d refuses DeleteShard of shard %d for configuration %d "+
				"(%s), for which it had frozen it", deleted.group, shard, deleted.num, deleted.err)
		}
	}
	return nil
}
