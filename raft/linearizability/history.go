package linearizability

import (
	"fmt"
	"time"
)

// A Kind is what an operation does to its key.
type Kind string

const (
	Get        Kind = "get"
	Put        Kind = "put"
	Append     Kind = "append"      // adds Value to the end of the key's value
	PutVersion Kind = "put-version" // writes Value if the key has the version Version
	Swap       Kind = "swap"        // writes Value if the key has the value Old
	Delete     Kind = "delete"      // gives the key the value "", and returns the value before
)

// An Err is what a client was told about the outcome of an operation.
type Err string

const (
	OK           Err = "ok"
	NoKey        Err = "no-key"        // the key does not exist; a write changed nothing
	WrongVersion Err = "wrong-version" // the key has another version or value; a write changed nothing
	// Maybe is the answer to a write that may have happened, may still happen, or may never happen.
	Maybe Err = "maybe"
)

// An Op is one operation of one client.
//
// A key that does not exist has the value "" and the version 0. Each write adds one to the version.
// In a service without versions, Version and GotVersion are 0.
type Op struct {
	Client int
	// Call and Return are times since the run began. Return is 0 while nothing was answered. The
	// operation took effect between the two, if it did.
	Call, Return time.Duration
	Kind         Kind
	Key, Value   string // what was asked
	Version      uint64 // the condition of a PutVersion
	Old          string // the condition of a Swap
	// Got is the value that the operation found: what a Get or a Delete was answered, and the reason why
	// a Swap changed nothing. If Finds is set, an Append was also answered with it.
	Got        string
	Finds      bool
	GotVersion uint64
	Err        Err
	// Server is the number of the server that answered, counted from 1. 0 means that it is not known.
	Server int
}

// open reports whether an operation may take effect at any time after its call, or never.
func (o *Op) open() bool { return o.Return == 0 || o.Err == Maybe }

// writes reports whether an operation changed its key, or may change it.
func (o *Op) writes() bool { return o.Kind != Get && (o.open() || o.Err == OK) }

// String returns the operation as a person would ask for it: put x 1.
func (o Op) String() string {
	switch o.Kind {
	case Get, Delete:
		return fmt.Sprintf("%s %s", o.Kind, o.Key)
	case PutVersion:
		return fmt.Sprintf("put %s %s if version %d", o.Key, short(o.Value), o.Version)
	case Swap:
		return fmt.Sprintf("put %s %s if %s", o.Key, short(o.Value), short(o.Old))
	}
	return fmt.Sprintf("%s %s %s", o.Kind, o.Key, short(o.Value))
}

// Answer returns what the client was told, in a word or two.
func (o Op) Answer() string {
	switch {
	case o.Return == 0:
		return "no answer"
	case o.Err == NoKey:
		return "no key"
	case o.Kind == Get && o.GotVersion > 0:
		return fmt.Sprintf("%s (version %d)", short(o.Got), o.GotVersion)
	case o.Kind == Get:
		return short(o.Got)
	case o.Err == WrongVersion:
		return "wrong version"
	}
	return string(o.Err)
}
