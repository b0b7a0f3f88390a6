package main

import "time"

const (
	// MaxProgram is the maximum size of a packed student's program, in bytes.
	MaxProgram = 16 << 20
	// chunkSize is the size of one chunk of a program. Larger chunks would delay Raft's messages.
	chunkSize = 64 << 10
	// retryAfter is how long to wait for a chunk before requesting it again.
	retryAfter = time.Second
	// forgetAfter is how long a download may go without a request before it is abandoned. Requests stop when no seat
	// advertises the program any more.
	forgetAfter = 3 * retryAfter
)

// A Program identifies a version of the student's program. A room runs the version with the highest number.
type Program struct {
	Number uint64 `json:"number"`
	Size   int    `json:"size"` // packed, in bytes
}

// share distributes the room's program. A seat that learns of a newer program downloads it chunk by chunk.
type share struct {
	Program
	packed []byte

	incoming    Program // the program being downloaded, or zero
	received    []byte
	requestedAt time.Time // when the last chunk was requested
}

// requestChunk returns a request for the next chunk of program p, or an empty message if p is not needed or the chunk
// was just requested.
func (s *share) requestChunk(p Program) (m message) {
	if p.Number <= s.Number || p.Number < s.incoming.Number && time.Since(s.requestedAt) < forgetAfter ||
		p.Size < 1 || p.Size > MaxProgram {
		return m
	}
	if p != s.incoming {
		s.incoming, s.received = p, nil
	} else if time.Since(s.requestedAt) < retryAfter {
		return m
	}
	return s.requestNextChunk()
}

func (s *share) requestNextChunk() message {
	s.requestedAt = time.Now()
	return message{kind: msgChunkRequest, program: s.incoming.Number, offset: len(s.received)}
}

// serveChunk returns a message with the chunk that a msgChunkRequest asks for, or an empty message if it is not
// available.
func (s *share) serveChunk(want message) (m message) {
	if want.program == s.Number && want.offset < len(s.packed) {
		m = message{msgChunk, s.Number, want.offset, s.packed[want.offset:min(want.offset+chunkSize, len(s.packed))]}
	}
	return m
}

// storeChunk stores a downloaded chunk. It returns the request for the next chunk or, after the last chunk, the whole
// packed program.
func (s *share) storeChunk(m message) (next message, packed []byte) {
	if m.program != s.incoming.Number || m.offset != len(s.received) || len(m.body) == 0 ||
		len(s.received)+len(m.body) > s.incoming.Size {
		return next, nil
	}
	s.received = append(s.received, m.body...)
	if len(s.received) < s.incoming.Size {
		return s.requestNextChunk(), nil
	}
	return next, s.received
}

// progress returns the progress of the download, from 0 to 1.
func (s *share) progress() float64 {
	return float64(len(s.received)) / float64(max(s.incoming.Size, 1))
}
