package wire

import (
	"encoding/binary"

	"tabraft/raft"
)

// minEntry is the length of the shortest entry.
const minEntry = 3

// brokenKind is an invalid entry kind, written for an entry that does not directly follow its predecessor. Indexes are
// not encoded, so the decoder would otherwise give such an entry a wrong index instead of rejecting it. The core never
// makes such entries.
const brokenKind = 0xff

// appendEntries encodes entries that follow the entry (index, term).
func appendEntries(dst []byte, index, term uint64, entries []raft.Entry) []byte {
	for i := range entries {
		e := &entries[i]
		index++
		kind := byte(e.Kind)
		if e.Index != index || e.Term < term {
			kind = brokenKind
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
