package disk

import (
	"slices"

	"tabraft/raft"
	"tabraft/raft/node/wal"
)

// This file compares the logs of a room's idle servers. Each tab stores a server of its own, and one whose tab closed
// early lacks the later entries. Without a leader, a page can show only what its server knows to be committed.

// ChooseNewest is like Choose, but first offers the idle servers with the highest commit index. isLive reports whether
// a tab runs a server. Unlike the claims, it knows that of a suspended tab too.
func (d *Disk) ChooseNewest(room string, own raft.ID, isLive func(raft.ID) bool, take func(Server) (bool, error)) (
	accepted bool, err error) {
	return d.choose(room, own, take, func(candidates, free []Server) map[raft.ID]uint64 {
		if len(free) < 2 {
			return nil // without waiting for isLive
		}
		idle := slices.DeleteFunc(slices.Clone(free), func(s Server) bool { return isLive(s.ID) })
		if len(idle) < 2 {
			return nil
		}
		return d.commitIndexes(candidates, idle, own)
	})
}

// commitIndexes returns the stored commit indexes of the idle ones among the candidates, which are in the order of
// Choose. It omits the servers of another cluster than that of the first one with data, because their indexes mean
// something else. It returns nil if the tab's own server is in use, as just after a reload, so that it stays the first.
func (d *Disk) commitIndexes(candidates, idle []Server, own raft.ID) map[raft.ID]uint64 {
	commits, firstCluster := map[raft.ID]uint64{}, uint64(0)
	for _, s := range candidates {
		cluster, commit, err := uint64(0), uint64(0), error(ErrTaken)
		if slices.Contains(idle, s) {
			cluster, commit, err = d.readCommit(s.ID)
		}
		if err != nil && s.ID == own {
			return nil
		}
		if firstCluster == 0 && commit > 0 {
			firstCluster = cluster
		}
		if cluster == firstCluster {
			commits[s.ID] = commit
		}
	}
	return commits
}

// readCommit returns the cluster and the commit index that a server has stored. It does not take the server over.
func (d *Disk) readCommit(id raft.ID) (cluster, commit uint64, err error) {
	defer d.lockTake(id)() // other tabs must wait, or the open files would tell them that the server is running
	var store wal.Store = &records{disk: d, id: id, readOnly: true}
	if d.claims == nil {
		if store, err = d.openFiles(id); err != nil {
			return 0, 0, err
		}
	}
	defer store.Close()
	log, err := wal.Open(store)
	if err != nil {
		return 0, 0, err
	}
	defer log.Close()
	stored, err := log.Load()
	return log.Meta().Cluster, stored.HardState.Commit, err
}
