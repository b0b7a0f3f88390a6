package gaps

import (
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
)

// An answer is a student's possible solution to a gap: the textbook's lines with one condition missing, negated, or off
// by one.
type answer struct {
	// name is used in an import path, like mutants.Mutant.Name.
	name string
	// belief is what the student thought.
	belief string
	// old is replaced by new in Gap.Text.
	old, new string
	// in names the test that detects the bug. The test is in the same part of the lab as the gap.
	in string
	// rules lists the rules that the report may name. If it is empty, the answer is correct too, and belief says why.
	rules []rules.Rule
}

// crash represents a panic in one of the Raft's goroutines. The report then names a line instead of a rule.
const crash rules.Rule = "crash"

func violates(r ...rules.Rule) []rules.Rule { return r }

// answers has the answers to each gap.
var answers = [][]answer{voteAnswers, termAnswers, countAnswers, commitAnswers, refuseAnswers, logAnswers, oldTermAnswers, saveAnswers, mergeAnswers}

var voteAnswers = []answer{
	{"vote-in-any-term", "The term was already compared in the line above.",
		"args.Term == rf.currentTerm &&\n\t\t", "", "ReElection2A", violates(rules.OldTermVote)},
	{"vote-if-not-later", "<= works as well as ==.",
		"args.Term == rf.currentTerm", "args.Term <= rf.currentTerm", "ReElection2A", violates(rules.OldTermVote)},
	{"vote-in-other-terms", "The candidate's term is a new one.",
		"args.Term == rf.currentTerm", "args.Term != rf.currentTerm", "InitialElection2A", violates(rules.VoteRefused)},
	{"vote-in-later-terms", "The candidate's term is higher.",
		"args.Term == rf.currentTerm", "args.Term > rf.currentTerm", "InitialElection2A", violates(rules.VoteRefused)},
	{"votedfor-not-checked", "votedFor needs no check.",
		"(rf.votedFor == nobody || rf.votedFor == args.CandidateId)", "rf.me >= 0", "ReElection2A",
		violates(rules.DoubleVote)},
	{"vote-for-others", "The candidate in votedFor already has the vote.",
		"rf.votedFor == args.CandidateId", "rf.votedFor != args.CandidateId", "ReElection2A",
		violates(rules.DoubleVote)},
	{"vote-if-voted", "votedFor has to be set.",
		"rf.votedFor == nobody", "rf.votedFor != nobody", "InitialElection2A", violates(rules.VoteRefused)},
	{"vote-for-the-same", "votedFor has to be the candidate.",
		"rf.votedFor == nobody || ", "", "InitialElection2A", violates(rules.VoteRefused)},
	{"vote-if-either", "One of them is enough.",
		"rf.currentTerm &&", "rf.currentTerm ||", "ReElection2A", violates(rules.DoubleVote, rules.OldTermVote)},
	{"vote-if-not-earlier", "After observeTerm no term is later.", "args.Term == rf.currentTerm", "args.Term >= rf.currentTerm", "", nil},
	{"vote-once", "A candidate sends only one request per term.", " || rf.votedFor == args.CandidateId", "", "", nil},
}

var termAnswers = []answer{
	{"term-not-adopted", "A follower need not store the term.",
		"	rf.currentTerm = term\n", "", "ReElection2A", violates(rules.VoteRefused, rules.TermNotAdopted)},
	{"term-one-later", "A new term is always incremented.",
		"rf.currentTerm = term", "rf.currentTerm = term + 1", "ReElection2A", violates(rules.TermNotAdopted)},
	{"term-one-earlier", "The term before the election.",
		"rf.currentTerm = term", "rf.currentTerm = term - 1", "ReElection2A",
		violates(rules.VoteRefused, rules.TermNotAdopted)},
	{"vote-kept", "A vote stays valid in later terms.",
		"	rf.votedFor = nobody\n", "", "ReElection2A", violates(rules.VoteRefused)},
	{"vote-for-itself", "Every server starts a term with a vote for itself.",
		"rf.votedFor = nobody", "rf.votedFor = rf.me", "ReElection2A", violates(rules.VoteRefused)},
	{"role-kept", "A leader stays leader in a higher term.",
		"	rf.role = Follower\n", "", "ReElection2A", violates(rules.StaysLeader)},
	{"applied-again", "A new term starts with new volatile state.",
		"	rf.role = Follower\n", "	rf.role = Follower\n	rf.commitIndex, rf.lastApplied = 0, 0\n", "Rejoin2B",
		violates(rules.AppliedTwice)},
	{"role-candidate", "A candidate without votes behaves like a follower.",
		"rf.role = Follower", "rf.role = Candidate", "", nil},
}

