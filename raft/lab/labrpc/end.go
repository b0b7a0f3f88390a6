package labrpc

import (
	"errors"
	"fmt"
	"log"

	"tabraft/raft/lab/labgob"
)

// A Request is one call on its way to a server.
type Request struct {
	// Method is the service's type and the method: "Raft.AppendEntries".
	Method string
	// Args are the arguments in labgob encoding.
	Args []byte
	// Value is the unencoded form of Args, for traces. It belongs to the caller: RoundTrip must not change it, and may
	// read it only before it first blocks.
	Value any
}

// A Transport carries calls to one server.
type Transport interface {
	// RoundTrip sends a request, waits for the reply, and returns it in labgob encoding. It returns false if no reply
	// will arrive. It must return eventually, and must be safe for concurrent use.
	RoundTrip(req Request) (reply []byte, ok bool)
}

// A Complainer is a Transport that receives errors about invalid calls, such as arguments that gob cannot encode. With
// other transports, these errors go to the standard log.
type Complainer interface {
	Complain(err error)
}

// A ClientEnd lets one server call another.
type ClientEnd struct {
	transport Transport
}

// NewClientEnd returns an end that sends its calls through t.
func NewClientEnd(t Transport) *ClientEnd {
	return &ClientEnd{t}
}

// Call calls a method of the server at the other end, waits, and stores the answer in reply, which must be a pointer.
// It returns false if no reply arrived. In that case reply is unchanged, and the server may or may not have executed
// the call. The caller needs no timeout: on the lab's network, Call returns within 7 s, unless the handler itself does
// not return.
func (e *ClientEnd) Call(svcMeth string, args any, reply any) bool {
	data, err := labgob.Marshal(args)
	if err != nil {
		e.complain(fmt.Errorf("labrpc: the arguments of a call of %s cannot be encoded: %w", svcMeth, err))
		return false
	}
	data, ok := e.transport.RoundTrip(Request{Method: svcMeth, Args: data, Value: args})
	if !ok {
		return false
	}
	if err := labgob.Unmarshal(data, reply); err != nil {
		e.complain(fmt.Errorf("labrpc: the reply of %s cannot be decoded into a %T: %w", svcMeth, reply, err))
		return false
	}
	return true
}

func (e *ClientEnd) complain(err error) {
	if c, ok := e.transport.(Complainer); ok {
		c.Complain(err)
		return
	}
	log.Print(err)
}

// Errors of a Server that refuses a call. They are wrapped with the name of the service or method.
var (
	ErrNoService = errors.New("no such service")
	ErrNoMethod  = errors.New("no such method")
	ErrBadArgs   = errors.New("arguments of another type")
	ErrBadReply  = errors.New("reply cannot be encoded")
)
