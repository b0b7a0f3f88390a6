// Package machine is the state machine's side of a node: it turns committed entries and snapshots into calls of the
// user's code. It knows neither the core nor the event loop, so it cannot touch their state from its own goroutine.
//
//	interfaces.go       the state machine and its optional abilities
//	runner.go           the goroutine, and its queues; Config is all that it knows about the node
//	runner_snapshot.go  taking and restoring snapshots
//	runner_loading.go   after a start: entries that were left in storage, and a database that awaits a leader
//	applier.go          the calls of the state machine, for one batch or snapshot
//	capture.go          reading the state of a machine
//	sessions.go         dropping the commands that the log has twice
//	database.go         whether a database can be resumed, or must be rebuilt
//	snapshot_file.go    the file of a snapshot
//	replay.go           the state of a stopped server
package machine
