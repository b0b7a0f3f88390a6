package kvsrv

import "sync"

// A KVServer stores keys and values in memory. It never restarts, so it persists nothing.
type KVServer struct {
	mu   sync.Mutex
	data map[string]string
	last map[int64]write // by client
}

// A write records a client's last write, so that a retry gets the same reply.
type write struct {
	number int
	before string // the previous value, which an Append returns
}

func StartKVServer() *KVServer {
	return &KVServer{data: map[string]string{}, last: map[int64]write{}}
}

func (kv *KVServer) Get(args *GetArgs, reply *GetReply) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	reply.Value = kv.data[args.Key]
}

func (kv *KVServer) Put(args *PutAppendArgs, reply *PutAppendReply) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	if args.Number > kv.last[args.Client].number {
		kv.last[args.Client] = write{number: args.Number}
		kv.data[args.Key] = args.Value
	}
}

func (kv *KVServer) Append(args *PutAppendArgs, reply *PutAppendReply) {
	kv.mu.Lock()
	defer kv.mu.Unlock()
	if args.Number > kv.last[args.Client].number {
		old := len(kv.data[args.Key])
		kv.data[args.Key] += args.Value
		// The old value is a prefix of the new one, so it shares that memory.
		kv.last[args.Client] = write{args.Number, kv.data[args.Key][:old]}
	}
	reply.Value = kv.last[args.Client].before
}
