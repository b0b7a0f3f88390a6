package gaps

import (
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
)

// An answer is what a student may write into a gap: the textbook's lines with one condition missing,
// turned round, or off by one.
type answer struct {
	// name is used in an import path, like mutants.Mutant.Name.
	name string
	// belief is what the student thought.
	belief string
	// old is replaced by new in Gap.Text.
	old, new string
	// in is the test that catches it: one of the gap's part.
	in string
	// rules has the rules that the report may name. Without any, the answer is right as well, and
	// belief says why.
	rules []rules.Rule
}

// crash stands for a panic in a goroutine of the Raft. It ends the program, so the report has the
// line, and no rule.
const crash rules.Rule = "crash"

func broke(r ...rules.Rule) []rules.Rule { return r }

// answers has the answers to each gap.
var answers = [][]answer{voteAnswers, termAnswers, countAnswers, commitAnswers, refuseAnswers, logAnswers, oldTermAnswers, saveAnswers, mergeAnswers}

var voteAnswers = []answer{
	{"vote-in-any-term", "The term was compared a line above.", "args.Term == rf.currentTerm &&\n\t\t", "", "ReElection2A", broke(rules.OldTermVote)},
	{"vote-if-not-later", "== or <=, what is the difference?", "args.Term == rf.currentTerm", "args.Term <= rf.currentTerm", "ReElection2A", broke(rules.OldTermVote)},
	{"vote-in-other-terms", "The candidate's term is a new one.", "args.Term == rf.currentTerm", "args.Term != rf.currentTerm", "InitialElection2A", broke(rules.VoteRefused)},
	{"vote-in-later-terms", "The candidate's term is higher.", "args.Term == rf.currentTerm", "args.Term > rf.currentTerm", "InitialElection2A", broke(rules.VoteRefused)},
	{"vote-for-everybody", "A vote is free.", "(rf.votedFor == nobody || rf.votedFor == args.CandidateId)", "rf.me >= 0", "ReElection2A", broke(rules.DoubleVote)},
	{"vote-for-others", "Whom I have voted for needs no vote.", "rf.votedFor == args.CandidateId", "rf.votedFor != args.CandidateId", "ReElection2A", broke(rules.DoubleVote)},
	{"vote-if-voted", "votedFor has to be set.", "rf.votedFor == nobody", "rf.votedFor != nobody", "InitialElection2A", broke(rules.VoteRefused)},
	{"vote-for-the-same", "votedFor has to be the candidate.", "rf.votedFor == nobody || ", "", "InitialElection2A", broke(rules.VoteRefused)},
	{"vote-if-either", "One of them is enough.", "rf.currentTerm &&", "rf.currentTerm ||", "ReElection2A", broke(rules.DoubleVote, rules.OldTermVote)},
	{"vote-if-not-earlier", "After observeTerm no term is later.", "args.Term == rf.currentTerm", "args.Term >= rf.currentTerm", "", nil},
	{"vote-once", "Here a candidate asks once in a term.", " || rf.votedFor == args.CandidateId", "", "", nil},
}

var termAnswers = []answer{
	{"term-not-taken", "A follower has no term of its own.", "	rf.currentTerm = term\n", "", "ReElection2A", broke(rules.VoteRefused, rules.TermNotAdopted)},
	{"term-one-later", "A new term: one more.", "rf.currentTerm = term", "rf.currentTerm = term + 1", "ReElection2A", broke(rules.TermNotAdopted)},
	{"term-one-earlier", "The term before the election.", "rf.currentTerm = term", "rf.currentTerm = term - 1", "ReElection2A", broke(rules.VoteRefused, rules.TermNotAdopted)},
	{"vote-kept", "I have voted already.", "	rf.votedFor = nobody\n", "", "ReElection2A", broke(rules.VoteRefused)},
	{"vote-for-itself", "Everybody begins with a vote for itself.", "rf.votedFor = nobody", "rf.votedFor = rf.me", "ReElection2A", broke(rules.VoteRefused)},
	{"role-kept", "Who leads goes on leading.", "	rf.role = Follower\n", "", "ReElection2A", broke(rules.StaysLeader)},
	{"role-candidate", "Until a vote counts, a candidate does what a follower does.", "rf.role = Follower", "rf.role = Candidate", "", nil},
}

