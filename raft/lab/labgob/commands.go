package labgob

import (
	"encoding/gob"
	"reflect"
	"slices"
	"sync"
	"unsafe"
)

// This file encodes structs in interfaces, such as the commands that a service submits to Raft. For such a struct, gob
// writes the type's name, the type's description unless the stream already has it, the type's number, and the value
// with its length. gob starts a new message after each description.

// A section holds the state of a value that is being encoded: its stream, and the offsets at which its gob messages
// end.
type section struct {
	*stream
	ends []int
}

// A stream tracks the types that have been described in a gob stream. Without this record, the fast encoder must leave
// structs in interfaces to encoding/gob.
type stream struct {
	sent    []string // the type descriptions written so far, without their length prefixes
	types   []reflect.Type
	mutable bool // the last command is mutable in place, for example through a slice
}

// A command is the encoding plan for one struct type in an interface.
type command struct {
	*plan
	name         []byte   // the registered name, with its length prefix
	descriptions []string // the type descriptions, without their length prefixes
}

var commands sync.Map // reflect.Type -> *command

// commandFor returns the encoding plan for a struct type in an interface, or nil if encoding/gob must encode that type.
func commandFor(t reflect.Type) *command {
	if c, ok := commands.Load(t); ok {
		return c.(*command)
	}
	if t.Kind() != reflect.Struct {
		return nil
	}
	p := planFor(t)
	if p == nil {
		return nil
	}
	// Only gob knows the name under which a type is registered. Encode a value, and read the name from the first string
	// after the type descriptions.
	var buf byteWriter
	if gob.NewEncoder(&buf).Encode([]any{reflect.Zero(t).Interface()}) != nil {
		return nil // the type is not registered yet
	}
	at := descriptionsLength(buf)
	for range 2 { // the length of the message, and the number of its type
		_, n := gobUint(buf[at:])
		at += n
	}
	at += 2 // skip a 0 and the number of elements
	size, n := gobUint(buf[at:])
	c := &command{plan: p, name: buf[at : at+n+int(size)], descriptions: p.described()}
	commands.Store(t, c)
	return c
}

// described returns the gob type descriptions of a plan, each without its length prefix.
func (p *plan) described() (all []string) {
	for rest := p.descriptions; len(rest) > 0; {
		size, n := gobUint(rest)
		all = append(all, string(rest[n:n+int(size)]))
		rest = rest[n+int(size):]
	}
	return all
}

// writeCommand appends the struct in an interface.
func (s *section) writeCommand(b []byte, v any) ([]byte, bool) {
	t := reflect.TypeOf(v)
	if s == nil || s.stream == nil {
		return b, false
	}
	c := commandFor(t)
	if c == nil {
		return b, false
	}
	b = append(b, c.name...)
	for _, d := range c.descriptions {
		if !slices.Contains(s.sent, d) {
			s.sent = append(s.sent, d)
			b = append(b, d...)
			s.ends = append(s.ends, len(b))
		}
	}
	if !slices.Contains(s.types, t) {
		s.types = append(s.types, t)
	}
	s.mutable = s.mutable || !c.op.fixed
	b = append(b, c.id...)
	// An interface holds a pointer to its struct, unless the struct is itself pointer-shaped.
	at := (*[2]unsafe.Pointer)(unsafe.Pointer(&v))[1]
	if t.Size() <= unsafe.Sizeof(at) {
		own := reflect.New(t)
		own.Elem().Set(reflect.ValueOf(v))
		at = own.UnsafePointer()
	}
	room := buffers.Get().(*[]byte)
	inside := section{stream: s.stream}
	value, ok := c.op.write((*room)[:0], at, &inside)
	b = inside.join(b, value)
	*room = value
	buffers.Put(room)
	return b, ok
}

// join appends the gob messages of a section to b, each with a length prefix.
func (s *section) join(b, value []byte) []byte {
	from := 0
	for _, end := range append(s.ends, len(value)) {
		b = append(appendUint(b, uint64(end-from)), value[from:end]...)
		from = end
	}
	return b
}
