// Package node runs one Raft server: a raft.Core with its storage, its transport and its state machine. Package raft
// explains how other modules import it.
//
// One goroutine, the event loop, owns the server. Every frame, finished save, proposal and timer becomes an input in
// the inbox. In each round, the loop passes the inputs to the core and processes the core's raft.Ready: it sends the
// messages, starts the save, applies the committed entries, and notifies the observer. It never waits for storage.
//
//	frame, proposal, timer -> inbox -> core -> Ready -> Transport.Send
//	                                                 -> Storage.Save       -> inbox
//	                                                 -> StateMachine.Apply -> result
//	                                                 -> Observer
//
// Read interfaces.go and config.go first, then loop.go, frames.go and ready.go. The other files add what the core
// leaves to its driver:
//
//	propose.go     proposals at any server; internal/proposal has the forwarding, retries and timeouts
//	session.go     client sessions, which make retries idempotent
//	second_copy.go  answers that wait for another device, if one device has all votes
//	read.go        linearizable reads at any server, by internal/readindex
//	snapshot.go    log compaction
//	join.go        joining; remove.go is leaving, and internal/membership the policy for learners and voters
//	transfer.go    leadership transfer; placement.go moves leadership to a server with low latency
//	latency.go     timeouts that follow the round-trip times; overload.go extends them on busy computers
//	saving.go      saves in flight, and storage that hangs; slow_apply.go handles a state machine that lags
//	shed.go        refusing commands that would miss their deadline
//	recovery.go    evidence of lost data; report.go exchanges the storage reports, and package recovery reads them
//	rivals.go      servers with another history, or with a member's id
//	protocol.go    servers of releases that cannot run beside this one
//	bootstrap.go   how an empty server finds its cluster, or bootstraps one
//	upgrade.go     switching to a newer version of commands
//	executor.go    the interface to the state machine, which Start runs in the event loop
//	worker.go      StartConcurrent: a goroutine for the state machine, exactly-once execution (dedup.go), and
//	               snapshots in files (worker_snapshot.go, fetch.go); applier.go calls the state machine
//	disk_machine.go  a state machine that keeps its state in a database; worker_disk.go runs it
//
// memory.go implements the interfaces in memory, so that a whole cluster runs inside one test, in the virtual time of
// testing/synctest.
package node
