package tab

import (
	"cmp"
	"fmt"
	"slices"

	"tabraft/raft"
	"tabraft/wasm/tab/view"
)

// force_cluster.go: people found the room's cluster anew, from the storage of one server. They do so
// when a majority is gone for good, or to get back the state of a server that was removed or
// replaced.
//
// A new server takes over the whole log of the old one, committed or not: some of its entries may
// have been acknowledged by the lost majority. The new server is the only voter of a new cluster,
// and the old server is put aside. All other servers are put aside as well, and their tabs join as
// new servers. So no server, no id and no message belongs to two clusters, and packages raft and
// node need no code for this.
//
// # Which cluster counts
//
// A cluster's id begins with its generation: how often the room was founded anew. If two clusters
// meet, and the one with the greater id was founded anew, the servers of the other one join it. So
// there is one cluster in the end if two people press the button at the same time. Two clusters of
// generation 0 come from copied or deleted storage. Both go on until somebody founds one of them
// anew.

// FoundAnew founds the room's cluster anew, from a server of State.Kept. If from is raft.None, the
// member with the longest log among the connected ones does it. FoundAnew does not wait until it is
// done.
func (s *Server) FoundAnew(from raft.ID) error {
	r, err := s.running()
	if err != nil {
		return err
	}
	state := s.State()
	switch {
	case from != raft.None:
		if !slices.ContainsFunc(state.Kept, func(k view.Kept) bool { return k.ID == from }) {
			return newFailure(CodeInvalid, "this browser has put aside no server "+from.String())
		}
	case len(state.Gone) == 0 && len(r.node.Status().Foreign) == 0:
		return newFailure(CodeInvalid, "this room's cluster can go on as it is, or will soon")
	default:
		if from = r.longest(); from != s.id {
			if !r.mesh.Send(from, []byte{frameFoundAnew}) &&
				!r.mesh.Send(r.telemetry.about(from).via, []byte(string(frameFoundAnew)+from.String())) {
				return fmt.Errorf("%s, which has the longest log, is not connected to this server. Try again", view.Name(from))
			}
			return nil
		}
	}
	go r.foundAnew(from)
	return nil
}

// foundAnew ends this run for a new cluster.
func (r *run) foundAnew(from raft.ID) {
	st := r.node.Status()
	after := st.Cluster
	for _, cluster := range st.Foreign {
		after = max(after, cluster)
	}
	r.s.endFor(r.number, Foundation{From: from, After: after})
}

// noteForeign ends this run if the room's cluster was founded anew by others. It tells the servers
// of this cluster whose committed entries differ, since they may not know that yet.
func (r *run) noteForeign() {
	st := r.node.Status()
	for id, cluster := range st.Foreign {
		if replaces(cluster, st.Cluster) {
			r.s.end(r.number, ErrReplaced)
			return
		}
		if cluster == st.Cluster {
			r.mesh.Send(id, r.greeting(id))
		}
	}
}

// longest returns the leader or, without a leader, the connected member with the longest log by
// Raft's rule (section 5.4.1). If servers have committed different entries, people choose a tab with
// the right ones. So it is this server then, unless it follows a leader.
func (r *run) longest() raft.ID {
	st := r.node.Status()
	switch {
	case st.Leader != raft.None && st.Foreign[st.Leader] == 0:
		return st.Leader
	case len(view.OtherHistory(st)) > 0:
		return r.s.id
	}
	best, own := r.s.id, r.digest()
	for _, m := range r.s.State().Members {
		kn := r.telemetry.about(m.ID)
		d := kn.digest
		order := cmp.Or(cmp.Compare(d.LastTerm, own.LastTerm), cmp.Compare(d.LastIndex, own.LastIndex),
			cmp.Compare(m.ID, best))
		if m.Transport != "" && kn.at > 0 && order > 0 {
			best, own = m.ID, d
		}
	}
	return best
}
