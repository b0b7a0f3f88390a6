package server

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"text/tabwriter"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

// status.go: the page that tells an operator who leads, and who is behind.

// ServeStatus is an HTTP handler that lists the members as a table in plain text, with this server's connection to
// each. It needs no quorum. Only the leader knows how far the others are behind, so a follower names the server to ask.
func (s *Server) ServeStatus(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if err := s.Err(); err != nil {
		fmt.Fprintf(w, "Server %d has stopped: %v\n", s.node.Status().ID, err)
		return
	}
	writeStatus(w, s.node.Status(), s.network.Servers(), s.network.Connection)
}

// unknown stands for a value that this server does not have.
const unknown = "-"

func writeStatus(w io.Writer, st node.Status, listed []raft.ID, connection func(raft.ID) string) {
	switch st.Leader {
	case st.ID:
		fmt.Fprintf(w, "Server %d leads in term %d.\n\n", st.ID, st.Term)
	case raft.None:
		fmt.Fprintf(w, "Server %d knows no leader in term %d.\n\n", st.ID, st.Term)
	default:
		fmt.Fprintf(w, "Server %d follows server %d in term %d. Ask that one who is behind.\n\n", st.ID, st.Leader, st.Term)
	}
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "ID\tCONNECTION\tROLE\tENTRIES BEHIND\tSILENT FOR")
	members := st.Configuration.Members()
	if len(members) == 0 { // the server waits to bootstrap or to join
		members = listed
	}
	for _, id := range members {
		behind, silent := unknown, unknown
		if i := slices.IndexFunc(st.Progress, func(p raft.ProgressStatus) bool { return p.ID == id }); i >= 0 {
			behind, silent = fmt.Sprint(lagOf(st, st.Progress[i])), silenceOf(st, st.Progress[i]).String()
		}
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%s\n", id, connection(id), roleOf(st, id), behind, silent)
	}
	_ = table.Flush() // an error means that the client has gone
}

func roleOf(st node.Status, id raft.ID) string {
	switch {
	case id == st.Leader:
		return "leader"
	case slices.Contains(st.Silent, id):
		return "recovering"
	case st.Configuration.IsVoter(id):
		return "voter"
	case st.Configuration.IsMember(id):
		return "learner"
	}
	return unknown
}

// lagOf returns how many committed entries a follower has not acknowledged to this leader.
func lagOf(st node.Status, p raft.ProgressStatus) uint64 {
	return st.CommitIndex - min(p.Match, st.CommitIndex)
}

// silenceOf returns how long this leader has heard nothing from a follower.
func silenceOf(st node.Status, p raft.ProgressStatus) time.Duration {
	return max(0, st.Now-p.LastHeard).Round(time.Millisecond)
}
