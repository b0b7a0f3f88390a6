// Package kvsrv is a key/value service with one server, which keeps everything
// in memory.
package kvsrv

import (
	"bytes"
	"fmt"
	"sync"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/lab/tester"
)

// A KVServer stores a value and a version for each key, in memory.
type KVServer struct {
	mu   sync.Mutex
	data map[string]Entry
}

type Entry struct {
	Value   string
	Version rpc.Tversion
}

func MakeKVServer() *KVServer {
	return &KVServer{data: map[string]Entry{}}
}

// Get returns the value and the version of args.Key.
func (kv *KVServer) Get(args *rpc.GetArgs, reply *rpc.GetReply) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	entry, exists := kv.data[args.Key]
	if !exists {
		reply.Err = rpc.ErrNoKey
		return
	}
	reply.Value, reply.Version, reply.Err = entry.Value, entry.Version, rpc.OK
}

// Put writes args.Value if args.Version is the key's version. A duplicate request therefore changes nothing, because
// the original request has incremented the version.
func (kv *KVServer) Put(args *rpc.PutArgs, reply *rpc.PutReply) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	entry, exists := kv.data[args.Key]
	switch {
	case !exists && args.Version > 0:
		reply.Err = rpc.ErrNoKey
	case entry.Version != args.Version:
		reply.Err = rpc.ErrVersion
	default:
		kv.data[args.Key] = Entry{args.Value, args.Version + 1}
		reply.Err = rpc.OK
	}
}

// Kill is called by the course's tests of 2025. This server has no goroutines
// to stop.
func (kv *KVServer) Kill() {}

// Snapshot encodes all keys, values and versions, and Restore loads them. Replicated services use both methods.
func (kv *KVServer) Snapshot() []byte {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	var buf bytes.Buffer
	if err := labgob.NewEncoder(&buf).Encode(kv.data); err != nil {
		panic(fmt.Sprintf("cannot encode the data: %v", err))
	}
	return buf.Bytes()
}

func (kv *KVServer) Restore(snapshot []byte) {
	data := map[string]Entry{}
	if err := labgob.NewDecoder(bytes.NewReader(snapshot)).Decode(&data); err != nil {
		panic(fmt.Sprintf("cannot decode a snapshot: %v", err))
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	kv.data = data
}

// StartKVServer creates the server. It ignores its arguments, which only replicated services need.
func StartKVServer(ends []*labrpc.ClientEnd, gid tester.Tgid, srv int, persister *tester.Persister) []tester.IService {
	return []tester.IService{MakeKVServer()}
}
