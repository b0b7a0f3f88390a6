package tab

import (
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/internal/mesh"
)

// This file implements ephemeral keys, which live as long as the page that wrote them.
//
// The key-value store records each such key's owner (kv.Owned), and each incarnation is a distinct owner. The leader
// deletes all keys of a dead incarnation with one command:
//
//   - immediately, if the incarnation announced its end, as a closing page does, or if another incarnation of the
//     same server has connected, as after a reload;
//   - otherwise, as after a crash, when it has been disconnected from the leader for ownerTimeout.
//
// Since deletions go through the log, a new leader continues where the old one stopped. A page that was only suspended
// may find its keys deleted, and restores the keys that nobody else has written since: see presence.go.

const (
	// ownerTimeout is how long an owner may be disconnected before its keys are deleted.
	ownerTimeout = 5 * time.Second
	// lockDoubtAfter is how long a page may be leaderless or suspended before it treats its locks as lost. It is less
	// than ownerTimeout, so a running page stops using its locks before another page can acquire them.
	lockDoubtAfter = 3 * time.Second
	// maxEnded limits how many ended incarnations are remembered.
	maxEnded = 256
)

// ownerKey is the prefix of a hidden ephemeral key that every owner has. An owner that finds this key missing knows
// that the leader has deleted all of the owner's keys.
const ownerKey = kv.Hidden + "page/"

// ephemeralKeys manages an incarnation's ephemeral keys and locks. On the leader, it also deletes the ephemeral keys of
// dead incarnations.
type ephemeralKeys struct {
	inc   *incarnation
	self  string // the owner name of this incarnation's keys
	timer node.Timer

	timerMu sync.Mutex
	due     time.Duration // when the timer is to fire; 0 if it is not set

	mu      sync.Mutex
	changes uint64 // the last seen value of kv.Map.OwnedChanges
	isOpen  bool   // true between open and close
	// Only the leader uses these maps. They hold the owners that have announced their end, the time at which each
	// disconnected owner was first found missing, and the owners whose keys are being deleted.
	ended    map[string]bool
	missing  map[string]time.Duration
	expiring map[string]bool
	// locks holds the locks that have not been unlocked, by key.
	locks           map[string]*Lock
	checkedAt       time.Duration // when the locks were last checked; 0 if there are no locks
	leaderlessSince time.Duration // when the leader was lost; 0 while a leader is known
	// base is the base of fencing tokens in the value history of historyKey.
	base    uint64
	history string
}

func (p *ephemeralKeys) init(inc *incarnation) {
	p.inc, p.self = inc, ownerName(inc.self)
	p.ended, p.missing, p.expiring = map[string]bool{}, map[string]time.Duration{}, map[string]bool{}
	p.locks = map[string]*Lock{}
	p.timer = inc.s.slowClock.Timer(p.check)
}

// open is called when the incarnation starts.
func (p *ephemeralKeys) open() {
	p.mu.Lock()
	p.isOpen = true
	p.mu.Unlock()
	p.checkSoon()
}

// ownerName returns the name under which an incarnation owns keys.
func ownerName(p mesh.Peer) string { return p.ID.String() + p.Incarnation }

// idLength is the length of a raft.ID as text.
const idLength = 16

// checkSoon schedules an immediate check on another goroutine.
func (p *ephemeralKeys) checkSoon() { p.checkAt(p.inc.s.slowClock.Now()) }

// checkAt schedules a check no later than the given time.
func (p *ephemeralKeys) checkAt(at time.Duration) {
	p.timerMu.Lock()
	defer p.timerMu.Unlock()
	if p.due == 0 || at < p.due {
		p.due = max(at, 1)
		p.timer.Reset(at)
	}
}

// onApplied is called when the key-value store may have changed.
func (p *ephemeralKeys) onApplied() {
	changes := p.inc.machine.OwnedChanges()
	p.mu.Lock()
	changed := changes != p.changes
	p.changes = changes
	p.mu.Unlock()
	if changed {
		p.checkSoon()
	}
}

