package kvmutants

import (
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/mutants"
)

const moves = "moves.go"

// ofOlder returns the mutants of the sharded service as the course specified it until 2024.
func ofOlder() []Service {
	bug := func(name, belief string, patches []mutants.Patch, test string, kinds kinds, rule rules.Rule) Service {
		return Service{Name: name, Belief: belief, Patches: patches, Of: older, Test: test, Kinds: kinds, Rule: rule}
	}
	lost := kinds{kvsuite.Contradiction, rules.RuleBroken}
	waits := kinds{kvsuite.NoAnswer, rules.Timeout, kvsuite.Contradiction}
	return []Service{
		bug("dedup-table-not-migrated", "Each group has its own deduplication table.",
			patch(server, "Last: maps.Clone(args.State.Last)}", "Last: map[int64]int{}}"),
			"Unreliable2", lost, causes.DedupTableNotMoved),
		bug("rejected-request-marked-executed", "Every request in the log counts as executed.", []mutants.Patch{
			{File: server, Old: "	if s.Phase != Serving {\n		return Reply{Err: ErrWrongGroup} // and",
				New: `	if s.Phase == Arriving {
		if s.Last == nil {
			s.Last = map[int64]int{}
		}
		s.Last[args.Client] = args.Number
	}
	if s.Phase != Serving {
		return Reply{Err: ErrWrongGroup} // and`},
			{File: server,
				Old: "		*s = Shard{Phase: Serving, Data: maps.Clone(args.State.Data), " +
					"Last: maps.Clone(args.State.Last)}\n",
				New: `		last := maps.Clone(args.State.Last)
		maps.Copy(last, s.Last)
		*s = Shard{Phase: Serving, Data: maps.Clone(args.State.Data), Last: last}
`},
		}, "Concurrent1", lost, causes.WithoutData),
		bug("shard-client-new-id-per-retry", "Each RPC needs its own sequence number.",
			patch(client, "			var reply Reply\n", `			var reply Reply
			if w, ok := args.(*PutAppendArgs); ok {
				ck.number++
				w.Number = ck.number
			}
`), "Unreliable2", lost, causes.RetryWithNewID),
		bug("reconfigures-during-migration", "The newest configuration applies immediately.", []mutants.Patch{
			{File: server, Old: " || kv.travels()", New: ""},
			{File: moves, Old: "		if !travels {\n", New: "		if travels || !travels {\n"},
			{File: server, Old: "Data: maps.Clone(args.State.Data), Last: maps.Clone(args.State.Last)}",
				New: "Data: map[string]string{}, Last: map[int64]int{}}\n" +
					"		maps.Copy(s.Data, args.State.Data)\n		maps.Copy(s.Last, args.State.Last)"},
		}, "MissChange", waits, causes.MoveForgotten),
		bug("serves-before-migration", "The data can arrive later.",
			patch(server, "			s.Phase = Arriving\n",
				"			*s = Shard{Phase: Serving, Data: map[string]string{}, Last: map[int64]int{}}\n"),
			"JoinLeave", lost, causes.WithoutData),
		bug("rebalances-in-map-order", "Map iteration order is the same on all servers.",
			patch("shardctrler/common.go", "slices.Sorted(maps.Keys(c.Groups))", "slices.Collect(maps.Keys(c.Groups))"), "Multi",
			kinds{rules.RuleBroken}, causes.ServersDiffer),
	}
}

// olderVariants returns correct variants of that older sharded service, which must pass the tests.
func olderVariants() []Service {
	return []Service{
		{Name: "dedup-before-ownership-check", Belief: "A duplicate can be answered even if the shard has moved.",
			Of: older,
			Patches: patch(server, "	if s.Phase != Serving {\n		return Reply{Err: ErrWrongGroup} // and",
				"	if args.Number <= s.Last[args.Client] {\n		return Reply{Err: OK}\n	}\n"+
					"	if s.Phase != Serving {\n		return Reply{Err: ErrWrongGroup} // and")},
		{Name: "parallel-shard-handoff", Belief: "Shards can migrate in parallel.", Of: older, Patches: patch(moves,
			"			if s.Phase == Leaving && kv.send(config, i, s) {\n				kv.submit(Moved{config.Num, i})\n			}\n",
			`			if s.Phase == Leaving {
				go func() {
					if kv.send(config, i, s) {
						kv.submit(Moved{config.Num, i})
					}
				}()
			}
`)},
		{Name: "renamed-wrong-group-error", Belief: "Custom errors are more descriptive.", Of: older,
			Patches: patch("common.go", `"ErrWrongGroup"`, `"ErrNotHere"`)},
		{Name: "queries-config-per-call", Belief: "A cached configuration may be stale.", Of: older,
			Patches: patch(client, "	for {\n		for _, server", "	for {\n		ck.config = ck.ctrler.Query(-1)\n		for _, server")},
		{Name: "queries-config-after-rejection-only", Belief: "A timeout says nothing about the configuration.",
			Of: older,
			Patches: []mutants.Patch{
				{File: client, Old: "	for {\n		for _, server",
					New: "	for {\n		outdated := len(ck.config.Groups) == 0\n		for _, server"},
				{File: client, Old: "				break\n", New: "				outdated = true\n				break\n"},
				{File: client, Old: "		ck.config = ck.ctrler.Query(-1)\n",
					New: "		if outdated {\n			ck.config = ck.ctrler.Query(-1)\n		}\n"},
			}},
		{Name: "older-group-snapshots-often", Belief: "A snapshot is cheap.", Of: older, Patches: patch(ofRSM,
			"rsm.rf.PersistBytes() >= rsm.maxraftstate", "msg.CommandIndex%10 == 0")},
	}
}
