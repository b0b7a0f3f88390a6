package causes

import (
	"math/bits"
	"reflect"
	"slices"
	"sync"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
)

// A Recorder records the RPCs, restarts and snapshots of one group. Its methods may be called from any goroutine. Times
// are relative to the start of the test.
type Recorder struct {
	mu        sync.Mutex
	servers   []*server
	currentOp map[int64]int    // by Clerk: the number of its current operation
	open      map[uint64]*call // the calls in flight, by RPC number
	calls     []*call          // in the order they were sent

	entries map[entryID]*entry
	sending map[uint64][]entryID // by RPC number: the entries of an AppendEntries
	commit  entryID              // the last entry that is known to be committed
	leaders []leader             // in the order of their terms
	// misread is set if two different commands had the same entryID, which happens if a Raft sends indexes relative to
	// its snapshot. The log then cannot be reconstructed.
	misread bool
}

// A call is an RPC of a client.
type call struct {
	clerk       int64
	op          int // the operation that the RPC belongs to
	server      int
	args, reply any // shallow copies of the student's values
	// The time of each step, or 0 if the call did not get that far. A call ends with a reply or a loss.
	sent, delivered, handled, returned time.Duration
	lossReason                         labrpc.Reason // why the RPC was lost, or 0 if it was not
	heard                              int           // how many peers the server heard from during the call
}

// An entryID identifies an entry, because index and term determine its command (Figure 3, Log Matching).
type entryID struct{ index, term int }

// An entry is an entry of Raft's log.
type entry struct {
	entryID
	before       entryID // the preceding entry
	command      any
	from         int             // the server that first sent the entry
	sent         time.Duration   // when it was first sent
	got          []time.Duration // by server: when it first arrived, or 0
	replicatedAt time.Duration   // when a majority had replied to the entry's first sender, or 0
	repliedBy    uint64          // a bit set of the servers that have replied
}

type leader struct {
	term, server int
	since        time.Duration
}

// A server is the observed state of a server's current incarnation.
type server struct {
	heard             []time.Duration // by peer: when its last message arrived
	startedAt         time.Duration
	initialSnapshot   []byte        // the snapshot from which the server started
	hasSnapshot       bool          // the server has started from a snapshot, or has saved one since
	snapshotDroppedAt time.Duration // when a save first omitted the snapshot, or 0; survives restarts
}

// NewRecorder returns a Recorder for a group with the given number of servers.
func NewRecorder(servers int) *Recorder {
	r := &Recorder{currentOp: map[int64]int{}, open: map[uint64]*call{}, entries: map[entryID]*entry{},
		sending: map[uint64][]entryID{}}
	for range servers {
		r.servers = append(r.servers, &server{heard: make([]time.Duration, servers)})
	}
	return r
}

// SetOperation records that a Clerk starts the operation with the given number. If op is -1, the Clerk's further calls
// are not recorded.
func (r *Recorder) SetOperation(clerk int64, op int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.currentOp[clerk] = op
	if op < 0 {
		delete(r.currentOp, clerk)
	}
}

// ServerStarted records that a server starts from the given snapshot, which may be empty.
func (r *Recorder) ServerStarted(now time.Duration, id int, snapshot []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.servers[id]
	s.startedAt, s.initialSnapshot, s.hasSnapshot = now, snapshot, len(snapshot) > 0
}

// SnapshotSaved records the snapshot that a server's Raft passes to Save.
func (r *Recorder) SnapshotSaved(now time.Duration, id int, snapshot []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.servers[id]
	if len(snapshot) == 0 && s.hasSnapshot && s.snapshotDroppedAt == 0 {
		s.snapshotDroppedAt = now
	}
	s.hasSnapshot = s.hasSnapshot || len(snapshot) > 0
}

