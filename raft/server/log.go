package server

import (
	"bytes"
	"encoding/gob"
	"errors"
	"reflect"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/lineage"
	"tabraft/raft/node"
)

// log.go: log messages for the operator, which say what has happened and what to do about it.

// remindInterval is the time between two checks of the certificates, and between two messages about a recovery that
// does not end.
const remindInterval = time.Minute

// refusalInterval is the shortest time between two log messages about rejected Raft messages.
const refusalInterval = 10 * time.Second

// logEvent logs one of the node's events.
func (s *Server) logEvent(e node.Event) {
	s.logSnapshot(e)
	switch e.Kind {
	case node.EventRole:
		if e.Role == raft.Candidate {
			s.log.Info("starting an election", "term", e.Term)
		}
		s.noteLeader(Leadership{uint64(e.Peer), e.Term, e.Role == raft.Leader})
	case node.EventMembers:
		if conf := s.node.Status().Configuration; !conf.Joint() && conf.String() != s.members && len(conf.Voters) > 0 {
			s.members = conf.String()
			s.log.Info("members", "voters", decimalIDs(conf.Voters), "learners", decimalIDs(conf.Learners))
		}
	case node.EventRecovery:
		s.network.SendStorageReports()
		r := s.node.Status().Recovery
		if r.Phase == node.PhaseNormal && s.phase > node.PhaseBootstrap {
			s.log.Info("recovered: this server has caught up with the leader")
		}
		s.phase = r.Phase
		if r.Phase != node.PhaseBootstrap {
			dropProposal(s.dir)
		}
		if s.reminder != nil {
			s.reminder.Stop()
		}
		if r.Phase == node.PhaseSurvey && len(r.Waiting) > 0 { // the servers may be about to connect
			s.reminder = time.AfterFunc(time.Second, func() { s.logRecovery(r) })
		} else {
			s.logRecovery(r)
		}
	case node.EventStorage:
		if e.Err != nil {
			s.log.Warn("the disk is slow", "error", e.Err)
		}
	case node.EventSlowApply:
		s.logSlowApply(e)
	case node.EventLoading:
		if e.Size > 0 {
			s.log.Info("restoring a snapshot: commands and reads at this server wait", "index", e.Index, "bytes", e.Size)
		} else {
			s.log.Info("replaying the log: commands and reads at this server wait", "index", e.Index)
		}
	case node.EventDatabase:
		if e.Err == nil {
			s.log.Info("resuming with the database", "index", e.Index)
		} else {
			s.log.Warn("the database will be rebuilt from the log, unless it turns out to be another cluster's",
				"reason", e.Err)
		}
	case node.EventResultsDiffer:
		if !isGob(e.Result) && s.differing.Add(1) == 1 {
			s.logDifferingResults("index", e.Index)
		}
	case node.EventExpired:
		s.log.Warn("removing a server that was away for too long", "server", uint64(e.Peer))
	case node.EventForeign:
		s.logRivals()
	case node.EventRejected, node.EventNotYet:
		if (e.Kind == node.EventRejected || s.phase == node.PhaseNormal) && time.Since(s.refusedAt) >= refusalInterval {
			s.refusedAt = time.Now()
			s.log.Warn("refused", "server", uint64(e.Peer), "reason", e.Err)
		}
	case node.EventStopped:
		s.noteLeader(Leadership{Term: s.leadership.Term})
		switch {
		case errors.Is(e.Err, node.ErrRemoved):
			s.log.Warn("this server is not a member of the cluster: to add one, start it with Join and an empty directory")
		case errors.Is(e.Err, recovery.ErrOutvoted):
			s.log.Warn("stopping, because most voters have another history. Check the list of addresses. If they have "+
				"lost their data by accident, restore a backup of this directory (BackupDir). If they have the right "+
				"data, move this directory away and start again with Join", "directory", s.dir)
		case errors.Is(e.Err, node.ErrSuperseded):
			s.log.Warn("stopping, because another history has replaced this one. The directory is kept, and BackupDir "+
				"saves its writes. If the other history serves, move this directory away and start again with Join. "+
				"To keep this one instead, stop the other's servers. Then start a quorum of this one's with "+
				"AcceptLoss, or restore a backup of this directory",
				"directory", s.dir, "error", e.Err)
		}
	}
}

func (s *Server) logSlowApply(e node.Event) {
	switch {
	case e.Err == nil:
		s.log.Info("the state machine has caught up", "index", e.Index)
	case e.Peer != raft.None:
		s.log.Warn("handing leadership over, because the state machine is behind", "server", uint64(e.Peer))
	default:
		s.log.Warn("commands and reads at this server wait: find out what Apply waits for, which may be Snapshot, "+
			"Restore or a View. A backlog clears by itself; otherwise restart the server", "index", e.Index, "error", e.Err)
	}
}

// isGob reports whether a result is a value in encoding/gob. Each process numbers its types in the order of their first
// use, so equal values have other bytes on other servers.
func isGob(result []byte) bool {
	return gob.NewDecoder(bytes.NewReader(result)).DecodeValue(reflect.Value{}) == nil
}

