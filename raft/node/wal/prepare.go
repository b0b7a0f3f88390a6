package wal

import (
	"bytes"
	"errors"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/wire"
)

// prepare.go: replaces a long log without stalling saves. The save of a snapshot contains all entries after the
// snapshot, and there are many if taking the snapshot was slow. Prepare writes those entries to the spare file in
// advance, while saves continue in the log. The snapshot's save then adds only the remaining entries and the header.
// The old log is emptied in the background.

var _ node.Preparer = (*Log)(nil)

var errNotPrepared = errors.New("wal: another snapshot has come in between")

// stager is a Store that can write the next log beside the current one. stage may be called at the same time as the
// methods of Store.
type stager interface {
	// stage durably writes a record of the next log. If first is set, it discards all records that were staged before.
	stage(record []byte, first bool) error
	// promote replaces the log with the staged records, followed by the given record.
	promote(record []byte) error
}

// preparation describes the staged records: a snapshot, and the entries after it up to the index last.
type preparation struct {
	snapshot *raft.Snapshot
	last     uint64
}

// Prepare implements node.Preparer.
func (l *Log) Prepare(snapshot *raft.Snapshot, entries []raft.Entry) error {
	store, ok := l.store.(stager)
	if !ok {
		return errors.ErrUnsupported
	}
	save := raft.Save{Snapshot: snapshot, Entries: entries}
	if last := len(entries) - 1; last >= 0 {
		save.HardState = raft.HardState{Term: entries[last].Term, Commit: entries[last].Index}
	} else if snapshot != nil {
		save.HardState = raft.HardState{Term: snapshot.Term, Commit: snapshot.Index}
	} else {
		return nil
	}
	l.mu.Lock()
	if snapshot != nil && !l.replace && !l.replacing {
		l.prepared = &preparation{snapshot: snapshot}
	}
	p := l.prepared
	l.mu.Unlock()
	if p == nil {
		return errNotPrepared
	}
	record := appendItemHeader(make([]byte, RecordHeader), itemSave, wire.SaveSize(&save))
	err := store.stage(wire.AppendSave(record, &save), snapshot != nil)
	l.mu.Lock()
	defer l.mu.Unlock()
	p.last = save.HardState.Commit
	if err != nil {
		l.prepared = nil
	}
	return err
}

// unpreparedPart returns the part of a snapshot's save that Prepare has not written, and whether that part follows
// staged records. The caller holds l.mu.
func (l *Log) unpreparedPart(s *raft.Save) (rest *raft.Save, staged bool) {
	p := l.prepared
	l.prepared = nil
	if p == nil || p.snapshot.Index != s.Snapshot.Index ||
		!bytes.Equal(p.snapshot.Data, s.Snapshot.Data) || p.last-p.snapshot.Index > uint64(len(s.Entries)) {
		return s, false
	}
	return &raft.Save{HardState: s.HardState, Entries: s.Entries[p.last-p.snapshot.Index:]}, true
}

// spare is the file that does not have the log.
func (s *Files) spare() File { return s.files[1-s.at] }

// clearSpare empties the spare file, unless it is already empty. The caller holds s.spareMu.
func (s *Files) clearSpare() error {
	s.staged = nil
	if !s.spareUsed {
		return nil
	}
	err := emptyFile(s.spare())
	s.spareUsed = err != nil
	return err
}

func (s *Files) stage(record []byte, first bool) error {
	s.spareMu.Lock()
	defer s.spareMu.Unlock()
	if first {
		if err := s.clearSpare(); err != nil {
			return err
		}
		h := newHeader(s.header.generation+1, headerSize)
		s.staged, s.spareUsed = &h, true
	}
	return s.addStaged(record)
}

func (s *Files) addStaged(record []byte) error {
	h := s.staged
	if h == nil {
		return errNotPrepared
	}
	finishRecord(record, h.salt[:], h.whole)
	if err := write(s.spare(), record, h.whole); err != nil {
		return errors.Join(err, s.clearSpare()) // free the space, because the disk may be full
	}
	h.whole += int64(len(record))
	return nil
}

// promote implements stager. It destroys the old log's header before it returns, so the old log cannot be loaded again.
func (s *Files) promote(record []byte) error {
	s.spareMu.Lock()
	defer s.spareMu.Unlock()
	if err := s.addStaged(record); err != nil {
		return err
	}
	if err := write(s.spare(), s.staged.bytes(), 0); err != nil {
		return errors.Join(err, s.clearSpare())
	}
	s.at, s.header, s.size, s.staged = 1-s.at, *s.staged, s.staged.whole, nil
	if err := write(s.spare(), make([]byte, len(magic)), 0); err != nil {
		return err
	}
	s.clearing.Go(func() {
		s.spareMu.Lock()
		defer s.spareMu.Unlock()
		if s.staged == nil {
			_ = s.clearSpare() // after an error, the spare file's next use tries again
		}
	})
	return nil
}

func (d *Dir) promote(record []byte) error {
	if err := d.Files.promote(record); err != nil {
		return err
	}
	d.reserved = 0
	return d.writeLength()
}
