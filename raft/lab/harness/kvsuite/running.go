package kvsuite

import (
	"errors"
	"fmt"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
)

// A Running is one server of a student's key/value service, outside the tests.
type Running struct {
	functions functions
	program   program
}

// Replicated returns the first key/value service on Raft, or nil. Such a service can run across real tabs.
func (all Lab) Replicated() *Service {
	for i, s := range all {
		if s.Kind == course.KVRaft || s.Kind == course.KVRaft1 || s.Kind == course.Shards {
			return &all[i]
		}
	}
	return nil
}

// CanRun reports whether Run can start a server.
func (all Lab) CanRun() bool { return all.Replicated() != nil }

// Run starts server number me of the first key/value service on Raft. ends lead to all servers. maxState
// is the student's maxraftstate: the size of Raft's saved state, in bytes, at which the service takes a
// snapshot, or -1. The result is a *Running or, with shards, a *RunningShards.
//
// It has no type of this package, so that package runner can call it without containing all tests of
// services.
func (all Lab) Run(ends []*labrpc.ClientEnd, me int, persister *tester.Persister, maxState int) (any, error) {
	f, err := all.Replicated().adapt()
	if err != nil {
		return nil, err
	}
	if f.Kind == course.Shards {
		return f.runShards(ends, me, persister, maxState), nil
	}
	return &Running{f, f.run(0, ends, me, persister, maxState, nil, nil, nil)}, nil
}

// Services returns the service and its Raft: the values whose methods can be called.
func (r *Running) Services() []any { return r.program.services }

// Service returns the student's service.
func (r *Running) Service() any { return r.program.named[0] }

// Raft returns the student's Raft, or nil if it was not found in the service.
func (r *Running) Raft() any { return r.program.raft }

// Contents returns the keys and values that this server has, as far as they can be found: see contents.
// No goroutine of the student's may run meanwhile.
func (r *Running) Contents() map[string]string { return contents(r.Service()) }

// Client makes a client, the student's Clerk. The function that it returns carries out "get", "put" or
// "append", waits for the answer, and returns the value of a get. The Clerk makes one call at a time,
// so the function must not be called by two goroutines at once.
func (r *Running) Client(ends []*labrpc.ClientEnd) (func(operation, key, value string) (string, error), error) {
	var names []string
	for i := range ends {
		names = append(names, fmt.Sprintf("server-0-%d", i))
	}
	made, err := r.functions.newClerk(ends, names)
	if err != nil {
		return nil, err
	}
	if ck, ok := made.(kvtest.IKVClerk); ok {
		return asking(ck), nil
	}
	return func(operation, key, value string) (string, error) {
		return askTexts(made.(textClerk), operation, key, value)
	}, nil
}

var errOperation = errors.New("a client can get, put and append")

func askTexts(ck textClerk, operation, key, value string) (string, error) {
	switch operation {
	case "get":
		return ck.Get(key), nil
	case "put":
		ck.Put(key, value)
	case "append":
		ck.Append(key, value)
	default:
		return "", errOperation
	}
	return "", nil
}

func asking(ck kvtest.IKVClerk) func(operation, key, value string) (string, error) {
	return func(operation, key, value string) (string, error) { return askVersions(ck, operation, key, value) }
}

// askVersions carries out an operation with a Clerk whose Put needs the version of the key. If another
// client writes first, it reads the new version and tries again. After ErrMaybe it reads whether the value
// was written.
func askVersions(ck kvtest.IKVClerk, operation, key, value string) (string, error) {
	if operation != "get" && operation != "put" && operation != "append" {
		return "", errOperation
	}
	old, version, err := read(ck, key)
	for err == nil && operation != "get" {
		text := value
		if operation == "append" {
			text = old + value
		}
		outcome := ck.Put(key, text, version)
		if outcome == rpc.OK {
			return "", nil
		}
		if outcome != rpc.ErrVersion && outcome != rpc.ErrMaybe {
			return "", fmt.Errorf("Put returns %s", outcome)
		}
		before := version
		old, version, err = read(ck, key)
		switch {
		case err != nil:
		case outcome == rpc.ErrMaybe && version == before+1 && old == text:
			return "", nil
		case outcome == rpc.ErrMaybe && version != before:
			return "", errors.New("Put returns ErrMaybe, and another client has written since: nobody knows whether this was written")
		case outcome == rpc.ErrVersion && version == before:
			return "", fmt.Errorf("Put returns ErrVersion for version %d, which Get returns", version)
		}
	}
	return old, err
}

func read(ck kvtest.IKVClerk, key string) (string, rpc.Tversion, error) {
	value, version, err := ck.Get(key)
	switch err {
	case rpc.OK:
		return value, version, nil
	case rpc.ErrNoKey:
		return "", 0, nil
	}
	return "", 0, fmt.Errorf("Get returns %s", err)
}
