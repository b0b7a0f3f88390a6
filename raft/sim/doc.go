// Package sim is a deterministic simulator for package raft. In virtual time it runs servers with disks and clocks, a
// network and clients, with one checker for each invariant.
//
// Everything that happens is determined by a seed (scheduler.go, faults.go):
//   - Messages are lost, duplicated, delayed or reordered. Links are slow or partitioned, in one
//     direction or both.
//   - Disks are slow, fail, lose unfinished writes at a crash, and report out of order.
//   - Disks are emptied, truncated or rolled back, and their servers recover (recovery.go).
//   - Clocks run fast or slow, jump, and stop.
//   - Servers crash, are suspended, and restart.
//   - Membership changes, leadership is transferred, and snapshots are taken and sent.
//   - Clients with sessions write, and read with and without the log.
//
// The invariants in rules.go are checked after every event. A run ends with a fault-free phase (liveness.go), in which
// the cluster must make progress again, in half of the runs at first with a minority down (minority.go).
//
// The same events (event.go) produce the same run, byte for byte, on any machine. So a failing run can be recorded, and
// Shrink removes events for as long as the invariant is still violated. The remaining events are written to a trace
// file for Replay: see testdata.
//
//	tabraft sim -seeds 1000 -steps 20000     many worlds, on all cores
//	tabraft sim -seed 42                     one world, and its trace if it fails
//	tabraft sim -replay FILE                 a trace, as a transcript
//
// This package is no API for other modules.
package sim
