// Package gob replaces encoding/gob in a course's tester while grading. It reads and writes the same streams, but uses
// the caches of package labgob. Otherwise a run spends most of its time compiling a decoder for each message, and
// encoding the whole log for each entry.
//
// This package is no API for other modules.
package gob

import (
	"bytes"
	"encoding/gob"
	"io"
	"reflect"

	"tabraft/raft/lab/labgob"
)

func init() { labgob.SetSink(func(labgob.Warning) {}) } // the course's labgob prints its own warnings

// These functions are used like those of encoding/gob.
var (
	NewEncoder   = labgob.NewEncoder
	Register     = gob.Register
	RegisterName = gob.RegisterName
)

// An Encoder is used like a gob.Encoder.
type Encoder = labgob.LabEncoder

// A Decoder is used like a gob.Decoder.
type Decoder struct {
	r io.Reader
	// first is the beginning of the stream, if its first value was decoded without gob.
	first []byte
	gob   *gob.Decoder
}

// NewDecoder returns a decoder that reads from r.
func NewDecoder(r io.Reader) *Decoder { return &Decoder{r: r} }

// Decode reads the next value into the variable that v points to.
func (d *Decoder) Decode(v any) error {
	if b, ok := d.r.(*bytes.Buffer); ok && v != nil && d.first == nil && d.gob == nil && hasOneValue(b.Bytes()) {
		d.first = bytes.Clone(b.Next(b.Len()))
		return labgob.Unmarshal(d.first, v)
	}
	return d.stream().Decode(v)
}

// DecodeValue reads the next value into v.
func (d *Decoder) DecodeValue(v reflect.Value) error { return d.stream().DecodeValue(v) }

// stream returns a gob.Decoder that knows the types of the stream so far.
func (d *Decoder) stream() *gob.Decoder {
	switch {
	case d.gob != nil:
	case d.first == nil:
		d.gob = gob.NewDecoder(d.r)
	default:
		source := &struct{ *bytes.Buffer }{bytes.NewBuffer(d.first)}
		d.gob = gob.NewDecoder(source)
		d.gob.DecodeValue(reflect.Value{}) // skips the value; the first call of Decode has reported any error
		source.Buffer = d.r.(*bytes.Buffer)
	}
	return d.gob
}

// hasOneValue reports whether a stream consists of type descriptions and one more message. A message begins with its
// length and a type number, which is odd for a description.
func hasOneValue(stream []byte) bool {
	for {
		size, message := cutUint(stream)
		if id, _ := cutUint(message); id&1 == 0 || size >= uint64(len(message)) {
			return id&1 == 0 && size > 0 && size == uint64(len(message))
		}
		stream = message[size:]
	}
}

// cutUint splits off a number: one byte below 128, or the negated count of the bytes that follow.
func cutUint(data []byte) (x uint64, rest []byte) {
	if len(data) == 0 {
		return 0, nil
	}
	if data[0] < 0x80 {
		return uint64(data[0]), data[1:]
	}
	end := min(1-int(int8(data[0])), len(data))
	for _, b := range data[1:end] {
		x = x<<8 | uint64(b)
	}
	return x, data[end:]
}
