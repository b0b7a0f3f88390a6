package gaps

import (
	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/submission"
)

// Plain is the folder of the unsharded key/value service, both in raft/lab/service and in the student's files.
const Plain = "kvraft"

// Service returns the gaps in a key/value service on the student's Raft. They are numbered after the Raft's gaps.
func Service() []Gap {
	return []Gap{
		{
			Title: "Find the leader", File: "client.go",
			Text: `	ck.leader = (ck.leader + 1) % len(ck.servers)
`,
			Rule: "When a request fails, retry at the next server, and wrap around after the last one.",
			Task: `Server ck.leader did not answer, or is not the leader. Set
ck.leader to the next index in ck.servers.`,
			Test:  "Basic4A",
			Hint:  "Add 1, and take the remainder (%) by len(ck.servers) to wrap around to 0.",
			Kinds: []rules.Kind{kvsuite.NoAnswer, rules.Panicked},
		},
		{
			Title: "Answer the right client", File: "server.go",
			Text: `	if result := kv.waiting[op.Id]; result != nil {
		result <- kv.data[op.Key] // it has room for one
	}
`,
			Guess: `	for id, result := range kv.waiting {
		result <- kv.data[op.Key] // it has room for one
		delete(kv.waiting, id)
	}
`,
			Rule: "After applying an operation, send its result only to the request that waits for its Id, if there " +
				"is one.",
			Task: `This code answers every waiting request. Answer only the one that
waits for this op. On a follower there is none.`,
			Test: "Concurrent4A",
			Hint: "Look up op.Id in kv.waiting. The result is nil if no request waits, and a send on a nil channel " +
				"blocks forever.",
			Kinds: []rules.Kind{kvsuite.Contradiction, rules.Blocked, rules.Deadlock},
		},
		{
			Title: "Detect duplicates", File: "server.go",
			Text: `	if op.Kind != "Get" && op.Number > kv.last[op.Client] {
		kv.last[op.Client] = op.Number
`,
			Guess: `	if op.Kind != "Get" {
`,
			Rule: "Apply a write only if its number is higher than that of the client's last write, and remember " +
				"the new number. A duplicate still gets its result.",
			Task: `A retry has the same op.Number, so the log can have a write twice.
Keep the number of each client's last write in kv.last.`,
			Test:  "Unreliable4A",
			Hint:  "Compare op.Number with kv.last[op.Client]. If it is higher, store it there and apply the write.",
			Kinds: []rules.Kind{kvsuite.Contradiction, kvsuite.NoAnswer},
		},
		{
			Title: "Linearizable reads", File: "server.go",
			Text: `	reply.Value, reply.Err = kv.execute(Op{Request: args.Request, Kind: "Get", Key: args.Key})
`,
			Guess: `	if _, leads := kv.rf.GetState(); !leads {
		reply.Err = ErrWrongLeader
		return
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	reply.Value, reply.Err = kv.data[args.Key], OK
`,
			Rule: "Send a Get through the Raft log like a write, because a leader's own store may be stale.",
			Task: `This code reads the local store, which is stale if the leader has
been replaced or has just restarted. Do as PutAppend does.`,
			Test:  "PersistOneClient4A",
			Hint:  "PutAppend passes an Op to kv.execute and returns its result. Get can do the same.",
			Kinds: []rules.Kind{kvsuite.Contradiction, kvsuite.Minority},
		},
		{
			Title: "Losing leadership", File: "server.go",
			Text: `		leads = leads && now == term
`,
			Guess: `		if leads = leads && now == term; !leads && op.Kind != "Get" {
			return "", OK // it is in the log
		}
`,
			Rule: "Keep waiting only while you are the leader in the term in which you started the operation. " +
				"Otherwise tell the client to retry.",
			Task: `This code reports success, but the next leader may overwrite the
entry. The end of the function has the right reply.`,
			Test:  "OnePartition4A",
			Hint:  "Do not return here. Let the loop end when leads is false or now differs from term.",
			Kinds: []rules.Kind{kvsuite.Contradiction, kvsuite.NoAnswer},
		},
		{
			Title: "Compact the log", File: "server.go",
			Text: `		if kv.maxraftstate != -1 && kv.persister.RaftStateSize() >= kv.maxraftstate {
			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())
		}
`,
			Rule: "Take a snapshot when Raft's state has reached maxraftstate bytes, unless maxraftstate is -1.",
			Task: `kv.persister.RaftStateSize() is the size of Raft's state. Call
kv.rf.Snapshot with the index of this op and kv.snapshot().`,
			Test: "SnapshotSize4B",
			Hint: "Check that kv.maxraftstate is not -1 and that the size has reached it. Then call kv.rf.Snapshot " +
				"with msg.CommandIndex and kv.snapshot().",
			Kinds: []rules.Kind{rules.LogTooLarge, kvsuite.TooLarge},
		},
	}
}

// ServicePatches is like Patches, for the gaps of the service.
func ServicePatches(from int) []mutants.Patch { return openGaps(Service(), from, len(All())) }

// textbookImport is the reference service's import of the textbook Raft, with the preceding line as context.
const textbookImport = `	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
`

// ServiceFiles returns the files of the student's service with all gaps open, by name. They import the
// student's Raft.
func ServiceFiles() (map[string]string, error) {
	patches := append(ServicePatches(0),
		mutants.Patch{File: "server.go", Old: textbookImport, New: "\t\"tabraft/raft/lab/labrpc\"\n"},
		mutants.Patch{File: "server.go", Old: "\t\"time\"\n\n",
			New: "\t\"time\"\n\n\traft \"" + submission.Module + "\"\n"})
	files, err := mutants.Mutant{Name: "service-gaps", Patches: patches}.Patch(lab.Texts(lab.Services, "service/"+Plain))
	if err != nil {
		return nil, err
	}
	named := map[string]string{}
	for name, text := range files {
		named[Plain+"/"+name] = setApart(text)
	}
	return named, nil
}
