package gowasm

import "encoding/binary"

// A reader decodes WebAssembly. If its input ends too early, the reader sets truncated and returns zeros.
type reader struct {
	bytes     []byte
	at        int
	truncated bool
}

func (r *reader) next() byte {
	if r.at >= len(r.bytes) {
		r.truncated = true
		return 0
	}
	r.at++
	return r.bytes[r.at-1]
}

// number reads an unsigned LEB128.
func (r *reader) number() uint64 {
	n, size := binary.Uvarint(r.bytes[min(r.at, len(r.bytes)):])
	r.at += max(size, 0)
	r.truncated = r.truncated || size <= 0
	return n
}

// signed reads a signed LEB128.
func (r *reader) signed() int64 {
	n, shift := int64(0), 0
	for {
		b := r.next()
		n |= int64(b&0x7f) << shift
		shift += 7
		if b < 0x80 {
			return n << max(0, 64-shift) >> max(0, 64-shift)
		}
	}
}

// lengthPrefixed reads a length-prefixed sequence of bytes.
func (r *reader) lengthPrefixed() []byte {
	size := r.number()
	if r.truncated || size > uint64(len(r.bytes)-r.at) {
		r.truncated = true
		return nil
	}
	r.at += int(size)
	return r.bytes[r.at-int(size) : r.at]
}
