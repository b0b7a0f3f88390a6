package node

import (
	"time"

	"tabraft/raft"
)

// Storage keeps one server's term, vote and log. Only one node uses it at a time.
type Storage interface {
	// Load returns the last durable state, or the zero Stored for a new server. It is called once,
	// before the first Save.
	Load() (raft.Stored, error)
	// Save makes all of s durable, or nothing of it, and then calls done once, from any goroutine,
	// even before Save returns. Saves become durable in the order of the calls. After an error the
	// server stops, and earlier saves stay durable. Save must not use the slice s.Entries after the
	// call of done. A Save with the Seq 0 has only a new HardState.Commit.
	Save(s *raft.Save, done func(error))
	// Close closes the storage. An unfinished Save may be lost, but not in part.
	Close() error
}

// Transport carries frames to other servers.
type Transport interface {
	// Send queues a frame (package wire) for a peer, and reports whether it did. It never blocks. A
	// frame may be lost, as Raft allows. Frames to one peer arrive in order. The slice must not
	// change afterwards, since several peers may be sent the same slice.
	Send(to raft.ID, frame []byte) bool
}

// StateMachine applies the log's commands. It gets one call at a time.
type StateMachine interface {
	// Apply applies one committed command. It returns the encoded result for the client: see
	// ErrResultLost for its size. The result may depend on the earlier commands only. Apply must not
	// keep or change command.
	Apply(index uint64, command []byte) []byte
	// Snapshot returns the encoded state. The state machine must not use the bytes afterwards. No
	// command is applied during the call: see Streamer for large states.
	Snapshot() []byte
	// Restore sets the state to the result of a Snapshot, taken here or on another server. It must
	// not keep or change data. After an error the server stops.
	Restore(data []byte) error
}

// Upgrader is a StateMachine whose commands have several versions. It begins with version 1.
type Upgrader interface {
	// Upgrade is called when the cluster has decided that commands of a version may follow. Like a
	// command, it is a part of the log. After an error the server stops.
	Upgrade(version uint8) error
}

// Clock is the source of time.
type Clock interface {
	// Now never goes back. It includes the time that the machine or tab was suspended, if the
	// platform can tell.
	Now() time.Duration
	// Timer returns a timer that calls fire once for each Reset, from any goroutine, at the set
	// time or later.
	Timer(fire func()) Timer
}

// Timer is a timer of a Clock.
type Timer interface {
	// Reset sets the timer to a time of the Clock.
	Reset(at time.Duration)
	// Stop stops the timer. If fire is being called already, that call goes on.
	Stop()
}

// Logger takes messages for operators. *slog.Logger implements it. With this interface a tab does
// not have to load log/slog.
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
