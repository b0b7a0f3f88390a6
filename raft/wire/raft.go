package wire

import (
	"encoding/binary"
	"slices"

	"tabraft/raft"
)

const (
	// minMessage is the length of the shortest message.
	minMessage = 9
	// flagReject, flagForce and flagExternal are the bits of a message's flags.
	flagReject   = 1
	flagForce    = 2
	flagExternal = 4
	// countSize bounds the encoded length of each count at the beginning of a Raft frame's body.
	countSize = 3
)

const (
	// EntryOverhead bounds the encoded length of an entry, not counting its data, in bytes.
	EntryOverhead = 10 + 1 + 3
	// MessageOverhead bounds the encoded length of a message, not counting its entries or its chunk, in bytes.
	MessageOverhead = 2 + 6*binary.MaxVarintLen64 + countSize
	// MaxAppend bounds the entries of a message, in bytes, with EntryOverhead for each entry. A
	// message within this bound always fits into a frame.
	MaxAppend = MaxFrame - HeaderSize - 2*countSize - MessageOverhead
)

// AppendRaft appends a frame with one or more messages, which have the same From and To. The
// entries of a message must follow its LogIndex without a gap, and their terms must not fall. The
// core guarantees this, and Decode refuses other frames. Only an InstallSnapshot is sent with its
// Chunk. If it has no Chunk, an empty one is sent, which the core refuses.
func AppendRaft(dst []byte, cluster uint64, messages []raft.Message) []byte {
	dst = slices.Grow(dst, SizeRaft(messages))
	entries := 0
	for i := range messages {
		entries += len(messages[i].Entries)
	}
	h := Header{Cluster: cluster}
	if len(messages) > 0 {
		h.From = messages[0].From
	}
	dst = appendHeader(dst, h, KindRaft)
	dst = binary.AppendUvarint(dst, uint64(len(messages)))
	dst = binary.AppendUvarint(dst, uint64(entries))
	for i := range messages {
		dst = appendMessage(dst, &messages[i])
	}
	return dst
}

func appendMessage(dst []byte, m *raft.Message) []byte {
	flags := byte(0)
	if m.Reject {
		flags |= flagReject
	}
	if m.Force {
		flags |= flagForce
	}
	if m.Type == raft.InstallSnapshot && m.Chunk != nil && m.Chunk.External {
		flags |= flagExternal
	}
	dst = append(dst, byte(m.Type), flags)
	dst = binary.AppendUvarint(dst, m.Term)
	dst = binary.AppendUvarint(dst, m.LogIndex)
	dst = binary.AppendUvarint(dst, m.LogTerm)
	dst = binary.AppendUvarint(dst, m.Commit)
	dst = binary.AppendUvarint(dst, m.Hint)
	dst = binary.AppendUvarint(dst, m.Round)
	dst = binary.AppendUvarint(dst, uint64(len(m.Entries)))
	dst = appendEntries(dst, m.LogIndex, m.LogTerm, m.Entries)
	if m.Type == raft.InstallSnapshot {
		dst = appendChunk(dst, m.Chunk)
	}
	return dst
}

// MessageSize returns the exact length of a message inside a frame, in bytes.
func MessageSize(m *raft.Message) int {
	n := 2 + uvSize(m.Term) + uvSize(m.LogIndex) + uvSize(m.LogTerm) + uvSize(m.Commit) +
		uvSize(m.Hint) + uvSize(m.Round) + uvSize(uint64(len(m.Entries))) + entriesSize(m.LogTerm, m.Entries)
	if m.Type == raft.InstallSnapshot {
		n += chunkSize(m.Chunk)
	}
	return n
}

// SizeRaft returns the length of the frame that AppendRaft makes of messages, in bytes, or a few
// bytes more.
func SizeRaft(messages []raft.Message) int {
	n := HeaderSize + 2*countSize
	for i := range messages {
		n += MessageSize(&messages[i])
	}
	return n
}

