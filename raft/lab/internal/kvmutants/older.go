package kvmutants

import (
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/mutants"
)

const moves = "moves.go"

// ofOlder returns the mutants of the sharded service until 2024.
func ofOlder() []Service {
	bug := func(name, belief string, patches []mutants.Patch, test string, kinds kinds, rule rules.Rule) Service {
		return Service{Name: name, Belief: belief, Patches: patches, Of: older, Test: test, Kinds: kinds, Rule: rule}
	}
	lost := kinds{kvsuite.Contradiction, rules.RuleBroken}
	waits := kinds{kvsuite.NoAnswer, rules.Timeout, kvsuite.Contradiction}
	return []Service{
		bug("finished-requests-stay", "The next group has clients of its own.",
			patch(server, "Last: maps.Clone(args.State.Last)}", "Last: map[int64]int{}}"),
			"Unreliable2", lost, causes.DedupTableNotMoved),
		bug("refused-request-counts", "Who has asked need not ask again.", []mutants.Patch{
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
		}, "Concurrent1", lost, causes.RejectedMarkedDone),
		bug("each-attempt-is-new", "Each request has a number of its own.",
			patch(client, "			var reply Reply\n", `			var reply Reply
			if w, ok := args.(*PutAppendArgs); ok {
				ck.number++
				w.Number = ck.number
			}
`), "Unreliable2", lost, causes.RetryWithNewID),
		bug("next-configuration-at-once", "The newest configuration counts.", []mutants.Patch{
			{File: server, Old: " || kv.travels()", New: ""},
			{File: moves, Old: "		if !travels {\n", New: "		if travels || !travels {\n"},
			{File: server, Old: "Data: maps.Clone(args.State.Data), Last: maps.Clone(args.State.Last)}",
				New: "Data: map[string]string{}, Last: map[int64]int{}}\n" +
					"		maps.Copy(s.Data, args.State.Data)\n		maps.Copy(s.Last, args.State.Last)"},
		}, "MissChange", waits, causes.MoveForgotten),
		bug("serves-before-the-data-comes", "The data follows later.",
			patch(server, "			s.Phase = Arriving\n",
				"			*s = Shard{Phase: Serving, Data: map[string]string{}, Last: map[int64]int{}}\n"),
			"JoinLeave", lost, causes.WithoutData),
		bug("balanced-in-any-order", "A map has its keys in some order.",
			patch("shardctrler/common.go", "slices.Sorted(maps.Keys(c.Groups))", "slices.Collect(maps.Keys(c.Groups))"), "Multi",
			kinds{rules.RuleBroken}, causes.ServersDiffer),
	}
}

// olderVariants returns correct services in other styles.
func olderVariants() []Service {
	return []Service{
		{Name: "finished-requests-first", Belief: "Who asks again has the answer, wherever the shard is now.", Of: older,
			Patches: patch(server, "	if s.Phase != Serving {\n		return Reply{Err: ErrWrongGroup} // and",
				"	if args.Number <= s.Last[args.Client] {\n		return Reply{Err: OK}\n	}\n"+
					"	if s.Phase != Serving {\n		return Reply{Err: ErrWrongGroup} // and")},
		{Name: "shards-leave-together", Belief: "One shard need not wait for another.", Of: older, Patches: patch(moves,
			"			if s.Phase == Leaving && kv.send(config, i, s) {\n				kv.submit(Moved{config.Num, i})\n			}\n",
			`			if s.Phase == Leaving {
				go func() {
					if kv.send(config, i, s) {
						kv.submit(Moved{config.Num, i})
					}
				}()
			}
`)},
		{Name: "refuses-a-shard-in-other-words", Belief: "My own errors say more.", Of: older,
			Patches: patch("common.go", `"ErrWrongGroup"`, `"ErrNotHere"`)},
		{Name: "configuration-before-each-call", Belief: "What I knew a moment ago may be old.", Of: older,
			Patches: patch(client, "	for {\n		for _, server", "	for {\n		ck.config = ck.ctrler.Query(-1)\n		for _, server")},
		{Name: "configuration-after-refusals-only", Belief: "Silence says nothing about the configuration.", Of: older,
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
