package tab

import (
	"slices"
	"sync"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// This file keeps a page's commands in the order of its calls. All of them pass through one FIFO queue, whose first
// command waits for two things:
//
//   - an upgrade of the cluster, if it needs a newer version: see upgrade.go;
//   - the results of earlier commands of another kind on the same keys. A read bypasses the log, and so does the read
//     before an ephemeral key is restored, so either would otherwise be out of order.
//
// All other commands are pipelined, and the node keeps their order: see raft/node/internal/proposal. A get whose key has
// a write in flight does not wait for it, but follows it through the log. So alternating calls are pipelined, too.

// maxQueued limits the commands that wait in a commandQueue. Further ones fail with CodeOverloaded.
const maxQueued = kv.MaxOutstanding

// maxLoggedRead is the largest value that a get follows through the log. A session keeps such results until they are
// answered, and they must not fill it.
const maxLoggedRead = kv.MaxSessionResults / kv.MaxOutstanding / 2

// commandQueue holds the commands that an incarnation has accepted, until it can pass them to its node.
type commandQueue struct {
	inc *incarnation

	mu       sync.Mutex
	waiting  []*queuedCommand
	inFlight map[string]keyUse
	started  uint64 // the number of commands that have left the queue for the node
	draining bool   // a goroutine is in drain, or is waiting for an upgrade on its behalf
	// progressAt is when a command last succeeded while others were waiting.
	progressAt time.Duration
}

type queuedCommand struct {
	kv.Command
	done func(Result, *node.Failure)
	// since is when the command began to wait. It is 0 if it has not waited, because reading the clock is slow.
	since time.Duration
	// restores is set if the command restores an ephemeral key: see presence.go.
	restores *kv.Write
	// reads has the keys of Server.GetAll, whose command is a get without a key.
	reads []string
	// isLogged is set for a get that goes through the log.
	isLogged bool
}

// A commandKind is a set of commands that can be in flight on one key together.
type commandKind uint8

const (
	reading commandKind = iota
	writing
	restoring
)

func (c *queuedCommand) kind() commandKind {
	switch {
	case c.restores != nil:
		return restoring
	case c.Op == kv.Get && !c.isLogged:
		return reading
	}
	return writing
}

// keyUse counts the commands in flight on one key, which are all of one kind.
type keyUse struct {
	kind  commandKind
	count int
	// lastWrite is the number of the latest write that has succeeded while any were in flight.
	lastWrite uint64
	isLarge   bool // one of them writes more than maxLoggedRead bytes
}

func (c *queuedCommand) isLarge() bool {
	if c.Op == kv.Update {
		return slices.ContainsFunc(c.Batch.Writes, func(w kv.Write) bool { return len(w.Value) > maxLoggedRead })
	}
	return len(c.Value) > maxLoggedRead
}

// keys yields the keys that the command reads or writes.
func (c *queuedCommand) keys(yield func(string) bool) {
	if c.Op != kv.Update && c.Key == "" { // an End, or the get of GetAll
		slices.Values(c.reads)(yield)
		return
	}
	if c.Op != kv.Update {
		yield(c.Key)
		return
	}
	for _, check := range c.Batch.Checks {
		if !yield(check.Key) {
			return
		}
	}
	for _, w := range c.Batch.Writes {
		if !yield(w.Key) {
			return
		}
	}
}

// add appends a valid command, unless the queue is full. The caller then calls drain.
func (q *commandQueue) add(c *queuedCommand) (added bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.waiting) >= maxQueued {
		return false
	}
	if len(q.waiting) > 0 || q.draining {
		c.since = q.inc.s.slowClock.Now()
	}
	q.waiting = append(q.waiting, c)
	return true
}

