package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// Config configures a node. ID, Storage, Transport, Machine, Clock and Rand must be set.
type Config struct {
	ID raft.ID
	// Cluster is the id of the cluster that this server belongs to. It is 0 for a new server, which joins the first
	// cluster that admits it.
	Cluster   uint64
	Storage   Storage
	Transport Transport
	Machine   StateMachine
	Clock     Clock
	Rand      *rand.Rand
	// Admitted stores the id of the cluster that has admitted this server. It is called once, only if Cluster is 0, in
	// its own goroutine. After an error the server stops.
	Admitted func(cluster uint64) error
	// Bootstrap, if set, makes a server whose Cluster is 0 one of the initial voters of a new cluster: see
	// bootstrap.go. Start calls it once for such a server, whose Storage must be empty. It is not available in
	// browsers.
	Bootstrap func() (Bootstrap, error)
	// BootstrapWithMajority lets a majority of the initial voters bootstrap, after a short wait for the others. It is
	// unsafe once the cluster exists: a server that loses its disk and one that never started would begin a second one.
	BootstrapWithMajority bool
	// Repair makes a server recover under its id when other servers show that its storage was rolled back: see
	// recovery.go. A server that joins recovers, too, so that an id can be used again. Repair needs a RecoveryStorage.
	// Without it, a server that is behind a watermark which it reported to a running server stops with
	// ErrRolledBack.
	Repair bool
	// MayJoin, if set, returns the reason why a server must not be admitted, or nil. The event loop calls it, so it
	// must not block.
	MayJoin func(server raft.ID) error
	// MayTakeOver, if set, reports whether this server may request leadership from a leader with high latency: see
	// placement.go. The event loop calls it, so it must not block.
	MayTakeOver func() bool
	// WithholdsPast, if set, reports whether a member that joins gets a new snapshot, and none of the earlier entries:
	// see withhold.go. Once it has returned true, it must keep doing so. It is only for Start. The event loop calls it,
	// so it must not block.
	WithholdsPast func() bool
	// InitialState is the result of InitialStateOf, on a server with empty storage. A cluster that this server creates
	// begins in that state. It is only for StartConcurrent.
	InitialState string
	// SnapshotsAtOnce is for a log that has begun without an InitialState. It makes a server without a snapshot take one
	// as soon as a leader has committed an entry, and makes a leader send a snapshot to a server with an empty log. So no
	// later Machine's own state matters. It is only for StartConcurrent.
	SnapshotsAtOnce bool
	// Grace is meant for tests. If it is set, it returns the argument for raft.Core.SetGrace. The event loop calls it,
	// so it must not block.
	Grace func() time.Duration
	// Observer is called for each event, from the event loop, and must not block. Except for events about messages,
	// Status already shows the event's effect.
	Observer func(Event)
	// SnapshotBytes is how many bytes of entries are applied before a snapshot replaces them: see
	// snapshot.go. The default is DefaultSnapshotBytes. If it is negative, only Node.Snapshot takes
	// snapshots.
	SnapshotBytes int
	// Voters is the largest number of voters. Further members are learners, which receive the log but do not vote.
	// The default is DefaultVoters.
	Voters int
	// Devices, if it is set and does not return nil, makes the quorum dynamic. It returns the servers that may vote,
	// grouped by the device on which they run, with the preferred device first. As the leader, this server gives one
	// vote each to an odd number of the devices that answer, and makes all other members learners. The event loop
	// calls Devices, so it must not block.
	Devices func() [][]raft.ID
	// OnOtherDevices, if set, returns a new slice with the servers that run on other devices than this one. If none of
	// them votes, an answer waits until one has stored the command: see second_copy.go. The event loop calls
	// OnOtherDevices, so it must not block.
	OnOtherDevices func() []raft.ID
	// AlwaysOn, if set, returns the members that are meant to run all the time, in a cluster whose other members come
	// and go. With a fixed quorum, they vote in preference to the others. The event loop calls AlwaysOn, so it must
	// not block.
	AlwaysOn func() []raft.ID
	// RemoveAfter is how long a member may be disconnected before this server, as the leader, removes it. A voter
	// is removed only if that lowers the quorum. With 0, no member is removed. SetRemoveAfter changes it.
	RemoveAfter time.Duration
	// Raft configures the core. ID and Rand of this Config replace those in it.
	Raft raft.Config
}

// DefaultVoters is the default of Config.Voters. A cluster of five voters tolerates two failures.
const DefaultVoters = 5

// Reasons for a node to stop.
var (
	// ErrStopped: Stop was called.
	ErrStopped = machine.ErrStopped
	// ErrRemoved: the cluster removed this server.
	ErrRemoved = errors.New("this server was removed from the cluster")
	// ErrRemovedAway is an ErrRemoved for a server that was removed while it was disconnected. Its user probably wants
	// to join again as a new server.
	ErrRemovedAway = fmt.Errorf("%w while it was away", ErrRemoved)
	// ErrOtherCluster: the other servers in the room belong to another cluster.
	ErrOtherCluster = errors.New("this server belongs to another cluster")
)
