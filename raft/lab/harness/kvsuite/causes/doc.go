// Package causes names the rule of a replicated service that was broken, after a test has found that its
// answers are wrong, late or missing.
//
//	record.go    what is visible from outside: the calls of clients with their replies, the entries that
//	             Rafts send one another, and the snapshots that they save
//	request.go   the student's own types: which fields tell one request from another, and what refuses one
//	look.go      the operations with their calls and their places in the log
//
//	answers.go   rules of the client: what counts as an answer, and whom to ask
//	once.go      a request is carried out once, and not left out
//	promises.go  rules of the server: what must have happened before it answers
//	versions.go  the same for Put with a version
//	waiting.go   answers that do not come, or come late
//	shards.go    what is asked of groups that have shards, and which of them may answer
//	older.go     the same until 2024, when students designed how shards move
//	moves.go     how shards move, and how clients find them
//	panics.go    panics that have one usual reason
//
// # Certain, and perhaps
//
// A finding is certain if no correct service shows the same, whatever Raft is below it: the client was
// refused and goes on as if it had been answered. Otherwise the Raft could be the reason: a server can lack
// a write because its Raft has not handed it over. Such findings are shown with "perhaps". Package builder then
// runs the test on another Raft.
//
// The log is read from the arguments of AppendEntries. If a student's Raft packs them in another way, the
// rules that need the log are silent.
package causes
