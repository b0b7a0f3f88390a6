package kv

import (
	"encoding/binary"
	"hash/fnv"
	"maps"
	"slices"
)

// Sum returns a hash of the whole state: keys, values and owners, and the sessions with their order and
// results, as far as RedactedSnapshot keeps them. Maps that have applied the same commands have equal sums. Tests
// compare servers by them.
func (m *Map) Sum() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	h := fnv.New64a()
	var buf []byte
	flush := func() {
		h.Write(buf)
		buf = buf[:0]
	}
	buf = binary.AppendUvarint(append(buf, m.version), uint64(len(m.values.byKey)))
	for e := range m.values.all() {
		o := m.owners[e.Key]
		buf = binary.AppendUvarint(appendText(appendText(appendText(buf, e.Key), e.Value), o.name), o.since)
		flush()
	}
	for e := m.sessions.order.Front(); e != nil; e = e.Next() {
		s := e.Value.(*session)
		buf = binary.AppendUvarint(buf, s.id)
		buf = binary.AppendUvarint(buf, s.done)
		buf = binary.AppendUvarint(buf, uint64(len(s.results)))
		for _, seq := range slices.Sorted(maps.Keys(s.results)) {
			buf = s.results[seq].redacted().AppendTo(binary.AppendUvarint(buf, seq))
			flush()
		}
	}
	flush()
	return h.Sum64()
}
