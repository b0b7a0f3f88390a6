// Package barrier is a correct key/value service in an unusual style. Reads bypass the log: the leader confirms its
// leadership by committing a no-op, which serves all waiting reads. Each server runs one goroutine per client to
// execute that client's writes in order, and handlers poll for results.
package barrier

import (
	"bytes"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
)

type Err string

const (
	OK             Err = "OK"
	ErrWrongLeader Err = "ErrWrongLeader"
	ErrTimeout     Err = "ErrTimeout"
)

type ReadArgs struct{ Key string }

type WriteArgs struct {
	Client, Request int64
	Key, Value      string
	Append          bool
}

type Reply struct {
	Err   Err
	Value string
}

// A Mark is the no-op command. Nonce distinguishes it from those of other servers.
type Mark struct{ Nonce int64 }

const patience = 400 * time.Millisecond

type KVServer struct {
	rf   *raft.Raft
	ch   chan raft.ApplyMsg
	size int
	dead atomic.Bool

	marks  sync.Map // the set of the Nonces of applied Marks
	nonces atomic.Int64
	mark   sync.Mutex
	next   *proof // the leadership check that newly arriving reads share

	mu      sync.RWMutex
	queues  map[int64]chan func()
	table   map[string]string
	applied map[int64]int64 // the sequence number of each client's last applied write
}

// A proof is one confirmation of leadership, shared by several reads.
type proof struct {
	ready chan struct{}
	err   Err
}

func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer {
	labgob.Register(WriteArgs{})
	labgob.Register(Mark{})
	kv := &KVServer{ch: make(chan raft.ApplyMsg), size: maxraftstate, queues: map[int64]chan func(){},
		table: map[string]string{}, applied: map[int64]int64{}}
	kv.nonces.Store(time.Now().UnixNano())
	kv.restore(persister.ReadSnapshot())
	kv.rf = raft.Make(servers, me, persister, kv.ch)
	go kv.apply()
	return kv
}

func (kv *KVServer) Kill() {
	kv.dead.Store(true)
	kv.rf.Kill()
}

// until polls the function happened until it returns true. It gives up with ErrTimeout after a while, or when the
// server is killed.
func (kv *KVServer) until(happened func() bool) Err {
	for begun := time.Now(); time.Since(begun) < patience && !kv.dead.Load(); time.Sleep(time.Millisecond) {
		if happened() {
			return OK
		}
	}
	return ErrTimeout
}

func (kv *KVServer) Read(args *ReadArgs, reply *Reply) {
	kv.mark.Lock()
	p := kv.next
	if p == nil {
		p = &proof{ready: make(chan struct{})}
		kv.next = p
		go kv.prove(p)
	}
	kv.mark.Unlock()
	<-p.ready
	reply.Err = p.err
	if p.err == OK {
		kv.mu.RLock()
		defer kv.mu.RUnlock()
		reply.Value = kv.table[args.Key]
	}
}

// prove confirms leadership for all reads that arrived before its no-op was proposed.
func (kv *KVServer) prove(p *proof) {
	kv.mark.Lock()
	kv.next = nil
	kv.mark.Unlock()
	m := Mark{kv.nonces.Add(1)}
	p.err = ErrWrongLeader
	if _, _, leads := kv.rf.Start(m); leads {
		p.err = kv.until(func() bool { _, ok := kv.marks.LoadAndDelete(m.Nonce); return ok })
	}
	close(p.ready)
}

func (kv *KVServer) Write(args *WriteArgs, reply *Reply) {
	kv.mu.Lock()
	queue := kv.queues[args.Client]
	if queue == nil {
		queue = make(chan func())
		kv.queues[args.Client] = queue
		go kv.serve(queue)
	}
	kv.mu.Unlock()
	written := make(chan struct{})
	queue <- func() {
		reply.Err = kv.write(*args)
		close(written)
	}
	<-written
}

// serve executes the requests of one client.
func (kv *KVServer) serve(queue chan func()) {
	for f := range queue {
		f()
	}
}

func (kv *KVServer) write(args WriteArgs) Err {
	has := func() bool {
		kv.mu.RLock()
		defer kv.mu.RUnlock()
		return kv.applied[args.Client] >= args.Request
	}
	if has() {
		return OK
	}
	if _, _, leads := kv.rf.Start(args); !leads {
		return ErrWrongLeader
	}
	return kv.until(has)
}

func (kv *KVServer) apply() {
	for m := range kv.ch {
		if m.SnapshotValid {
			kv.restore(m.Snapshot)
			continue
		}
		switch c := m.Command.(type) {
		case Mark:
			kv.marks.Store(c.Nonce, true)
		case WriteArgs:
			kv.mu.Lock()
			if c.Request > kv.applied[c.Client] {
				kv.applied[c.Client] = c.Request
				if c.Append {
					c.Value = kv.table[c.Key] + c.Value
				}
				kv.table[c.Key] = c.Value
			}
			kv.mu.Unlock()
		}
		if kv.size > 0 && kv.rf.PersistBytes() >= kv.size {
			kv.mu.RLock()
			var b bytes.Buffer
			e := labgob.NewEncoder(&b)
			if e.Encode(kv.table) != nil || e.Encode(kv.applied) != nil {
				panic("the state cannot be encoded")
			}
			kv.mu.RUnlock()
			kv.rf.Snapshot(m.CommandIndex, b.Bytes())
		}
	}
}

func (kv *KVServer) restore(snapshot []byte) {
	if len(snapshot) == 0 {
		return
	}
	table, applied := map[string]string{}, map[int64]int64{}
	d := labgob.NewDecoder(bytes.NewReader(snapshot))
	if d.Decode(&table) != nil || d.Decode(&applied) != nil {
		panic("the snapshot cannot be read")
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	kv.table, kv.applied = table, applied
}
