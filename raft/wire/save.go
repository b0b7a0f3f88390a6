package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"tabraft/raft"
)

// SaveVersion is the newest version of the save format, the first byte of each save. A save has the lowest
// version that can express it, because each value has one encoding.
const (
	SaveVersion    = 5 // the save has an external snapshot
	sessionVersion = 4 // the save has a raft.EntrySession
	upgradeVersion = 3 // the save has a raft.EntryUpgrade
	plainVersion   = 2
)

// AppendSave appends s as a record for storage. The record may have any length. The entries must follow one another,
// and their terms must not fall. The core guarantees this, and ReplaySave refuses other records.
func AppendSave(dst []byte, s *raft.Save) []byte {
	dst = AppendSaveHead(slices.Grow(dst, SaveSize(s)), s)
	if s.Snapshot != nil {
		dst = append(dst, s.Snapshot.Data...)
	}
	return AppendSaveTail(dst, s)
}

// AppendSaveHead appends the part of a record that precedes the snapshot's data. Together with AppendSaveTail, it lets
// a caller avoid copying a large snapshot.
func AppendSaveHead(dst []byte, s *raft.Save) []byte {
	dst = append(dst, saveVersion(s))
	dst = binary.AppendUvarint(dst, s.HardState.Term)
	dst = binary.BigEndian.AppendUint64(dst, uint64(s.HardState.Vote))
	dst = binary.AppendUvarint(dst, s.HardState.Commit)
	return appendSnapshot(dst, s.Snapshot)
}

// AppendSaveTail appends the part of a record that follows the snapshot's data.
func AppendSaveTail(dst []byte, s *raft.Save) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s.Entries)))
	if len(s.Entries) == 0 {
		return dst
	}
	first := s.Entries[0].Index
	dst = binary.AppendUvarint(dst, first)
	return appendEntries(dst, first-1, 0, s.Entries)
}

func saveVersion(s *raft.Save) byte {
	if s.Snapshot != nil && s.Snapshot.External {
		return SaveVersion
	}
	version := byte(plainVersion)
	for i := range s.Entries {
		switch s.Entries[i].Kind {
		case raft.EntrySession:
			return sessionVersion
		case raft.EntryUpgrade:
			version = upgradeVersion
		}
	}
	return version
}

// SaveSize returns the exact length of the record that AppendSave makes of s, in bytes.
func SaveSize(s *raft.Save) int {
	n := 1 + uvSize(s.HardState.Term) + 8 + uvSize(s.HardState.Commit) + snapshotSize(s.Snapshot) +
		uvSize(uint64(len(s.Entries)))
	if len(s.Entries) > 0 {
		n += uvSize(s.Entries[0].Index) + entriesSize(0, s.Entries)
	}
	return n
}

// ReplaySave applies a record to st, the state after all earlier records. st is the zero Stored
// before the first record. The data of the entries and of the snapshot aliases the record, which
// must not change afterwards.
//
// ReplaySave returns ErrOrder for a record that no correct core can have written after the earlier ones. Such a record
// leaves a gap in the log, lowers the term, changes the vote within a term, goes back to an earlier snapshot, or
// deletes a committed entry. After an error, st is unchanged.
func ReplaySave(st *raft.Stored, record []byte) error {
	if err := replay(st, record); err != nil {
		return fmt.Errorf("wire: save: %w", err)
	}
	return nil
}

func replay(st *raft.Stored, record []byte) error {
	r := reader{buf: record}
	version := r.byte("version")
	if r.err == nil && (version > SaveVersion || version < plainVersion) {
		r.fail("version", ErrVersion, "it has version %d, this server reads %d", version, SaveVersion)
	}
	s := raft.Save{HardState: raft.HardState{Term: r.uv("term"), Vote: raft.ID(r.uint64("vote")), Commit: r.uv("commit")}}
	if s.Snapshot = r.snapshot(); s.Snapshot != nil {
		s.Snapshot.External = version == SaveVersion
	}
	// The new entries are first appended after the old entries. They overwrite conflicting entries only when all checks
	// have passed.
	var all []raft.Entry
	var first uint64
	old := len(st.Entries)
	if n := r.count("entries", math.MaxInt32, minEntry); n > 0 {
		if first = r.uv("first"); r.err == nil && first == 0 {
			r.fail("first", ErrMalformed, "no entry has index 0")
		}
		if r.err != nil {
			return r.err
		}
		if s.Snapshot != nil {
			old, all = 0, make([]raft.Entry, n)
		} else {
			all = slices.Grow(st.Entries, n)[:old+n]
		}
		s.Entries = all[old:]
		r.entries(s.Entries, first-1, 0, math.MaxInt32)
	}
	r.end()
	if r.err == nil && version != saveVersion(&s) {
		r.fail("version", ErrMalformed, "version %d does not fit the entries", version)
	}
	if r.err != nil {
		return r.err
	}
	if err := checkSaveOrder(st, &s); err != nil {
		return err
	}
	st.HardState = s.HardState
	switch {
	case s.Snapshot != nil:
		st.Snapshot, st.Entries = s.Snapshot, all
	case len(s.Entries) > 0:
		if keep := int(first - base(st) - 1); keep < old {
			end := keep + copy(all[keep:], s.Entries)
			clear(all[end:])
			all = all[:end]
		}
		st.Entries = all
	}
	return nil
}