var countAnswers = []answer{
	{"half-wins", "Half of the votes are enough.",
		"votes <= len", "votes < len", "ManyElections2A", violates(rules.ElectedWithoutMajority)},
	{"one-less-wins", "The candidate's own vote is added later.",
		"votes <= len", "votes+1 <= len", "ManyElections2A", violates(rules.ElectedWithoutMajority)},
	{"minority-wins", "The function returns early if there are enough votes.",
		"votes <= len", "votes > len", "ManyElections2A", violates(rules.ElectedWithoutMajority)},
	{"all-but-half-win", "Half is not a majority.",
		"votes <= len", "votes == len", "ManyElections2A", violates(rules.ElectedWithoutMajority)},
	{"one-more-wins", "A majority, and one more.",
		"len(rf.peers)/2", "len(rf.peers)/2+1", "ManyElections2A", violates(rules.NotElected)},
	{"all-win", "All servers must vote for the candidate.",
		"votes <= len(rf.peers)/2", "votes < len(rf.peers)", "ManyElections2A", violates(rules.NotElected)},
	{"killed-wins", "A killed server's messages are dropped anyway.", " || rf.killed()", "", "", nil},
}

var commitAnswers = []answer{
	{"commit-one-server-less", "A majority without the leader.",
		"(len(sorted)-1)/2", "(len(sorted)-1)/2+1", "FollowerFailure2B", violates(rules.CommitWithoutMajority)},
	{"commit-one-server-more", "A majority of the others.",
		"(len(sorted)-1)/2", "(len(sorted)-1)/2-1", "FollowerFailure2B", violates(rules.NotCommitted)},
	{"commit-the-highest", "The last one is the highest.",
		"(len(sorted)-1)/2", "len(sorted)-1", "FollowerFailure2B", violates(rules.CommitWithoutMajority)},
	{"commit-the-middle", "The median index is the same for three, five and seven servers.",
		"(len(sorted)-1)/2", "len(sorted)/2", "", nil},
}

var refuseAnswers = []answer{
	{"prev-past-the-end", "There is always an entry at prev.", `	if prev > rf.lastIndex() {
		reply.XIndex = rf.lastIndex() + 1
		return
	}
`, "", "FailAgree2B", violates(crash)},
	{"prev-one-past-the-end", "prev may be the index of the next entry.",
		"prev > rf.lastIndex()", "prev > rf.lastIndex()+1", "Rejoin2B", violates(crash)},
	{"prev-at-the-end-refused", "prev must be below the last index.",
		"prev > rf.lastIndex()", "prev >= rf.lastIndex()", "BasicAgree2B", violates(rules.AppendRefused)},
	{"prev-before-the-end-refused", "Entries are only ever appended at the end.",
		"prev > rf.lastIndex()", "prev < rf.lastIndex()", "FailAgree2B", violates(crash)},
	{"prev-term-not-compared", "It is enough to compare indexes.",
		"rf.termAt(prev) != prevTerm", "prevTerm < 0", "Rejoin2B", violates(rules.LogNotChecked)},
	{"prev-term-equal-refused", "Equal terms conflict.",
		"rf.termAt(prev) != prevTerm", "rf.termAt(prev) == prevTerm", "BasicAgree2B", violates(rules.AppendRefused)},
	{"prev-term-earlier-refused", "Only old entries differ.",
		"rf.termAt(prev) != prevTerm", "rf.termAt(prev) < prevTerm", "FailNoAgree2B", violates(rules.LogNotChecked)},
	{"prev-term-later-refused", "Only new entries differ.",
		"rf.termAt(prev) != prevTerm", "rf.termAt(prev) > prevTerm", "Rejoin2B", violates(rules.LogNotChecked)},
	{"mismatch-returns-success", "Success only means that the request arrived.",
		"	if prev > rf.lastIndex() {\n", "	if prev > rf.lastIndex() {\n\t\treply.Success = true\n", "FailAgree2B",
		violates(rules.LogNotChecked)},
	{"next-index-too-far", "The index after the next one.",
		"reply.XIndex = rf.lastIndex() + 1", "reply.XIndex = rf.lastIndex() + 2", "FailAgree2B",
		violates(rules.NoBackup)},
	{"next-index-of-last-entry", "Resending the last entry does no harm.",
		"reply.XIndex = rf.lastIndex() + 1", "reply.XIndex = rf.lastIndex()", "", nil},
	{"no-next-index", "The leader then begins with the first entry.", "		reply.XIndex = rf.lastIndex() + 1\n", "", "", nil},
}

