package sim

import "tabraft/raft"

// Committed entries are the same on all servers. Only a leader commits an entry for the first time.
// The entry is then on the disks of a quorum, and stays on the disks of a quorum.
//
// A server outside the committing quorum may still lose the entry. That server may not know the leader's term, so a
// delayed message from a former leader can replace the entry.

// committed returns the index of the last entry that any server has committed.
func (w *world) committed() uint64 { return uint64(len(w.commits)) - 1 }

func (w *world) checkCommit(s *server, was *raft.View) {
	for i := was.CommitIndex + 1; i <= s.view.CommitIndex; i++ {
		term, known := s.core.Term(i)
		if i <= w.committed() {
			if known && term != w.commits[i].Term {
				w.fail(ruleMachine, "server %d commits %d/%d where %d/%d was committed", s.name(), i, term, i, w.commits[i].Term)
			}
			continue
		}
		if was.Role != raft.Leader {
			w.fail(ruleCommitted, "server %d commits %d, which no leader did", s.name(), i)
		}
		es := s.core.Entries(i, i)
		if len(es) != 1 {
			w.fail(ruleCommitted, "server %d commits %d and has no such entry", s.name(), i)
		}
		w.commit(committedEntry{es[0], was.Term, s.conf})
		if i == s.view.CommitIndex {
			w.checkQuorum(i)
		}
	}
}

// checkQuorum checks that a quorum has stored a committed entry. It does not rely on the core's own count, which is
// under test. A server that has lost data counts as having the entry, because it may have stored the entry before the
// loss.
func (w *world) checkQuorum(index uint64) {
	f := &w.commits[index]
	for _, half := range [2][]raft.ID{f.conf.Voters, f.conf.Outgoing} {
		have := 0
		for _, id := range half {
			if s := w.servers[id-1]; s.disk.term(index) == f.Term || s.disk.base > index || s.loss.real {
				have++
			}
		}
		if len(half) > 0 && 2*have <= len(half) {
			w.fail(ruleQuorum, "%d/%d is committed by the leader of term %d, and only %d of the voters %d have stored it",
				index, f.Term, f.committedIn, have, half)
		}
	}
}

// checkReplacing checks that a server is allowed to replace or delete its log entry with the given index and term.
func (w *world) checkReplacing(s *server, index, term uint64) {
	if f := &w.commits[index]; f.Term == term && f.committedIn <= s.view.Term {
		w.fail(ruleCommitted, "server %d in term %d deletes %d/%d, which the leader of term %d has committed", s.name(),
			s.view.Term, index, term, f.committedIn)
	}
}

// checkDeleted checks the entries that a save has deleted from the index first on. Deleted entries that are committed
// must still be on the disks of a quorum.
func (w *world) checkDeleted(s *server, first uint64, terms []raft.Entry) {
	for i := range terms {
		e := &terms[i]
		if e.Index >= first && e.Index <= w.committed() && w.commits[e.Index].Term == e.Term &&
			s.disk.term(e.Index) != e.Term {
			w.checkQuorum(e.Index)
		}
	}
}

// checkSnapshotSave checks a save with a snapshot, which replaces everything on the disk.
func (w *world) checkSnapshotSave(s *server, save *raft.Save) {
	snap := save.Snapshot
	if snap.Index > w.committed() || w.commits[snap.Index].Term != snap.Term {
		w.fail(ruleSnapshot, "server %d stores a snapshot of %d/%d, which is not committed", s.name(), snap.Index, snap.Term)
	}
	if snap.Index <= s.disk.base {
		w.fail(ruleSnapshot, "server %d stores a snapshot of %d over one of %d", s.name(), snap.Index, s.disk.base)
	}
	if len(save.Entries) > 0 && save.Entries[0].Index != snap.Index+1 {
		w.fail(ruleDurable, "server %d: save %d goes on with %d after a snapshot of %d", s.name(), save.Seq,
			save.Entries[0].Index, snap.Index)
	}
}