// drain starts commands until one has to wait. It does not block.
func (q *commandQueue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.draining {
		return
	}
	for q.draining = true; len(q.waiting) > 0; {
		c := q.waiting[0]
		if c.since > 0 && q.hasTimedOut(c) {
			q.failFirst(nodeFailure(node.ErrNoLeader))
			continue
		}
		if c.Op == kv.Get {
			use := q.inFlight[c.Key]
			c.isLogged = use.count > 0 && use.kind == writing && !use.isLarge
		}
		version := c.Op.NeededVersion()
		needsUpgrade := version > q.inc.machine.Version()
		if !needsUpgrade && !q.conflicts(c) {
			q.startFirst()
			continue
		}
		if c.since == 0 {
			c.since = max(1, q.inc.s.slowClock.Now())
		}
		if needsUpgrade {
			go q.awaitUpgrade(version, max(c.since, q.progressAt))
			return
		}
		break
	}
	q.draining = false
}

// hasTimedOut reports whether nothing has brought a waiting command closer to its result for too long.
func (q *commandQueue) hasTimedOut(c *queuedCommand) bool {
	since := max(c.since, q.progressAt, q.inc.node.BacklogArrivedAt())
	return q.inc.s.slowClock.Now()-since >= node.ProposeTimeout
}

func (q *commandQueue) awaitUpgrade(version uint8, since time.Duration) {
	err := q.inc.upgrade(version, since)
	q.mu.Lock()
	if err != nil {
		q.failFirst(err)
	}
	q.draining = false
	q.mu.Unlock()
	q.drain()
}

// conflicts reports whether a command of another kind is in flight on one of c's keys.
func (q *commandQueue) conflicts(c *queuedCommand) bool {
	for key := range c.keys {
		if use := q.inFlight[key]; use.count > 0 && use.kind != c.kind() {
			return true
		}
	}
	return false
}

// count adds a command to inFlight, or subtracts it.
func (q *commandQueue) count(c *queuedCommand, sign int) {
	isLarge := c.isLarge()
	for key := range c.keys {
		if use := q.inFlight[key]; use.count+sign > 0 {
			q.inFlight[key] = keyUse{c.kind(), use.count + sign, use.lastWrite, use.isLarge || isLarge}
		} else {
			delete(q.inFlight, key)
		}
	}
}

func (q *commandQueue) pop() (c *queuedCommand) {
	c, q.waiting[0], q.waiting = q.waiting[0], nil, q.waiting[1:]
	return c
}

// failFirst fails the first command. Like startFirst, it releases mu meanwhile, because a callback may add commands.
func (q *commandQueue) failFirst(err *node.Failure) {
	c := q.pop()
	q.mu.Unlock()
	defer q.mu.Lock()
	c.done(Result{}, err)
}

func (q *commandQueue) startFirst() {
	c := q.pop()
	q.count(c, +1)
	q.started++
	number := q.started
	q.mu.Unlock()
	defer q.mu.Lock()
	done := func(r Result, err *node.Failure) {
		if err == nil && c.Op != kv.Get && r.Index > 0 {
			q.inc.s.presence.track(&c.Command, r.Index, func(key string) bool { return q.isLatestWrite(key, number) })
		}
		q.mu.Lock()
		q.count(c, -1)
		othersWait := len(q.waiting) > 0
		if othersWait && (err == nil || err.Code == CodeMismatch) {
			q.progressAt = q.inc.s.slowClock.Now()
		}
		q.mu.Unlock()
		c.done(r, err)
		if othersWait {
			q.drain()
		}
	}
	switch {
	case c.restores != nil:
		q.inc.restoreKey(c.Command, *c.restores, done)
	case c.kind() == reading:
		q.inc.get(c.Key, done)
	default:
		q.inc.execute(c.Command, done)
	}
}

// isLatestWrite records that the write with this number has succeeded, and reports whether no later write of the key
// has. Writes take effect in order, but the result of one that was sent again may come after those of later ones.
func (q *commandQueue) isLatestWrite(key string, number uint64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	use := q.inFlight[key]
	use.lastWrite = max(use.lastWrite, number)
	q.inFlight[key] = use
	return use.lastWrite == number
}
