package node

import (
	"encoding/hex"
	"io"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/node/internal/machine"
	"tabraft/raft/wire"
)

// initial.go: the state in which a cluster begins. Only commands are replicated, so a log gives one result only if it
// is always applied to the same state. But a program may load data into its state machine before the start. So a
// snapshot of the creator's machine takes the place of the first entry: see recovery/bootstrap.go.

// firstIndex and firstTerm are those of the entry that raft.BootstrapCluster makes.
const firstIndex, firstTerm = 1, 1

// InitialStateOf takes a snapshot of an unused state machine, and returns it as Config.InitialState. A server that may
// bootstrap needs its file, so it passes its store, in which that replaces the one of an earlier start. Any other
// server passes nil.
func InitialStateOf(m StateMachine, store SnapshotStore) (string, error) {
	if store == nil {
		store = noStore{}
	} else if err := store.RemoveBefore(machine.Reference{Index: firstIndex + 1}.Name()); err != nil {
		return "", err
	}
	ref, err := machine.StoreState(store, firstIndex, Capture(m))
	return hex.EncodeToString(ref.Encode()), err
}

// noStore discards the files that it creates.
type noStore struct{ SnapshotStore }

func (noStore) Create(write func(io.Writer) (string, error)) error {
	_, err := write(io.Discard)
	return err
}

// referenceTo returns the raft.Snapshot.Data of an initial state. If another server's report was malformed, so is that.
func referenceTo(initial string) []byte {
	data, _ := hex.DecodeString(initial)
	return data
}

// firstSave returns the first save of a cluster that begins in the given state.
func (b *bootstrapping) firstSave(initial string) *raft.Save {
	if initial == "" {
		return b.first
	}
	return &raft.Save{
		HardState: raft.HardState{Term: firstTerm, Commit: firstIndex},
		Snapshot: &raft.Snapshot{
			Index: firstIndex, Term: firstTerm, Data: referenceTo(initial), External: true,
			Configuration: b.First.Configuration, ConfigurationIndex: firstIndex,
		},
	}
}

// fetchInitialState begins or continues to fetch the snapshot that a decision names, and reports whether it is durable.
func (n *Node) fetchInitialState(now time.Duration, d recovery.Decision) bool {
	w, isConcurrent := n.executor.(*worker)
	if !isConcurrent {
		n.end(errNotConcurrent)
		return false
	}
	ref, err := machine.DecodeReference(firstIndex, referenceTo(d.Initial))
	if err != nil {
		n.reject(d.Source, err)
		return false
	}
	f := w.fetchFrom(now, d.Source, wire.Header{Cluster: d.Cluster, From: n.cfg.ID}, ref)
	return f != nil && f.complete
}
