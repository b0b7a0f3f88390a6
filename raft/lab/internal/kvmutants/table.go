package kvmutants

import (
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/mutants"
)

type kinds = []rules.Kind

const others = "tabraft/raft/lab/internal/kvmutants/others/"

func patch(file, old, now string) []mutants.Patch {
	return []mutants.Patch{{File: file, Old: old, New: now}}
}

const (
	server = "server.go"
	client = "client.go"
	ofRSM  = "rsm/rsm.go"

	sameNumber = "op.Number > kv.last[op.Client]"
	throughLog = `	reply.Value, reply.Err = kv.execute(Op{Request: args.Request, Kind: "Get", Key: args.Key})
`
	answeredGet = `"KVServer.Get", &args, &reply) && reply.Err != ErrWrongLeader`
	answeredPut = `"KVServer.PutAppend", &args, &reply) && reply.Err != ErrWrongLeader`
)

func bug(name, belief string, patches []mutants.Patch, of, test string, kinds kinds, rule rules.Rule) Service {
	return Service{Name: name, Belief: belief, Patches: patches, Of: of, Test: test, Kinds: kinds, Rule: rule}
}

// All returns every mutant.
func All() []Service {
	contradiction := kinds{kvsuite.Contradiction}
	stands := kinds{kvsuite.NoAnswer, rules.Timeout, rules.Deadlock, rules.Blocked, rules.NoLeader}
	return append(append(ofShards(), ofOlder()...), []Service{
		{Name: "service-on-stalled-raft", Belief: "The service does not reply, so the bug must be in the service.",
			Raft: "never-backs-up", Of: "kvraft", Test: "ManyPartitionsOneClient3A", Kinds: stands, Rule: rules.NoBackup},

		// Reads.
		bug("leader-reads-locally", "A leader has the newest data.",
			patch(server, throughLog, `	if _, leads := kv.rf.GetState(); !leads {
		reply.Err = ErrWrongLeader
		return
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	reply.Value, reply.Err = kv.data[args.Key], OK
`), "kvraft", "OnePartition3A", kinds{kvsuite.Minority}, causes.ReadWithoutMajority),
		bug("any-server-reads-locally", "All servers have the same data.", patch(server, throughLog, `	kv.mu.Lock()
	defer kv.mu.Unlock()
	reply.Value, reply.Err = kv.data[args.Key], OK
`), "kvraft", "OnePartition3A", kinds{kvsuite.Minority, kvsuite.Contradiction}, causes.ReadWithoutMajority),
		bug("rejected-get-returns-empty", "An empty value means that the key does not exist.",
			patch(client, answeredGet, `"KVServer.Get", &args, &reply)`),
			"kvraft", "Basic3A", contradiction, causes.RejectionTreatedAsResult),

		// Exactly-once execution.
		bug("no-deduplication", "A request is in the log only once.", patch(server, sameNumber, "op.Number > 0"),
			"kvraft",
			"Unreliable3A", contradiction, causes.DuplicateExecuted),
		bug("dedup-table-not-updated", "The deduplication table needs no update.",
			patch(server, "		kv.last[op.Client] = op.Number\n", ""),
			"kvraft", "Unreliable3A", contradiction, causes.DuplicateExecuted),
		bug("last-request-executed-again", "A request is new unless its sequence number is lower.",
			patch(server, sameNumber,
				"op.Number >= kv.last[op.Client]"), "kvraft", "Unreliable3A", contradiction, causes.DuplicateExecuted),
		bug("first-request-skipped", "A new sequence number is greater than the last one plus one.",
			patch(server, sameNumber,
				"op.Number > kv.last[op.Client]+1"), "kvraft", "Basic3A", contradiction, causes.NewRequestSkipped),
		bug("new-request-id-per-retry", "Each RPC needs its own sequence number.",
			patch(client, `	for ; ; ck.next() {
		var reply PutAppendReply
`, `	for ; ; ck.next() {
		args.Number++
		ck.request.Number++
		var reply PutAppendReply
`), "kvraft", "Unreliable3A", contradiction, causes.RetryWithNewID),
		bug("shared-sequence-number", "One sequence number is enough for all clients.",
			patch(server, "		kv.last[op.Client] = op.Number\n",
				"		for id := range kv.last {\n			kv.last[id] = max(kv.last[id], op.Number)\n"+
					"		}\n		kv.last[op.Client] = "+
					"op.Number\n"), "kvraft", "Concurrent3A", contradiction, causes.NewRequestSkipped),
		bug("same-client-id", "Servers can tell clients apart without IDs.", patch(client, "Client: rand.Int63()",
			"Client: 1 + 0*rand.Int63()"), "kvraft", "Concurrent3A", contradiction, causes.DuplicateClientIDs),

		// How clients interpret replies.
		bug("rejected-put-treated-as-success", "Any reply means success.",
			patch(client, answeredPut, `"KVServer.PutAppend", &args, &reply)`), "kvraft", "Basic3A", contradiction,
			causes.RejectionTreatedAsResult),
		bug("lost-put-treated-as-success", "The network delivers every request.",
			patch(client, `		if ck.servers[ck.leader].Call(`+answeredPut+` {
			return
		}
`, `		if !ck.servers[ck.leader].Call("KVServer.PutAppend", &args, &reply) || reply.Err != ErrWrongLeader {
			return
		}
`), "kvraft", "Unreliable3A", contradiction, causes.TimeoutTreatedAsResult),
		bug("lost-get-returns-empty", "No reply means that the key has no value.",
			patch(client, `		if ck.servers[ck.leader].Call(`+answeredGet+` {
`, `		if !ck.servers[ck.leader].Call("KVServer.Get", &args, &reply) || reply.Err != ErrWrongLeader {
`), "kvraft", "Unreliable3A", contradiction, causes.TimeoutTreatedAsResult),
		bug("server-index-out-of-range", "The next server is the current index plus one.",
			patch(client, "ck.leader = (ck.leader + 1) % len(ck.servers)", "ck.leader++"), "kvraft", "Unreliable3A",
			kinds{rules.Panicked}, ""),
		bug("client-does-not-fail-over", "The first server will become leader again.",
			patch(client, "ck.leader = (ck.leader + 1) % len(ck.servers)", "ck.leader = 0"), "kvraft",
			"ManyPartitionsManyClients3A", stands, causes.ClientSticksToServer),

		// How handlers wait for results.
		bug("replies-after-start", "A command is safe once it is in the leader's log.", patch(server, `	for leads {
		select {
`, `	if leads && op.Kind != "Get" {
		return "", OK
	}
	for leads {
		select {
`), "kvraft", "ManyPartitionsManyClients3A", kinds{kvsuite.Contradiction, kvsuite.Minority}, causes.RepliedBeforeCommit),
		bug("deposed-leader-replies-ok", "The next leader will commit the command.",
			patch(server, `	return "", ErrWrongLeader
`, `	return "", OK
`), "kvraft", "Basic3A", contradiction, causes.RepliedBeforeCommit),
		bug("waits-after-losing-leadership", "The command will be applied eventually.",
			patch(server, `		var now int
		now, leads = kv.rf.GetState()
		leads = leads && now == term
`, `		_ = term
`), "kvraft", "OnePartition3A", stands, causes.WaitsAfterDeposed),
		bug("lock-held-while-waiting", "The lock serializes requests.",
			patch(server, `	_, reply.Err = kv.execute(`, `	kv.mu.Lock()
	defer kv.mu.Unlock()
	_, reply.Err = kv.execute(`), "kvraft", "Basic3A", stands, rules.LockNotReleased),

		// Applying commands.
		bug("only-the-leader-applies", "Followers serve no clients, so they need no state.",
			patch(server, `		kv.apply(msg.Command.(Op))
`, `		if _, leads := kv.rf.GetState(); !leads {
			continue
		}
		kv.apply(msg.Command.(Op))
`), "kvraft", "ManyPartitionsManyClients3A", contradiction, causes.NewRequestSkipped),
		bug("append-replaces", "Append writes a value.", patch(server, "op.Value = kv.data[op.Key] + op.Value",
			"op.Value = op.Value + \"\""), "kvraft", "Basic3A", contradiction, causes.NewRequestSkipped),
		bug("append-prepends", "The order does not matter.", patch(server, "op.Value = kv.data[op.Key] + op.Value",
			"op.Value += kv.data[op.Key]"), "kvraft", "Basic3A", contradiction, ""),
		bug("type-not-registered", "labgob can encode any type.", patch(server, "	labgob.Register(Op{})\n", ""),
			"kvraft",
			"Basic3A", kinds{rules.Panicked, rules.NoLeader, kvsuite.NoAnswer}, causes.NotRegistered),
		bug("applier-sleeps", "A pause between two commands does no harm.",
			patch(server, "	for msg := range kv.applyCh {\n",
				"	for msg := range kv.applyCh {\n		time.Sleep(checkInterval)\n"), "kvraft", "Speed3A",
			kinds{kvsuite.TooSlow, kvsuite.NoAnswer}, causes.SlowAnswer),
		bug("polls-slowly", "Polling every 50 ms is fast enough.", patch(server, "	for leads {\n",
			"	for leads {\n		time.Sleep(checkInterval)\n"), "kvraft", "Speed3A", kinds{kvsuite.TooSlow}, causes.SlowAnswer),

		bug("waits-by-index-only", "The command applied at an index is the one that Start put there.", []mutants.Patch{
			{File: server, Old: `	// The op may be applied before Start returns, so we wait for it from now on.
	kv.wait(op.Id, result)
	defer kv.wait(op.Id, nil)
	_, term, leads := kv.rf.Start(op)
`, New: `	index, term, leads := kv.rf.Start(op)
	kv.wait(int64(index), result)
	defer kv.wait(int64(index), nil)
`},
			{File: server, Old: "		kv.apply(msg.Command.(Op))\n",
				New: "		op := msg.Command.(Op)\n		op.Id = int64(msg.CommandIndex)\n		kv.apply(op)\n"},
			{File: server, Old: "leads = leads && now == term\n", New: "leads = false && now == term\n"},
			{File: server, Old: "50 * time.Millisecond", New: "time.Second"},
		}, "kvraft", "OnePartition3A", contradiction, causes.WrongCommandResult),
		bug("closes-result-channel", "A handler that stops waiting should close its channel.",
			patch(server, "	defer kv.wait(op.Id, nil)\n",
				"	defer close(result)\n"), "kvraft", "ManyPartitionsManyClients3A", kinds{rules.Panicked, ""}, ""),
		bug("leader-not-cached", "Round-robin spreads the load over all servers.", []mutants.Patch{
			{File: client, Old: "	args := PutAppendArgs{",
				New: "	ck.leader = (ck.leader + 1) % len(ck.servers)\n	args := PutAppendArgs{"},
			{File: client, Old: "10 * time.Millisecond", New: "20 * time.Millisecond"},
		}, "kvraft", "Speed3A", kinds{kvsuite.TooSlow}, causes.SlowAnswer),

		// Snapshots.
		bug("installed-snapshot-ignored", "applyCh delivers only commands.",
			patch(server, "			kv.restore(msg.Snapshot)\n", ""),
			"kvraft", "SnapshotRPC3B", contradiction, causes.NewRequestSkipped),
		bug("dedup-table-not-in-snapshot", "A snapshot needs only the keys and values.",
			patch(server, "	kv.data, kv.last = data, last\n",
				"	kv.data, kv.last = data, map[int64]int{}\n"), "kvraft", "SnapshotUnreliableRecover3B",
			contradiction,
			causes.DuplicateExecuted),
		bug("snapshot-not-restored", "Raft replays the whole log after a restart.",
			patch(server, "len(snapshot) > 0", "len(snapshot) < 0"),
			"kvraft", "SnapshotRecover3B", contradiction, causes.SnapshotNotRead),
		bug("no-snapshots", "Memory is cheap.", patch(server, "kv.maxraftstate != -1", "kv.maxraftstate < -1"), "kvraft",
			"SnapshotSize3B", kinds{rules.LogTooLarge, kvsuite.TooLarge}, causes.NoSnapshot),
		bug("snapshot-under-the-lock", "The data must not change during a snapshot.",
			patch(server, "			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())\n",
				"			kv.mu.Lock()\n			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())\n			kv.mu.Unlock()\n"), "kvraft",
			"SnapshotRPC3B", stands, rules.LockNotReleased),

		// The single-server service with versioned keys.
		bug("version-not-compared", "The last write wins.", patch(server, "entry.Version != args.Version",
			"entry.Version < 0*args.Version"), "kvsrv1", "PutConcurrentReliable",
			kinds{kvsuite.Contradiction, kvsuite.WrongAnswer}, causes.VersionNotCompared),
		bug("version-not-incremented", "Put stores the version of the request.",
			patch(server, "args.Version + 1}", "args.Version}"),
			"kvsrv1", "ReliablePut", kinds{kvsuite.WrongAnswer, kvsuite.Contradiction}, causes.VersionNotRaised),
		bug("errmaybe-not-returned", "ErrVersion always means that the Put failed.",
			patch(client, "return rpc.ErrMaybe", "return rpc.ErrVersion"),
			"kvsrv1", "UnreliableNet", kinds{kvsuite.WrongAnswer, kvsuite.Contradiction}, causes.MaybeNotReturned),
		bug("new-key-with-any-version", "A missing key has no version to compare.",
			patch(server, "!exists && args.Version > 0", "!exists && args.Version > 1<<40"), "kvsrv1", "ReliablePut",
			kinds{kvsuite.WrongAnswer}, causes.NewKeyVersion),

		// The key/value service since 2025.
		bug("deposed-leader-reads-locally", "A leader's own state is always current.",
			patch(server, `	err, result := kv.rsm.Submit(*args)
	if err != rpc.OK {
		reply.Err = err
		return
	}
	*reply = result.(rpc.GetReply)
`, `	if _, leads := kv.rsm.Raft().GetState(); !leads {
		reply.Err = rpc.ErrWrongLeader
		return
	}
	kv.KVServer.Get(args, reply)
`), "kvraft1", "OnePartition4B", kinds{kvsuite.Minority}, causes.ReadWithoutMajority),
		bug("rejected-put-assumed-not-executed", "ErrWrongLeader means that the Put was not executed.",
			patch(client, `	for first := true; ; first = false {
		var reply rpc.PutReply
		if ck.call("KVServer.Put", &args, &reply) && reply.Err != rpc.ErrWrongLeader {
`, `	for first := true; ; {
		var reply rpc.PutReply
		answered := ck.call("KVServer.Put", &args, &reply)
		first = first && answered
		if answered && reply.Err != rpc.ErrWrongLeader {
`), "kvraft1", "OnePartition4B", contradiction, causes.MaybeNotReturned),
		bug("rsm-ignores-saved-snapshot", "The service reads its snapshot itself.", patch(ofRSM, "len(snapshot) > 0",
			"len(snapshot) < 0"), "kvraft1", "Snapshot4C", kinds{kvsuite.Uneven, kvsuite.WrongAnswer, kvsuite.NoAnswer},
			causes.SnapshotNotRead),
		bug("submit-blocks-forever", "The command will be applied eventually.",
			patch(ofRSM, `		leads = leads && now == term
`, `		leads = now > 0 || term > 0
`), "kvraft1", "LeaderPartition4A", stands, causes.WaitsAfterDeposed),
		bug("submit-returns-after-start", "A command can be executed once Start has accepted it.",
			patch(ofRSM, "	for leads {\n",
				"	if leads {\n		return rpc.OK, rsm.sm.DoOp(req)\n	}\n	for leads {\n"), "kvraft1",
			"Basic4A",
			kinds{kvsuite.WrongAnswer, kvsuite.Uneven}, causes.OnceForEachEntry),
		bug("lock-treats-errmaybe-as-success", "ErrMaybe means that the Put succeeded.",
			patch("lock/lock.go", "lk.ck.Put(lk.key, lk.me, version) == rpc.OK",
				"lk.ck.Put(lk.key, lk.me, version) != rpc.ErrVersion"), "kvsrv1", "ManyClientsUnreliable",
			kinds{kvsuite.TwoHolders}, causes.MaybeTreatedAsSuccess),
	}...)
}
