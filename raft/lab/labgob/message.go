package labgob

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"slices"
	"sync"

	"tabraft/raft/lab/harness/unsent"
)

// Marshal encodes one value as a complete stream.
func Marshal(v any) ([]byte, error) {
	if value := reflect.ValueOf(v); value.IsValid() {
		checkType(value.Type())
		if hasLowerCase.Load() {
			unsent.Sent(value)
		}
		base, err := indirect(value)
		if err != nil {
			return nil, err
		}
		if p := planFor(base.Type()); p != nil {
			room := buffers.Get().(*[]byte)
			defer buffers.Put(room)
			message, ok := p.message(*room, base, nil)
			*room = message[:0]
			if ok {
				return slices.Concat(p.descriptions, message), nil
			}
		}
	}
	var buf bytes.Buffer
	if err := NewEncoder(&buf).Encode(v); err != nil {
		return nil, err
	}
	return buf.Bytes(), nil
}

// Unmarshal decodes the result of Marshal into the variable that v points to.
//
// A gob stream begins with descriptions of its types, and decoding them takes most of the time for a short stream.
// Streams of the same type have the same descriptions, so Unmarshal reuses decoders that have already read them, and
// passes those decoders only the rest of the stream. As with gob, damaged bytes cause an error or an arbitrary value.
func Unmarshal(data []byte, v any) error {
	t := reflect.TypeOf(v)
	checkType(t)
	checkDefault(reflect.ValueOf(v))
	split := descriptionsLength(data)
	pool := poolFor(poolKey{string(data[:split]), t})
	if pool == nil {
		return gob.NewDecoder(bytes.NewReader(data)).Decode(v)
	}
	d, _ := pool.Get().(*reader)
	if d != nil {
		d.bytes.Reset(data[split:])
		if d.gob.Decode(v) == nil {
			pool.Put(d)
			return nil
		}
		// Either the stream is damaged, or it describes a type for an interface value that this reused decoder already
		// knows. Decode it again with a new decoder to find out.
	}
	d = &reader{}
	d.bytes.Reset(data)
	d.gob = gob.NewDecoder(&d.bytes)
	err := d.gob.Decode(v)
	if err == nil && d.bytes.Len() == 0 {
		pool.Put(d)
	}
	return err
}

// A reader is a decoder whose input can be replaced.
type reader struct {
	bytes bytes.Reader
	gob   *gob.Decoder
}

// A poolKey identifies reusable decoders: the type descriptions that they have read, and the type that they decode
// into.
type poolKey struct {
	descriptions string
	into         reflect.Type
}

// maxPools is the maximum number of decoder pools, and maxPrefix the maximum length of their type descriptions, in
// bytes. Other streams get a new decoder.
const (
	maxPools  = 256
	maxPrefix = 4096
)

var pools = struct {
	sync.RWMutex
	of map[poolKey]*sync.Pool
}{of: map[poolKey]*sync.Pool{}}

func poolFor(b poolKey) *sync.Pool {
	if len(b.descriptions) > maxPrefix {
		return nil
	}
	pools.RLock()
	p := pools.of[b]
	pools.RUnlock()
	if p != nil {
		return p
	}
	pools.Lock()
	defer pools.Unlock()
	if p = pools.of[b]; p == nil && len(pools.of) < maxPools {
		p = &sync.Pool{}
		pools.of[b] = p
	}
	return p
}

// descriptionsLength returns the length, in bytes, of the type descriptions at the beginning of a gob stream. Each
// message begins with its length and a type number, which is negative if the message is a type description.
func descriptionsLength(data []byte) int {
	at := 0
	for {
		size, n := gobUint(data[at:])
		id, m := gobUint(data[at+n:])
		if n == 0 || m == 0 || id&1 == 0 || size > uint64(len(data)-at-n) {
			return at
		}
		at += n + int(size)
	}
}

// gobUint reads gob's encoding of an unsigned number: one byte below 128, or the negated count of
// the bytes that follow. It also returns the length of the encoding, or 0 if data is too short.
func gobUint(data []byte) (x uint64, n int) {
	if len(data) == 0 {
		return 0, 0
	}
	if data[0] < 0x80 {
		return uint64(data[0]), 1
	}
	n = -int(int8(data[0]))
	if n > 8 || len(data) < 1+n {
		return 0, 0
	}
	for _, b := range data[1 : 1+n] {
		x = x<<8 | uint64(b)
	}
	return x, 1 + n
}
