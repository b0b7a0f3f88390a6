package tab

import (
	"slices"
	"strings"
	"sync"

	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// presence restores the ephemeral keys that this server's page has written. If the page is suspended or its server
// restarts, the cluster deletes these keys although the page is still open. Keys that other pages have since written or
// deleted are not restored.
//
// It learns only from commands that have succeeded, and from the store, which reveals the outcome of uncertain ones. So
// a failed command changes nothing.
type presence struct {
	mu        sync.Mutex
	keys      map[string]HeldKey
	changed   func(key string, held *HeldKey) // Config.EphemeralChanged
	restoring int                             // the number of keys that are being restored
}

// HeldKey is an ephemeral key of a page.
type HeldKey struct {
	Value string
	// Owner is the incarnation that wrote the key, and index a log index at which it still had the key.
	Owner string
	index uint64
}

// machineKeys is the prefix of the hidden keys that a page writes for machine(). Other hidden keys, such as those of
// locks, are not restored.
const machineKeys = kv.Hidden + "machine/"

// maxRestoring limits the keys that are restored at once, to leave room in the queue for the page's commands.
const maxRestoring = 256

// set records a key, or forgets it if held is nil. The caller holds mu.
func (q *presence) set(key string, held *HeldKey) {
	switch old, known := q.keys[key]; {
	case held == nil && !known, held != nil && *held == old,
		strings.HasPrefix(key, kv.Hidden) && !strings.HasPrefix(key, machineKeys):
		return
	case held == nil:
		delete(q.keys, key)
	default:
		q.keys[key] = *held
	}
	if q.changed != nil {
		q.changed(key, held)
	}
}

// track records a write that has succeeded at the given log index, for those keys of which it is the page's latest.
func (q *presence) track(c *kv.Command, index uint64, isLatest func(key string) bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if c.Op != kv.Update {
		if isLatest(c.Key) {
			q.set(c.Key, nil)
		}
		return
	}
	for _, w := range c.Batch.Writes {
		switch {
		case !isLatest(w.Key):
		case w.Owned:
			q.set(w.Key, &HeldKey{w.Value, c.Owner, index})
		default:
			q.set(w.Key, nil)
		}
	}
}

// restore compares the page's keys with the store, and queues those that have expired for restoreKey. It reports
// whether to check again later.
func (q *presence) restore(p *ephemeralKeys) (again bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	since := map[string]uint64{}
	for _, o := range p.inc.machine.Owned("") {
		if o.Owner == p.self {
			since[o.Key] = o.Since
		}
	}
	aliveSince, isIdle := since[ownerKey+p.self], q.restoring == 0
	for key, index := range since {
		if value, found := p.inc.machine.Get(key); found {
			q.set(key, &HeldKey{value, p.self, max(index, aliveSince)})
		}
	}
	for key, held := range q.keys {
		switch {
		case since[key] > 0:
		case held.Owner == p.self && 0 < aliveSince && aliveSince <= held.index:
			q.set(key, nil) // it has not expired, so somebody has written or deleted it
		default:
			again = true
			if isIdle && q.restoring < maxRestoring {
				q.enqueue(p, kv.Write{Key: key, Value: held.Value, Owned: true})
			}
		}
	}
	return again
}

// enqueue queues the write that restores a key. The caller holds mu.
func (q *presence) enqueue(p *ephemeralKeys, w kv.Write) {
	c := &queuedCommand{Command: kv.Command{Op: kv.Update, Batch: &kv.Batch{Writes: []kv.Write{w}}}, restores: &w}
	p.prepareUpdate(&c.Command)
	c.done = func(Result, *node.Failure) {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.restoring--
	}
	if p.inc.queue.add(c) {
		q.restoring++
		go p.inc.queue.drain()
	}
}

// restoreKey executes a command of enqueue, unless its key has been written since. It reads the key first, because the
// local copy may be stale. The queue runs none of the page's commands on that key in the meantime.
func (inc *incarnation) restoreKey(c kv.Command, w kv.Write, done func(Result, *node.Failure)) {
	inc.get(w.Key, func(found Result, err *node.Failure) {
		if err != nil || !inc.s.presence.mayRestore(&inc.ephemeral, w) {
			done(Result{}, err)
			return
		}
		c.Batch = &kv.Batch{Checks: []kv.Check{{Key: w.Key, Absent: found.Value == nil}}, Writes: c.Batch.Writes}
		if found.Value != nil {
			c.Batch.Checks[0].Value = *found.Value
		}
		inc.execute(c, done)
	})
}

// mayRestore reports whether the page still wants a key, which must be missing, or else belong to an incarnation of
// this server or to the page's previous one. It forgets a key that another page has written.
func (q *presence) mayRestore(p *ephemeralKeys, w kv.Write) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	held, isWanted := q.keys[w.Key]
	isOwn := slices.ContainsFunc(p.inc.machine.Owned(w.Key), func(o kv.Owned) bool {
		return o.Key == w.Key && (o.Owner == held.Owner || strings.HasPrefix(o.Owner, p.self[:idLength]))
	})
	if _, found := p.inc.machine.Get(w.Key); found && !isOwn {
		q.set(w.Key, nil)
		return false
	}
	return isWanted && held.Value == w.Value
}
