// Package node runs one server: a raft.Core, its storage, its connections to the other servers, and
// its state machine. Package raft says how programs of other modules import it.
//
// One goroutine, the loop, owns the server. Every frame, finished save, proposal and timer becomes
// an input in the inbox. The loop passes the inputs to the core, asks the core for a raft.Ready,
// and carries it out: it sends the messages, starts the save, applies the committed entries, and
// tells the observer what changed. The loop does not wait for storage.
//
//	frame, click, timer -> inbox -> core -> Ready -> Transport.Send
//	                                              -> Storage.Save       -> inbox
//	                                              -> StateMachine.Apply -> answer
//	                                              -> Observer
//
// loop.go has the loop, frames.go takes what other servers send, and ready.go carries out the Ready. They use
// the files below, which do what the core does not:
//
//   - Clients can propose at any server. Proposals are forwarded to the leader, wait while there is
//     no leader, and are answered with the state machine's result (propose.go).
//   - A Client numbers commands in a session, so that duplicates can be dropped (session.go).
//   - StartConcurrent drops them for any state machine (once.go), gives the state machine its own goroutine
//     (worker.go), and keeps snapshots in files (worker_snapshot.go, fetch.go).
//   - Clients can read at any server, without a log entry (read.go).
//   - All waits for answers follow the round trips that the Transport measures (distance.go).
//   - A leader far from the others hands over to a voter who is near them (nearer.go).
//   - Snapshots of the state machine replace old entries of the log (snapshot.go).
//   - New servers ask to join (join.go). The leader makes them learners, then voters, and removes
//     servers on request, or after they were away for a long time (members.go).
//   - Storage that has gone back in time is noticed, if the servers exchange their Traces (trace.go). Such a
//     server does not vote until it has recovered (recovery.go).
//   - Founders begin a cluster with a new id when all of them are empty (bootstrap.go).
//   - The leader decides when newer commands may follow (upgrade.go).
//   - Leadership is handed over on request, or when a server ends (transfer.go).
//   - If the storage does not answer, the observer is told, and a leader lets another server lead
//     (saving.go).
//
// The interfaces that a node needs (interfaces.go) have implementations in memory (memory.go). So a
// whole cluster runs inside one test, in the virtual time of testing/synctest.
package node
