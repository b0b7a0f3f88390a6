package wal

import (
	"encoding/json"

	"tabraft/raft/node"
)

// recovery.go: stores a node.Recovery. It is an item of the same kind as Meta, with other JSON fields.
// Replaying an item changes only the fields that the item contains.

var _ node.RecoveryStorage = (*Log)(nil)

// IsNew reports whether the log has no term and no entries. It must be called before Load.
func (l *Log) IsNew() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stored.HardState.Term == 0
}

// BeginsWithEntries reports whether the log has entries, and no snapshot. It must be called before Load.
func (l *Log) BeginsWithEntries() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.stored.Snapshot == nil && (len(l.stored.Entries) > 0 || l.stored.Evicted != nil)
}

// LoadRecovery implements node.RecoveryStorage.
func (l *Log) LoadRecovery() node.Recovery {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.recovery
}

// SaveRecovery implements node.RecoveryStorage.
func (l *Log) SaveRecovery(r node.Recovery) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.recovery = r
	text := encodeJSON(r)
	l.add(itemMeta, len(text), false, func(b []byte) []byte { return append(b, text...) }, func(error) {})
}

func encodeJSON(value any) []byte {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err) // these types always marshal
	}
	return text
}

// The JSON names of the fields of node.Recovery that a Store sets.
const (
	fieldSuspect = "suspect"
	fieldLost    = "lost"
)

// noteDamage appends a record that sets a field of the Recovery, and passes it to the callback of Load.
func (s *Files) noteDamage(field, reason string, f func(record []byte) error) error {
	text := encodeJSON(map[string]string{field: reason})
	record := append(appendItemHeader(make([]byte, RecordHeader), itemMeta, len(text)), text...)
	finishRecord(record, s.header.salt[:], s.size)
	if err := write(s.log(), record, s.size); err != nil {
		return err
	}
	s.size += int64(len(record))
	return f(record[RecordHeader:])
}
