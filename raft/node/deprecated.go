package node

import "tabraft/raft"

// deprecated.go: former names, kept for the programs that use them.

// ErrWentBack is the same error as ErrRolledBack.
//
// Deprecated: Use [ErrRolledBack].
var ErrWentBack = ErrRolledBack

// Traces returns this server's storage report.
//
// Deprecated: Use [Node.StorageReport].
func (n *Node) Traces(to raft.ID) string { return n.StorageReport(to) }

// TakeTraces handles the storage report of a connected server.
//
// Deprecated: Use [Node.HandleStorageReport].
func (n *Node) TakeTraces(from raft.ID, text string) error { return n.HandleStorageReport(from, text) }
