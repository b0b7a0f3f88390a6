package kvmutants

import (
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/mutants"
)

const (
	group       = "shardgrp/server.go"
	groupClient = "shardgrp/client.go"
	controller  = "shardctrler/shardctrler.go"
)

// ofShards returns the mutants of the sharded service of 2025 and later.
func ofShards() []Service {
	bug := func(name, belief string, patches []mutants.Patch, test string, kinds kinds, rule rules.Rule) Service {
		return Service{Name: name, Belief: belief, Patches: patches, Of: shards, Test: test, Kinds: kinds, Rule: rule}
	}
	broke, lost := kinds{rules.RuleBroken}, kinds{kvsuite.Contradiction, rules.RuleBroken}
	waits := kinds{kvsuite.NoAnswer, rules.Timeout, kvsuite.TooSlow}
	fights := kinds{kvsuite.Contradiction, kvsuite.NoAnswer, rules.RuleBroken, kvsuite.WrongConfig, rules.Timeout}
	stays, config := kinds{kvsuite.StaysLarge}, kinds{kvsuite.WrongConfig}
	const moveAll = "	for shard := range shardcfg.Tshid(shardcfg.NShards) {\n"
	publishFirst := []mutants.Patch{
		{File: controller, Old: "	if sck.store.Put(currentKey, cfg.String(), version) == rpc.ErrVersion {\n		return // " +
			"another controller has finished this change\n	}\n", New: ""},
		{File: controller, Old: moveAll, New: "	sck.store.Put(currentKey, cfg.String(), version)\n" + moveAll},
	}
	return []Service{
		// Shard ownership.
		bug("frozen-shard-answers-reads", "Reads are safe because they change nothing.",
			patch(group, "s.serves {\n			s.data.Get", "s.data != nil {\n			s.data.Get"),
			"JoinLeave5B", broke, causes.FrozenAnswers),
		bug("freeze-only-copies", "A group serves a shard until it is deleted.",
			patch(group, "s.num, s.serves = num, false", "s.num = num"),
			"ManyConcurrentClerkReliable5A", broke, causes.FrozenAnswers),
		bug("deleted-shard-served", "A deleted shard is just an empty shard.",
			patch(group, "	s.data = nil\n", "	s.data, s.serves = kvsrv.MakeKVServer(), true\n"),
			"JoinBasic5A", broke, causes.TwoGroups),
		bug("every-group-has-all-shards", "Clients always contact the right group.",
			patch(group, "gid == shardcfg.Gid1", "gid > 0"), "JoinBasic5A", broke, causes.UnassignedShardServed),
		bug("shard-state-not-in-snapshot", "The controller knows which group serves each shard.",
			patch(group, "shard{num: s.Num, serves: s.Serves}", "shard{num: s.Num, serves: true, data: kvsrv.MakeKVServer()}"),
			"DeleteBasic5A", broke, causes.ShardStateNotInSnapshot),

		// How shards move.
		bug("second-freeze-returns-nothing", "The shard is already frozen, so there is nothing to do.",
			patch(group, "	s.num, s.serves = num, false\n", `	if num == s.num {
		return shardrpc.FreezeShardReply{State: kvsrv.MakeKVServer().Snapshot(), Num: num, Err: rpc.OK}
	}
	s.num, s.serves = num, false
`), "RecoverCtrler5B", lost, causes.FreezeAgain),
		bug("second-install-replaces-the-shard", "The copy that arrives last is the newest.", []mutants.Patch{
			{File: group, Old: "	if num > s.num {\n", New: "	if num >= s.num {\n"},
			{File: controller, Old: "sck.Query().Num >= cfg.Num", New: "cfg.Num < 0"}, // a stale controller continues
		}, "PartitionRecoveryReliableClerks5C", lost, ""),
		bug("delete-needs-a-higher-number", "Each request has a higher configuration number.",
			patch(group, "	if num != s.num || s.serves {\n",
				"	if num <= s.num || s.serves {\n"), "DeleteBasic5A", stays, causes.NotDeleted),
		bug("delete-keeps-the-data", "A frozen shard need not be deleted.",
			patch(group, "	s.data = nil\n", "	s.serves = false\n"), "DeleteBasic5A", stays, ""),
		bug("controller-never-deletes", "Memory is cheap.",
			patch(controller, "		if gid != cfg.Shards[shard] {\n",
				"		if gid != cfg.Shards[shard] && gid < 0 {\n"), "DeleteBasic5A", stays, causes.NotDeleted),
		bug("installs-an-empty-shard", "The data can be sent later.",
			patch(controller, "InstallShard(shard, state, cfg.Num)",
				"InstallShard(shard, append(state[:0:0], kvsrv.MakeKVServer().Snapshot()...), cfg.Num)"), "JoinBasic5A", lost,
			causes.WrongStateInstalled),

		// Controllers.
		bug("controller-treats-errmaybe-as-failure", "ErrMaybe means that another controller won.",
			patch(controller, "next.String() != cfg.String()",
				"next.Num > 0"), "ManyJoinLeaveUnreliable5A", config, ""),
		bug("controller-treats-errmaybe-as-success", "ErrMaybe means that the Put succeeded.", []mutants.Patch{
			{File: controller, Old: "next.String() != cfg.String()", New: "next.Num < 0"},
			{File: controller, Old: " || next.Num != old.Num", New: ""},
			{File: controller, Old: "	next, nextVersion := ", New: "	next, _ := "},
			{File: controller, Old: "cfg.String(), nextVersion)", New: "cfg.String(), version)"},
		}, "AcquireLockConcurrentUnreliable5C",
			fights, causes.TwoConfigs),
		bug("controllers-not-fenced", "The last write wins.",
			patch(controller, "	case rpc.ErrVersion:\n		return\n", "	case rpc.ErrVersion:\n"), "ConcurrentReliable5C",
			fights, causes.TwoConfigs),
		bug("controller-abandons-group", "A group that does not reply has left.",
			patch(controller, "sck.Query().Num >= cfg.Num", "sck.Query().Num >= 0"), "JoinLeave5B",
			config, causes.ChangeUnfinished),
		bug("published-before-migration", "Clients should see a new configuration early.", publishFirst,
			"JoinLeave5B", config, causes.ChangeUnfinished),
		bug("clients-wait-for-an-early-configuration", "The order does not matter.", publishFirst,
			"JoinBasic5A", kinds{kvsuite.NoAnswer}, causes.PublishedEarly),
		{Name: "shards-on-a-raft-without-a-leader", Belief: "The Raft has no bugs.",
			Of: shards, Raft: "only-longer-logs-win",
			Test: "JoinBasic5A", Kinds: kinds{kvsuite.NoAnswer}, Rule: rules.VoteRefused},
		bug("controller-skips-recovery", "The old controller will finish its change.",
			patch(controller, "next.Num > old.Num", "next.Num < old.Num"), "RecoverCtrler5B", config, causes.ChangeUnfinished),
		bug("store-ignores-versions", "The last write wins.",
			patch("kvsrv1/server.go", "entry.Version != args.Version", "entry.Version < 0*args.Version"), "ConcurrentReliable5C",
			fights, causes.StoreDiffers),

		// How clients find a shard.
		bug("client-waits-for-a-group-that-left", "Its leader will be back.",
			patch(groupClient, "	rounds = 5\n", "	rounds = 1 << 40\n"), "JoinLeaveBasic5A", waits, causes.ConfigNotReread),
		bug("group-client-hides-errwronggroup", "Another server of the group may have the shard.", []mutants.Patch{
			{File: groupClient, Old: "	rounds = 5\n", New: "	rounds = 1 << 40\n"},
			{File: groupClient, Old: "*failed != rpc.ErrWrongLeader {",
				New: "*failed != rpc.ErrWrongLeader && *failed != rpc.ErrWrongGroup {"},
		}, "JoinBasic5A", waits, causes.ConfigNotReread),
		bug("group-client-never-returns-errmaybe", "ErrVersion always means that the Put failed.",
			patch(groupClient, "		return rpc.ErrMaybe\n", "		return rpc.ErrVersion\n"),
			"ManyConcurrentClerkUnreliable5A", lost, causes.MaybeNotReturned),
	}
}