func (s *Server) logDifferingResults(pairs ...any) {
	s.log.Warn("this server and the leader have got different bytes as the result of one command. That is harmless "+
		"if only the encoding varies, so compare their states. If those differ, look for map order, clocks and "+
		"randomness in Apply, and for state that Snapshot or Restore leaves out", pairs...)
}

func (s *Server) noteLeader(l Leadership) {
	switch was := s.leadership; {
	case l == was || l.Leader == 0 && was.Leader == 0:
		return
	case l.Self:
		s.log.Info("this server is the leader", "term", l.Term)
	case l.Leader != 0:
		s.log.Info("following a leader", "leader", l.Leader, "term", l.Term)
	default:
		s.log.Info("lost the leader", "leader", was.Leader, "term", was.Term)
	}
	s.leadership = l
	s.beginTenure(l.Self)
	s.changes.put(l)
}

func (s *Server) logRecovery(r node.RecoveryStatus) {
	switch {
	case len(r.Mismatched) > 0:
		s.log.Warn("cannot bootstrap: start all servers with the same list of addresses, the same backup, and the "+
			"same release of tabraft",
			"differing", decimalIDs(r.Mismatched))
	case r.Reason == node.ErrSuperseded.Error():
		s.log.Warn("out of service, because another history has replaced this one: telling the other members")
	case r.Reason == unfinishedRestore && s.node.Status().Cluster == 0:
		s.log.Warn(unfinishedRestore, "directory", s.dir)
	case r.Phase == node.PhaseBootstrap && r.Reason != "":
		s.log.Warn("this server has had data, so it does not start an empty cluster: start the other servers. If "+
			"there are none, move this directory away and restore a backup. BackupDir makes one from a snapshot that "+
			"is left", "reason", r.Reason, "waiting", decimalIDs(r.Waiting))
	case r.Phase == node.PhaseBootstrap:
		s.log.Info("the directory is empty: waiting for all other servers to bootstrap a cluster, or for one that "+
			"has it. To start a new or restored cluster without them, set BootstrapWithMajority",
			"waiting", decimalIDs(r.Waiting))
	case r.Phase == node.PhaseSurvey && len(r.Waiting) == 0 && r.Reason == recovery.EmptyStorage:
		s.log.Info("joining the cluster: this server does not vote until a leader has sent it the log")
	case r.Phase == node.PhaseSurvey && len(r.Waiting) == 0:
		s.log.Info("this server may have lost data, and does not vote until a leader has committed without it",
			"reason", r.Reason)
	case r.Phase == node.PhaseMajorityLost:
		s.log.Warn("a majority of the servers has lost data, so acknowledged commands may be gone: put their "+
			"directories back, restore a backup, or call AcceptLoss to go on with the most complete log",
			"reason", r.Reason)
	case len(r.Waiting) > 0:
		s.log.Warn("this server may have lost data, and waits for servers that may have it: start the missing "+
			"servers, see whether they refuse this one, and take removed ones off the list. "+
			"If they are gone for good, call AcceptLoss or, "+
			"if no majority is left, restore a backup",
			"reason", r.Reason, "waiting", decimalIDs(r.Waiting))
	case r.Phase == node.PhaseCatchUp:
		s.log.Info("recovering: catching up with the leader", "reason", r.Reason)
	}
}

// logJoining explains why a server with Join and an empty directory does nothing yet.
func (s *Server) logJoining() {
	if st := s.node.Status(); st.LastIndex == 0 && st.Recovery.Phase == node.PhaseNormal {
		others := slices.DeleteFunc(s.network.Servers(), func(id raft.ID) bool { return id == st.ID })
		s.log.Info("the directory is empty and Join is set: waiting for a running cluster. If there is none, leave "+
			"out Join to start or restore one", "waiting", decimalIDs(others))
	}
}

func (s *Server) logRivals() {
	for _, rival := range s.node.Rivals() {
		kind, relation := "of another cluster", "unknown"
		if rival.Report.Cluster == s.node.Status().Cluster {
			kind = "that has committed other commands"
		}
		switch {
		case rival.Verdict == lineage.Stop:
			continue
		case rival.Verdict == lineage.Prevail:
			relation = "predecessor"
		case rival.Descends:
			relation = "successor"
		}
		s.log.Warn("ignoring a server "+kind+": keep the side that clients should use. Stop the other side's servers, "+
			"move their directories away, and start them with Join", "server", uint64(rival.ID),
			"address", rival.Address, "relation", relation, "serving", rival.Report.HasLeader())
	}
}

// repeatWarnings repeats the warnings about conditions that persist, until the server stops.
func (s *Server) repeatWarnings() {
	tick := time.NewTicker(remindInterval)
	defer tick.Stop()
	for {
		s.logJoining()
		select {
		case now := <-tick.C:
			s.certificates.check(now, s.log)
			s.logRecovery(s.node.Status().Recovery)
			s.logRivals()
			if count := s.differing.Load(); count > 0 {
				s.logDifferingResults("commands", count)
			}
		case <-s.Done():
			return
		}
	}
}

// decimalIDs converts ids to plain numbers, so that they are logged in decimal, as in the Config.
func decimalIDs(ids []raft.ID) []uint64 {
	all := make([]uint64, len(ids))
	for i, id := range ids {
		all[i] = uint64(id)
	}
	return all
}
