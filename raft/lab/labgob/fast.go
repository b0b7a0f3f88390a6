package labgob

import (
	"encoding/gob"
	"math"
	"math/bits"
	"reflect"
	"sync"
	"unsafe"
)

// A student's Raft spends most of its time in gob, because it repeatedly encodes its whole log with each command in an
// interface. This file writes the same bytes as gob, about ten times as fast. It handles numbers, strings, structs,
// slices and pointers, and interfaces that hold numbers, strings or such structs. gob encodes all other values.
//
// The documentation of encoding/gob describes the format. A message consists of its length, a type number, and a value.
// A struct is written as its nonzero fields followed by a 0, and each field is preceded by the difference between its
// number and the previous field's. Any other value is preceded by a 0 if it is a whole message or is in an interface.

// A plan is the compiled encoder for one type.
type plan struct {
	// descriptions are the messages at the beginning of a stream. They describe the type and the
	// types that it contains.
	descriptions []byte
	id           []byte // the type's number, encoded as at the beginning of a value's message
	op           op
}

// An op encodes a value directly from memory.
type op struct {
	kind   opKind
	size   uintptr // the size of the value in memory
	offset uintptr // for a field: its offset in the struct
	fields []op    // for a struct: the fields that are sent
	elem   *op     // for a slice or a pointer: the op of the element
	// fixed is set if a value's own bytes in memory determine its encoding. That holds if the type has neither slices
	// nor pointers, and gob sends all of its fields.
	fixed bool
	cache *sliceCache // for a slice of fixed values, or of pointers to them: the cached encodings
}

type opKind uint8

const (
	opInt opKind = iota
	opUint
	opBool
	opFloat32
	opFloat64
	opString
	opBytes
	opSlice
	opPointer
	opStruct
	opAny
)

// maxFields is the maximum number of fields in a struct that the fast encoder supports. Up to this number, the
// difference between two field numbers fits into one byte.
const maxFields = 127

// maxPlans limits the number of types with a plan. Further types are encoded by encoding/gob.
const maxPlans = 1024

var plans = struct {
	sync.RWMutex
	of map[reflect.Type]*plan // nil if gob must encode the type
}{of: map[reflect.Type]*plan{}}

// planFor returns the plan for a type, or nil if gob must encode it.
func planFor(t reflect.Type) *plan {
	plans.RLock()
	p, known := plans.of[t]
	plans.RUnlock()
	if known {
		return p
	}
	p = newPlan(t)
	plans.Lock()
	defer plans.Unlock()
	if len(plans.of) < maxPlans {
		plans.of[t] = p
	}
	return p
}

func newPlan(t reflect.Type) *plan {
	if t.Kind() == reflect.Interface || t.Kind() == reflect.Pointer {
		return nil
	}
	o, ok := compile(t, map[reflect.Type]bool{})
	if !ok {
		return nil
	}
	// Only gob knows the type numbers and descriptions. They are the same for all values, so take them from the
	// encoding of a zero value.
	var buf byteWriter
	if gob.NewEncoder(&buf).EncodeValue(reflect.Zero(t)) != nil {
		return nil
	}
	split := descriptionsLength(buf)
	message := buf[split:]
	_, skip := gobUint(message)
	_, size := gobUint(message[skip:])
	return &plan{descriptions: buf[:split], id: message[skip : skip+size], op: o}
}

// byteWriter is an io.Writer that collects the output of an encoder in memory.
type byteWriter []byte

func (p *byteWriter) Write(b []byte) (int, error) {
	*p = append(*p, b...)
	return len(b), nil
}

