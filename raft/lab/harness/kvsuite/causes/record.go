package causes

import (
	"bytes"
	"math/bits"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
)

// A Recorder records a run. Its methods may be called from any goroutine. Times are counted from the begin
// of the test.
type Recorder struct {
	mu      sync.Mutex
	servers []*server
	works   map[int64]int    // by Clerk: the operation that it carries out now
	open    map[uint64]*call // by the number of the RPC
	calls   []*call          // in the order in which they were made

	entries map[place]*entry
	sending map[uint64][]place // by the number of an AppendEntries: its entries
	commit  place              // the last entry that is known to be committed
	leaders []leader           // in the order of their terms
}

// A call is an RPC of a client.
type call struct {
	clerk       int64
	op          int // the operation for which the client made it
	server      int
	args, reply any // copies
	// Times, or 0 if the call did not get so far. It ends with a reply, or is lost.
	sent, delivered, handled, ended time.Duration
	why                             labrpc.Reason // 0 if the reply arrived
	heard                           int           // from how many other servers the server has heard until it answered
}

// A place is that of an entry: index and term determine its command (Figure 3, Log Matching).
type place struct{ index, term int }

// An entry is an entry of Raft's log.
type entry struct {
	place
	before  place // the entry in front of it
	command any
	from    int             // the server that sent it first
	sent    time.Duration   // when it did
	got     []time.Duration // by server: when it arrived there first, or 0
	agreed  time.Duration   // when a majority had answered the first leader that sent it, or 0
	has     uint64          // the servers that have answered, by bit
}

type leader struct {
	term, server int
	since        time.Duration
}

// A server is what is known of a server since its last start.
type server struct {
	heard []time.Duration // by server: when a message of it arrived last
	cut   time.Duration   // since when it has been without a majority, or 0
	began time.Duration
	// The snapshot with which it began, and the last one that a leader has sent and its Raft has saved.
	first, leaders []byte
	last           []byte          // the last one that was saved
	dropped        time.Duration   // when its Raft first saved its state without the snapshot that it had, or 0. A restart keeps this
	installs       map[uint64]bool // the calls of InstallSnapshot that it works at
}

// NewRecorder returns a Recorder for a number of servers.
func NewRecorder(servers int) *Recorder {
	r := &Recorder{works: map[int64]int{}, open: map[uint64]*call{}, entries: map[place]*entry{}, sending: map[uint64][]place{}}
	for range servers {
		r.servers = append(r.servers, &server{heard: make([]time.Duration, servers)})
	}
	return r
}

// Works records that a Clerk begins an operation, counted from 0. After -1 its calls are not recorded.
func (r *Recorder) Works(clerk int64, op int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.works[clerk] = op; op < 0 {
		delete(r.works, clerk)
	}
}

// Starts records that a server starts with a snapshot.
func (r *Recorder) Starts(now time.Duration, id int, snapshot []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.servers[id]
	*s = server{heard: s.heard, cut: s.cut, began: now, first: snapshot, last: snapshot, dropped: s.dropped, installs: map[uint64]bool{}}
}

// Cut records that a server has no majority any more, or has one again.
func (r *Recorder) Cut(now time.Duration, id int, cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.servers[id].cut = 0; cut {
		r.servers[id].cut = now
	}
}

// Saves records a snapshot that a server's Raft saves.
func (r *Recorder) Saves(now time.Duration, id int, snapshot []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.servers[id]
	if len(snapshot) == 0 && len(s.last) > 0 && s.dropped == 0 {
		s.dropped = now
	}
	if len(snapshot) == 0 || bytes.Equal(s.last, snapshot) {
		return
	}
	s.last = bytes.Clone(snapshot)
	if len(s.installs) > 0 {
		s.leaders = s.last
	}
}

// ByClient records a step of a client's call.
func (r *Recorder) ByClient(now time.Duration, clerk int64, to int, e labrpc.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Step == labrpc.Sent {
		if op, works := r.works[clerk]; works {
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
		c.ended, c.why = now, e.Why
		if c.handled > 0 || c.delivered == 0 {
			delete(r.open, e.Call) // otherwise the method still runs
		}
	}
}

// ByServer records a step of an RPC between servers.
func (r *Recorder) ByServer(now time.Duration, e labrpc.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	installs := strings.Contains(strings.ToLower(e.Method), "snapshot")
	switch to := r.servers[e.To]; e.Step {
	case labrpc.Sent:
		if sent, ok := rules.ReadEntries(e.Method, e.Args); ok {
			r.sends(now, e, sent)
		}
	case labrpc.Delivered:
		to.heard[e.From] = now
		if installs {
			to.installs[e.Call] = true
		}
		for _, p := range r.sending[e.Call] {
			if got := r.entries[p].got; got[e.To] == 0 {
				got[e.To] = now
			}
		}
	case labrpc.Handled:
		if installs {
			delete(to.installs, e.Call)
		}
	case labrpc.Replied:
		r.servers[e.From].heard[e.To] = now
		for _, p := range r.sending[e.Call] {
			if at := r.entries[p]; at.from == e.From && at.agreed == 0 {
				at.has |= 1<<e.To | 1<<e.From
				if r.majority(bits.OnesCount64(at.has)) {
					at.agreed = now
				}
			}
		}
		delete(r.sending, e.Call)
	case labrpc.Lost:
		delete(r.sending, e.Call)
	}
}

func (r *Recorder) majority(n int) bool { return 2*n > len(r.servers) }

// sends records the entries of an AppendEntries, and what it says of the commit index.
func (r *Recorder) sends(now time.Duration, e labrpc.Event, sent rules.Entries) {
	if n := len(r.leaders); n == 0 || r.leaders[n-1].term < sent.Term {
		r.leaders = append(r.leaders, leader{sent.Term, e.From, now})
	}
	tip := place{sent.PrevIndex, sent.PrevTerm}
	var places []place
	for i, term := range sent.Terms {
		before := tip
		tip = place{before.index + 1, term}
		if r.entries[tip] == nil {
			r.entries[tip] = &entry{place: tip, before: before, command: copied(sent.Commands[i]), from: e.From, sent: now, got: make([]time.Duration, len(r.servers))}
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

// committed returns the committed entries that were seen, in their order.
func (r *Recorder) committed() []*entry {
	var log []*entry
	for at := r.entries[r.commit]; at != nil; at = r.entries[at.before] {
		log = append(log, at)
	}
	slices.Reverse(log)
	return log
}

// leads returns the leader of the latest term at a time, or nil.
func (r *Recorder) leads(at time.Duration) *leader {
	for i := range slices.Backward(r.leaders) {
		if r.leaders[i].since <= at {
			return &r.leaders[i]
		}
	}
	return nil
}

// copied returns the struct that v points to, so that later changes of its fields do not matter.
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
