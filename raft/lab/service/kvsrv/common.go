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
	// A client has one request at a time. It keeps its number when it is retried.
	Client int64
	Number int

	Key   string
	Value string
}

// PutAppendReply has the value before an Append.
type PutAppendReply struct {
	Value string
}
