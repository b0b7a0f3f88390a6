// Package kvsrv is a key/value service with one server and without Raft, with the interface that the course used in
// 2024.
package kvsrv

type GetArgs struct {
	Key string
}

type GetReply struct {
	Value string
}

type PutAppendArgs struct {
	// Client and Number identify the request. A client has one request in flight, and a retry has the same Number.
	Client int64
	Number int

	Key   string
	Value string
}

// A PutAppendReply holds the value that the key had before an Append.
type PutAppendReply struct {
	Value string
}
