package reference

import (
	"fmt"
	"slices"

	"tabraft/raft"
	"tabraft/raft/lab/tester"
	"tabraft/raft/wire"
)

// The Persister holds the core's state as one record of package wire, and the service's state as the snapshot.

// load reads the stored state. If there is none, it returns the state of a new cluster, whose log begins with a
// configuration of all servers.
func load(p *tester.Persister, servers int) (raft.Stored, error) {
	record := p.ReadRaftState()
	if len(record) == 0 {
		conf := raft.Configuration{}
		for i := range servers {
			conf.Voters = append(conf.Voters, raft.ID(i+1))
		}
		return raft.Stored{
			HardState: raft.HardState{Term: 1, Commit: 1},
			Entries:   []raft.Entry{{Index: 1, Term: 1, Kind: raft.EntryConfiguration, Data: conf.Encode()}},
		}, nil
	}
	var st raft.Stored
	if err := wire.ReplaySave(&st, record); err != nil {
		return st, fmt.Errorf("the stored state: %w", err)
	}
	// After a restart, the server learns from a leader which entries after the snapshot are
	// committed, as in the course. The course's tester of 2025 cannot handle entries that are
	// applied immediately after Make is called.
	st.HardState.Commit = 1
	if s := st.Snapshot; s != nil {
		st.HardState.Commit = s.Index
		if len(s.Data) != 8 {
			return st, fmt.Errorf("the stored state has %d bytes for a command's number", len(s.Data))
		}
		s.Data = append(s.Data, p.ReadSnapshot()...)
	}
	return st, nil
}

// save persists the state that the core has returned. The caller holds the lock.
func (rf *Raft) save(s *raft.Save) {
	st := &rf.stored
	st.HardState = s.HardState
	switch {
	case s.Snapshot != nil:
		st.Snapshot, st.Entries = s.Snapshot, slices.Clone(s.Entries)
	case len(s.Entries) > 0:
		keep := s.Entries[0].Index - 1
		if st.Snapshot != nil {
			keep -= st.Snapshot.Index
		}
		st.Entries = append(st.Entries[:keep], s.Entries...)
	}
	whole := raft.Save{HardState: st.HardState, Entries: st.Entries}
	if st.Snapshot == nil {
		rf.persister.Save(wire.AppendSave(nil, &whole), nil)
		return
	}
	meta := *st.Snapshot
	meta.Data = meta.Data[:8]
	whole.Snapshot = &meta
	rf.persister.Save(wire.AppendSave(nil, &whole), serviceState(st.Snapshot))
}