// compile returns the op for a type. within holds the types that enclose t. compile returns false if encoding/gob must
// encode the type, for example because it is recursive.
func compile(t reflect.Type, within map[reflect.Type]bool) (op, bool) {
	o := op{size: t.Size(), fixed: true}
	if within[t] || encodesItself(t) {
		return o, false
	}
	within[t] = true
	defer delete(within, t)
	switch t.Kind() {
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		o.kind = opInt
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		o.kind = opUint
	case reflect.Bool:
		o.kind = opBool
	case reflect.Float32:
		o.kind = opFloat32
	case reflect.Float64:
		o.kind = opFloat64
	case reflect.String:
		o.kind = opString
	case reflect.Interface:
		o.kind = opAny
		return o, t.NumMethod() == 0
	case reflect.Slice:
		o.fixed = false
		if t.Elem().Kind() == reflect.Uint8 {
			o.kind = opBytes
			return o, true
		}
		elem, ok := compile(t.Elem(), within)
		o.kind, o.elem = opSlice, &elem
		if elem.fixed {
			o.cache = &sliceCache{slice: reflect.SliceOf(t.Elem())}
		} else if ok && elem.kind == opPointer && elem.elem.fixed {
			o.cache = &sliceCache{slice: t, pointers: true}
		}
		return o, ok
	case reflect.Pointer:
		elem, ok := compile(t.Elem(), within)
		o.kind, o.elem, o.fixed = opPointer, &elem, false
		return o, ok
	case reflect.Struct:
		o.kind = opStruct
		for i := range t.NumField() {
			f := t.Field(i)
			if !f.IsExported() || f.Type.Kind() == reflect.Chan || f.Type.Kind() == reflect.Func {
				o.fixed = false
				continue // gob omits these fields
			}
			field, ok := compile(f.Type, within)
			if !ok {
				return o, false
			}
			field.offset = f.Offset
			o.fields, o.fixed = append(o.fields, field), o.fixed && field.fixed
		}
		return o, len(o.fields) > 0 && len(o.fields) <= maxFields
	default:
		return o, false
	}
	return o, true
}

// maxLengthSize is the maximum size of a message's length prefix, in bytes.
const maxLengthSize = 9

// message returns the gob message for v, which must have the plan's type. It reuses buf if buf is large enough. It
// returns false if encoding/gob must encode the value, for example if v has a struct in an interface and to is nil.
func (p *plan) message(buf []byte, v reflect.Value, to *stream) ([]byte, bool) {
	var at unsafe.Pointer
	if v.CanAddr() {
		at = v.Addr().UnsafePointer()
	} else {
		c := reflect.New(v.Type())
		c.Elem().Set(v)
		at = c.UnsafePointer()
	}
	b := append(buf[:0], make([]byte, maxLengthSize)...)
	b = append(b, p.id...)
	if p.op.kind != opStruct {
		b = append(b, 0)
	}
	s := section{stream: to}
	b, ok := p.op.write(b, at, &s)
	if !ok {
		return b, false
	}
	if len(s.ends) > 0 {
		for i := range s.ends {
			s.ends[i] -= maxLengthSize
		}
		return s.join(nil, b[maxLengthSize:]), true
	}
	var length [maxLengthSize]byte
	n := appendUint(length[:0], uint64(len(b)-maxLengthSize))
	start := maxLengthSize - len(n)
	copy(b[start:], n)
	return b[start:], true
}

// isZero reports whether a field is zero, in which case gob omits it.
func (o *op) isZero(at unsafe.Pointer) bool {
	switch o.kind {
	case opInt:
		return o.int(at) == 0
	case opUint:
		return o.uint(at) == 0
	case opBool:
		return !*(*bool)(at)
	case opFloat32:
		return *(*float32)(at) == 0
	case opFloat64:
		return *(*float64)(at) == 0
	case opString:
		return *(*string)(at) == ""
	case opBytes, opSlice:
		return len(*(*[]byte)(at)) == 0
	case opAny:
		return *(*any)(at) == nil
	case opPointer:
		p := *(*unsafe.Pointer)(at)
		return p == nil || o.elem.isZero(p)
	default:
		return false
	}
}

// write appends the value at an address.
func (o *op) write(b []byte, at unsafe.Pointer, s *section) ([]byte, bool) {
	switch o.kind {
	case opInt:
		return appendInt(b, o.int(at)), true
	case opUint:
		return appendUint(b, o.uint(at)), true
	case opBool:
		return appendBool(b, *(*bool)(at)), true
	case opFloat32:
		return appendFloat(b, float64(*(*float32)(at))), true
	case opFloat64:
		return appendFloat(b, *(*float64)(at)), true
	case opString:
		return appendString(b, *(*string)(at)), true
	case opBytes:
		s := *(*[]byte)(at)
		return append(appendUint(b, uint64(len(s))), s...), true
	case opSlice:
		return o.writeSlice(b, at, s)
	case opAny:
		return writeAny(b, *(*any)(at), s)
	case opPointer:
		if p := *(*unsafe.Pointer)(at); p != nil {
			return o.elem.write(b, p, s)
		}
		return b, false // gob returns an error
	default:
		return o.writeStruct(b, at, s)
	}
}

