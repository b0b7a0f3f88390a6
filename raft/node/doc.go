// Package node runs one Raft server: a raft.Core with its storage, its transport and its state machine.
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
// The loop, in the order of reading:
//
//	interfaces.go  what a node runs between; config.go has its settings
//	node.go        the state of a server
//	loop.go        the start, one round, and the end
//	inbox.go       the queue of inputs
//	frames.go      frames from other servers; limits.go bounds what one peer can cause
//	ready.go       the core's output
//	saving.go      saves in flight, and storage that hangs
//	events.go      what the observer is told; status.go is what callers can inspect
//
// Clients:
//
//	propose.go      commands at any server; internal/proposal forwards, retries and times them out
//	session.go      client sessions, which make retries idempotent
//	slab.go         memory for the copies of commands
//	second_copy.go  answers that wait for another device, if one device has all votes
//	read.go         linearizable reads at any server, by internal/readindex
//	upgrade.go      switching to a newer version of commands
//
// Members and leaders:
//
//	join.go      joining; remove.go is leaving, and internal/membership the policy for learners and voters
//	backlog.go   the progress of a server that is behind
//	withhold.go  a snapshot instead of the past, for a new member
//	transfer.go  leadership transfer; placement.go moves leadership to a server with low latency
//	latency.go   timeouts that follow the round-trip times; overload.go extends them on busy computers
//	quiet.go     fewer heartbeats in an idle cluster
//	teaching.go  controls for lessons
//
// Starting a cluster, and losing data:
//
//	bootstrap.go  how an empty server finds its cluster, or bootstraps one
//	initial.go    the state in which a cluster begins
//	recovery.go   evidence of lost data; report.go exchanges the storage reports, and package recovery reads them
//	rivals.go     servers with another history, or with a member's id; foreign.go notices two clusters in a room
//	protocol.go   servers of releases that cannot run beside this one
//	replay.go     the directory of a server that is not running
//
// The state machine:
//
//	executor.go  the interface to it; after Start it runs in the event loop
//	snapshot.go  log compaction
//
// After StartConcurrent it has its own goroutine, in internal/machine. These files are the loop's side of that:
//
//	worker.go           queueing entries, collecting their outcomes, and backpressure
//	dedup.go            exactly-once execution
//	determinism.go      comparing results with the leader's
//	shed.go             refusing commands that would miss their deadline, by the estimates of internal/capacity
//	slow_apply.go       a state machine that falls behind
//	worker_snapshot.go  when to take a snapshot; prepare.go writes the log after it in advance
//	fetch.go            sending and receiving the file of a snapshot
//	evict.go            keeping a long log out of memory
//	worker_disk.go      a state machine that keeps its state in a database
//
// memory.go implements the interfaces in memory, so that a whole cluster runs inside one test, in the virtual time of
// testing/synctest. faults.go injects faults into them.
//
// This package is no API for other modules.
package node
