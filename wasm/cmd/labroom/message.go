package main

import (
	"encoding/binary"

	"tabraft/raft/lab/harness/room"
)

// A message is sent between the servers of a room:
//
//	kind u8 | program u64 | offset u32 | body
//
// Integers are big-endian. Fields that a kind does not use are 0.
type message struct {
	kind    byte
	program uint64 // the Program.Number of the student's program
	offset  int
	body    []byte
}

// The kinds of a message.
const (
	msgFrame        = iota + 1 // body is a frame of package room
	msgDigest                  // body is a Digest as JSON
	msgChunkRequest            // requests the packed program, starting at offset
	msgChunk                   // body is the chunk of the packed program that starts at offset
	msgCommand                 // body is a command for Start, and offset numbers the request
	msgResult                  // body is the answer to the msgCommand with the same offset
	msgError                   // like msgResult, but body says why the command failed
)

const (
	messageHeader = 1 + 8 + 4
	// MaxMessage is the largest message, in bytes.
	MaxMessage = messageHeader + room.MaxFrame
)

// appendTo appends the message to b.
func (m message) appendTo(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(append(b, m.kind), m.program)
	return append(binary.BigEndian.AppendUint32(b, uint32(m.offset)), m.body...)
}

// readMessage reads a message. If b is too short, it returns an empty message.
func readMessage(b []byte) (m message) {
	if len(b) >= messageHeader {
		m = message{b[0], binary.BigEndian.Uint64(b[1:]), int(binary.BigEndian.Uint32(b[9:])), b[messageHeader:]}
	}
	return m
}