func (o *op) writeSlice(b []byte, at unsafe.Pointer, to *section) ([]byte, bool) {
	// A slice header has the same layout for every element type.
	s := *(*[]struct{})(at)
	b = appendUint(b, uint64(len(s)))
	if o.cache != nil && minCached <= len(s) && len(s) <= maxCached {
		return o.cache.write(b, at, o.elem, to)
	}
	return o.elem.writeAll(b, unsafe.Pointer(unsafe.SliceData(s)), len(s), to)
}

// writeAll appends the n values in an array.
func (o *op) writeAll(b []byte, array unsafe.Pointer, n int, s *section) ([]byte, bool) {
	for i := range n {
		var ok bool
		if b, ok = o.write(b, unsafe.Add(array, uintptr(i)*o.size), s); !ok {
			return b, false
		}
	}
	return b, true
}

func (o *op) writeStruct(b []byte, at unsafe.Pointer, s *section) ([]byte, bool) {
	last := -1
	for i := range o.fields {
		f := &o.fields[i]
		p := unsafe.Add(at, f.offset)
		if f.isZero(p) {
			continue
		}
		b = append(b, byte(i-last))
		last = i
		var ok bool
		if b, ok = f.write(b, p, s); !ok {
			return b, false
		}
	}
	return append(b, 0), true
}

// writeAny appends the value in an interface: the type's name and number, the value's length, and
// the value. gob has fixed numbers for basic types.
func writeAny(b []byte, v any, s *section) ([]byte, bool) {
	const boolID, intID, uintID, floatID, stringID = 1, 2, 3, 4, 6
	var room [1 + 9]byte
	short := room[:1] // a 0 followed by the value, for all basic types except string
	switch x := v.(type) {
	case nil:
		return append(b, 0), true
	case int:
		b, short = appendType(b, "int", intID), appendInt(short, int64(x))
	case int64:
		b, short = appendType(b, "int64", intID), appendInt(short, x)
	case uint64:
		b, short = appendType(b, "uint64", uintID), appendUint(short, x)
	case bool:
		b, short = appendType(b, "bool", boolID), appendBool(short, x)
	case float64:
		b, short = appendType(b, "float64", floatID), appendFloat(short, x)
	case string:
		b = appendType(b, "string", stringID)
		b = appendUint(b, uint64(1+uintSize(uint64(len(x)))+len(x)))
		return appendString(append(b, 0), x), true
	default:
		return s.writeCommand(b, v)
	}
	b = append(b, byte(len(short)))
	return append(b, short...), true
}

func appendType(b []byte, name string, id int64) []byte {
	return appendInt(appendString(b, name), id)
}

func (o *op) int(at unsafe.Pointer) int64 {
	switch o.size {
	case 1:
		return int64(*(*int8)(at))
	case 2:
		return int64(*(*int16)(at))
	case 4:
		return int64(*(*int32)(at))
	default:
		return *(*int64)(at)
	}
}

func (o *op) uint(at unsafe.Pointer) uint64 {
	switch o.size {
	case 1:
		return uint64(*(*uint8)(at))
	case 2:
		return uint64(*(*uint16)(at))
	case 4:
		return uint64(*(*uint32)(at))
	default:
		return *(*uint64)(at)
	}
}

// appendUint is the inverse of gobUint.
func appendUint(b []byte, x uint64) []byte {
	if x < 0x80 {
		return append(b, byte(x))
	}
	n := (bits.Len64(x) + 7) / 8
	b = append(b, byte(-n))
	for n--; n >= 0; n-- {
		b = append(b, byte(x>>(8*n)))
	}
	return b
}

// uintSize returns how many bytes appendUint appends.
func uintSize(x uint64) int {
	if x < 0x80 {
		return 1
	}
	return 1 + (bits.Len64(x)+7)/8
}

func appendInt(b []byte, x int64) []byte {
	if x < 0 {
		return appendUint(b, uint64(^x)<<1|1)
	}
	return appendUint(b, uint64(x)<<1)
}

func appendBool(b []byte, x bool) []byte {
	if x {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendFloat(b []byte, x float64) []byte {
	return appendUint(b, bits.ReverseBytes64(math.Float64bits(x)))
}

func appendString(b []byte, s string) []byte {
	return append(appendUint(b, uint64(len(s))), s...)
}