// ClientRPC records a step of a client's RPC.
func (r *Recorder) ClientRPC(now time.Duration, clerk int64, to int, e labrpc.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Step == labrpc.Sent {
		if op, works := r.currentOp[clerk]; works {
			c := &call{clerk: clerk, op: op, server: to, args: copied(e.Args), sent: now}
			r.open[e.Call] = c
			r.calls = append(r.calls, c)
		}
		return
	}
	c := r.open[e.Call]
	if c == nil {
		return
	}
	switch e.Step {
	case labrpc.Delivered:
		c.delivered = now
	case labrpc.Handled:
		c.handled, c.reply = now, copied(e.Reply)
		for _, at := range r.servers[to].heard {
			if at >= c.delivered {
				c.heard++
			}
		}
	case labrpc.Replied, labrpc.Lost:
		c.returned, c.lossReason = now, e.Why
		if c.handled > 0 || c.delivered == 0 {
			delete(r.open, e.Call) // the call stays open only while its handler is running
		}
	}
}

// ServerRPC records a step of an RPC between servers.
func (r *Recorder) ServerRPC(now time.Duration, e labrpc.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch to := r.servers[e.To]; e.Step {
	case labrpc.Sent:
		if sent, ok := rules.ReadEntries(e.Method, e.Args); ok {
			r.recordEntries(now, e, sent)
		}
	case labrpc.Delivered:
		to.heard[e.From] = now
		for _, p := range r.sending[e.Call] {
			if got := r.entries[p].got; got[e.To] == 0 {
				got[e.To] = now
			}
		}
	case labrpc.Replied:
		r.servers[e.From].heard[e.To] = now
		for _, p := range r.sending[e.Call] {
			if at := r.entries[p]; at.from == e.From && at.replicatedAt == 0 {
				at.repliedBy |= 1<<e.To | 1<<e.From
				if r.majority(bits.OnesCount64(at.repliedBy)) {
					at.replicatedAt = now
				}
			}
		}
		delete(r.sending, e.Call)
	case labrpc.Lost:
		delete(r.sending, e.Call)
	}
}

func (r *Recorder) majority(n int) bool { return 2*n > len(r.servers) }

// recordEntries records the entries and the commit index of an AppendEntries.
func (r *Recorder) recordEntries(now time.Duration, e labrpc.Event, sent rules.Entries) {
	if n := len(r.leaders); n == 0 || r.leaders[n-1].term < sent.Term {
		r.leaders = append(r.leaders, leader{sent.Term, e.From, now})
	}
	tip := entryID{sent.PrevIndex, sent.PrevTerm}
	var places []entryID
	for i, term := range sent.Terms {
		before := tip
		tip = entryID{before.index + 1, term}
		if r.entries[tip] == nil {
			r.entries[tip] = &entry{entryID: tip, before: before, command: copied(sent.Commands[i]), from: e.From, sent: now,
				got: make([]time.Duration, len(r.servers))}
		} else if i == 0 && !reflect.DeepEqual(r.entries[tip].command, copied(sent.Commands[i])) {
			r.misread = true
		}
		places = append(places, tip)
	}
	if len(places) > 0 {
		r.sending[e.Call] = places
	}
	if sent.Commit <= r.commit.index || sent.Commit > tip.index {
		return
	}
	for tip.index > sent.Commit {
		at := r.entries[tip]
		if at == nil {
			return
		}
		tip = at.before
	}
	r.commit = tip
}

// committed returns the observed committed entries in log order.
func (r *Recorder) committed() []*entry {
	var log []*entry
	for at := r.entries[r.commit]; at != nil && !r.misread; at = r.entries[at.before] {
		log = append(log, at)
	}
	slices.Reverse(log)
	return log
}

// leaderAt returns the leader of the highest term at the given time, or nil.
func (r *Recorder) leaderAt(at time.Duration) *leader {
	for i := range slices.Backward(r.leaders) {
		if r.leaders[i].since <= at {
			return &r.leaders[i]
		}
	}
	return nil
}

// copied returns a shallow copy of the struct that v points to, so that later changes to the struct do not affect the
// record.
func copied(v any) any {
	rv := reflect.ValueOf(v)
	for rv.Kind() == reflect.Pointer && !rv.IsNil() {
		rv = rv.Elem()
	}
	if !rv.IsValid() {
		return nil
	}
	return rv.Interface()
}
