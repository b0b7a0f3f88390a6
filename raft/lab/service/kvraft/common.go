// Package kvraft is a key/value service on Raft, with the interface that the
// course used from 2018 to 2024.
package kvraft

// An Err is the result of a request.
type Err string

const (
	OK             Err = "OK"
	ErrNoKey       Err = "ErrNoKey"
	ErrWrongLeader Err = "ErrWrongLeader"
)

// A Request identifies a client's request. It keeps its number when it is
// retried.
type Request struct {
	Client int64
	Number int // 1, 2, ... for each client
}

type PutAppendArgs struct {
	Request
	Key   string
	Value string
	Op    string // "Put" or "Append"
}

type PutAppendReply struct {
	Err Err
}

type GetArgs struct {
	Request
	Key string
}

type GetReply struct {
	Err   Err
	Value string
}
