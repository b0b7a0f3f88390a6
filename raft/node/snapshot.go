package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/internal/machine"
)

// snapshot.go: log compaction by snapshots of the state machine (section 7). Every server takes its own snapshots, as
// in the paper. It takes the next one when it has applied Config.SnapshotBytes, or as many bytes as the last snapshot
// had if that is more, so that snapshots cost no more to write than the log. Random jitter of up to 50 % keeps the
// servers, which apply the same entries, from pausing at the same time.
//
// A server does nothing else during Machine.Snapshot. If the last snapshot was slow, a leader first transfers
// leadership, so that no client waits. A node with a worker takes snapshots in the background instead: see
// worker_snapshot.go.

// DefaultSnapshotBytes is the default of Config.SnapshotBytes.
const DefaultSnapshotBytes = 4 << 20

// Errors of Snapshot.
var (
	// ErrNothingApplied: the server has not applied any entry.
	ErrNothingApplied = errors.New("nothing has been applied yet")
	// ErrSnapshotTooLarge: other servers would not accept the snapshot.
	ErrSnapshotTooLarge = errors.New("the state is larger than a snapshot may be")
	// ErrNotEncoded: after StartConcurrent, the state machine has returned an error.
	ErrNotEncoded = machine.ErrNotEncoded
)

// snapshots is the state of log compaction. Only the event loop uses it.
type snapshots struct {
	index   uint64        // last index of the latest snapshot, taken or restored
	durable uint64        // last index of the latest durable snapshot
	applied int           // bytes applied since the latest snapshot
	due     int           // the value of applied at which the next snapshot is taken
	took    time.Duration // duration of the last Machine.Snapshot
	asked   uint64        // the term in which this leader last tried to transfer leadership ahead of a snapshot
	size    int           // size of the latest snapshot
	err     error         // why the last attempt failed, if it did
	saves   []snapshotSave
	waiting []snapshotWaiter
	// isCurrent is set if this node has taken the latest snapshot, and has applied no command since. New members get
	// that snapshot until sharedUntil: see withhold.go.
	isCurrent   bool
	sharedUntil time.Duration
}

// snapshotSave identifies an unfinished save that contains a snapshot: the save's number and the snapshot's last index.
type snapshotSave struct{ seq, index uint64 }

type snapshotWaiter struct {
	index uint64
	done  func(uint64, error)
}

// Snapshot takes a snapshot, waits until it is stored, and returns its last index. If nothing was
// applied since the last snapshot, it only waits until the last snapshot is stored.
func (n *Node) Snapshot(ctx context.Context) (uint64, error) {
	var index uint64
	err := await(ctx, func(done func(error)) {
		n.call(func() {
			n.snapshotNow(func(last uint64, err error) {
				index = last
				done(err)
			})
		}, done)
	})
	if err != nil {
		return 0, err // index must not be read, because the callback may still write it
	}
	return index, nil
}

func (n *Node) snapshotNow(done func(uint64, error)) {
	s := &n.snapshots
	if n.applied == 0 {
		done(0, ErrNothingApplied)
		return
	}
	if n.applied > s.index {
		if err := n.executor.requestSnapshot(); err != nil {
			done(0, err)
			return
		}
	}
	index := max(s.index, n.applied)
	if index <= s.durable {
		done(index, nil)
		return
	}
	s.waiting = append(s.waiting, snapshotWaiter{index, done})
}

// restored updates the node's bookkeeping after the state machine was restored from a snapshot.
func (n *Node) restored(index uint64, size int) {
	s := &n.snapshots
	n.applied, s.index, s.size, s.err = index, max(s.index, index), size, nil
	s.isCurrent = false
	n.proposals.Retry(index) // this server cannot know whether the snapshot has the commands that it had appended
	n.forwarded.Retry(index)
	n.emit(Event{Kind: EventRestored, Index: index, Size: size})
}

func (n *Node) checkSnapshotSize(size int) error {
	if limit := n.cfg.Raft.MaxSnapshotBytes; size > limit {
		return fmt.Errorf("%w: %d bytes, at most %d", ErrSnapshotTooLarge, size, limit)
	}
	return nil
}

// compacted updates the node's bookkeeping after this server has passed a new snapshot to the core.
func (n *Node) compacted(index uint64, size int) {
	s := &n.snapshots
	s.index, s.size, s.err, s.isCurrent = index, size, nil, true
	n.emit(Event{Kind: EventSnapshot, Index: index, Size: size})
}

// snapshotFailed reports an error to the observer, and to the callers of Snapshot that still wait for a snapshot.
func (n *Node) snapshotFailed(err error) {
	s := &n.snapshots
	s.err = err
	n.emit(Event{Kind: EventSnapshotFailed, Err: err})
	s.waiting = slices.DeleteFunc(s.waiting, func(w snapshotWaiter) bool {
		if w.index > s.index {
			n.answers = append(n.answers, func() { w.done(0, err) })
		}
		return w.index > s.index
	})
}

// planSnapshot makes the next snapshot due after at least this many bytes of entries.
func (n *Node) planSnapshot(size int) {
	least := int64(max(n.cfg.SnapshotBytes, size, 1))
	share := n.cfg.Rand.Int64N(least/2 + 1)
	n.snapshots.applied, n.snapshots.due, n.snapshots.asked = 0, int(least+share), 0
}

// noteSave records a save that contains a snapshot, so that snapshotSaved can tell when the snapshot is durable.
func (n *Node) noteSave(save *raft.Save) {
	if save.Snapshot != nil {
		n.snapshots.saves = append(n.snapshots.saves, snapshotSave{save.Seq, save.Snapshot.Index})
	}
}

// snapshotSaved answers the callers of Snapshot whose snapshots are stored.
func (n *Node) snapshotSaved(seq uint64) {
	s := &n.snapshots
	for len(s.saves) > 0 && s.saves[0].seq <= seq {
		s.durable = max(s.durable, s.saves[0].index)
		s.saves = s.saves[1:]
	}
	waiting := s.waiting
	s.waiting = nil
	for _, w := range waiting {
		if w.index <= s.durable {
			index := s.durable
			n.answers = append(n.answers, func() { w.done(index, nil) })
		} else {
			s.waiting = append(s.waiting, w)
		}
	}
}

func (s *snapshots) fail(err error) {
	for _, w := range s.waiting {
		w.done(0, err)
	}
	s.waiting = nil
}