var logAnswers = []answer{
	{"longer-log-wins", "The longer log is better.",
		"lastTerm > ours || lastTerm == ours &&", "ours >= 0 &&", "Rejoin2B", violates(rules.StaleLogVote)},
	{"later-term-or-longer-log-wins", "Either is enough.",
		"lastTerm == ours && ", "", "Rejoin2B", violates(rules.StaleLogVote)},
	{"equal-term-wins", "A term that is not older is enough.",
		"lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()", "lastTerm >= ours", "Rejoin2B",
		violates(rules.StaleLogVote)},
	{"one-entry-shorter-wins", "An entry that is in flight does not count.",
		"lastIndex >= rf.lastIndex()", "lastIndex >= rf.lastIndex()-1", "Rejoin2B", violates(rules.StaleLogVote)},
	{"shorter-log-wins", "The voter's log must be at least as long.",
		"lastIndex >= rf.lastIndex()", "lastIndex <= rf.lastIndex()", "Rejoin2B", violates(rules.StaleLogVote)},
	{"earlier-term-wins", "The voter's last term must be higher.",
		"lastTerm > ours", "lastTerm < ours", "Rejoin2B", violates(rules.StaleLogVote, rules.VoteRefused)},
	{"later-term-does-not-win", "Only logs of one term can be compared.",
		"lastTerm > ours || ", "", "Rejoin2B", violates(rules.VoteRefused)},
	{"later-term-and-longer-log-win", "Both the term and the length must be at least as high.",
		"lastTerm > ours || lastTerm == ours &&", "lastTerm >= ours &&", "Rejoin2B", violates(rules.VoteRefused)},
	{"only-later-term-wins", "The later last term is better.",
		" || lastTerm == ours && lastIndex >= rf.lastIndex()", "", "BasicAgree2B", violates(rules.VoteRefused)},
	{"only-longer-log-wins", "The candidate's log must be strictly longer.",
		"lastIndex >= rf", "lastIndex > rf", "BasicAgree2B", violates(rules.VoteRefused)},
}

var oldTermAnswers = []answer{
	{"commit-any-term", "Any entry on a majority is committed.",
		" && rf.termAt(n) == rf.currentTerm", "", "FailNoAgree2B", violates(rules.OldTermCommit)},
	{"commit-up-to-this-term", "No entry is of a later term.",
		"rf.termAt(n) == rf.currentTerm", "rf.termAt(n) <= rf.currentTerm", "FailNoAgree2B",
		violates(rules.OldTermCommit)},
	{"commit-last-term", "Entries of the previous term are safe, too.",
		"rf.termAt(n) == rf.currentTerm", "rf.termAt(n) >= rf.currentTerm-1", "FailNoAgree2B",
		violates(rules.OldTermCommit)},
	{"commit-if-either", "One of them is enough.",
		"rf.commitIndex && rf", "rf.commitIndex || rf", "FailNoAgree2B", violates(rules.OldTermCommit)},
	{"commit-old-terms", "Entries of this term are not safe yet.",
		"rf.termAt(n) == rf.currentTerm", "rf.termAt(n) != rf.currentTerm", "FailNoAgree2B",
		violates(rules.NotCommitted)},
	{"commit-less", "n must not go beyond commitIndex.",
		"n > rf.commitIndex", "n < rf.commitIndex", "FailNoAgree2B", violates(rules.NotCommitted)},
	{"commit-one-late", "The last entry is not safe yet.",
		"n > rf.commitIndex", "n > rf.commitIndex+1", "FailNoAgree2B", violates(rules.NotCommitted)},
	{"commit-again", "matchIndex never decreases, so n does not either.", "n > rf.commitIndex && ", "", "", nil},
}

