package tab

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// presence restores the ephemeral keys that this server's page has written. If the page is suspended or its server
// restarts, the cluster deletes these keys although the page is still open. Keys that other pages have since written or
// deleted are not restored.
type presence struct {
	mu      sync.Mutex
	values  map[string]string
	writing bool // a command that restores keys is in flight
	// expired is true if the keys in values must be restored even though the ownerKey exists, because a later write has
	// recreated the ownerKey.
	expired bool
}

// machineKeys is the prefix of the hidden keys that a page writes for machine(). Other hidden keys, such as those of
// locks, are not restored.
const machineKeys = kv.Hidden + "machine/"

// track records the ephemeral keys that a kv.Update command writes. It is called before the command is sent, and again
// with done set once the command has succeeded.
func (q *presence) track(c *kv.Command, done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, w := range c.Batch.Writes {
		switch {
		case !w.Owned:
			delete(q.values, w.Key)
		case !done && strings.HasPrefix(w.Key, ownerKey):
			q.expired = len(q.values) > 0
		case done && (!strings.HasPrefix(w.Key, kv.Hidden) || strings.HasPrefix(w.Key, machineKeys)):
			if q.values == nil {
				q.values = map[string]string{}
			}
			q.values[w.Key] = w.Value
		}
	}
}

// forget stops restoring the key that a put, cas or delete is about to change.
func (q *presence) forget(c *kv.Command) {
	if c.Op == kv.Get {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.values, c.Key)
}

// restore writes the page's ephemeral keys again if the leader has deleted them. It reports whether to check again
// later.
func (q *presence) restore(p *ephemeralKeys, st node.Status) (again bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.values) == 0 || q.writing {
		return false
	}
	owners := map[string]string{}
	for _, o := range p.inc.machine.Owned("") {
		owners[o.Key] = o.Owner
	}
	isLost := func(key, _ string) bool { return owners[key] != p.self }
	if owners[ownerKey+p.self] != "" && !q.expired {
		maps.DeleteFunc(q.values, isLost)
		return false
	}
	if !st.Configuration.IsMember(p.inc.s.id) || st.ConfigurationIndex > st.LastApplied {
		return true // the local copy may be stale
	}
	c := kv.Command{Op: kv.Update, Batch: &kv.Batch{}}
	for _, key := range slices.Sorted(maps.Keys(q.values)) {
		value, found := p.inc.machine.Get(key)
		// Restore the key if it is missing, or is owned by an earlier incarnation of this server.
		if !found || owners[key] != p.self && strings.HasPrefix(owners[key], p.self[:idLength]) {
			c.Batch.Checks = append(c.Batch.Checks, kv.Check{Key: key, Value: value, Absent: !found})
			c.Batch.Writes = append(c.Batch.Writes, kv.Write{Key: key, Value: q.values[key], Owned: true})
		}
	}
	if len(c.Batch.Writes) == 0 {
		q.expired = false
		maps.DeleteFunc(q.values, isLost)
		return false
	}
	if p.prepareUpdate(&c); c.Check() != nil {
		return false // the keys exceed the size of a command
	}
	// The command is queued while mu is held, so that it cannot follow a deletion of one of its keys.
	q.writing = p.inc.queue.add(c, func(_ Result, err *node.Failure) {
		q.mu.Lock()
		q.writing, q.expired = false, q.expired && err != nil
		q.mu.Unlock()
		p.checkAt(p.inc.s.slowClock.Now() + time.Second) // checks again in case the write failed
	})
	go p.inc.queue.drain()
	return !q.writing
}
