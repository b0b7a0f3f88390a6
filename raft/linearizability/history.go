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
	Delete     Kind = "delete"      // sets the value to "", and returns the previous value
)

// An Err is the outcome of an operation, as the client saw it.
type Err string

const (
	OK           Err = "ok"
	NoKey        Err = "no-key"        // the key does not exist; a write changed nothing
	WrongVersion Err = "wrong-version" // the key has another version or value; a write changed nothing
	// Maybe means that a write may have happened, may still happen, or may never happen.
	Maybe Err = "maybe"
)

// An Op is one operation of one client.
//
// A key that does not exist has the value "" and the version 0. Each write adds one to the version.
// In a service without versions, Version and GotVersion are 0.
type Op struct {
	Client int
	// Call and Return are times since the start of the run. Return is 0 until the operation returns. If the operation
	// took effect, it did so between the two.
	Call, Return time.Duration
	Kind         Kind
	Key, Value   string // the arguments
	Version      uint64 // the condition of a PutVersion
	Old          string // the condition of a Swap
	// Got is the value that the operation observed: the result of a Get or a Delete, or the value that made a Swap
	// fail. If Finds is set, an Append also returned the previous value here.
	Got        string
	Finds      bool
	GotVersion uint64
	Err        Err
	// Server is the server that replied, counted from 1, or 0 if it is unknown.
	Server int
}

// indeterminate reports whether the operation may take effect at any time after its call, or never.
func (o *Op) indeterminate() bool { return o.Return == 0 || o.Err == Maybe }

// writes reports whether an operation changed its key, or may change it.
func (o *Op) writes() bool { return o.Kind != Get && (o.indeterminate() || o.Err == OK) }

// String formats the operation like a command, such as "put x 1".
func (o Op) String() string {
	switch o.Kind {
	case Get, Delete:
		return fmt.Sprintf("%s %s", o.Kind, o.Key)
	case PutVersion:
		return fmt.Sprintf("put %s %s if version %d", o.Key, abbreviate(o.Value), o.Version)
	case Swap:
		return fmt.Sprintf("put %s %s if %s", o.Key, abbreviate(o.Value), abbreviate(o.Old))
	}
	return fmt.Sprintf("%s %s %s", o.Kind, o.Key, abbreviate(o.Value))
}

// Answer formats the result in a word or two.
func (o Op) Answer() string {
	switch {
	case o.Return == 0:
		return "no answer"
	case o.Err == NoKey:
		return "no key"
	case o.Kind == Get && o.GotVersion > 0:
		return fmt.Sprintf("%s (version %d)", abbreviate(o.Got), o.GotVersion)
	case o.Kind == Get:
		return abbreviate(o.Got)
	case o.Err == WrongVersion:
		return "wrong version"
	}
	return string(o.Err)
}