var saveAnswers = []answer{
	{"term-not-saved", "A restarted server learns the term from the first RPC.",
		"[]any{rf.currentTerm,", "[]any{0,", "Persist12C", violates(rules.TermNotSaved, rules.VoteNotSaved)},
	{"vote-not-saved", "A vote matters too briefly to be worth persisting.",
		"rf.votedFor,", "nobody,", "Persist12C", violates(rules.VoteNotSaved)},
	{"log-not-saved", "The leader sends the log again.",
		"rf.log}", "make([]LogEntry, 1)}", "Persist12C", violates(rules.LogNotSaved)},
	{"last-entry-not-saved", "The last entry is not committed yet.",
		"rf.log}", "rf.log[:max(1, len(rf.log)-1)]}", "Persist12C", violates(rules.LogNotSaved)},
	{"vote-before-term", "The order does not matter.",
		"rf.currentTerm, rf.votedFor", "rf.votedFor, rf.currentTerm", "Persist12C",
		violates(rules.TermNotSaved, rules.VoteNotSaved)},
	{"three-values-saved", "There is no snapshot yet.",
		"rf.snapshotIndex, ", "", "Persist12C", violates(crash)},
	{"nothing-saved", "Save is called below.",
		"[]any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log}", "[]any{}", "Persist12C",
		violates(rules.TermNotSaved, rules.VoteNotSaved, rules.LogNotSaved)},
}

var mergeAnswers = []answer{
	{"existing-indexes-skipped", "An entry is skipped if the log has its index.",
		"rf.termAt(index) == entry.Term", "entry.Term > 0", "Persist22C", violates(rules.ConflictKept)},
	{"equal-entries-deleted", "Equal entries conflict.",
		"rf.termAt(index) == entry.Term", "rf.termAt(index) != entry.Term", "UnreliableAgree2C",
		violates(rules.OldAppendTruncates)},
	{"later-terms-kept", "An entry with a later term is no conflict.",
		"rf.termAt(index) == entry.Term", "rf.termAt(index) >= entry.Term", "Persist32C", violates(rules.ConflictKept)},
	{"earlier-terms-kept", "An entry with an earlier term is no conflict.",
		"rf.termAt(index) == entry.Term", "rf.termAt(index) <= entry.Term", "Persist22C", violates(rules.ConflictKept)},
	{"last-entry-not-compared", "The last entry is new.",
		"index <= rf.lastIndex()", "index < rf.lastIndex()", "Persist22C", violates(rules.ConflictKept)},
	{"conflict-not-deleted", "The new entries come after the old ones.",
		"			rf.truncateFrom(index)\n", "", "Persist22C", violates(rules.ConflictKept)},
	{"conflict-itself-kept", "Only the entries after the conflict are deleted.",
		"rf.truncateFrom(index)", "rf.truncateFrom(index + 1)", "Persist22C", violates(rules.ConflictKept)},
	{"one-too-many-deleted", "The entry before conflicts, too.",
		"rf.truncateFrom(index)", "rf.truncateFrom(index - 1)", "Persist22C", violates(crash)},
	{"all-entries-appended", "All entries of the request are new.",
		"entries[i:]...", "entries...", "UnreliableAgree2C", violates(rules.StateMachineSafety)},
	{"first-new-entry-left-out", "The first one was compared already.",
		"entries[i:]...", "entries[i+1:]...", "Persist12C", violates(rules.LogNotSaved)},
	{"appended-but-not-saved", "persist is called elsewhere.",
		"		rf.persist()\n", "", "Persist12C", violates(rules.LogNotSaved)},
	{"appended-and-compared", "The loop then finds all entries equal.", "		rf.persist()\n		return\n", "		rf.persist()\n", "", nil},
}

