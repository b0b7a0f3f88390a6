package tab

import (
	"cmp"
	"fmt"
	"slices"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// This file forces a new cluster from the storage of one server, like etcd's --force-new-cluster. Users do this when
// the quorum is permanently lost, or to recover the state of a server that was removed or replaced.
//
// A new server inherits the old server's whole log, including uncommitted entries, because the lost majority may have
// acknowledged some of them. The new server is the only voter of the new cluster. The old server and all others are
// archived, and their tabs join as new servers. So no server, ID or message belongs to two clusters, and packages raft
// and node need no special code.
//
// # Which cluster wins
//
// A cluster's ID starts with its generation, which counts the forced clusters. When two clusters meet and the one with
// the greater ID was forced, that cluster wins, and the other's servers join it. So the room converges even if two
// users force a cluster at the same time. Two clusters of generation 0 result from copied or deleted storage, and both
// keep running until a user forces a new one.

// ForceNewCluster forces a new cluster from an archived server in State.Kept or, if from is raft.None, from the
// connected member with the most up-to-date log. It does not wait for completion.
func (s *Server) ForceNewCluster(from raft.ID) error {
	inc, err := s.running()
	if err != nil {
		return err
	}
	state := s.State()
	switch {
	case from != raft.None:
		if !slices.ContainsFunc(state.Kept, func(k view.Kept) bool { return k.ID == from }) {
			return newFailure(CodeInvalid, "this browser has no archived server "+from.String())
		}
	case len(state.Gone) == 0 && len(inc.node.Status().Foreign) == 0:
		return newFailure(CodeInvalid, "this room's cluster has a quorum, or may soon regain one")
	default:
		if from = inc.bestLogSource(); from != s.id {
			if !inc.mesh.Send(from, []byte{frameForceCluster}) &&
				!inc.mesh.Send(inc.telemetry.reportOf(from).via, []byte(string(frameForceCluster)+from.String())) {
				return fmt.Errorf("%s, which has the longest log, is not connected to this server. Try again",
					view.Name(from))
			}
			return nil
		}
	}
	go inc.forceNewCluster(from)
	return nil
}

// forceNewCluster stops this server, and starts a new cluster from the given server's log.
func (inc *incarnation) forceNewCluster(from raft.ID) {
	st := inc.node.Status()
	after := st.Cluster
	for _, cluster := range st.Foreign {
		after = max(after, cluster)
	}
	inc.s.endAndForce(inc.number, ForceRequest{From: from, After: after})
}

// handleForeignClusters stops this server if a forced cluster has replaced this server's cluster. It also sends a
// digest to members whose committed entries diverge from this server's, since they may not have noticed the divergence
// yet.
func (inc *incarnation) handleForeignClusters() {
	st := inc.node.Status()
	for id, cluster := range st.Foreign {
		if replacesCluster(cluster, st.Cluster) {
			inc.s.end(inc.number, ErrReplaced)
			return
		}
		if cluster == st.Cluster {
			inc.mesh.Send(id, inc.greeting(id))
		}
	}
}

// bestLogSource returns the server whose log should start a forced cluster: the leader or, without one, the connected
// member with the most up-to-date log (section 5.4.1). If committed histories have diverged, the user picks a history
// by forcing the cluster from a tab that has it. So in that case the result is this server's leader or, without one,
// this server.
func (inc *incarnation) bestLogSource() raft.ID {
	st := inc.node.Status()
	switch {
	case st.Leader != raft.None && st.Foreign[st.Leader] == 0:
		return st.Leader
	case len(view.OtherHistory(st)) > 0:
		return inc.s.id
	}
	best, own := inc.s.id, inc.digest()
	for _, m := range inc.s.State().Members {
		kn := inc.telemetry.reportOf(m.ID)
		d := kn.digest
		order := cmp.Or(cmp.Compare(d.LastTerm, own.LastTerm), cmp.Compare(d.LastIndex, own.LastIndex),
			cmp.Compare(m.ID, best))
		if m.Transport != "" && kn.at > 0 && order > 0 {
			best, own = m.ID, d
		}
	}
	return best
}