var countAnswers = []answer{
	{"half-wins", "Half of the votes are enough.", "votes <= len", "votes < len", "ManyElections2A", broke(rules.ElectedWithoutMajority)},
	{"one-less-wins", "The own vote comes on top.", "votes <= len", "votes+1 <= len", "ManyElections2A", broke(rules.ElectedWithoutMajority)},
	{"minority-wins", "Who has more votes returns.", "votes <= len", "votes > len", "ManyElections2A", broke(rules.ElectedWithoutMajority)},
	{"all-but-half-win", "Half is not a majority.", "votes <= len", "votes == len", "ManyElections2A", broke(rules.ElectedWithoutMajority)},
	{"one-more-wins", "A majority, and one more.", "len(rf.peers)/2", "len(rf.peers)/2+1", "ManyElections2A", broke(rules.NotElected)},
	{"all-win", "Everybody has to agree.", "votes <= len(rf.peers)/2", "votes < len(rf.peers)", "ManyElections2A", broke(rules.NotElected)},
	{"killed-wins", "Nobody hears a killed server.", " || rf.killed()", "", "", nil},
}

var commitAnswers = []answer{
	{"commit-one-server-less", "A majority without the leader.", "(len(sorted)-1)/2", "(len(sorted)-1)/2+1", "FollowerFailure2B", broke(rules.CommitWithoutMajority)},
	{"commit-one-server-more", "A majority of the others.", "(len(sorted)-1)/2", "(len(sorted)-1)/2-1", "FollowerFailure2B", broke(rules.NotCommitted)},
	{"commit-the-highest", "The last one is the highest.", "(len(sorted)-1)/2", "len(sorted)-1", "FollowerFailure2B", broke(rules.CommitWithoutMajority)},
	{"commit-the-middle", "The middle of three, five or seven servers is the same.", "(len(sorted)-1)/2", "len(sorted)/2", "", nil},
}

var refuseAnswers = []answer{
	{"prev-behind-the-end", "There is always an entry at prev.", `	if prev > rf.lastIndex() {
		reply.XIndex = rf.lastIndex() + 1
		return
	}
`, "", "FailAgree2B", broke(rules.LogNotChecked)},
	{"prev-one-behind-the-end", "The next entry may come.", "prev > rf.lastIndex()", "prev > rf.lastIndex()+1", "Rejoin2B", broke(rules.LogNotChecked)},
	{"prev-at-the-end-refused", "The last entry is the next one.", "prev > rf.lastIndex()", "prev >= rf.lastIndex()", "BasicAgree2B", broke(rules.AppendRefused)},
	{"prev-before-the-end-refused", "Entries only come at the end.", "prev > rf.lastIndex()", "prev < rf.lastIndex()", "FailAgree2B", broke(rules.LogNotChecked)},
	{"prev-term-not-compared", "The index says it all.", "rf.termAt(prev) != prevTerm", "prevTerm < 0", "Rejoin2B", broke(rules.LogNotChecked)},
	{"prev-term-equal-refused", "Equal terms conflict.", "rf.termAt(prev) != prevTerm", "rf.termAt(prev) == prevTerm", "BasicAgree2B", broke(rules.AppendRefused)},
	{"prev-term-earlier-refused", "Only old entries differ.", "rf.termAt(prev) != prevTerm", "rf.termAt(prev) < prevTerm", "FailNoAgree2B", broke(rules.LogNotChecked)},
	{"prev-term-later-refused", "Only new entries differ.", "rf.termAt(prev) != prevTerm", "rf.termAt(prev) > prevTerm", "Rejoin2B", broke(rules.LogNotChecked)},
	{"refused-with-a-yes", "The leader has to get an answer.", "	if prev > rf.lastIndex() {\n", "	if prev > rf.lastIndex() {\n\t\treply.Success = true\n", "FailAgree2B", broke(rules.LogNotChecked)},
	{"next-index-too-far", "The index after the next one.", "reply.XIndex = rf.lastIndex() + 1", "reply.XIndex = rf.lastIndex() + 2", "FailAgree2B", broke(rules.NoBackup)},
	{"next-index-of-last-entry", "The last entry is sent again, and that is all.", "reply.XIndex = rf.lastIndex() + 1", "reply.XIndex = rf.lastIndex()", "", nil},
	{"no-next-index", "The leader then begins with the first entry.", "		reply.XIndex = rf.lastIndex() + 1\n", "", "", nil},
}

