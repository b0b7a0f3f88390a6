package node

import (
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"

	"tabraft/raft"
)

// bootstrap.go: bootstraps a cluster of several servers. A server with empty storage cannot tell by itself whether the
// cluster is new or its own disk was lost. So it stores nothing until the storage reports of the other servers show one
// of two cases:
//
//   - All initial voters are empty. The one with the lowest id bootstraps the cluster with a new random id and lists
//     the ids that the others proposed. Each of the others follows when it finds its own proposal in the list.
//   - A cluster exists and does not list this incarnation's proposal. This server may have been one of its voters, so
//     it recovers (recovery.go).
//
// A majority of empty servers is not enough, because a server that has lost its disk and one that has never started
// would bootstrap a second history.

// Bootstrap describes the cluster that an empty server would bootstrap.
type Bootstrap struct {
	// First is the first save of every initial voter, such as the result of raft.Found. It names the initial voters.
	First *raft.Save
	// Digest identifies First. Servers with different digests do not bootstrap a cluster together.
	Digest uint64
	// Cluster is this server's proposal for the cluster's id. It must not be 0, and must be random for each start.
	Cluster uint64
}

// bootstrapState is the progress of bootstrapping. Only the event loop uses it.
type bootstrapState struct {
	bootstrap Bootstrap
	founders  []raft.ID
	// proposals has the Bootstrap.Cluster of every initial voter, if this incarnation took part in the bootstrap.
	proposals []uint64
}

// canBootstrap lets the linker leave this file out of tab.wasm, whose clusters start with a single server.
const canBootstrap = runtime.GOOS != "js"

// errHalfBootstrapped is returned by beginBootstrap for a storage that has log entries but no cluster id.
var errHalfBootstrapped = errors.New("the storage has entries, but no cluster id: start with empty storage")

func (n *Node) beginBootstrap() (err error) {
	r := &n.recovery
	if n.core.View().Term > 0 {
		return errHalfBootstrapped
	}
	if r.bootstrap, err = n.cfg.Bootstrap(); err != nil {
		return err
	}
	core, err := raft.New(n.cfg.Raft, storedAfter(r.bootstrap.First), 0)
	if err != nil {
		return err
	}
	if r.founders = core.Configuration().Voters; !slices.Contains(r.founders, n.cfg.ID) || r.bootstrap.Cluster == 0 {
		return errors.New("a Bootstrap needs a Cluster, and this server among its voters")
	}
	r.stored = Recovery{}
	clear(n.reported)
	others := slices.DeleteFunc(slices.Clone(r.founders), func(id raft.ID) bool { return id == n.cfg.ID })
	n.setRecovery(PhaseBootstrap, others, nil)
	return nil
}

func storedAfter(first *raft.Save) raft.Stored {
	return raft.Stored{HardState: first.HardState, Snapshot: first.Snapshot, Entries: slices.Clone(first.Entries)}
}

// advanceBootstrap bootstraps a cluster or enters an existing one, if the storage reports so far allow it.
func (n *Node) advanceBootstrap() {
	r := &n.recovery
	if n.membership.entering {
		return
	}
	existing := uint64(0)
	for _, id := range slices.Sorted(maps.Keys(r.heard)) {
		switch t := r.heard[id]; {
		case slices.Contains(t.Proposals, r.bootstrap.Cluster):
			n.completeBootstrap(t.Cluster, t.Proposals)
			return
		case existing == 0 && (t.Log == nil || t.Log.LastIndex > 0):
			existing = t.Cluster
		}
	}
	if existing != 0 {
		r.stored.Lost, r.bootstrap = "the storage is empty, but the cluster exists", Bootstrap{}
		n.saveRecovery()
		n.enterCluster(existing)
		n.membership.changes++
		n.beginSurvey()
		return
	}
	var waiting, mismatched []raft.ID
	proposals := []uint64{r.bootstrap.Cluster}
	for _, id := range r.founders {
		switch t := r.heard[id]; {
		case id == n.cfg.ID:
		case t == nil || t.Proposal == 0:
			waiting = append(waiting, id)
		case t.Digest != r.bootstrap.Digest:
			waiting, mismatched = append(waiting, id), append(mismatched, id)
		default:
			proposals = append(proposals, t.Proposal)
		}
	}
	switch {
	case len(waiting) > 0:
		n.setRecovery(PhaseBootstrap, waiting, mismatched)
	case r.founders[0] == n.cfg.ID:
		n.completeBootstrap(r.bootstrap.Cluster, proposals)
	default:
		n.setRecovery(PhaseBootstrap, r.founders[:1], nil)
	}
}

// completeBootstrap stores the cluster's id and the first save, and then runs the server with them. After a crash
// between the two writes, the log is still empty.
func (n *Node) completeBootstrap(cluster uint64, proposals []uint64) {
	n.membership.entering = true
	n.saveRecovery()
	first := n.recovery.bootstrap.First
	st := storedAfter(first)
	go func() {
		var err error
		if n.cfg.Admitted != nil {
			err = n.cfg.Admitted(cluster)
		}
		begin := func(err error) {
			n.call(func() {
				if err == nil {
					err = n.load(st)
				}
				if err != nil {
					n.end(fmt.Errorf("bootstrapping the cluster: %w", err))
					return
				}
				n.cluster, n.recovery.bootstrapState = cluster, bootstrapState{proposals: proposals}
				n.recovery.accepted = false
				clear(n.recovery.heard)
				n.membership.changes++
				n.setRecovery(PhaseNormal, nil, nil)
			}, func(error) {})
		}
		if err != nil {
			begin(err)
			return
		}
		n.cfg.Storage.Save(first, begin)
	}()
}

// isEmptyInitialVoter reports whether this server was configured as an initial voter but has an empty log, which means
// that it has lost its disk. Such a server stops if the cluster no longer lists it as a member.
func (n *Node) isEmptyInitialVoter() bool {
	return n.cfg.Bootstrap != nil && n.core.View().LastIndex == 0
}
