// Package batches is a correct key/value service in an unusual style: requests that arrive together become one Raft
// command, and clients ask all servers at once.
package batches

import (
	"bytes"
	"sync"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	raft "tabraft/raft/lab/textbook"
)

// A Task is a request of a client. Its ID is random.
type Task struct {
	ID              uint64
	Key, Value      string
	Writes, Appends bool
}

type Outcome struct {
	Err   string // "" or "retry"
	Value string
}

// An order is a Task together with the channel on which its RPC handler waits for the outcome.
type order struct {
	task Task
	told chan Outcome
}

type KVServer struct {
	rf      *raft.Raft
	applyCh chan raft.ApplyMsg
	limit   int
	orders  chan order
	killed  chan struct{}
	once    sync.Once

	mu      sync.RWMutex
	waiting map[uint64][]chan Outcome
	data    map[string]string
	results map[uint64]string // the result of every executed task, by ID
}

func StartKVServer(servers []*labrpc.ClientEnd, me int, persister *raft.Persister, maxraftstate int) *KVServer {
	labgob.Register([]Task{})
	kv := &KVServer{
		applyCh: make(chan raft.ApplyMsg), limit: maxraftstate, orders: make(chan order), killed: make(chan struct{}),
		waiting: map[uint64][]chan Outcome{}, data: map[string]string{}, results: map[uint64]string{},
	}
	kv.restore(persister.ReadSnapshot())
	kv.rf = raft.Make(servers, me, persister, kv.applyCh)
	go kv.collect()
	go kv.apply()
	return kv
}

func (kv *KVServer) Kill() {
	kv.once.Do(func() { close(kv.killed) })
	kv.rf.Kill()
}

// Run is the RPC handler for all client requests.
func (kv *KVServer) Run(t *Task, o *Outcome) {
	const patience = 300 * time.Millisecond
	told := make(chan Outcome, 2)
	late := time.After(patience)
	o.Err = "retry"
	select {
	case kv.orders <- order{*t, told}:
	case <-late:
		return
	case <-kv.killed:
		return
	}
	select {
	case *o = <-told:
	case <-late:
	case <-kv.killed:
	}
}

// collect batches the tasks that arrive within a short time into one Raft command.
func (kv *KVServer) collect() {
	const short = 2 * time.Millisecond
	for {
		var some []order
		var full <-chan time.Time
		for full == nil || len(some) == 0 {
			select {
			case o := <-kv.orders:
				some = append(some, o)
				if full == nil {
					full = time.After(short)
				}
				continue
			case <-full:
			case <-kv.killed:
				return
			}
			break
		}
		kv.give(some)
	}
}

func (kv *KVServer) give(some []order) {
	var tasks []Task
	kv.mu.Lock()
	for _, o := range some {
		tasks = append(tasks, o.task)
		kv.waiting[o.task.ID] = append(kv.waiting[o.task.ID], o.told)
	}
	kv.mu.Unlock()
	if _, _, leads := kv.rf.Start(tasks); leads {
		return
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	for _, o := range some {
		delete(kv.waiting, o.task.ID)
		o.told <- Outcome{Err: "retry"}
	}
}

func (kv *KVServer) apply() {
	for m := range kv.applyCh {
		if m.SnapshotValid {
			kv.restore(m.Snapshot)
			continue
		}
		kv.mu.Lock()
		for _, t := range m.Command.([]Task) {
			value, known := kv.results[t.ID]
			if !known {
				value = kv.carryOut(t)
			}
			for _, told := range kv.waiting[t.ID] {
				told <- Outcome{Value: value}
			}
			delete(kv.waiting, t.ID)
		}
		kv.mu.Unlock()
		if kv.limit >= 0 && kv.rf.PersistBytes() > kv.limit {
			kv.rf.Snapshot(m.CommandIndex, kv.snapshot())
		}
	}
}

func (kv *KVServer) carryOut(t Task) string {
	switch {
	case t.Appends:
		kv.data[t.Key] += t.Value
	case t.Writes:
		kv.data[t.Key] = t.Value
	}
	result := ""
	if !t.Writes {
		result = kv.data[t.Key]
	}
	kv.results[t.ID] = result
	return result
}

func (kv *KVServer) snapshot() []byte {
	kv.mu.RLock()
	defer kv.mu.RUnlock()
	var b bytes.Buffer
	e := labgob.NewEncoder(&b)
	e.Encode(kv.data)
	e.Encode(kv.results)
	return b.Bytes()
}

func (kv *KVServer) restore(snapshot []byte) {
	if len(snapshot) == 0 {
		return
	}
	data, results := map[string]string{}, map[uint64]string{}
	d := labgob.NewDecoder(bytes.NewReader(snapshot))
	if d.Decode(&data) != nil || d.Decode(&results) != nil {
		panic("the snapshot cannot be read")
	}
	kv.mu.Lock()
	defer kv.mu.Unlock()
	kv.data, kv.results = data, results
}
