package labgob

import (
	"encoding/gob"
	"fmt"
	"io"
	"reflect"
	"slices"
	"sync"

	"tabraft/raft/lab/harness/unsent"
)

// LabEncoder is a gob.Encoder that warns about fields it cannot send.
type LabEncoder struct {
	w   io.Writer
	gob *gob.Encoder // nil until the stream method first needs encoding/gob
	// The gob encoder's output goes to descriptions if that is not nil, and otherwise to w.
	descriptions *byteWriter
	described    []reflect.Type // the types that have been described in the stream without the gob encoder
}

// NewEncoder returns an encoder that writes to w.
func NewEncoder(w io.Writer) *LabEncoder { return &LabEncoder{w: w} }

// Encode writes e to the stream. Like gob, it returns an error for an unregistered type in an interface, for a type
// that cannot be encoded, and for a failure of the writer. It also returns an error for a nil pointer, where gob would
// panic.
func (enc *LabEncoder) Encode(e any) error {
	return enc.EncodeValue(reflect.ValueOf(e))
}

// EncodeValue writes the value that v holds.
func (enc *LabEncoder) EncodeValue(v reflect.Value) error {
	if !v.IsValid() {
		return enc.stream().EncodeValue(v)
	}
	checkType(v.Type())
	if hasLowerCase.Load() {
		unsent.Saved(v)
	}
	base, err := indirect(v)
	if err != nil {
		return err
	}
	if p := planFor(base.Type()); p != nil {
		room := buffers.Get().(*[]byte)
		var to *stream // stays nil after the first value, because only gob then knows which types were described
		if enc.gob == nil && len(enc.described) == 0 {
			to = &stream{sent: p.described()} // the plan's descriptions are written before the value
		}
		message, ok := p.message(*room, base, to)
		if ok {
			if err = enc.describe(base.Type(), p.descriptions); err == nil {
				_, err = enc.w.Write(message)
			}
			if to != nil {
				enc.described = append(enc.described, to.types...)
			}
		}
		*room = message[:0]
		buffers.Put(room)
		if ok {
			return err
		}
	}
	return enc.stream().EncodeValue(v)
}

// buffers pools the memory for encoded messages.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// indirect follows pointers and returns the value.
func indirect(v reflect.Value) (reflect.Value, error) {
	for range maxDepth {
		if v.Kind() != reflect.Pointer {
			break
		}
		if v.IsNil() {
			return v, fmt.Errorf("labgob: cannot encode a nil %v", v.Type())
		}
		v = v.Elem()
	}
	return v, nil
}

// describe writes those of t's type descriptions that the stream does not have yet. all is the complete set of
// descriptions, as it would appear at the beginning of a stream.
func (enc *LabEncoder) describe(t reflect.Type, all []byte) (err error) {
	if len(all) == 0 || slices.Contains(enc.described, t) {
		return nil
	}
	if enc.gob != nil || len(enc.described) > 0 {
		if all, err = enc.missingDescriptions(t); err != nil {
			return err
		}
	}
	enc.described = append(enc.described, t)
	_, err = enc.w.Write(all)
	return err
}

// missingDescriptions returns those of t's type descriptions that the stream does not have yet. Only gob knows which
// they are, so it encodes a zero value with gob, and keeps the descriptions that precede the value.
func (enc *LabEncoder) missingDescriptions(t reflect.Type) ([]byte, error) {
	to, all := enc.stream(), byteWriter{}
	enc.descriptions = &all
	defer func() { enc.descriptions = nil }()
	err := to.EncodeValue(reflect.Zero(t))
	return all[:descriptionsLength(all)], err
}

// stream returns the gob.Encoder for the stream, after bringing it up to date with the types that the stream has
// already described.
func (enc *LabEncoder) stream() *gob.Encoder {
	if enc.gob == nil {
		enc.gob = gob.NewEncoder((*gobOut)(enc))
		for _, t := range enc.described {
			enc.missingDescriptions(t) // cannot fail, because newPlan has already had gob describe t
		}
	}
	return enc.gob
}

// gobOut is the writer of a LabEncoder's gob.Encoder.
type gobOut LabEncoder

func (out *gobOut) Write(b []byte) (int, error) {
	if out.descriptions != nil {
		return out.descriptions.Write(b)
	}
	return out.w.Write(b)
}

// LabDecoder is a gob.Decoder that warns about variables that already have a value, and about
// fields that it cannot set.
type LabDecoder struct {
	gob *gob.Decoder
}

// NewDecoder returns a decoder that reads from r.
func NewDecoder(r io.Reader) *LabDecoder {
	return &LabDecoder{gob.NewDecoder(r)}
}

// Decode reads the next value of the stream into the variable that e points to.
func (dec *LabDecoder) Decode(e any) error {
	unsent.Restored()
	checkType(reflect.TypeOf(e))
	checkDefault(reflect.ValueOf(e))
	return dec.gob.Decode(e)
}

// DecodeValue reads the next value of the stream into v, as gob's does.
func (dec *LabDecoder) DecodeValue(v reflect.Value) error {
	if v.IsValid() {
		checkType(v.Type())
		checkDefault(v)
	}
	return dec.gob.DecodeValue(v)
}

// Register registers the type of value. Then values of it can be sent in an interface, for example
// as a command in a log entry. Like gob, it panics if two types have the same name.
func Register(value any) {
	checkType(reflect.TypeOf(value))
	gob.Register(value)
}

// RegisterName is like Register, with a given name.
func RegisterName(name string, value any) {
	checkType(reflect.TypeOf(value))
	gob.RegisterName(name, value)
}
