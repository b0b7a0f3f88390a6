// Package raftapi is the interface between a Raft and the service above it. Its names are the
// course's, from 2025 on. It imports no other package.
package raftapi

// An ApplyMsg is a message on applyCh: a committed command, or a snapshot that replaces the
// service's state. Exactly one of CommandValid and SnapshotValid is set. A service ignores a
// message with neither.
type ApplyMsg struct {
	CommandValid bool
	Command      any
	CommandIndex int

	SnapshotValid bool
	Snapshot      []byte
	SnapshotTerm  int
	SnapshotIndex int
}

// Raft is the interface through which a service uses its server's Raft peer.
type Raft interface {
	// Start begins agreement on a command and returns at once. isLeader is false if this server is
	// not the leader. Otherwise index is the index that the command will have if it is ever
	// committed, and term is the current term.
	Start(command any) (index int, term int, isLeader bool)

	// GetState returns the current term and whether this server believes that
	// it leads.
	GetState() (term int, isLeader bool)

	// Snapshot gives Raft the service's state after all entries up to index. Raft may then delete
	// these entries from its log.
	Snapshot(index int, snapshot []byte)

	// PersistBytes returns the size of Raft's persistent state in bytes, without the snapshot.
	PersistBytes() int
}

// A Killer is a Raft that can be shut down. Every Raft of the course has Kill, but the interface of 2025 does not
// require it.
type Killer interface {
	// Kill ends the server: its goroutines return soon.
	Kill()
}

// A CondInstaller is a Raft with the interface of 2021 and 2022. The service must call CondInstallSnapshot before it
// installs a snapshot that arrived on applyCh. If the result is false, the snapshot is stale and the service must
// ignore it.
type CondInstaller interface {
	CondInstallSnapshot(lastIncludedTerm int, lastIncludedIndex int, snapshot []byte) bool
}
