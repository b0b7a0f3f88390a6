// Package causes names the rule that a replicated service has violated, after a test has found that its results are
// wrong, late or missing.
//
// A finding is certain if no correct service can behave like that on any Raft, for example if a client treats a
// rejection as a result. Otherwise the Raft may be at fault: a server may lack a write because its Raft never delivered
// it. Such findings are shown with "Suspected", and package builder then repeats the test on another Raft.
// A fact that several bugs can cause is labeled "Observed" or "Stalled", and reports do not name a rule for it.
//
// The log is reconstructed from the arguments of AppendEntries. If a Raft encodes its entries in an unknown way, the
// rules that need the log report nothing.
//
// # Reading order
//
//	request.go     decodes the student's requests and replies
//	record.go      records client RPCs, log entries and snapshots
//	analysis.go    relates operations to their RPCs and log entries
//
//	replies.go     rules for how a client interprets replies
//	duplicates.go  rules for exactly-once execution
//	servers.go     rules for what a server must do before it replies
//	versions.go    rules for versioned Puts
//	waiting.go     replies that are late or missing
//	retries.go     what the servers answer a client that keeps retrying
//	machines.go    replicated state machines
//	panics.go      a type that is not registered
//
//	shards.go      records the requests of a sharded service, and checks who serves a shard
//	moves.go       how shards move, and how clients find them
//	ownership.go   the owners of each shard over time, for the page
//	shardkv.go     the sharded service until 2024
//
//	diagnose.go    which of these rules can explain which failure; diagnose_shards.go does the same for shards
//
// This package is no API for other modules.
package causes
