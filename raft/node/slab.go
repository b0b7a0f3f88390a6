package node

import (
	"bytes"
	"sync"
)

const (
	slabSize = 16 << 10
	// maxSlabCopy is the largest copy that shares a block. It limits the unused end of a block to one sixteenth.
	maxSlabCopy = slabSize / 16
)

// A slab copies small commands into shared blocks, because an allocation for each one slows a server with its log in
// memory: see the part "node" of raft/bench. Neighbors in a block are neighbors in the log, so they are freed together.
type slab struct {
	mu   sync.Mutex
	free []byte // the unused end of the current block
}

// clone returns a copy of b. The copy has no spare capacity, so an append to it cannot overwrite its neighbor.
func (s *slab) clone(b []byte) []byte {
	size := len(b)
	if size == 0 || size > maxSlabCopy {
		return bytes.Clone(b)
	}
	s.mu.Lock()
	if len(s.free) < size {
		s.free = make([]byte, slabSize)
	}
	own := s.free[:size:size]
	s.free = s.free[size:]
	s.mu.Unlock()
	copy(own, b)
	return own
}
