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

// A Running is one server of a student's key/value service that runs in a room of browser tabs, rather than in a test.
type Running struct {
	functions functions
	program   program
}

// ReplicatedService returns the first key/value service in the Lab that runs on Raft, or nil. Only such a service can
// run across browser tabs.
func (all Lab) ReplicatedService() *Service {
	for i, s := range all {
		if s.Kind == course.KVRaft || s.Kind == course.KVRaft1 || s.Kind == course.Shards {
			return &all[i]
		}
	}
	return nil
}

// CanRun reports whether Run can start a server.
func (all Lab) CanRun() bool { return all.ReplicatedService() != nil }

// Run starts server me of the Lab's ReplicatedService. ends has a ClientEnd for each server, and maxState is the
// student's maxraftstate. The result is a *Running or a *RunningShards. The signature avoids this package's types, so
// that package runner can call Run without linking all service tests.
func (all Lab) Run(ends []*labrpc.ClientEnd, me int, persister *tester.Persister, maxState int) (any, error) {
	f, err := all.ReplicatedService().adapt()
	if err != nil {
		return nil, err
	}
	if f.Kind == course.Shards {
		return f.runShards(ends, me, persister, maxState), nil
	}
	return &Running{f, f.run(0, ends, me, persister, maxState, nil, nil, nil)}, nil
}

// Services returns the service and its Raft, which are the receivers of RPCs.
func (r *Running) Services() []any { return r.program.services }

// Service returns the student's service.
func (r *Running) Service() any { return r.program.components[0] }

// Raft returns the student's Raft, or nil if it was not found in the service.
func (r *Running) Raft() any { return r.program.raft }

// Contents returns this server's keys and values, as far as reflection can find them. The student's goroutines must not
// run during the call.
func (r *Running) Contents() map[string]string { return contents(r.Service()) }

// Client creates a student's Clerk. The returned function executes "get", "put" or "append", and returns the value of a
// get. It must not be called concurrently.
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
		return versionedExecutor(ck), nil
	}
	return func(operation, key, value string) (string, error) {
		return execute(made.(stringClerk), operation, key, value)
	}, nil
}

var errOperation = errors.New("the operation must be get, put or append")

func execute(ck stringClerk, operation, key, value string) (string, error) {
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

func versionedExecutor(ck kvtest.IKVClerk) func(operation, key, value string) (string, error) {
	return func(operation, key, value string) (string, error) { return executeVersioned(ck, operation, key, value) }
}

// executeVersioned executes an operation with a Clerk whose Put needs the key's version. If another client writes
// first, it reads the new version and retries. After ErrMaybe, it checks whether the value was written.
func executeVersioned(ck kvtest.IKVClerk, operation, key, value string) (string, error) {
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
			return "", fmt.Errorf("Put returned %s", outcome)
		}
		before := version
		old, version, err = read(ck, key)
		switch {
		case err != nil:
		case outcome == rpc.ErrMaybe && version == before+1 && old == text:
			return "", nil
		case outcome == rpc.ErrMaybe && version != before:
			return "", errors.New("Put returned ErrMaybe, and another client has written since, so the outcome is unknown")
		case outcome == rpc.ErrVersion && version == before:
			return "", fmt.Errorf("Put returned ErrVersion for version %d, although Get returns that version", version)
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
	return "", 0, fmt.Errorf("Get returned %s", err)
}
