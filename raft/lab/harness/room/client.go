package room

import (
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// operationsKept is the number of a client's most recent operations that are kept for display.
const operationsKept = 16

// An Operation is one request of this server's client, with its progress.
type Operation struct {
	Number int `json:"number"` // counted from 1 since the server started
	// Kind is "get", "put" or "append". With shards it can also be "join" or "leave", whose Key is the number of a
	// group, or "move", which gives the shard Key to the group Value.
	Kind  string `json:"kind"`
	Key   string `json:"key"`
	Value string `json:"value"` // for a get, the result
	// Done is set once the Clerk has returned. Failed is the error if the operation failed or its outcome is unknown.
	Done   bool   `json:"done"`
	Failed string `json:"failed,omitempty"`
	// By is the seat of the server that last replied to the Clerk, or -1.
	By int `json:"by"`
	// Asked lists the seats that the Clerk has called for a pending operation. It is empty while the operation is
	// queued behind another. Unanswered is the seat whose reply the Clerk is waiting for, or -1.
	Asked      []int `json:"asked,omitempty"`
	Unanswered int   `json:"unanswered"`
	// Shard is the key's shard, or -1 for a configuration change or a service without shards.
	Shard int `json:"shard"`
	// AgeMs is the time since the operation began. WaitedMs is its latency, or equal to AgeMs while it is pending.
	AgeMs    int64 `json:"ageMs"`
	WaitedMs int64 `json:"waitedMs"`
	began    time.Time
	took     time.Duration
	clerk    *clerk // set while the operation has its Clerk
}

// A client runs operations through the student's Clerks, and keeps the most recent operations for display.
type client struct {
	clerks []*clerk
	// shard returns the shard of a key, which selects its Clerk. It is nil for a service without shards.
	shard func(kind, key string) int

	mu         sync.Mutex
	number     int
	operations []*Operation
}

// A clerk wraps a student's Clerk, which handles one call at a time. Concurrent operations queue in order.
type clerk struct {
	execute func(operation, key, value string) (string, error)
	turn    chan struct{}
	by      atomic.Int64 // the seat of the server that answered last, or -1
	// asked is the bit set of the seats that were called for the current operation. unanswered is the seat of the
	// latest call if that has no reply, and otherwise -1.
	asked      atomic.Uint64
	unanswered atomic.Int64
}

func newClerk() *clerk {
	c := &clerk{turn: make(chan struct{}, 1)}
	c.by.Store(-1)
	return c
}

// answered records which server replied to the Clerk.
func (c *clerk) answered(seat int) {
	c.by.Store(int64(seat))
	c.unanswered.CompareAndSwap(int64(seat), -1)
}

// calls records that the Clerk calls a server.
func (c *clerk) calls(seat int) {
	c.asked.Or(1 << seat)
	c.unanswered.Store(int64(seat))
}

// askedSeats returns the seats that were called for the current operation.
func (c *clerk) askedSeats() (seats []int) {
	for asked := c.asked.Load(); asked != 0; asked &= asked - 1 {
		seats = append(seats, bits.TrailingZeros64(asked))
	}
	return seats
}

func (c *client) ask(kind, key, value string) (Operation, error) {
	op := &Operation{Kind: kind, Key: shorten(key), Value: shortenStart(value), By: -1, Unanswered: -1, Shard: -1,
		began: time.Now()}
	ck := c.clerks[0]
	if c.shard != nil {
		op.Shard = c.shard(kind, key)
		ck = c.clerks[op.Shard+1]
	}
	c.begin(op)

	ck.turn <- struct{}{}
	ck.asked.Store(0)
	ck.unanswered.Store(-1)
	c.mu.Lock()
	op.clerk = ck
	c.mu.Unlock()
	got, err := ck.execute(kind, key, value)
	by := int(ck.by.Load())
	<-ck.turn

	c.mu.Lock()
	defer c.mu.Unlock()
	op.Done, op.By, op.took, op.clerk = true, by, time.Since(op.began), nil
	if err != nil {
		op.Failed = err.Error()
	} else if kind == "get" {
		value = got
		op.Value = shortenStart(got)
	}
	answered := op.current()
	answered.Key, answered.Value = key, value
	return answered, err
}

// begin adds an operation to the list. When the list is full, completed operations are dropped first.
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

// current returns a copy of the operation with its times and its calls brought up to date.
func (op Operation) current() Operation {
	if op.clerk != nil {
		op.Asked, op.Unanswered = op.clerk.askedSeats(), int(op.clerk.unanswered.Load())
	}
	op.AgeMs = time.Since(op.began).Milliseconds()
	op.WaitedMs = op.AgeMs
	if op.Done {
		op.WaitedMs = op.took.Milliseconds()
	}
	return op
}

// recentOperations returns copies of the operations that are kept for display.
func (c *client) recentOperations() []Operation {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := make([]Operation, 0, len(c.operations))
	for _, op := range c.operations {
		all = append(all, op.current())
	}
	return all
}