var logAnswers = []answer{
	{"longer-log-wins", "The longer log is better.", "lastTerm > ours || lastTerm == ours &&", "ours >= 0 &&", "Rejoin2B", broke(rules.StaleLogVote)},
	{"later-term-or-longer-log-wins", "Either is enough.", "lastTerm == ours && ", "", "Rejoin2B", broke(rules.StaleLogVote)},
	{"equal-term-wins", "A term that is not older is enough.", "lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()", "lastTerm >= ours", "Rejoin2B", broke(rules.StaleLogVote)},
	{"one-entry-shorter-wins", "The entry that is on its way does not count.", "lastIndex >= rf.lastIndex()", "lastIndex >= rf.lastIndex()-1", "Rejoin2B", broke(rules.StaleLogVote)},
	{"shorter-log-wins", "Mine is at least as long.", "lastIndex >= rf.lastIndex()", "lastIndex <= rf.lastIndex()", "Rejoin2B", broke(rules.StaleLogVote)},
	{"earlier-term-wins", "Mine is of a later term.", "lastTerm > ours", "lastTerm < ours", "Rejoin2B", broke(rules.StaleLogVote, rules.VoteRefused)},
	{"later-term-does-not-win", "Only logs of one term can be compared.", "lastTerm > ours || ", "", "Rejoin2B", broke(rules.VoteRefused)},
	{"later-term-and-longer-log-win", "Both have to be as good.", "lastTerm > ours || lastTerm == ours &&", "lastTerm >= ours &&", "Rejoin2B", broke(rules.VoteRefused)},
	{"only-later-term-wins", "The later last term is better.", " || lastTerm == ours && lastIndex >= rf.lastIndex()", "", "BasicAgree2B", broke(rules.VoteRefused)},
	{"only-longer-log-wins", "Longer than mine.", "lastIndex >= rf", "lastIndex > rf", "BasicAgree2B", broke(rules.VoteRefused)},
}

var oldTermAnswers = []answer{
	{"commit-any-term", "What a majority has is committed.", " && rf.termAt(n) == rf.currentTerm", "", "FailNoAgree2B", broke(rules.OldTermCommit)},
	{"commit-up-to-this-term", "No entry is of a later term.", "rf.termAt(n) == rf.currentTerm", "rf.termAt(n) <= rf.currentTerm", "FailNoAgree2B", broke(rules.OldTermCommit)},
	{"commit-last-term", "The term before was all right.", "rf.termAt(n) == rf.currentTerm", "rf.termAt(n) >= rf.currentTerm-1", "FailNoAgree2B", broke(rules.OldTermCommit)},
	{"commit-if-either", "One of them is enough.", "rf.commitIndex && rf", "rf.commitIndex || rf", "FailNoAgree2B", broke(rules.OldTermCommit)},
	{"commit-old-terms", "Entries of this term are not safe yet.", "rf.termAt(n) == rf.currentTerm", "rf.termAt(n) != rf.currentTerm", "FailNoAgree2B", broke(rules.NotCommitted)},
	{"commit-less", "n must not go beyond commitIndex.", "n > rf.commitIndex", "n < rf.commitIndex", "FailNoAgree2B", broke(rules.NotCommitted)},
	{"commit-one-late", "The last entry is not safe yet.", "n > rf.commitIndex", "n > rf.commitIndex+1", "FailNoAgree2B", broke(rules.NotCommitted)},
	{"commit-again", "matchIndex never falls, so n does not either.", "n > rf.commitIndex && ", "", "", nil},
}

