package room

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// operationsKept is how many operations of a client are shown.
const operationsKept = 16

// An Operation is an operation of the client in a tab.
type Operation struct {
	Number int `json:"number"` // 1, 2, ... since the server was started
	// Kind is "get", "put" or "append". With shards it can also be "join" or "leave", whose Key is the number of a
	// group, or "move", which gives the shard Key to the group Value.
	Kind  string `json:"kind"`
	Key   string `json:"key"`
	Value string `json:"value"` // of a get, the answer
	// Done is set when it was answered. Failed is the reason if the answer is none, or no certain one.
	Done   bool   `json:"done"`
	Failed string `json:"failed,omitempty"`
	// By is the server that answered last, or -1.
	By int `json:"by"`
	// Shard is that of the key, or -1.
	Shard int `json:"shard"`
	// AgeMs is the time since the client began, and WaitedMs the time until the answer or until now, in
	// milliseconds.
	AgeMs    int64 `json:"ageMs"`
	WaitedMs int64 `json:"waitedMs"`
	began    time.Time
	took     time.Duration
}

// client is the client in a tab.
type client struct {
	clerks []*clerk
	// shard returns the shard of a key, which has a Clerk of its own. It is nil for a service without shards.
	shard func(kind, key string) int

	mu         sync.Mutex
	number     int
	operations []*Operation
}

// A clerk is a student's Clerk. It makes one call at a time, so operations wait for one another, in the order in which
// they came.
type clerk struct {
	carryOut func(operation, key, value string) (string, error)
	turn     chan struct{}
	by       atomic.Int64 // the seat of the server that answered last, or -1
}

func newClerk() *clerk {
	c := &clerk{turn: make(chan struct{}, 1)}
	c.by.Store(-1)
	return c
}

// answered notes that a server has answered a call of the Clerk.
func (c *clerk) answered(seat int) { c.by.Store(int64(seat)) }

func (c *client) ask(kind, key, value string) (Operation, error) {
	op := &Operation{Kind: kind, Key: shorten(key), Value: shortenStart(value), By: -1, Shard: -1, began: time.Now()}
	ck := c.clerks[0]
	if c.shard != nil {
		op.Shard = c.shard(kind, key)
		ck = c.clerks[op.Shard+1]
	}
	c.begin(op)

	ck.turn <- struct{}{}
	got, err := ck.carryOut(kind, key, value)
	by := int(ck.by.Load())
	<-ck.turn

	c.mu.Lock()
	defer c.mu.Unlock()
	op.Done, op.By, op.took = true, by, time.Since(op.began)
	if err != nil {
		op.Failed = err.Error()
	} else if kind == "get" {
		value = got
		op.Value = shortenStart(got)
	}
	answered := op.now()
	answered.Key, answered.Value = key, value
	return answered, err
}

// begin adds an operation to the last ones. Those that wait stay longer than the others.
func (c *client) begin(op *Operation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.number++
	op.Number = c.number
	if len(c.operations) >= operationsKept {
		oldest := max(0, slices.IndexFunc(c.operations, func(op *Operation) bool { return op.Done }))
		c.operations = slices.Delete(c.operations, oldest, oldest+1)
	}
	c.operations = append(c.operations, op)
}

// now returns the operation with the present times.
func (op Operation) now() Operation {
	op.AgeMs = time.Since(op.began).Milliseconds()
	op.WaitedMs = op.AgeMs
	if op.Done {
		op.WaitedMs = op.took.Milliseconds()
	}
	return op
}

// last returns the last operations, as they are now.
func (c *client) last() []Operation {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]Operation, 0, len(c.operations))
	for _, op := range c.operations {
		all = append(all, op.now())
	}
	return all
}
