package gaps

import (
	"os"
	"path/filepath"

	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/submission"
)

// Plain is the folder of the service with the gaps, in raft/lab/service and in the student's files.
const Plain = "kvraft"

// Service returns the gaps in a key/value service on the student's Raft. Their numbers follow those of
// the Raft's.
func Service() []Gap {
	return []Gap{
		{
			Title: "Ask another server", File: "client.go",
			Text: `	ck.leader = (ck.leader + 1) % len(ck.servers)
`,
			Task: `The server ck.leader has not answered, or does not lead. Choose the
next one in ck.servers. After the last server the first one follows.`,
			Test: "Basic4A", Rule: "A client asks one server after another, until the leader answers.",
			Hint:  "Add one, and begin again at 0 after the last server: the remainder (%) of len(ck.servers) does that.",
			Kinds: []rules.Kind{kvsuite.NoAnswer, rules.Panicked},
		},
		{
			Title: "Who waits for an op", File: "server.go",
			Text: `	if result := kv.waiting[op.Id]; result != nil {
		result <- kv.data[op.Key] // it has room for one
	}
`,
			Guess: `	for id, result := range kv.waiting {
		result <- kv.data[op.Key] // it has room for one
		delete(kv.waiting, id)
	}
`,
			Task: `This answers all requests that wait. Answer the one that waits for
this op, if there is one here: on the other servers nobody waits for
it.`,
			Test: "Concurrent4A", Rule: "A request gets the result of its own op. Its place in the log does not identify an op: after a change of leader another one can have the same place.",
			Hint: "Look into kv.waiting with op.Id. The map gives nil if nobody here waits for the op, " +
				"and a send to nil never ends.",
			Kinds: []rules.Kind{kvsuite.Contradiction, rules.Blocked, rules.Deadlock},
		},
		{
			Title: "Once, not twice", File: "server.go",
			Text: `	if op.Kind != "Get" && op.Number > kv.last[op.Client] {
		kv.last[op.Client] = op.Number
`,
			Guess: `	if op.Kind != "Get" {
`,
			Task: `A client without an answer sends its request again, with the same
number. So the log can have it twice. kv.last is for the number of
each client's last write.`,
			Test: "Unreliable4A", Rule: "A request changes the data once, however often it comes.",
			Hint:  "A write is new if its number is higher than the one in kv.last for this client. Then keep its number there.",
			Kinds: []rules.Kind{kvsuite.Contradiction},
		},
		{
			Title: "Read through the log", File: "server.go",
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
			Task: `This leader answers with what it has. After a restart that is
nothing, until it knows what is committed. PutAppend shows another
way.`,
			Test: "PersistOneClient4A", Rule: "A read goes through the log like a write. A leader may not know yet what is committed, or that it was replaced.",
			Hint:  "PutAppend gives an Op to kv.execute, and its answer to the client. A Get can do the same.",
			Kinds: []rules.Kind{kvsuite.Contradiction, kvsuite.Minority},
		},
		{
			Title: "No longer the leader", File: "server.go",
			Text: `		leads = leads && now == term
`,
			Guess: `		if leads = leads && now == term; !leads && op.Kind != "Get" {
			return "", OK // it is in the log
		}
`,
			Task: `This server has lost its office, and says that the write is done. Is
it? See below for what other requests are told.`,
			Test: "OnePartition4A", Rule: "A leader that was replaced does not know what will become of an op. It tells the client to ask another server.",
			Hint: "It may go on waiting only while it leads in the term in which it has started. " +
				"Otherwise the end of the function answers.",
			Kinds: []rules.Kind{kvsuite.Contradiction, kvsuite.NoAnswer},
		},
		{
			Title: "Cut the log", File: "server.go",
			Text: `		if kv.maxraftstate != -1 && kv.persister.RaftStateSize() >= kv.maxraftstate {
			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())
		}
`,
			Task: `If Raft's saved state has kv.maxraftstate bytes or more, give Raft a
snapshot and the index of the last op in it.
kv.persister.RaftStateSize() returns the size. If kv.maxraftstate is
-1, the service takes no snapshots.`,
			Test: "SnapshotSize4B", Rule: "When the log has become long, a snapshot of the state takes its place.",
			Hint: "Two conditions: kv.maxraftstate is not -1, and the size has reached it. " +
				"Then call kv.rf.Snapshot with msg.CommandIndex and kv.snapshot().",
			Kinds: []rules.Kind{rules.LogTooLarge, kvsuite.TooLarge},
		},
	}
}

// ServicePatches is like Patches, for the gaps of the service.
func ServicePatches(from int) []mutants.Patch { return open(Service(), from, len(All())) }

// textbookImport is the import of the Raft below the plain service, with the line before it.
const textbookImport = `	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
`

// serviceSources returns the files of the plain service, by name.
func serviceSources(root string) (map[string]string, error) {
	plain := map[string]string{}
	for _, name := range []string{"client.go", "server.go", "common.go"} {
		text, err := os.ReadFile(filepath.Join(root, "raft/lab/service", Plain, name))
		if err != nil {
			return nil, err
		}
		plain[name] = string(text)
	}
	return plain, nil
}

// ServiceFiles returns the files of the student's service with all gaps open, by name. They import the
// student's Raft.
func ServiceFiles(root string) (map[string]string, error) {
	plain, err := serviceSources(root)
	if err != nil {
		return nil, err
	}
	patches := append(ServicePatches(0), mutants.Patch{File: "server.go", Old: textbookImport, New: "\t\"tabraft/raft/lab/labrpc\"\n"},
		mutants.Patch{File: "server.go", Old: "\t\"time\"\n\n", New: "\t\"time\"\n\n\traft \"" + submission.Module + "\"\n"})
	files, err := mutants.Mutant{Name: "service-gaps", Patches: patches}.Patch(plain)
	if err != nil {
		return nil, err
	}
	named := map[string]string{}
	for name, text := range files {
		named[Plain+"/"+name] = text
	}
	return named, nil
}
