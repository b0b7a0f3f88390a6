package node

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
)

// bootstrap.go: finds the cluster of an empty server, or bootstraps one. Package recovery has the rules.

// Bootstrap describes the cluster that an empty server would bootstrap.
type Bootstrap struct {
	// First is the first save of every initial voter, such as the result of raft.BootstrapCluster. It names the initial
	// voters.
	First *raft.Save
	// Digest identifies First. Servers with different digests do not bootstrap a cluster together.
	Digest uint64
	// Cluster is this server's proposal for the cluster's id. It must be random and not 0. A server that keeps its
	// proposal until it leaves PhaseBootstrap can resume after a crash even while another initial voter is down. The
	// server must discard the proposal after that phase, and after a rollback, because other servers take it as proof
	// that this server has never voted.
	Cluster uint64
}

// canBootstrap lets the linker leave this file out of tab.wasm, whose clusters start with a single server.
const canBootstrap = runtime.GOOS != "js"

// errHalfBootstrapped is returned by beginBootstrap for a storage that has log entries but no cluster id.
var errHalfBootstrapped = errors.New("the storage has entries, but no cluster id: start with empty storage")

var errSeveralClusters = errors.New("the servers that answer belong to different clusters: stop those of the wrong one")

// bootstrapping is the state of a server in PhaseBootstrap.
type bootstrapping struct {
	recovery.Bootstrap
	first *raft.Save
}

// beginBootstrap returns the initial state of PhaseBootstrap, for a server with empty storage.
func beginBootstrap(cfg *Config, core *raft.Core) (*bootstrapping, error) {
	if core.View().Term > 0 {
		return nil, errHalfBootstrapped
	}
	b, err := cfg.Bootstrap()
	if err != nil {
		return nil, err
	}
	first, err := raft.New(cfg.Raft, storedAfter(b.First), 0)
	if err != nil {
		return nil, err
	}
	if !first.Configuration().IsVoter(cfg.ID) || b.Cluster == 0 {
		return nil, errors.New("a Bootstrap needs a Cluster, and this server among its voters")
	}
	if cfg.InitialState != "" {
		b.Digest = ^b.Digest // a server without one, as of the previous release, would keep its own machine's state
	}
	return &bootstrapping{first: b.First, Bootstrap: recovery.Bootstrap{
		Self: cfg.ID, First: first.Report(), Proposal: b.Cluster, Digest: b.Digest, Initial: cfg.InitialState,
		Majority: cfg.BootstrapWithMajority, Restores: b.First.Snapshot != nil,
	}}, nil
}

// storedAfter returns the state of an empty storage after its first save.
func storedAfter(first *raft.Save) raft.Stored {
	return raft.Stored{HardState: first.HardState, Snapshot: first.Snapshot, Entries: slices.Clone(first.Entries)}
}

// findCluster lets an empty server enter an existing cluster or bootstrap one, if the storage reports so far allow it.
func (n *Node) findCluster(now time.Duration) {
	r := &n.recovery
	mayBootstrap := r.bootstrap != nil && r.stored.Lost == ""
	cluster, found := r.entry.Choose(now, r.others(n.cfg.ID), r.heard, func(report *recovery.Report) bool {
		return !mayBootstrap || r.bootstrap.InUse(report, r.heard)
	})
	switch {
	case cluster != 0:
		// A directory keeps its JoinID, because it may have been removed before it got an entry.
		joinID := cmp.Or(r.history.JoinID, recovery.NewJoinID())
		r.bootstrap, r.history = nil, recovery.History{Joining: true, JoinID: joinID}
		r.history.Initial = recovery.InitialOf(cluster, r.heard)
		r.noteLoss(n.core, now, recovery.EmptyStorage)
		r.save()
		n.enterCluster(cluster)
		n.membership.changes++
	case found > 1:
		n.reject(raft.None, errSeveralClusters)
	case canBootstrap && mayBootstrap && found == 0:
		n.advanceBootstrap(now)
	case r.bootstrap != nil:
		r.setStatus(n.emit, RecoveryStatus{Phase: PhaseBootstrap, Reason: r.stored.Lost, Waiting: r.others(n.cfg.ID)})
	}
}

func (n *Node) advanceBootstrap(now time.Duration) {
	r := &n.recovery
	switch d := r.bootstrap.Decide(now, r.heard); {
	case d.Cluster == 0:
		r.setStatus(n.emit, RecoveryStatus{Phase: PhaseBootstrap, Waiting: d.Waiting, Mismatched: d.Mismatched})
	case d.Source != raft.None && !n.fetchInitialState(now, d):
		r.setStatus(n.emit, RecoveryStatus{Phase: PhaseBootstrap, Waiting: []raft.ID{d.Source}})
	default:
		r.history.Proposals, r.history.Initial = d.Proposals, d.Initial
		r.save()
		n.membership.entering = true
		go n.completeBootstrap(d.Cluster, r.bootstrap.firstSave(d.Initial))
	}
}

// completeBootstrap stores the cluster's id and the first save, and then runs the server with them. After a crash
// between the two writes, the log is still empty.
func (n *Node) completeBootstrap(cluster uint64, first *raft.Save) {
	st := storedAfter(first)
	begin := func(err error) {
		n.call(func() {
			if err == nil {
				err = n.load(st)
			}
			if err != nil {
				n.end(fmt.Errorf("bootstrapping the cluster: %w", err))
				return
			}
			n.cluster, n.recovery.bootstrap = cluster, nil
			n.membership.changes++
		}, func(error) {})
	}
	if n.cfg.Admitted != nil {
		if err := n.cfg.Admitted(cluster); err != nil {
			begin(err)
			return
		}
	}
	n.cfg.Storage.Save(first, begin)
}

// isEmptyInitialVoter reports whether this server was configured as an initial voter but has an empty log, which means
// that it has lost its disk. Such a server stops if the cluster no longer lists it as a member.
func (n *Node) isEmptyInitialVoter() bool {
	return n.cfg.Bootstrap != nil && n.core.View().LastIndex == 0
}
