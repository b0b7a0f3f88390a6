package sim

import (
	"slices"

	"tabraft/raft"
)

// disk.go: a server's durable state, and its unfinished saves.

type disk struct {
	hard     raft.HardState
	snapshot *raft.Snapshot
	base     uint64       // the snapshot's index, or 0
	entries  []raft.Entry // from base+1 on

	replayed raft.Stored // with Settings.Wire: the same state, rebuilt from encoded saves

	// These fields belong to the server's current incarnation.
	writing    []*raft.Save // saves that the core has emitted and that are not stored yet
	unreported []uint64     // numbers of the stored saves that the core has not been told of
	lastSave   raft.Save    // the last save that the core emitted
}

// last returns the index of the last stored entry.
func (d *disk) last() uint64 { return d.base + uint64(len(d.entries)) }

// term returns the term of the stored entry at index, or 0 if it is not known.
func (d *disk) term(index uint64) uint64 {
	switch {
	case index == d.base && index > 0:
		return d.snapshot.Term
	case index <= d.base || index > d.last():
		return 0
	}
	return d.entries[index-d.base-1].Term
}

// stored returns the durable state from which a server restarts. It shares no slice with the disk.
func (d *disk) stored() raft.Stored {
	return raft.Stored{HardState: d.hard, Snapshot: d.snapshot, Entries: slices.Clone(d.entries)}
}

// reset replaces everything on the disk.
func (d *disk) reset(st raft.Stored) {
	*d = disk{hard: st.HardState, snapshot: st.Snapshot, entries: slices.Clone(st.Entries)}
	if st.Snapshot != nil {
		d.base = st.Snapshot.Index
	}
	d.replayed = d.stored()
}

// dropPendingSaves drops the unfinished saves, which a crash loses.
func (d *disk) dropPendingSaves() { d.writing, d.unreported = nil, nil }

// write stores the oldest unfinished save.
func (w *world) write(s *server) {
	d := &s.disk
	save := d.writing[0]
	d.writing = slices.Delete(d.writing, 0, 1)
	if w.bug != reportEarly {
		d.unreported = append(d.unreported, save.Seq)
	}
	d.hard = save.HardState
	if w.set.Wire && w.bug == noBug {
		w.replay(s, save)
	}
	if save.Snapshot != nil {
		w.checkSnapshotSave(s, save)
		old := d.entries
		d.snapshot, d.base = save.Snapshot, save.Snapshot.Index
		d.entries = slices.Clone(save.Entries)
		w.checkDeleted(s, d.base+1, old)
		return
	}
	if len(save.Entries) == 0 {
		return
	}
	first := save.Entries[0].Index
	if first > d.last()+1 || first <= d.base {
		w.fail(ruleDurable, "server %d: save %d begins at %d, the disk has %d to %d", s.name(), save.Seq, first, d.base+1,
			d.last())
	}
	kept := d.entries[:first-d.base-1]
	if deleted := d.entries[len(kept):]; len(deleted) > 0 {
		deleted = slices.Clone(deleted)
		d.entries = append(kept, save.Entries...)
		w.checkDeleted(s, first, deleted)
		return
	}
	d.entries = append(kept, save.Entries...)
}
