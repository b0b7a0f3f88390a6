// Package reference gives tabraft's own core, package raft, the interface of the course: Make,
// Start, GetState, Snapshot, Kill, and the RPCs RequestVote, AppendEntries and InstallSnapshot over
// labrpc. It shows that the core passes the course's tests, and is a baseline for the speed of other Rafts. To learn
// Raft, read package textbook and then package raft.
//
// The core differs from the course's Raft in two ways. This package hides the differences:
//
//   - The core's log has entries that are not commands (a leader's empty entry,
//     configurations). The lab numbers commands from 1 without gaps, so indexes
//     are converted: index.go.
//   - The core answers a request when the promised state is durable. The Persister
//     saves at once, so the answer is ready when the handler returns: rpc.go.
package reference
