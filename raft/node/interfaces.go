package node

import (
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// Storage keeps one server's term, vote and log. Only one node uses it at a time.
type Storage interface {
	// Load returns the last durable state, or the zero Stored for a new server. It is called once,
	// before the first Save.
	Load() (raft.Stored, error)
	// Save makes s durable atomically, and then calls done once, from any goroutine, possibly before Save returns.
	// Saves become durable in the order of the calls. After an error the server stops, and earlier saves stay durable.
	// The storage must not use the slice s.Entries after it has called done. A Save whose Seq is 0 changes only
	// HardState.Commit.
	Save(s *raft.Save, done func(error))
	// Close closes the storage. An unfinished Save is either stored completely or lost.
	Close() error
}

// Transport carries frames to other servers. It should also exchange storage reports (Node.StorageReport), without
// which a rollback that leaves no evidence on the disk goes unnoticed.
//
// A transport that exchanges reports may have the method Servers() []raft.ID, which lists all servers of the cluster,
// or nothing if it does not know them. When a majority of the voters recovers at once, their logs may name too few
// voters, so the node waits for all listed servers, or else for AcceptLoss. If there is no such method and
// Config.Repair is off, the node trusts the voters in its log.
type Transport interface {
	// Send queues a frame (package wire) for a peer, and reports whether it did. It never blocks. A frame may be lost,
	// as Raft allows. Frames to one peer arrive in order. The slice must not change afterwards, because several peers
	// may be sent the same slice.
	Send(to raft.ID, frame []byte) bool
}

// The state machine and its optional abilities, which package server documents, and the store of its snapshots.
type (
	StateMachine  = machine.StateMachine
	Streamer      = machine.Streamer
	DiskMachine   = machine.DiskMachine
	Upgrader      = machine.Upgrader
	Command       = machine.Command
	SnapshotStore = machine.SnapshotStore
	SnapshotFile  = machine.SnapshotFile
)

// Clock is the source of time.
type Clock interface {
	// Now is monotonic. It includes the time during which the machine or tab was suspended, if the platform can tell.
	Now() time.Duration
	// Timer returns a timer that calls fire once for each Reset, from any goroutine, at the set
	// time or later.
	Timer(fire func()) Timer
}

// Timer is a timer of a Clock.
type Timer interface {
	// Reset sets the timer to a time of the Clock.
	Reset(at time.Duration)
	// Stop stops the timer. It does not interrupt a call of fire that is in progress.
	Stop()
}

// Logger receives messages for operators. *slog.Logger implements it. The interface keeps log/slog out of tab.wasm.
type Logger interface {
	Debug(message string, pairs ...any)
	Info(message string, pairs ...any)
	Warn(message string, pairs ...any)
}

// NoLog is a Logger that drops everything.
type NoLog struct{}

func (NoLog) Debug(string, ...any) {}
func (NoLog) Info(string, ...any)  {}
func (NoLog) Warn(string, ...any)  {}