// onPeerDown is called when a peer has disconnected.
func (p *ephemeralKeys) onPeerDown(e mesh.Event) {
	p.mu.Lock()
	if e.Ended {
		if len(p.ended) >= maxEnded {
			clear(p.ended) // the keys of these owners will expire by timeout instead
		}
		p.ended[ownerName(e.Peer)] = true
	}
	p.mu.Unlock()
	p.checkSoon()
}

// check updates the locks, expires the keys of dead owners, and restores this page's own keys.
func (p *ephemeralKeys) check() {
	p.timerMu.Lock()
	p.due = 0
	p.timerMu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isOpen {
		return
	}
	owned := p.inc.machine.Owned("")
	st := p.inc.node.Status()
	now := p.inc.s.slowClock.Now()
	again := p.updateLocks(now, st, owned)
	if st.Role == raft.Leader && len(owned) > 0 {
		again = p.expireOwners(now, owned) || again
	} else {
		clear(p.missing)
	}
	again = p.inc.s.presence.restore(p) || again
	if again {
		p.checkAt(now + time.Second)
	}
}

// expireOwners deletes the keys of dead owners. It reports whether other owners are missing and must be checked
// again.
func (p *ephemeralKeys) expireOwners(now time.Duration, owned []kv.Owned) (again bool) {
	links := p.inc.mesh.Status().Links
	for _, o := range owned {
		if o.Owner == p.self || p.expiring[o.Owner] {
			continue
		}
		switch isUp, hasEnded := p.ownerStatus(o.Owner, links); {
		case isUp:
			delete(p.missing, o.Owner)
		case hasEnded || p.missing[o.Owner] > 0 && now-p.missing[o.Owner] >= ownerTimeout:
			p.expireOwner(o.Owner)
		default:
			if p.missing[o.Owner] == 0 {
				p.missing[o.Owner] = now
			}
			again = true
		}
	}
	return again
}

// ownerStatus reports whether an owner is connected, or is known to have ended.
func (p *ephemeralKeys) ownerStatus(owner string, links []mesh.LinkStatus) (isUp, hasEnded bool) {
	id := owner[:min(idLength, len(owner))]
	hasEnded = p.ended[owner] || id == p.self[:idLength]
	for _, k := range links {
		if k.Transport != "" && k.Peer.ID.String() == id {
			isUp = ownerName(k.Peer) == owner
			hasEnded = !isUp
		}
	}
	return isUp, hasEnded
}

// expireOwner deletes an owner's keys.
func (p *ephemeralKeys) expireOwner(owner string) {
	p.expiring[owner] = true
	go p.inc.s.Do(kv.Command{Op: kv.End, Owner: owner}, func(Result, *node.Failure) {
		p.mu.Lock()
		delete(p.expiring, owner)
		delete(p.missing, owner)
		p.mu.Unlock()
		p.checkSoon()
	})
}

// close is called when the incarnation ends. The leader will delete the incarnation's keys.
func (p *ephemeralKeys) close() {
	p.timer.Stop()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isOpen = false
	for _, l := range p.locks {
		l.lose()
	}
}

// prepareUpdate sorts the keys of a kv.Update command. If the command writes ephemeral keys, prepareUpdate also makes
// this incarnation their owner, and creates its ownerKey if that is missing.
func (p *ephemeralKeys) prepareUpdate(c *kv.Command) {
	c.Batch = c.Batch.Sorted()
	if !slices.ContainsFunc(c.Batch.Writes, func(w kv.Write) bool { return w.Owned }) {
		return
	}
	c.Owner = p.self
	if _, found := p.inc.machine.Get(ownerKey + p.self); !found {
		c.Batch.Writes = append(c.Batch.Writes, kv.Write{Key: ownerKey + p.self, Owned: true})
		c.Batch = c.Batch.Sorted()
	}
}
