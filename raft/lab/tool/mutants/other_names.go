package mutants

// otherNames are Rafts whose messages have other names or forms.
var otherNames = []Mutant{
	{Name: "misspelt-answers", Belief: "Sucess, and VoteGrented.",
		Patches: []Patch{
			{"", "Success", "Sucess"},
			{"", "VoteGranted", "VoteGrented"},
			{"", "PrevLogTerm", "PervLogTerm"},
		}},
	{Name: "names-with-underscores", Belief: "Candidate_Curr_Term is what it is.",
		Patches: []Patch{
			{"", "LastLogIndex", "Last_Log_Idx"},
			{"", "LastLogTerm", "Last_Log_Term"},
			{"", "CandidateId", "Candidate_Id"},
			{"", "PrevLogIndex", "Prev_Log_Idx"},
			{"", "LeaderCommit", "Leader_Commit_Idx"},
			{"", "args.Term", "args.Sender_Curr_Term"},
			{"", `	Term         int
`, `	Sender_Curr_Term int
`},
			{"", "Term:         rf.currentTerm", "Sender_Curr_Term: rf.currentTerm"},
			{"snapshot.go", "Term              int", "Sender_Curr_Term int"},
			{"snapshot.go", "Term:              rf.currentTerm", "Sender_Curr_Term: rf.currentTerm"},
		}},
	{Name: "answers-are-called-ok", Belief: "OK says it all.",
		Patches: []Patch{
			{"", "Success", "OK"},
			{"", "VoteGranted", "OK"},
		}},
	{Name: "answers-are-numbers", Belief: "A reply has a state: 1 is yes, 2 is no.",
		Patches: []Patch{
			{"follower.go", "Success bool", "State   int"},
			{"follower.go", "reply.Success = true", "reply.State = 1"},
			{"leader.go", "if reply.Success {", "if reply.State == 1 {"},
			{"election.go", "VoteGranted bool", "State int"},
			{"election.go", "reply.VoteGranted = true", "reply.State = 1"},
			{"election.go", "!reply.VoteGranted", "reply.State != 1"},
		}},
	{Name: "answers-say-no", Belief: "A reply says what is wrong: Conflict, Refused.",
		Patches: []Patch{
			{"follower.go", "Success bool", "Conflict bool"},
			{"follower.go", "reply.Success = true", "reply.Conflict = false"},
			{"leader.go", "if reply.Success {", "if !reply.Conflict {"},
			{"follower.go", "// 1. Reply false if term < currentTerm.", "reply.Conflict = true"},
			{"election.go", "VoteGranted bool", "Refused bool"},
			{"election.go", "reply.VoteGranted = true", "reply.Refused = false"},
			{"election.go", "!reply.VoteGranted", "reply.Refused"},
			{"election.go", "// Save each change before the reply is sent. Figure 2 says so above the",
				`reply.Refused = true
	// Save each change before the reply is sent. Figure 2 says so above the`},
		}},
	{Name: "term-before-the-first-is-minus-one", Belief: "Where there is no entry, there is no term: -1.",
		Patches: []Patch{{"raft.go", "make([]LogEntry, 1),", "[]LogEntry{{Term: -1}},"}}},
	{Name: "indexes-begin-at-zero", Belief: "The first entry is log[0], for everybody who asks.",
		Patches: []Patch{
			{"election.go", "rf.lastIndex(),", "rf.lastIndex() - 1,"},
			{"election.go", "rf.upToDate(args.LastLogTerm, args.LastLogIndex)",
				"rf.upToDate(args.LastLogTerm, args.LastLogIndex+1)"},
			{"leader.go", "next - 1,", "next - 2,"},
			{"leader.go", "rf.commitIndex,", "rf.commitIndex - 1,"},
			{"leader.go", "args.PrevLogIndex+len(args.Entries)",
				"args.PrevLogIndex+1+len(args.Entries)"},
			{"leader.go", "index := args.PrevLogIndex;", "index := args.PrevLogIndex + 1;"},
			{"follower.go", "args.PrevLogIndex, args.PrevLogTerm, args.Entries",
				"args.PrevLogIndex+1, args.PrevLogTerm, args.Entries"},
			{"follower.go", "min(args.LeaderCommit, ", "min(args.LeaderCommit+1, "},
			{"snapshot.go", "rf.snapshotIndex,", "rf.snapshotIndex - 1,"},
			{"snapshot.go", "matched(peer, args.LastIncludedIndex)",
				"matched(peer, args.LastIncludedIndex+1)"},
			{"snapshot.go", "args.LastIncludedIndex <= rf", "args.LastIncludedIndex+1 <= rf"},
			{"snapshot.go", "args.LastIncludedIndex, args.LastIncludedTerm",
				"args.LastIncludedIndex+1, args.LastIncludedTerm"},
		}},
	{Name: "candidates-send-lengths", Belief: "LastLogIndex is len(log), and prevLogIndex an index.",
		Patches: []Patch{
			{"election.go", "rf.lastIndex(),", "rf.lastIndex() + 1,"},
			{"election.go", "rf.upToDate(args.LastLogTerm, args.LastLogIndex)",
				"rf.upToDate(args.LastLogTerm, args.LastLogIndex-1)"},
		}},
	{Name: "entries-by-pointer", Belief: "Entries are big, so they are pointers.",
		Patches: []Patch{
			{"", "[]LogEntry", "[]*LogEntry"},
			{"raft.go", "make([]*LogEntry, 1)", "[]*LogEntry{{}}"},
			{"raft.go", "LogEntry{Term: rf", "&LogEntry{Term: rf"},
		}},
	{Name: "entries-in-bytes", Belief: "What travels is bytes.",
		Patches: []Patch{
			{"follower.go", "Entries      []LogEntry", "Entries      []byte"},
			{"follower.go", "args.PrevLogTerm, args.Entries", "args.PrevLogTerm, unpack(args.Entries)"},
			{"leader.go", "rf.entriesFrom(next),", "pack(rf.entriesFrom(next)),"},
			{"leader.go", "len(args.Entries)", "len(unpack(args.Entries))"},
			{"log.go", "package textbook", `package textbook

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
}`},
		}},
	{Name: "state-in-five-pieces",
		Belief: "Each variable is encoded by itself, with its length before it. What is applied is saved, too.",
		Patches: []Patch{
			{"persist.go", `for _, v := range []any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log} {
		if err := e.Encode(v); err != nil {`,
				`for _, v := range []any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log, rf.lastApplied, rf.commitIndex} {
		var piece bytes.Buffer
		err := labgob.NewEncoder(&piece).Encode(v)
		if err == nil {
			err = e.Encode(piece.Bytes())
		}
		if err != nil {`},
			{"persist.go", "if err := d.Decode(v); err != nil {", `var piece []byte
		err := d.Decode(&piece)
		if err == nil {
			err = labgob.NewDecoder(bytes.NewReader(piece)).Decode(v)
		}
		if err != nil {`},
		}},
	{Name: "requests-are-numbered", Belief: "A number in each request and its time make the logs readable.",
		Patches: []Patch{
			{"election.go", "type RequestVoteArgs struct {", `type RequestVoteArgs struct {
	Uuid int64
	CreateTs int64`},
			{"election.go", "args := &RequestVoteArgs{", `args := &RequestVoteArgs{
		Uuid: rand.Int63(), CreateTs: time.Now().UnixNano(),`},
			{"follower.go", "type AppendEntriesArgs struct {", `type AppendEntriesArgs struct {
	IsHeartbeat bool
	Seq int`},
			{"leader.go", "go rf.sendEntries(peer, &AppendEntriesArgs{", `rf.seq++
	go rf.sendEntries(peer, &AppendEntriesArgs{
		Seq: rf.seq, IsHeartbeat: next > rf.lastIndex(),`},
			{"raft.go", "dead ", `seq int
	dead `},
		}},
}
