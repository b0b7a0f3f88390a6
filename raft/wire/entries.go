package wire

import (
	"encoding/binary"

	"tabraft/raft"
)

// minEntry is the length of the shortest entry.
const minEntry = 3

// invalidKind is an invalid entry kind, written for an entry that does not directly follow its predecessor. Indexes are
// not encoded, so the decoder would otherwise give such an entry a wrong index instead of rejecting it. The core never
// makes such entries.
const invalidKind = 0xff

// appendEntries encodes entries that follow the entry (index, term).
func appendEntries(dst []byte, index, term uint64, entries []raft.Entry) []byte {
	for i := range entries {
		e := &entries[i]
		index++
		kind := byte(e.Kind)
		if e.Index != index || e.Term < term {
			kind = invalidKind
		}
		dst = binary.AppendUvarint(dst, e.Term-term)
		dst = append(dst, kind)
		dst = appendBytes(dst, e.Data)
		term = e.Term
	}
	return dst
}

func entriesSize(term uint64, entries []raft.Entry) int {
	n := len(entries)
	for i := range entries {
		e := &entries[i]
		n += uvSize(e.Term-term) + bytesSize(e.Data)
		term = e.Term
	}
	return n
}

// entries reads entries into out. They follow the entry (index, term).
func (r *reader) entries(out []raft.Entry, index, term uint64, limit int) {
	if index+uint64(len(out)) < index {
		r.fail("entries", ErrMalformed, "index beyond 64 bits")
	}
	for i := range out {
		if kind, data := r.shortEntry(); data != nil {
			index++
			e := &out[i]
			e.Index, e.Term, e.Kind, e.Data = index, term, kind, data
			continue
		}
		delta := r.uv("entry term")
		if term+delta < term {
			r.fail("entry term", ErrMalformed, "beyond 64 bits")
		}
		kind := raft.EntryKind(r.byte("entry kind"))
		if kind > raft.EntrySession {
			r.fail("entry kind", ErrMalformed, "no kind %d", uint8(kind))
		}
		most := limit
		if kind == raft.EntrySession {
			most = max(limit, MaxCommand+MaxStamp)
		}
		data := r.bytes("entry data", most)
		if r.err != nil {
			return
		}
		index++
		term += delta
		out[i] = raft.Entry{Index: index, Term: term, Kind: kind, Data: data}
	}
}

// shortEntry is the fast path for the usual entry, which is valid, has the term of its predecessor, and has 1 to 127
// bytes of data. For any other entry, shortEntry reads nothing and returns nil.
func (r *reader) shortEntry() (raft.EntryKind, []byte) {
	b := r.buf[r.pos:]
	if len(b) <= minEntry || b[0] != 0 || raft.EntryKind(b[1]) > raft.EntrySession || b[2] == 0 || b[2] >= 0x80 {
		return 0, nil
	}
	end := minEntry + int(b[2])
	if end > len(b) {
		return 0, nil
	}
	r.pos += end
	return raft.EntryKind(b[1]), b[minEntry:end:end]
}