// serviceAnswers has the answers to each gap of the service. Its test names are those of 2023, as in the reference
// service.
var serviceAnswers = [][]answer{
	{ // Find the leader
		{"next-does-not-wrap", "The next server is the current index plus one.",
			"(ck.leader + 1) % len(ck.servers)", "ck.leader + 1", "Basic3A",
			violates(crash)},
		{"next-goes-backward", "The direction does not matter.", "(ck.leader + 1) %", "(ck.leader - 1) %", "Basic3A",
			violates(crash)},
		{"next-is-the-same", "The server will reply eventually.",
			"(ck.leader + 1) %", "ck.leader %", "ManyPartitionsManyClients3A",
			violates(causes.ClientSticksToServer)},
		{"last-server-skipped", "The last server has the index len-1.", "% len(ck.servers)", "% (len(ck.servers) - 1)",
			"ManyPartitionsManyClients3A", violates(causes.ClientSticksToServer)},
		{"next-but-one", "With 3, 5 or 7 servers, steps of two reach them all.",
			"ck.leader + 1", "ck.leader + 2", "", nil},
	},
	{ // Answer the right client
		{"waiter-not-checked", "Every op has a waiting handler.",
			"	if result := kv.waiting[op.Id]; result != nil {\n		result <- kv.data[op.Key] // it has room for one\n	}\n",
			"	kv.waiting[op.Id] <- kv.data[op.Key]\n", "Basic3A", violates(rules.WaitUnderLock)},
		{"waits-for-the-client", "A client waits for one answer.",
			"kv.waiting[op.Id]", "kv.waiting[op.Client]", "Basic3A", violates(causes.SlowAnswer)},
		{"result-is-the-argument", "The op has the value.",
			"result <- kv.data[op.Key]", "result <- op.Value", "Basic3A", violates(rules.Rule(""))},
		{"waiter-not-notified", "A nil channel has room for the result.", "result != nil", "result == nil", "Basic3A",
			violates(causes.SlowAnswer, rules.WaitUnderLock)},
	},
	{ // Detect duplicates
		{"number-not-compared", "Every Put is executed.", " && op.Number > kv.last[op.Client]", "", "Unreliable3A",
			violates(causes.DuplicateExecuted)},
		{"same-number-executed", "A request is new unless its sequence number is lower.",
			"op.Number > kv", "op.Number >= kv", "Unreliable3A",
			violates(causes.DuplicateExecuted)},
		{"lower-number-executed", "A higher sequence number marks a duplicate.",
			"op.Number > kv", "op.Number < kv", "Basic3A",
			violates(causes.NewRequestSkipped)},
		{"next-number-skipped", "A new sequence number is greater than the last one plus one.",
			"kv.last[op.Client] {", "kv.last[op.Client]+1 {",
			"Basic3A", violates(causes.NewRequestSkipped)},
		{"number-not-kept", "The deduplication table needs no update.",
			"		kv.last[op.Client] = op.Number\n", "", "Unreliable3A",
			violates(causes.DuplicateExecuted)},
		{"reads-are-written", "Get needs no special case.",
			"op.Kind != \"Get\" && ", "", "Basic3A", violates(rules.Rule(""))},
		{"new-or-no-read", "One of them is enough.", "\"Get\" && ", "\"Get\" || ", "Basic3A", violates(rules.Rule(""))},
		{"different-number-executed", "A client has only one request in flight.",
			"op.Number > kv", "op.Number != kv", "", nil},
	},
	{ // Linearizable reads
		{"read-is-a-put", "Get can be copied from Put.",
			"Kind: \"Get\"", "Kind: \"Put\"", "Basic3A", violates(rules.Rule(""))},
		{"read-without-a-key", "The request ID is enough.", ", Key: args.Key", "", "Basic3A", violates(rules.Rule(""))},
		{"read-without-a-number", "A read may happen twice.", "Request: args.Request, ", "", "", nil},
	},
	{ // Losing leadership
		{"waits-in-later-terms", "The server may be leader in any later term.",
			"leads && now == term", "now >= term", "OnePartition3A",
			violates(causes.WaitsAfterDeposed)},
		{"always-leads", "A leader stays leader.", "leads && now == term", "now > 0 || term > 0", "OnePartition3A",
			violates(causes.WaitsAfterDeposed)},
		{"same-term-is-enough", "A leader stays leader until its term ends.",
			"leads && now == term", "now == term", "", nil},
		{"gives-up-at-once", "A client should retry after any wait.", "now == term", "now != term", "", nil},
	},
	{ // Compact the log
		{"always-takes-snapshots", "-1 is just a small limit.",
			"kv.maxraftstate != -1 && ", "", "Basic3A", violates(rules.Rule(""))},
		{"snapshots-if-either", "One of them is enough.", "-1 && kv", "-1 || kv", "Basic3A", violates(rules.Rule(""))},
		{"snapshots-only-without-a-limit", "-1 means: as often as possible.",
			"!= -1", "== -1", "SnapshotSize3B", violates(causes.NoSnapshot, rules.Rule(""))},
		{"snapshot-of-the-next-op", "The next op is the first of the new log.",
			"msg.CommandIndex,", "msg.CommandIndex+1,", "SnapshotSize3B", violates(causes.NoSnapshot, rules.Rule(""))},
		{"op-before-is-the-last", "A replayed op is detected as a duplicate.",
			"msg.CommandIndex,", "msg.CommandIndex-1,", "", nil},
	},
}