var saveAnswers = []answer{
	{"term-not-saved", "The term comes with the first request.", "[]any{rf.currentTerm,", "[]any{0,", "Persist12C", broke(rules.TermNotSaved, rules.VoteNotSaved)},
	{"vote-not-saved", "The vote counts only for a moment.", "rf.votedFor,", "nobody,", "Persist12C", broke(rules.VoteNotSaved)},
	{"log-not-saved", "The leader sends the log again.", "rf.log}", "make([]LogEntry, 1)}", "Persist12C", broke(rules.LogNotSaved)},
	{"last-entry-not-saved", "The last entry is not committed yet.", "rf.log}", "rf.log[:max(1, len(rf.log)-1)]}", "Persist12C", broke(rules.LogNotSaved)},
	{"vote-before-term", "The order does not matter.", "rf.currentTerm, rf.votedFor", "rf.votedFor, rf.currentTerm", "Persist12C", broke(rules.TermNotSaved, rules.VoteNotSaved)},
	{"three-values-saved", "There is no snapshot yet.", "rf.snapshotIndex, ", "", "Persist12C", broke(rules.NotRestored)},
	{"nothing-saved", "Save is called below.", "[]any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log}", "[]any{}", "Persist12C", broke(rules.TermNotSaved, rules.VoteNotSaved, rules.LogNotSaved)},
}

var mergeAnswers = []answer{
	{"entries-there-skipped", "Entries that are there are skipped.", "rf.termAt(index) == entry.Term", "entry.Term > 0", "Persist22C", broke(rules.ConflictKept)},
	{"equal-entries-deleted", "Equal entries conflict.", "rf.termAt(index) == entry.Term", "rf.termAt(index) != entry.Term", "UnreliableAgree2C", broke(rules.OldAppendTruncates)},
	{"later-terms-kept", "A later term is as good.", "rf.termAt(index) == entry.Term", "rf.termAt(index) >= entry.Term", "Persist32C", broke(rules.ConflictKept)},
	{"earlier-terms-kept", "An earlier term is as good.", "rf.termAt(index) == entry.Term", "rf.termAt(index) <= entry.Term", "Persist22C", broke(rules.ConflictKept)},
	{"last-entry-not-compared", "The last entry is new.", "index <= rf.lastIndex()", "index < rf.lastIndex()", "Persist22C", broke(rules.ConflictKept)},
	{"conflict-not-deleted", "The new entries come after the old ones.", "			rf.truncateFrom(index)\n", "", "Persist22C", broke(rules.ConflictKept)},
	{"conflict-itself-kept", "Delete what follows.", "rf.truncateFrom(index)", "rf.truncateFrom(index + 1)", "Persist22C", broke(rules.ConflictKept)},
	{"one-too-many-deleted", "The entry before conflicts, too.", "rf.truncateFrom(index)", "rf.truncateFrom(index - 1)", "Persist22C", broke(crash)},
	{"all-entries-appended", "The new entries are entries.", "entries[i:]...", "entries...", "UnreliableAgree2C", broke(rules.StateMachineSafety)},
	{"first-new-entry-left-out", "The first one was compared already.", "entries[i:]...", "entries[i+1:]...", "Persist12C", broke(rules.LogNotSaved)},
	{"appended-but-not-saved", "persist is called elsewhere.", "		rf.persist()\n", "", "Persist12C", broke(rules.LogNotSaved)},
	{"appended-and-compared", "The loop then finds all entries equal.", "		rf.persist()\n		return\n", "		rf.persist()\n", "", nil},
}

