package room

import (
	"encoding/binary"
	"errors"
)

// The kinds of a frame.
const (
	Request = iota + 1
	Reply
	Refused
)

const (
	// MaxFrame is the largest frame, in bytes.
	MaxFrame = 255 << 10
	// maxMethod is the maximum length of a method name, in bytes.
	maxMethod = 255
	headSize  = 1 + 8 + 4 + 1 + 1
)

var (
	errFrame = errors.New("malformed frame")
	errLarge = errors.New("a call does not fit into a frame of 255 KiB")
)

// A Frame is an RPC request, reply or refusal, as it travels between two servers.
type Frame struct {
	Kind   byte
	Call   uint64
	Method string // "Raft.AppendEntries"
	// Term is the sender's term, and Entries the number of log entries in the request, capped at 255. Both are for
	// display only, and are 0 if the student's message has no recognizable fields for them.
	Term    uint32
	Entries byte
	Body    []byte
}

// Encode returns the frame's bytes.
func (f Frame) Encode() ([]byte, error) {
	if len(f.Method) > maxMethod || headSize+len(f.Method)+len(f.Body) > MaxFrame {
		return nil, errLarge
	}
	b := make([]byte, 0, headSize+len(f.Method)+len(f.Body))
	b = binary.BigEndian.AppendUint64(append(b, f.Kind), f.Call)
	b = binary.BigEndian.AppendUint32(b, f.Term)
	b = append(append(b, f.Entries, byte(len(f.Method))), f.Method...)
	return append(b, f.Body...), nil
}

// Decode reads a frame. Its Body aliases b.
func Decode(b []byte) (Frame, error) {
	if len(b) < headSize || len(b) > MaxFrame || b[0] < Request || b[0] > Refused {
		return Frame{}, errFrame
	}
	f := Frame{Kind: b[0], Call: binary.BigEndian.Uint64(b[1:]), Term: binary.BigEndian.Uint32(b[9:]), Entries: b[13]}
	method := headSize + int(b[14])
	if method > len(b) {
		return Frame{}, errFrame
	}
	f.Method, f.Body = string(b[headSize:method]), b[method:]
	return f, nil
}

// Refusal returns the frame that tells the caller that no reply will come.
func (f Frame) Refusal() Frame {
	f.Kind, f.Body = Refused, nil
	return f
}
