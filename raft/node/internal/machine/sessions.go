package machine

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"tabraft/raft"
)

// sessions.go: drops the commands that the log has twice. Each incarnation of a server has one session, and its
// commands are entries of the kind raft.EntrySession:
//
//	server uv, session uv, seq uv, done uv, command
//
// An entry of session 0 opens a session. It changes nothing, but its index is higher than the id of every earlier
// session of that server. So the table needs only the latest session of each server, and no session that is in use
// ever expires.
//
// The table holds no results, because the server that proposed a command also applies it and so computes the result,
// which may have any size. A server depends on the leader's reply only if it installs a snapshot that covers its own
// command: see node.ErrResultLost.

// SessionWindow bounds the distance between a command's Seq and Done, and so the size of the table.
const SessionWindow = 1 << 20

var errTable = errors.New("its table of sessions is malformed")

// Stamp is a node.Stamp.
type Stamp struct{ Session, Seq, Done uint64 }

// AppendStamp appends the beginning of an EntrySession.
func AppendStamp(dst []byte, server raft.ID, s Stamp) []byte {
	for _, v := range [...]uint64{uint64(server), s.Session, s.Seq, s.Done} {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

// CutStamp splits the data of an EntrySession. Malformed data has the zero Stamp, so every server ignores it.
func CutStamp(data []byte) (server raft.ID, s Stamp, command []byte) {
	r := varints{rest: data}
	server, s = raft.ID(r.next()), Stamp{r.next(), r.next(), r.next()}
	if r.failed || s.Seq-s.Done >= SessionWindow {
		return raft.None, Stamp{}, nil
	}
	return server, s, r.rest
}

// OpensSession reports whether the data of an EntrySession has the session 0.
func OpensSession(data []byte) bool {
	_, n := binary.Uvarint(data)
	return n > 0 && n < len(data) && data[n] == 0
}

// varints reads a sequence of unsigned varints. failed is set once one of them is malformed.
type varints struct {
	rest   []byte
	failed bool
}

func (r *varints) next() uint64 {
	v, n := binary.Uvarint(r.rest)
	if n <= 0 {
		r.failed = true
		return 0
	}
	r.rest = r.rest[n:]
	return v
}

// sessionTable is replicated state: the latest session of each server.
type sessionTable map[raft.ID]*appliedSession

// appliedSession records which commands of a session were executed. id is the Stamp.Session, and done the highest
// Stamp.Done so far.
type appliedSession struct {
	id, done uint64
	applied  []uint64 // the executed sequence numbers from done on, in ascending order
}

// Verdict says whether an entry is executed, or why not.
type Verdict uint8

const (
	Executed Verdict = iota
	Duplicate
	Expired
)

// admit decides whether a command is to be executed, and records its sequence number in the server's session.
func (t sessionTable) admit(server raft.ID, stamp Stamp) Verdict {
	s := t[server]
	if s == nil || stamp.Session > s.id {
		s = &appliedSession{id: stamp.Session}
		t[server] = s
	}
	if stamp.Session < s.id {
		return Expired
	}
	if stamp.Done > s.done {
		keep, _ := slices.BinarySearch(s.applied, stamp.Done)
		s.done, s.applied = stamp.Done, s.applied[keep:]
	}
	at, found := len(s.applied), false
	if at > 0 && stamp.Seq <= s.applied[at-1] {
		at, found = slices.BinarySearch(s.applied, stamp.Seq)
	}
	if found || stamp.Seq < s.done {
		return Duplicate
	}
	s.applied = slices.Insert(s.applied, at, stamp.Seq)
	return Executed
}

// encode serializes the table as unsigned varints. Each session has its server, id, done, the count of applied sequence
// numbers, and each applied number minus done.
func (t sessionTable) encode() (b []byte) {
	for _, server := range slices.Sorted(maps.Keys(t)) {
		s := t[server]
		for _, v := range [...]uint64{uint64(server), s.id, s.done, uint64(len(s.applied))} {
			b = binary.AppendUvarint(b, v)
		}
		for _, seq := range s.applied {
			b = binary.AppendUvarint(b, seq-s.done)
		}
	}
	return b
}

func decodeSessionTable(b []byte) (sessionTable, error) {
	t, r := sessionTable{}, varints{rest: b}
	for len(r.rest) > 0 && !r.failed {
		server, s := raft.ID(r.next()), &appliedSession{id: r.next(), done: r.next()}
		for count := r.next(); count > 0 && !r.failed; count-- {
			s.applied = append(s.applied, s.done+r.next())
		}
		t[server] = s
	}
	if r.failed {
		return nil, errTable
	}
	return t, nil
}
