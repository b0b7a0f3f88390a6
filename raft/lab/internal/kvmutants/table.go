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
		{Name: "service-on-a-raft-that-stands-still", Belief: "The server has not answered, so it is to blame.",
			Raft: "never-backs-up", Of: "kvraft", Test: "ManyPartitionsOneClient3A", Kinds: stands, Rule: rules.NoBackup},

		// Reads.
		bug("leader-reads-at-once", "A leader has the newest data.",
			patch(server, throughLog, `	if _, leads := kv.rf.GetState(); !leads {
		reply.Err = ErrWrongLeader
		return
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	reply.Value, reply.Err = kv.data[args.Key], OK
`), "kvraft", "OnePartition3A", kinds{kvsuite.Minority}, causes.ReadWithoutMajority),
		bug("everybody-reads-at-once", "All servers have the same data.", patch(server, throughLog, `	kv.mu.Lock()
	defer kv.mu.Unlock()
	reply.Value, reply.Err = kv.data[args.Key], OK
`), "kvraft", "OnePartition3A", kinds{kvsuite.Minority, kvsuite.Contradiction}, causes.ReadWithoutMajority),
		bug("refused-read-is-empty", "No value means no key.", patch(client, answeredGet, `"KVServer.Get", &args, &reply)`),
			"kvraft", "Basic3A", contradiction, causes.RejectionTreatedAsResult),

		// Exactly-once execution.
		bug("every-request-counts", "The log has each request once.", patch(server, sameNumber, "op.Number > 0"), "kvraft",
			"Unreliable3A", contradiction, causes.DuplicateExecuted),
		bug("number-not-remembered", "The map has it already.", patch(server, "		kv.last[op.Client] = op.Number\n", ""),
			"kvraft", "Unreliable3A", contradiction, causes.DuplicateExecuted),
		bug("last-number-counts-again", "A number that is not older is new.", patch(server, sameNumber,
			"op.Number >= kv.last[op.Client]"), "kvraft", "Unreliable3A", contradiction, causes.DuplicateExecuted),
		bug("first-request-skipped", "The next number is one more.", patch(server, sameNumber,
			"op.Number > kv.last[op.Client]+1"), "kvraft", "Basic3A", contradiction, causes.NewRequestSkipped),
		bug("new-number-for-each-attempt", "Each request has a number of its own.", patch(client, `	for ; ; ck.next() {
		var reply PutAppendReply
`, `	for ; ; ck.next() {
		args.Number++
		ck.request.Number++
		var reply PutAppendReply
`), "kvraft", "Unreliable3A", contradiction, causes.RetryWithNewID),
		bug("one-number-for-all-clients", "The numbers rise.", patch(server, "		kv.last[op.Client] = op.Number\n",
			"		for id := range kv.last {\n			kv.last[id] = max(kv.last[id], op.Number)\n		}\n		kv.last[op.Client] = "+
				"op.Number\n"), "kvraft", "Concurrent3A", contradiction, causes.NewRequestSkipped),
		bug("all-clients-are-one", "The servers know who calls.", patch(client, "Client: rand.Int63()",
			"Client: 1 + 0*rand.Int63()"), "kvraft", "Concurrent3A", contradiction, causes.DuplicateClientIDs),

		// How clients interpret replies.
		bug("refused-write-is-done", "An answer is an answer.",
			patch(client, answeredPut, `"KVServer.PutAppend", &args, &reply)`), "kvraft", "Basic3A", contradiction,
			causes.RejectionTreatedAsResult),
		bug("sent-is-done", "The network delivers what I send.",
			patch(client, `		if ck.servers[ck.leader].Call(`+answeredPut+` {
			return
		}
`, `		if !ck.servers[ck.leader].Call("KVServer.PutAppend", &args, &reply) || reply.Err != ErrWrongLeader {
			return
		}
`), "kvraft", "Unreliable3A", contradiction, causes.TimeoutTreatedAsResult),
		bug("lost-read-is-empty", "No answer, no value.", patch(client, `		if ck.servers[ck.leader].Call(`+answeredGet+` {
`, `		if !ck.servers[ck.leader].Call("KVServer.Get", &args, &reply) || reply.Err != ErrWrongLeader {
`), "kvraft", "Unreliable3A", contradiction, causes.TimeoutTreatedAsResult),
		bug("server-beyond-the-last", "The next one is one more.",
			patch(client, "ck.leader = (ck.leader + 1) % len(ck.servers)", "ck.leader++"), "kvraft", "Unreliable3A",
			kinds{rules.Panicked}, causes.ServerIndexOutOfRange),
		bug("never-asks-another-server", "The first server will lead again.",
			patch(client, "ck.leader = (ck.leader + 1) % len(ck.servers)", "ck.leader = 0"), "kvraft",
			"ManyPartitionsManyClients3A", stands, causes.ClientSticksToServer),

		// How handlers wait for results.
		bug("started-is-done", "What is in the log is safe.", patch(server, `	for leads {
		select {
`, `	if leads && op.Kind != "Get" {
		return "", OK
	}
	for leads {
		select {
`), "kvraft", "ManyPartitionsManyClients3A", kinds{kvsuite.Contradiction, kvsuite.Minority}, causes.RepliedBeforeCommit),
		bug("given-up-is-done", "The next leader commits it.", patch(server, `	return "", ErrWrongLeader
`, `	return "", OK
`), "kvraft", "Basic3A", contradiction, causes.RepliedBeforeCommit),
		bug("waits-after-losing-office", "It will be applied one day.", patch(server, `		var now int
		now, leads = kv.rf.GetState()
		leads = leads && now == term
`, `		_ = term
`), "kvraft", "OnePartition3A", stands, causes.WaitsAfterDeposed),
		bug("lock-held-while-waiting", "One request at a time.", patch(server, `	_, reply.Err = kv.execute(`, `	kv.mu.Lock()
	defer kv.mu.Unlock()
	_, reply.Err = kv.execute(`), "kvraft", "Basic3A", stands, rules.LockNotReleased),

		// The state.
		bug("only-the-leader-applies", "The others are not asked.", patch(server, `		kv.apply(msg.Command.(Op))
`, `		if _, leads := kv.rf.GetState(); !leads {
			continue
		}
		kv.apply(msg.Command.(Op))
`), "kvraft", "ManyPartitionsManyClients3A", contradiction, causes.AppliedBySome),
		bug("append-replaces", "Append writes a value.", patch(server, "op.Value = kv.data[op.Key] + op.Value",
			"op.Value = op.Value + \"\""), "kvraft", "Basic3A", contradiction, causes.AppendAtEnd),
		bug("append-at-the-front", "The order does not matter.", patch(server, "op.Value = kv.data[op.Key] + op.Value",
			"op.Value += kv.data[op.Key]"), "kvraft", "Basic3A", contradiction, causes.AppendAtEnd),
		bug("type-not-registered", "Go knows its types.", patch(server, "	labgob.Register(Op{})\n", ""), "kvraft",
			"Basic3A", kinds{rules.Panicked, rules.NoLeader, kvsuite.NoAnswer}, causes.NotRegistered),
		bug("applies-one-at-a-time", "There is time between two requests.",
			patch(server, "	for msg := range kv.applyCh {\n",
				"	for msg := range kv.applyCh {\n		time.Sleep(checkInterval)\n"), "kvraft", "Speed3A",
			kinds{kvsuite.TooSlow, kvsuite.NoAnswer}, causes.SlowAnswer),
		bug("looks-now-and-then", "Twenty times a second is often.", patch(server, "	for leads {\n",
			"	for leads {\n		time.Sleep(checkInterval)\n"), "kvraft", "Speed3A", kinds{kvsuite.TooSlow}, causes.SlowAnswer),

		bug("index-is-enough", "Each index has one command.", []mutants.Patch{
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
		bug("closes-what-nobody-reads", "Who has given up needs no channel.", patch(server, "	defer kv.wait(op.Id, nil)\n",
			"	defer close(result)\n"), "kvraft", "ManyPartitionsManyClients3A", kinds{rules.Panicked, ""}, causes.ClosedChannel),
		bug("takes-turns", "All servers should have something to do.", []mutants.Patch{
			{File: client, Old: "	args := PutAppendArgs{",
				New: "	ck.leader = (ck.leader + 1) % len(ck.servers)\n	args := PutAppendArgs{"},
			{File: client, Old: "10 * time.Millisecond", New: "20 * time.Millisecond"},
		}, "kvraft", "Speed3A", kinds{kvsuite.TooSlow}, causes.LeaderForgotten),

		// Snapshots.
		bug("leaders-snapshot-is-ignored", "Commands are all that comes.", patch(server, "			kv.restore(msg.Snapshot)\n",
			""), "kvraft", "SnapshotRPC3B", contradiction, causes.LeadersSnapshotIgnored),
		bug("numbers-not-in-the-snapshot", "A snapshot has the data.", patch(server, "	kv.data, kv.last = data, last\n",
			"	kv.data, kv.last = data, map[int64]int{}\n"), "kvraft", "SnapshotUnreliableRecover3B", contradiction,
			causes.DedupTableNotInSnapshot),
		bug("snapshot-not-read", "Raft plays the log again.", patch(server, "len(snapshot) > 0", "len(snapshot) < 0"),
			"kvraft", "SnapshotRecover3B", contradiction, causes.SnapshotNotRead),
		bug("no-snapshots", "Memory is cheap.", patch(server, "kv.maxraftstate != -1", "kv.maxraftstate < -1"), "kvraft",
			"SnapshotSize3B", kinds{rules.LogTooLarge, kvsuite.TooLarge}, causes.NoSnapshot),
		bug("snapshot-under-the-lock", "The data must not change meanwhile.",
			patch(server, "			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())\n",
				"			kv.mu.Lock()\n			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())\n			kv.mu.Unlock()\n"), "kvraft",
			"SnapshotRPC3B", stands, rules.LockNotReleased),

		// One server, with versions.
		bug("version-not-compared", "The last one wins.", patch(server, "entry.Version != args.Version",
			"entry.Version < 0*args.Version"), "kvsrv1", "PutConcurrentReliable",
			kinds{kvsuite.Contradiction, kvsuite.WrongAnswer}, causes.VersionNotCompared),
		bug("version-stays", "It is the version that was asked for.", patch(server, "args.Version + 1}", "args.Version}"),
			"kvsrv1", "ReliablePut", kinds{kvsuite.WrongAnswer, kvsuite.Contradiction}, causes.VersionNotRaised),
		bug("never-maybe", "The version was wrong.", patch(client, "return rpc.ErrMaybe", "return rpc.ErrVersion"),
			"kvsrv1", "UnreliableNet", kinds{kvsuite.WrongAnswer, kvsuite.Contradiction}, causes.MaybeNotReturned),
		bug("new-key-with-any-version", "A key that is not there has no version.",
			patch(server, "!exists && args.Version > 0", "!exists && args.Version > 1<<40"), "kvsrv1", "ReliablePut",
			kinds{kvsuite.WrongAnswer}, causes.NewKeyVersion),

		// The key/value service since 2025.
		bug("old-leader-reads", "My own map is the newest.", patch(server, `	err, result := kv.rsm.Submit(*args)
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
		bug("refused-put-has-not-happened", "ErrWrongLeader means that nothing was done.",
			patch(client, `	for first := true; ; first = false {
		var reply rpc.PutReply
		if ck.call("KVServer.Put", &args, &reply) && reply.Err != rpc.ErrWrongLeader {
`, `	for first := true; ; {
		var reply rpc.PutReply
		answered := ck.call("KVServer.Put", &args, &reply)
		first = first && answered
		if answered && reply.Err != rpc.ErrWrongLeader {
`), "kvraft1", "OnePartition4B", contradiction, causes.MaybeNotReturned),
		bug("rsm-begins-with-nothing", "The service reads its snapshot itself.", patch(ofRSM, "len(snapshot) > 0",
			"len(snapshot) < 0"), "kvraft1", "Snapshot4C", kinds{kvsuite.Uneven, kvsuite.WrongAnswer, kvsuite.NoAnswer},
			causes.SnapshotNotRead),
		bug("submit-waits-for-ever", "It will be applied one day.", patch(ofRSM, `		leads = leads && now == term
`, `		leads = now > 0 || term > 0
`), "kvraft1", "LeaderPartition4A", stands, causes.WaitsAfterDeposed),
		bug("submit-ends-at-once", "Start has taken it.", patch(ofRSM, "	for leads {\n",
			"	if leads {\n		return rpc.OK, rsm.sm.DoOp(req)\n	}\n	for leads {\n"), "kvraft1", "Basic4A",
			kinds{kvsuite.WrongAnswer, kvsuite.Uneven}, causes.OnceForEachEntry),
		bug("maybe-is-mine", "ErrMaybe is nearly OK.", patch("lock/lock.go", "lk.ck.Put(lk.key, lk.me, version) == rpc.OK",
			"lk.ck.Put(lk.key, lk.me, version) != rpc.ErrVersion"), "kvsrv1", "ManyClientsUnreliable",
			kinds{kvsuite.TwoHolders}, causes.MaybeTreatedAsSuccess),
	}...)
}
