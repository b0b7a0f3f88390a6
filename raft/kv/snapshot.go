package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// snapshot.go: the whole state of a Map as bytes. A server that lacks the beginning of the log starts from a snapshot.

const (
	// SnapshotVersion is the newest version of the snapshot format. The first byte of a snapshot is the newest version
	// of commands that its map accepts.
	SnapshotVersion = Version
	// MaxSnapshot bounds the length of a snapshot, in bytes: a full map, all results that may be
	// remembered, and the sessions. It is less than the default of raft.Config.MaxSnapshotBytes,
	// the limit for a leader's snapshot.
	MaxSnapshot = 1 + 2*maxCount + MaxMap + MaxResults + MaxSessions*sessionOverhead

	// maxCount is the length of the longest unsigned varint.
	maxCount = binary.MaxVarintLen64
	// sessionOverhead bounds the length of a session without its results.
	sessionOverhead = 3 * maxCount
	// minEntry, minSession and minResult are the lengths of the shortest entry, session and result.
	minEntry, minSession, minResult = 3, 3, 4
)

// ErrSnapshotVersion: this code does not know the version of the snapshot.
var ErrSnapshotVersion = errors.New("unknown version")

// Snapshot returns the whole state: keys and values, and the sessions with their order and results.
// Equal states have equal snapshots, of at most MaxSnapshot bytes.
func (m *Map) Snapshot() []byte { return m.snapshot(func(r Result) Result { return r }) }

// RedactedSnapshot is like Snapshot, but has no values other than those that keys have now. A remembered result with a
// value, such as that of a Delete, is replaced. A repetition of its command still has no effect, but gets
// SessionExpired from a map that has restored the snapshot.
func (m *Map) RedactedSnapshot() []byte { return m.snapshot(Result.redacted) }

// redacted returns a result without its value. It keeps the size, on which the outcome of later commands depends.
func (r Result) redacted() Result {
	if !r.Found || r.Value == "" {
		return r
	}
	return Result{Code: SessionExpired, Value: strings.Repeat(" ", len(r.Value))}
}

func (m *Map) snapshot(asStored func(Result) Result) []byte {
	m.mu.RLock()
	defer m.mu.RUnlock()
	// This capacity suffices, because entries and results count more toward the limits than their encoding takes.
	dst := make([]byte, 0, 1+2*maxCount+m.bytes+m.sessions.bytes+m.sessions.order.Len()*sessionOverhead)
	dst = append(dst, m.version)
	dst = binary.AppendUvarint(dst, uint64(len(m.values.byKey)))
	for e := range m.values.all() {
		dst = appendText(appendText(dst, e.Key), e.Value)
		if m.version == 1 {
			continue
		}
		o := m.owners[e.Key]
		dst = appendText(dst, o.name)
		if o.name != "" {
			dst = binary.AppendUvarint(dst, o.since)
		}
	}
	dst = binary.AppendUvarint(dst, uint64(m.sessions.order.Len()))
	for e := m.sessions.order.Front(); e != nil; e = e.Next() {
		dst = e.Value.(*session).appendTo(dst, asStored)
	}
	return dst
}

func (s *session) appendTo(dst []byte, asStored func(Result) Result) []byte {
	dst = binary.AppendUvarint(dst, s.id)
	dst = binary.AppendUvarint(dst, s.done)
	dst = binary.AppendUvarint(dst, uint64(len(s.results)))
	next := s.done
	for _, seq := range slices.Sorted(maps.Keys(s.results)) {
		dst = binary.AppendUvarint(dst, seq-next)
		dst = asStored(s.results[seq]).AppendTo(dst)
		next = seq + 1
	}
	return dst
}

// Restore sets the map to a state that Snapshot returned. Any other bytes cause an error, and the
// map stays as it is. Restore does not retain the slice.
func (m *Map) Restore(snapshot []byte) error {
	if len(snapshot) > MaxSnapshot {
		return fmt.Errorf("kv: snapshot of %d bytes, at most %d", len(snapshot), MaxSnapshot)
	}
	r := reader{buf: snapshot}
	version := r.byte("version")
	if r.err == nil && (version == 0 || version > SnapshotVersion) {
		r.err = fmt.Errorf("%w %d, this server reads %d and earlier ones", ErrSnapshotVersion, version, SnapshotVersion)
	}
	values, owners, bytes := r.values(version)
	ss := r.sessions()
	r.end()
	if r.err != nil {
		return fmt.Errorf("kv: snapshot: %w", r.err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.values, m.owners, m.bytes, m.sessions, m.version = values, owners, bytes, ss, version
	m.ownedChanges++
	return nil
}

// values reads the keys, with their values and owners. The keys are in the order of their bytes.
func (r *reader) values(version uint8) (values entries, owners map[string]owner, bytes int) {
	n := r.count("entries", MaxMap/entryOverhead, minEntry)
	values, owners = entries{byKey: make(map[string]*Entry, n)}, make(map[string]owner)
	last := ""
	for range n {
		key, value := r.text("key", MaxKey, ErrKeyTooLarge), r.text("value", MaxValue, ErrValueTooLarge)
		if key <= last {
			r.fail("key out of order")
		}
		if bytes += entryOverhead + len(key) + len(value); bytes > MaxMap {
			r.fail("more than a map may hold")
		}
		if version > 1 {
			if name := r.text("owner", MaxOwner, ErrMalformed); name != "" {
				owners[key] = owner{name, r.uv("since")}
			}
		}
		if r.err != nil {
			return entries{}, nil, 0
		}
		values.set(key, value)
		last = key
	}
	return values, owners, bytes
}

// sessions reads the sessions, the least recently used one first.
func (r *reader) sessions() sessions {
	ss := newSessions()
	for range r.count("sessions", MaxSessions, minSession) {
		s := r.session()
		if r.err == nil && ss.byID[s.id] != nil {
			r.fail("session twice")
		}
		if r.err != nil {
			break
		}
		ss.byID[s.id] = ss.order.PushBack(s)
		if ss.bytes += s.bytes; ss.bytes > MaxResults {
			r.fail("more results than may be remembered")
		}
	}
	return ss
}

func (r *reader) session() *session {
	s := &session{id: r.uv("session"), done: r.uv("done")}
	n := r.count("results", MaxOutstanding, minResult)
	s.results = make(map[uint64]Result, n)
	next := s.done
	for range n {
		seq := next + r.uv("seq")
		result := r.result()
		if seq < next || seq-s.done >= MaxOutstanding {
			r.fail("seq")
		}
		if r.err != nil {
			break
		}
		s.add(seq, result)
		next = seq + 1
	}
	return s
}
