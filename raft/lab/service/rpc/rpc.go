// Package rpc has the messages between the clients and the servers of a key/value service, as the course has provided
// them since 2025.
package rpc

// An Err is the result of a request.
type Err string

const (
	OK         Err = "OK"
	ErrNoKey   Err = "ErrNoKey"
	ErrVersion Err = "ErrVersion" // the key has another version, so a Put changed nothing

	// ErrMaybe means that a Put may or may not have been applied. Only a Clerk returns it.
	ErrMaybe Err = "ErrMaybe"

	// Only servers return these errors. The Clerk handles them by retrying elsewhere.
	ErrWrongLeader Err = "ErrWrongLeader"
	ErrWrongGroup  Err = "ErrWrongGroup"
)

// A Tversion is the number of times that a key was written.
type Tversion uint64

// PutArgs requests a write that succeeds only if the key's current version is Version. Version 0 means that the key
// must not exist yet.
type PutArgs struct {
	Key     string
	Value   string
	Version Tversion
}

type PutReply struct {
	Err Err
}

type GetArgs struct {
	Key string
}

type GetReply struct {
	Value   string
	Version Tversion
	Err     Err
}
