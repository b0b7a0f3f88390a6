package machine

import (
	"errors"
	"io"
)

// interfaces.go: the state machine. Package server declares the same interfaces for users, with all their rules.

// StateMachine applies the log's commands. Its methods are never called concurrently.
type StateMachine interface {
	Apply(index uint64, command []byte) []byte
	Snapshot() ([]byte, error)
	Restore(data []byte) error
}

// Streamer is a StateMachine whose snapshots may have any size, and are written while commands are applied.
type Streamer interface {
	SnapshotStream() (write func(w io.Writer) error)
	RestoreStream(r io.Reader) error
}

// DiskMachine is a StateMachine that keeps its state in a database: see database.go.
type DiskMachine interface {
	ApplyBatch(commands []Command, checkpoint []byte) (results [][]byte, err error)
	Checkpoint() ([]byte, error)
	Reset() error
}

// Upgrader is a StateMachine whose commands have several versions. It begins with version 1.
type Upgrader interface {
	Upgrade(version uint8) error
}

// Command is a committed command with its index in the log. It is an alias, so that it is identical to server.Command.
type Command = struct {
	Index uint64
	Data  []byte
}

// Position identifies a state by its last applied entry.
type Position struct{ Index, Term uint64 }

// ErrStopped ends the work that was in progress when its server stopped.
var ErrStopped = errors.New("this server was stopped")
