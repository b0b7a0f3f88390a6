// Package rules watches a run of a Raft from outside and finds the first rule of the paper that was
// broken.
//
// A [Watch] gets all events that are visible from outside: each RPC with its arguments and reply,
// the results of Start and GetState, applied entries, saves, and crashes. It does not see the
// Raft's variables. From the events it keeps a model of each server: the votes that it gave, the
// entries that it may have, and the commits that it can know.
//
// # Certain, and perhaps
//
// A breach is certain if the run shows two facts that contradict the paper, such as two votes of one server in one
// term that could both make a leader. Then Config.Broken is called. Such a finding is reported even if the course's
// test passes, but it never decides the course's verdict, and it is only a suspicion until harm is observed
// (suite.Judge). The watch keeps false findings rare in four ways:
//
//   - It asks what others can rely on. A candidate that has lost may give its own vote away, since
//     nobody else counts it. A yes to entries counts when the leader has gone on behind them.
//   - The watch guesses the meaning of a message from the names of its fields (fields.go). A guess
//     counts for certain findings only after the run has confirmed it (reading.go): a yes is a
//     vote after it has made a leader, and an index is right after a command was sent at the index
//     that Start had returned. After an RPC that is not in the paper, no guess counts.
//   - The watch assumes that a server knows everything that can have reached it, by any field
//     (view.go). It may have every entry that it received and did not refuse (given.go), and it
//     has at least the entries that it acknowledged (log.go).
//   - Events at the same instant of virtual time may have happened in either order.
//
// Other findings are likely causes, among them all that only makes a Raft slow: an election timer
// that nothing seems to reset, a log that is backed up entry by entry. They are shown with "perhaps",
// and only after a test has failed by itself. What a server does after that explains nothing.
// Breaches that rest on unconfirmed guesses are shown in the same way.
//
// # A rule
//
// A rule is one entry, in the file of its check: the name, the sentence, the place in the paper, the
// hints, the failures that it explains, and the events that prove a breach (about, in rule.go).
//
//	votes.go leads.go terms.go unelected.go
//	                         elections: votes, leaders and terms
//	append.go truncate.go refused.go given.go log.go
//	                         logs: what followers have, and say that they have
//	commit.go apply.go view.go
//	                         commits: what is committed, applied, and who can know it
//	timing.go beats.go       timing: timers and heartbeats
//	backup.go                backups: how a leader finds what a follower lacks
//	told.go panics.go        saved state, snapshots, and what the lab sees of its calls
//	locks.go                 rules that package suite checks, in stacks
//
// # A check
//
// A Watch (watch.go) gets the events of a run and passes them on to the types above. Each has the state of a server
// that only its rules need, in the file of the rule: a voter, a candidate, a leader, a follower, a committer. What all
// rules need is in server.go. So these two files explain a check.
//
// If a run has several groups of servers, each group has a Watch of its own (Config.Group).
//
// # What a run has put to the test
//
// A test that passes says little about a rule that it had no occasion to break. So the watch also
// records where a Raft did the right thing and one that breaks the rule would have done something else:
// trials.go.
//
// Package mutants tests both sides: the watch must find the bugs of its broken Rafts, and must not
// accuse its unusual but correct Rafts.
package rules
