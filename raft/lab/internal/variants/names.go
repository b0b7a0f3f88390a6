package variants

// nameVariants use other names or types in their messages.
var nameVariants = []Variant{
	{Name: "misspelled-reply-fields", Belief: "The fields are named Sucess and VoteGrented.",
		Patches: []Patch{
			patch("", "Success", "Sucess"),
			patch("", "VoteGranted", "VoteGrented"),
			patch("", "PrevLogTerm", "PervLogTerm"),
		}},
	{Name: "snapshot-named-like-a-vote", Belief: "A snapshot ends at LastLogIndex and LastLogTerm.",
		Patches: []Patch{
			patch("", "LastIncludedIndex", "LastLogIndex"),
			patch("", "LastIncludedTerm", "LastLogTerm"),
		}},
	{Name: "heartbeats-never-succeed", Belief: "Success is about entries, and a heartbeat has none.",
		Patches: []Patch{
			patch("follower.go", "reply.Success = true", "reply.Success = len(args.Entries) > 0"),
			patch("leader.go", "if reply.Success {",
				"if len(args.Entries) == 0 && reply.XIndex == 0 {\n\t\treturn\n\t}\n\tif reply.Success {"),
		}},
	{Name: "names-with-underscores", Belief: "Fields have names like Candidate_Curr_Term.",
		Patches: []Patch{
			patch("", "LastLogIndex", "Last_Log_Idx"),
			patch("", "LastLogTerm", "Last_Log_Term"),
			patch("", "CandidateId", "Candidate_Id"),
			patch("", "PrevLogIndex", "Prev_Log_Idx"),
			patch("", "LeaderCommit", "Leader_Commit_Idx"),
			patch("", "args.Term", "args.Sender_Curr_Term"),
			patch("", `	Term         int
`, `	Sender_Curr_Term int
`),
			patch("", "Term:         rf.currentTerm", "Sender_Curr_Term: rf.currentTerm"),
			patch("snapshot.go", "Term              int", "Sender_Curr_Term int"),
			patch("snapshot.go", "Term:              rf.currentTerm", "Sender_Curr_Term: rf.currentTerm"),
		}},
	{Name: "reply-field-named-ok", Belief: "Every reply has a field named OK.",
		Patches: []Patch{
			patch("", "Success", "OK"),
			patch("", "VoteGranted", "OK"),
		}},
	{Name: "ok-beside-the-vote", Belief: "Agree is the vote, and OK says that the request's term was current.",
		Patches: []Patch{
			patch("election.go", "VoteGranted bool", "Agree, OK bool"),
			patch("election.go", "!reply.VoteGranted", "!reply.OK || !reply.Agree"),
			patch("election.go", "reply.VoteGranted = true", "reply.Agree = true"),
			patch("election.go", "reply.Term = rf.currentTerm",
				"reply.Term, reply.OK = rf.currentTerm, args.Term == rf.currentTerm"),
		}},
	{Name: "numeric-reply-status", Belief: "A reply has a status: 1 for success, 2 for failure.",
		Patches: []Patch{
			patch("follower.go", "Success bool", "State   int"),
			patch("follower.go", "reply.Success = true", "reply.State = 1"),
			patch("leader.go", "if reply.Success {", "if reply.State == 1 {"),
			patch("election.go", "VoteGranted bool", "State int"),
			patch("election.go", "reply.VoteGranted = true", "reply.State = 1"),
			patch("election.go", "!reply.VoteGranted", "reply.State != 1"),
		}},
	{Name: "negated-reply-fields", Belief: "A reply reports failure, in the fields Conflict and Refused.",
		Patches: []Patch{
			patch("follower.go", "Success bool", "Conflict bool"),
			patch("follower.go", "reply.Success = true", "reply.Conflict = false"),
			patch("leader.go", "if reply.Success {", "if !reply.Conflict {"),
			patch("follower.go", "// 1. Reply false if term < currentTerm.", "reply.Conflict = true"),
			patch("election.go", "VoteGranted bool", "Refused bool"),
			patch("election.go", "reply.VoteGranted = true", "reply.Refused = false"),
			patch("election.go", "!reply.VoteGranted", "reply.Refused"),
			patch("election.go", "// Save each change before the reply is sent. Figure 2 says so above the",
				`reply.Refused = true
	// Save each change before the reply is sent. Figure 2 says so above the`),
		}},
	{Name: "term-before-the-first-is-minus-one", Belief: "The term of a missing entry is -1.",
		Patches: []Patch{patch("raft.go", "make([]LogEntry, 1),", "[]LogEntry{{Term: -1}},")}},
	{Name: "indexes-begin-at-zero", Belief: "The first entry has index 0, in RPCs as well.",
		Patches: []Patch{
			patch("election.go", "rf.lastIndex(),", "rf.lastIndex() - 1,"),
			patch("election.go", "rf.upToDate(args.LastLogTerm, args.LastLogIndex)",
				"rf.upToDate(args.LastLogTerm, args.LastLogIndex+1)"),
			patch("leader.go", "next - 1,", "next - 2,"),
			patch("leader.go", "rf.commitIndex,", "rf.commitIndex - 1,"),
			patch("leader.go", "args.PrevLogIndex+len(args.Entries)",
				"args.PrevLogIndex+1+len(args.Entries)"),
			patch("leader.go", "index := args.PrevLogIndex;", "index := args.PrevLogIndex + 1;"),
			patch("follower.go", "args.PrevLogIndex, args.PrevLogTerm, args.Entries",
				"args.PrevLogIndex+1, args.PrevLogTerm, args.Entries"),
			patch("follower.go", "min(args.LeaderCommit, ", "min(args.LeaderCommit+1, "),
			patch("snapshot.go", "rf.snapshotIndex,", "rf.snapshotIndex - 1,"),
			patch("snapshot.go", "matched(peer, args.LastIncludedIndex)",
				"matched(peer, args.LastIncludedIndex+1)"),
			patch("snapshot.go", "args.LastIncludedIndex <= rf", "args.LastIncludedIndex+1 <= rf"),
			patch("snapshot.go", "args.LastIncludedIndex, args.LastIncludedTerm",
				"args.LastIncludedIndex+1, args.LastIncludedTerm"),
		}},
	{Name: "candidates-send-lengths", Belief: "LastLogIndex is len(log), but prevLogIndex is an index.",
		Patches: []Patch{
			patch("election.go", "rf.lastIndex(),", "rf.lastIndex() + 1,"),
			patch("election.go", "rf.upToDate(args.LastLogTerm, args.LastLogIndex)",
				"rf.upToDate(args.LastLogTerm, args.LastLogIndex-1)"),
		}},
	{Name: "entries-by-pointer", Belief: "Entries are big, so they are pointers.",
		Patches: []Patch{
			patch("", "[]LogEntry", "[]*LogEntry"),
			patch("raft.go", "make([]*LogEntry, 1)", "[]*LogEntry{{}}"),
			patch("raft.go", "LogEntry{Term: rf", "&LogEntry{Term: rf"),
		}},
	{Name: "entries-in-bytes", Belief: "Entries are sent as bytes.",
		Patches: []Patch{
			patch("follower.go", "Entries      []LogEntry", "Entries      []byte"),
			patch("follower.go", "args.PrevLogTerm, args.Entries", "args.PrevLogTerm, unpack(args.Entries)"),
			patch("leader.go", "rf.entriesFrom(next),", "pack(rf.entriesFrom(next)),"),
			patch("leader.go", "len(args.Entries)", "len(unpack(args.Entries))"),
			patch("log.go", "package textbook", `package textbook

import (
	"bytes"

	"tabraft/raft/lab/labgob"
)

func pack(entries []LogEntry) []byte {
	var b bytes.Buffer
	labgob.NewEncoder(&b).Encode(entries)
	return b.Bytes()
}

func unpack(data []byte) (entries []LogEntry) {
	labgob.NewDecoder(bytes.NewReader(data)).Decode(&entries)
	return entries
}`),
		}},
	{Name: "state-in-five-pieces",
		Belief: "Each variable is encoded separately with a length prefix, including lastApplied.",
		Patches: []Patch{
			patch("persist.go", `for _, v := range []any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log} {
		if err := e.Encode(v); err != nil {`,
				`for _, v := range []any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log, rf.lastApplied, rf.commitIndex} {
		var piece bytes.Buffer
		err := labgob.NewEncoder(&piece).Encode(v)
		if err == nil {
			err = e.Encode(piece.Bytes())
		}
		if err != nil {`),
			patch("persist.go", "if err := d.Decode(v); err != nil {", `var piece []byte
		err := d.Decode(&piece)
		if err == nil {
			err = labgob.NewDecoder(bytes.NewReader(piece)).Decode(v)
		}
		if err != nil {`),
		}},
	{Name: "requests-are-numbered", Belief: "An ID and a timestamp in each request make the logs readable.",
		Patches: []Patch{
			patch("election.go", "type RequestVoteArgs struct {", `type RequestVoteArgs struct {
	Uuid int64
	CreateTs int64`),
			patch("election.go", "args := &RequestVoteArgs{", `args := &RequestVoteArgs{
		Uuid: rand.Int63(), CreateTs: time.Now().UnixNano(),`),
			patch("follower.go", "type AppendEntriesArgs struct {", `type AppendEntriesArgs struct {
	IsHeartbeat bool
	Seq int`),
			patch("leader.go", "go rf.sendEntries(peer, &AppendEntriesArgs{", `rf.seq++
	go rf.sendEntries(peer, &AppendEntriesArgs{
		Seq: rf.seq, IsHeartbeat: next > rf.lastIndex(),`),
			patch("raft.go", "dead ", `seq int
	dead `),
		}},
}