// shardVariants returns correct sharded services in other styles.
func shardVariants() []Service {
	return []Service{
		{Name: "queries-config-per-request", Belief: "A cached configuration may be stale.", Of: shards,
			Patches: patch(client,
				"	for {\n		if group := ck.groups[", "	ck.readConfig()\n	for {\n		if group := ck.groups[")},
		{Name: "all-shards-move-at-once", Belief: "Shards can migrate in parallel.", Of: shards,
			Patches: patch(controller, `	for shard := range shardcfg.Tshid(shardcfg.NShards) {
		if old.Shards[shard] != cfg.Shards[shard] && !sck.move(shard, old, cfg) {
			return
		}
	}
`, `	moved := make(chan bool, shardcfg.NShards)
	for shard := range shardcfg.Tshid(shardcfg.NShards) {
		go func() { moved <- old.Shards[shard] == cfg.Shards[shard] || sck.move(shard, old, cfg) }()
	}
	for range shardcfg.NShards {
		if !<-moved {
			return
		}
	}
`)},
		{Name: "custom-wrong-group-error", Belief: "Custom errors are more descriptive.", Of: shards, Patches: patch("",
			"rpc.ErrWrongGroup", `rpc.Err("ErrNotHere")`)},
		{Name: "group-snapshots-every-ten-commands", Belief: "A snapshot is cheap.", Of: shards, Patches: patch(ofRSM,
			"rsm.rf.PersistBytes() >= rsm.maxraftstate", "msg.CommandIndex%10 == 0")},
		{Name: "group-client-times-out-early", Belief: "A group that does not reply quickly has left.",
			Of: shards, Patches: []mutants.Patch{
				{File: groupClient, Old: "	retryInterval = 10 * time.Millisecond\n", New: "	retryInterval = time.Millisecond\n"},
				{File: groupClient, Old: "	rounds = 5\n", New: "	rounds = 2\n"},
			}},
		{Name: "stale-freeze-answered", Belief: "A stale FreezeShard may return data if it changes nothing.",
			Of: shards,
			Patches: patch(group,
				"	if num < s.num || s.data == nil {\n", `	if num < s.num && s.data != nil {
		return shardrpc.FreezeShardReply{State: s.data.Snapshot(), Num: num, Err: rpc.OK}
	}
	if num < s.num || s.data == nil {
`)},
		{Name: "group-client-picks-random-server", Belief: "The next server can be chosen at random.",
			Of: shards, Patches: []mutants.Patch{
				{File: groupClient, Old: "(ck.leader + 1) % len(ck.servers)", New: "rand.Intn(len(ck.servers))"},
				{File: groupClient, Old: "import (\n", New: "import (\n	\"math/rand\"\n"},
			}},
	}
}