// serviceAnswers has the answers to each gap of the service. in has the names of 2023, as the plain service's
// tests have them.
var serviceAnswers = [][]answer{
	{ // Find the leader
		{"next-without-end", "The next one is one more.", "(ck.leader + 1) % len(ck.servers)", "ck.leader + 1", "Basic3A",
			broke(causes.ServerIndexOutOfRange)},
		{"next-is-before", "Backwards is as good.", "(ck.leader + 1) %", "(ck.leader - 1) %", "Basic3A",
			broke(causes.ServerIndexOutOfRange)},
		{"next-is-the-same", "It will answer one day.", "(ck.leader + 1) %", "ck.leader %", "ManyPartitionsManyClients3A",
			broke(causes.ClientSticksToServer)},
		{"last-one-never-asked", "The last one has the number len-1.", "% len(ck.servers)", "% (len(ck.servers) - 1)",
			"ManyPartitionsManyClients3A", broke(causes.ClientSticksToServer)},
		{"next-but-one", "With 3, 5 or 7 servers everybody gets a turn.", "ck.leader + 1", "ck.leader + 2", "", nil},
	},
	{ // Who waits for an op
		{"somebody-always-waits", "Each op has its request.",
			"	if result := kv.waiting[op.Id]; result != nil {\n		result <- kv.data[op.Key] // it has room for one\n	}\n",
			"	kv.waiting[op.Id] <- kv.data[op.Key]\n", "Basic3A", broke(rules.WaitUnderLock)},
		{"waits-for-the-client", "A client waits for one answer.", "kv.waiting[op.Id]", "kv.waiting[op.Client]", "Basic3A", broke(causes.SlowAnswer)},
		{"result-is-the-text", "The op has the value.", "result <- kv.data[op.Key]", "result <- op.Value", "Basic3A", broke(rules.Rule(""))},
		{"nobody-is-told", "It was nil, so there is room.", "result != nil", "result == nil", "Basic3A",
			broke(causes.SlowAnswer, rules.WaitUnderLock)},
	},
	{ // Once, not twice
		{"number-not-compared", "A Put is a Put.", " && op.Number > kv.last[op.Client]", "", "Unreliable3A",
			broke(causes.DuplicateExecuted)},
		{"same-number-counts", "A number that is not older is new.", "op.Number > kv", "op.Number >= kv", "Unreliable3A",
			broke(causes.DuplicateExecuted)},
		{"lower-number-counts", "What came later has been done.", "op.Number > kv", "op.Number < kv", "Basic3A",
			broke(causes.NewRequestSkipped)},
		{"next-number-left-out", "The next number is one more.", "kv.last[op.Client] {", "kv.last[op.Client]+1 {",
			"Basic3A", broke(causes.NewRequestSkipped)},
		{"number-not-kept", "The map has it already.", "		kv.last[op.Client] = op.Number\n", "", "Unreliable3A",
			broke(causes.DuplicateExecuted)},
		{"reads-are-written", "Every op is new once.", "op.Kind != \"Get\" && ", "", "Basic3A", broke(rules.Rule(""))},
		{"new-or-no-read", "One of them is enough.", "\"Get\" && ", "\"Get\" || ", "Basic3A", broke(rules.Rule(""))},
		{"other-number-counts", "A client asks one thing after another.", "op.Number > kv", "op.Number != kv", "", nil},
	},
	{ // Read through the log
		{"read-is-a-put", "Put shows how.", "Kind: \"Get\"", "Kind: \"Put\"", "Basic3A", broke(rules.Rule(""))},
		{"read-without-a-key", "The request says it all.", ", Key: args.Key", "", "Basic3A", broke(rules.Rule(""))},
		{"read-without-a-number", "A read may happen twice.", "Request: args.Request, ", "", "", nil},
	},
	{ // No longer the leader
		{"waits-in-later-terms", "A later term is as good.", "leads && now == term", "now >= term", "OnePartition3A",
			broke(causes.WaitsAfterDeposed)},
		{"always-leads", "It was the leader.", "leads && now == term", "now > 0 || term > 0", "OnePartition3A",
			broke(causes.WaitsAfterDeposed)},
		{"same-term-is-enough", "Who leads in a term leads until it ends.", "leads && now == term", "now == term", "", nil},
		{"gives-up-at-once", "Who waits that long should ask again.", "now == term", "now != term", "", nil},
	},
	{ // Cut the log
		{"always-takes-snapshots", "-1 is small.", "kv.maxraftstate != -1 && ", "", "Basic3A", broke(rules.Rule(""))},
		{"snapshots-if-either", "One of them is enough.", "-1 && kv", "-1 || kv", "Basic3A", broke(rules.Rule(""))},
		{"snapshots-only-without-a-limit", "-1 means: as often as possible.", "!= -1", "== -1", "SnapshotSize3B", broke(causes.NoSnapshot, rules.Rule(""))},
		{"snapshot-of-the-next-op", "The next op is the first of the new log.", "msg.CommandIndex,", "msg.CommandIndex+1,", "SnapshotSize3B", broke(causes.NoSnapshot, rules.Rule(""))},
		{"op-before-is-the-last", "An op that comes again is recognized.", "msg.CommandIndex,", "msg.CommandIndex-1,", "", nil},
	},
}