// FitRaft returns how many messages, from the front, fit into one frame. Those messages have the same From and To, and
// stay within all limits of a frame. The result is at least 1 if there are messages, even if the first one is too
// large. No message within MaxAppend is too large.
func FitRaft(messages []raft.Message) int {
	if len(messages) == 1 {
		return 1
	}
	size, entries := HeaderSize+2*countSize, 0
	for i := range messages {
		m := &messages[i]
		size += MessageSize(m)
		entries += len(m.Entries)
		if i > 0 && (size > maxBatchFrame || entries > MaxEntries || i >= MaxMessages ||
			m.From != messages[0].From || m.To != messages[0].To) {
			return i
		}
	}
	return len(messages)
}

// messages reads a Raft frame's body into d's two slices. It makes a Chunk for each
// InstallSnapshot.
func (r *reader) messages(d *Decoder, from raft.ID) []raft.Message {
	n := r.nonzeroCount("messages", MaxMessages, minMessage)
	total := r.count("entries", MaxEntries, minEntry)
	if r.err != nil {
		return nil
	}
	d.messages, d.entries = reuse(d.messages, n), reuse(d.entries, total)
	out, entries := d.messages, d.entries // only out is cleared, because entries is overwritten below
	clear(out)
	for i := range out {
		m := &out[i]
		m.From = from
		count, external := r.message(m, len(entries))
		if count > 0 {
			m.Entries, entries = entries[:count:count], entries[count:]
			r.entries(m.Entries, m.LogIndex, m.LogTerm, MaxCommand)
		}
		if m.Type == raft.InstallSnapshot {
			m.Chunk = r.chunk(external)
		}
		if r.err != nil {
			return nil
		}
	}
	if len(entries) > 0 {
		r.fail("entries", ErrMalformed, "%d announced, %d came", total, total-len(entries))
		return nil
	}
	return out
}

// reuse returns a slice of n elements, in the array of old if they fit. It clears the rest of that array, so that old
// frames can be freed.
func reuse[T any](old []T, n int) []T {
	if n > cap(old) {
		return make([]T, n)
	}
	if n < len(old) {
		clear(old[n:])
	}
	return old[:n]
}

// message reads the fields of a message that precede its entries. It returns the number of entries, and whether the
// message's chunk is external.
func (r *reader) message(m *raft.Message, limit int) (entries int, external bool) {
	m.Type = raft.MessageType(r.byte("message type"))
	if !m.Type.Known() {
		r.fail("message type", ErrMalformed, "no type %d", uint8(m.Type))
	}
	flags := r.byte("flags")
	if flags&^(flagReject|flagForce|flagExternal) != 0 || flags&flagForce != 0 && m.Type != raft.RequestVote ||
		flags&flagExternal != 0 && m.Type != raft.InstallSnapshot {
		r.fail("flags", ErrMalformed, "%#02x in a %v", flags, m.Type)
	}
	m.Reject, m.Force = flags&flagReject != 0, flags&flagForce != 0
	m.Term = r.uv("term")
	m.LogIndex = r.uv("logIndex")
	m.LogTerm = r.uv("logTerm")
	m.Commit = r.uv("commit")
	m.Hint = r.uv("hint")
	m.Round = r.uv("round")
	n := r.uv("entries")
	switch {
	case r.err != nil:
		return 0, false
	case n > uint64(limit):
		r.fail("entries", ErrMalformed, "more than announced")
		return 0, false
	case n > 0 && m.Type != raft.AppendEntries:
		r.fail("entries", ErrMalformed, "in a %v", m.Type)
		return 0, false
	}
	return int(n), flags&flagExternal != 0
}

// MayOvertake reports whether a frame may be delivered out of order. That is the case if the frame has a single short
// message: a vote, a heartbeat, a read, or a reply. Such frames need not wait behind large values. A TimeoutNow must
// stay in order, after the entries that its receiver needs to win.
func MayOvertake(frame []byte) bool {
	const first = HeaderSize + 2 // after the counts of messages and entries
	if len(frame) <= first || frame[0] != Version || Kind(frame[1]) != KindRaft || frame[HeaderSize] != 1 ||
		frame[HeaderSize+1] != 0 {
		return false
	}
	t := raft.MessageType(frame[first])
	return t != raft.InstallSnapshot && t != raft.TimeoutNow
}
