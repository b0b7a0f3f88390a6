package server

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

// ServeMetrics is an HTTP handler for /metrics, in Prometheus's text format. The manual lists the metrics.
func (s *Server) ServeMetrics(w http.ResponseWriter, _ *http.Request) {
	st, isUp := s.node.Status(), s.Err() == nil
	number := func(is bool) int {
		if is {
			return 1
		}
		return 0
	}
	var out strings.Builder
	write := func(name, help string, value any) {
		fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %[1]s gauge\n%[1]s %[3]v\n", name, help, value)
	}
	count := func(name, help string, value uint64) {
		fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %[1]s counter\n%[1]s %[3]v\n", name, help, value)
	}
	write("tabraft_up", "1, or 0 if the server has stopped.", number(isUp))
	write("tabraft_leader", "1 on the server that leads.", number(isUp && st.Role == raft.Leader))
	write("tabraft_has_leader", "1 if this server knows a leader.", number(isUp && st.Leader != raft.None))
	leader := st.Leader
	if !isUp {
		leader = raft.None
	}
	write("tabraft_leader_id", "The leader's id, or 0 if this server knows none.", uint64(leader))
	write("tabraft_term", "Raft's term. It rises with each election.", st.Term)
	write("tabraft_voters", "Servers that vote.", votersOf(st.Configuration))
	write("tabraft_outdated_servers", "Members that run an older tabraft.", len(st.Outdated))
	write("tabraft_log_index", "The last log entry here.", st.LastIndex)
	write("tabraft_commit_index", "The last committed log entry, as far as this server knows.", st.CommitIndex)
	write("tabraft_applied_index", "The last log entry that the state machine has applied.", st.LastApplied)
	write("tabraft_snapshot_index", "The last log entry in the latest snapshot.", st.SnapshotIndex)
	write("tabraft_storage_silent_seconds", "How long the disk has not answered.", st.StorageSilent.Seconds())
	write("tabraft_apply_silent_seconds", "How far the state machine is behind.", st.ApplySilent.Seconds())
	count("tabraft_refused_commands_total", "Commands that have failed with ErrOverloaded.", st.Refused)
	count("tabraft_differing_results_total", "Commands whose result had other bytes than the leader's.", s.differing.Load())
	snapshotMetrics(st, write)
	write("tabraft_recovering", "1 while this server waits to bootstrap, or recovers from a loss of data.",
		number(st.Recovery.Phase != node.PhaseNormal || st.LastIndex == 0))
	write("tabraft_foreign_servers", "Servers with another history that this server refuses.", len(st.Foreign))
	own, ca, _ := s.certificates.read(time.Now()) // the error is logged elsewhere
	if own != nil {
		write("tabraft_certificate_expiry_timestamp_seconds", "When the server's certificate expires.",
			own.NotAfter.Unix())
	}
	if ca != nil {
		write("tabraft_ca_expiry_timestamp_seconds", "When the certificate of its CA expires.", ca.NotAfter.Unix())
	}
	writeEach := func(name, help string, value func(raft.ProgressStatus) any) {
		if isUp && len(st.Progress) > 0 {
			fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %[1]s gauge\n", name, help)
			for _, p := range st.Progress {
				fmt.Fprintf(&out, "%s{server=\"%d\"} %v\n", name, p.ID, value(p))
			}
		}
	}
	writeEach("tabraft_silent_seconds", "How long the leader has heard nothing from a server.",
		func(p raft.ProgressStatus) any { return silenceOf(st, p).Seconds() })
	writeEach("tabraft_lag_entries", "Committed entries that a server has not acknowledged to the leader.",
		func(p raft.ProgressStatus) any { return lagOf(st, p) })
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, _ = fmt.Fprint(w, out.String()) // an error means that the client has gone
}

// votersOf counts the voters. A joint configuration needs a majority of both of its sets, so a server that is being
// added does not let the cluster tolerate more failures yet.
func votersOf(conf raft.Configuration) int {
	if conf.Joint() {
		return min(len(conf.Voters), len(conf.Outgoing))
	}
	return len(conf.Voters)
}
