package server

import "io"

// machine.go: the interfaces that a service implements.

// StateMachine is the state that the servers replicate. It may also be a Streamer, a DiskMachine or an Upgrader. Its
// methods are called one at a time, and never during a View.
type StateMachine interface {
	// Apply applies one committed command, and returns the result for Propose. It must be deterministic, so its effect
	// and result may depend only on the commands so far. It must not keep or change command. The result is copied, so it
	// may be part of the state or of command.
	Apply(index uint64, command []byte) []byte
	// Snapshot returns the whole state, encoded, and must not use those bytes afterwards. No command is applied during
	// the call: see Streamer for large states. After an error the server keeps its log and its last snapshot, warns, and
	// tries again later.
	Snapshot() ([]byte, error)
	// Restore replaces the state by the result of a Snapshot, taken here or on another server. That happens at a start,
	// and on a running server that has fallen behind. Apply is not called for the commands that the snapshot covers.
	// Restore must not keep or change data. After an error the server stops.
	Restore(data []byte) error
}

// Streamer is a StateMachine whose snapshots may have any size. They are written while commands are applied, and are
// never held in memory. Both methods use the same encoding as Snapshot and Restore.
type Streamer interface {
	// SnapshotStream captures the state. It should be quick, because commands wait meanwhile. write is called once,
	// possibly on another goroutine, and must write the captured state even though later commands are being applied.
	// write must return as soon as writing to w fails. Several captures may exist at a time.
	SnapshotStream() (write func(w io.Writer) error)
	// RestoreStream replaces the state by what a snapshot has written. After an error the server stops.
	RestoreStream(r io.Reader) error
}

// DiskMachine is a StateMachine that keeps its state in a database. A restart resumes where the database has stopped,
// and ApplyBatch is called instead of Apply. A database that is lost, or does not match the log, is rebuilt by Restore
// or Reset, so nothing else may write to it. After an error the server stops.
//
// Restore and Reset need not be atomic, and may keep, delete or replace the checkpoint. A large state should also be a
// Streamer. An Upgrader must store its version in the database, and may get the same call again after a crash.
//
// A server does not start with a machine that has this ApplyBatch, but lacks one of the other methods.
type DiskMachine interface {
	// ApplyBatch applies commands in order, as Apply would, and returns one result for each. It must store their
	// effects and the checkpoint in one atomic transaction, also if there are no commands. A crash may lose the latest
	// transactions, because the log still has their commands. It must not keep or change its arguments.
	ApplyBatch(commands []Command, checkpoint []byte) (results [][]byte, err error)
	// Checkpoint returns the checkpoint that ApplyBatch has stored last, or nothing if the database is new.
	Checkpoint() ([]byte, error)
	// Reset sets the state to that before the first command. It is also called for a new database.
	Reset() error
}

// Command is a committed command with its index in the log.
type Command = struct {
	Index uint64
	Data  []byte
}

// Upgrader is a StateMachine whose commands have several versions. It begins with version 1.
type Upgrader interface {
	// Upgrade is called when the cluster has decided that commands of a version may follow. That decision is a log
	// entry, like a command, so snapshots must include the version. Each call of Server.Upgrade appends another entry,
	// so the version may be the current one. For a version that it does not know, Upgrade must return an error. The
	// server then stops.
	Upgrade(version uint8) error
}
