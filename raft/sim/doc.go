// Package sim is a deterministic simulator for package raft. In virtual time it runs servers with disks and clocks, a
// network and clients, with one checker for each invariant.
//
// Everything that happens is drawn from a seed (scheduler.go, faults.go):
//   - Messages are lost, duplicated, delayed or reordered. Links are slow or partitioned, in one
//     direction or both.
//   - Disks are slow, fail, lose unfinished writes at a crash, and report out of order.
//   - Disks are emptied, truncated or rolled back, and their servers recover (recovery.go).
//   - Clocks run fast or slow, jump, and stand still.
//   - Servers crash, are suspended, and restart.
//   - Members change in any way, leaders hand over, snapshots are taken and sent.
//   - Clients with sessions write, and read with and without the log.
//
// After every event the world checks the rules of rules.go. At the end of a run all faults stop
// (liveness.go), and the cluster must work again.
//
// The same events (event.go) make the same run, byte for byte, on any machine. So a run that breaks
// a rule is recorded, and Shrink leaves out events as long as the rule still breaks. The remaining
// events are written to a trace file, which Replay plays again: see testdata.
//
//	tabraft sim -seeds 1000 -steps 20000     many worlds, on all cores
//	tabraft sim -seed 42                     one world, and its trace if it breaks a rule
//	tabraft sim -replay FILE                 a trace, as a transcript
package sim
