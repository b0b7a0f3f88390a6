// Package raftkv is a key/value service on Raft, in the form of the last assignment of COS-418.
package raftkv

// An Err is the result of a request.
type Err string

const (
	OK       Err = "OK"
	ErrNoKey Err = "ErrNoKey"
)

// A Request identifies a client's request. It keeps its number when it is retried.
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
	WrongLeader bool
	Err         Err
}

type GetArgs struct {
	Request
	Key string
}

type GetReply struct {
	WrongLeader bool
	Err         Err
	Value       string
}
