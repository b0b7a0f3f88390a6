package tab

import (
	"context"
	"strconv"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// This file implements distributed locks; kv/lock.go states their guarantees.
//
// A running server learns from its copy of the key-value store that it has acquired or lost a lock. It also gives its
// locks up if it has known no leader, or has been suspended, for lockDoubtAfter, since other servers may soon acquire
// them.

// Lock is a server's request for a distributed lock: an entry in the lock's FIFO queue, which is kept in the key-value
// store.
type Lock struct {
	inc  *incarnation
	name string
	key  string
	// held is closed when this server acquires the lock. lost is closed when it loses the lock or its queue entry.
	held, lost chan struct{}
	// behind is closed when another entry has been found ahead of this one.
	behind   chan struct{}
	fence    uint64
	base     uint64 // the part of fence that is no log index: see fence.go
	isLost   bool   // lost is closed
	isBehind bool   // behind is closed
	lease    *lease // nil without a lease
}

// Lock requests a lock. It waits until the queue entry is committed, not until the lock is held.
func (s *Server) Lock(name string) (l *Lock, err *node.Failure) {
	done := make(chan struct{})
	s.LockFunc(name, func(queued *Lock, failed *node.Failure) {
		l, err = queued, failed
		close(done)
	})
	<-done
	return l, err
}

// LockFunc is the asynchronous form of Lock. The request keeps its place among the server's commands. After a failure
// it leaves nothing in the lock's queue. done must not block.
func (s *Server) LockFunc(name string, done func(*Lock, *node.Failure)) {
	if err := kv.CheckLock(name); err != nil {
		done(nil, newFailure(CodeInvalid, err.Error()))
		return
	}
	inc, stopped := s.running()
	if stopped != nil {
		done(nil, stopped)
		return
	}
	ticket := inc.ephemeral.self + strconv.FormatUint(inc.tickets.Add(1), 16)
	l := &Lock{inc: inc, name: name, key: kv.LockKey(name, ticket), held: make(chan struct{}),
		lost: make(chan struct{}), behind: make(chan struct{})}
	l.enqueue(false, done)
}

// enqueue writes the queue entry. isRetry is set after an uncertain result. The entry may then exist already, which
// causes a mismatch, or may still be committed after this attempt has failed.
func (l *Lock) enqueue(isRetry bool, done func(*Lock, *node.Failure)) {
	batch := &kv.Batch{Checks: []kv.Check{{Key: l.key, Absent: true}}, Writes: []kv.Write{{Key: l.key, Owned: true}}}
	l.inc.s.Do(kv.Command{Op: kv.Update, Batch: batch}, func(_ Result, err *node.Failure) {
		switch {
		case err == nil || err.Code == CodeMismatch:
			l.inc.ephemeral.add(l)
			done(l, nil)
		case err.Code == CodeUncertain:
			l.enqueue(true, done)
		default:
			if isRetry {
				l.deleteKey()
			}
			done(nil, err)
		}
	})
}

// Held returns a channel that is closed when l is first in this server's copy of the queue. That copy may be stale, so
// use Wait before any work that the lock protects.
func (l *Lock) Held() <-chan struct{} { return l.held }

// Lost returns a channel that is closed when the lock is released or may have been lost. The holder should then stop
// its work and call Unlock.
func (l *Lock) Lost() <-chan struct{} { return l.lost }

// Fence returns the fencing token of a held lock. Later holders get higher tokens.
func (l *Lock) Fence() uint64 { return l.fence }

// Key returns the key of the queue entry.
func (l *Lock) Key() string { return l.key }

// Check returns a precondition that makes an Update succeed only while this server holds the lock.
func (l *Lock) Check() kv.Check { return kv.LockCheck(l.key) }

// Unlock releases the lock or leaves its queue. It does not block.
func (l *Lock) Unlock() {
	p := &l.inc.ephemeral
	p.mu.Lock()
	l.lose()
	delete(p.locks, l.key)
	p.mu.Unlock()
	l.deleteKey()
}

// deleteKey deletes the queue entry, retrying until it succeeds. The first attempt is submitted before any later
// command of this server, since such a command may request the same lock.
func (l *Lock) deleteKey() {
	l.inc.s.Do(kv.Command{Op: kv.Delete, Key: l.key}, func(_ Result, err *node.Failure) {
		if err == nil || l.inc.node.Err() != nil {
			return // once the incarnation has ended, the leader deletes its keys
		}
		go func() {
			l.inc.sleep(retryPause)
			l.deleteKey()
		}()
	})
}

// Wait waits until the cluster has confirmed that this server holds the lock, and returns the fencing token. If the
// timeout expires or the confirmation fails, Wait removes l from the lock's queue. The timeout may be 0 or [Forever].
func (l *Lock) Wait(ctx context.Context, timeout time.Duration) (fence uint64, err error) {
	if fence, err = l.waitUntilFirst(ctx, timeout); err != nil {
		return 0, err
	}
	// A server that catches up passes through the state in which it was first, even if its entry has expired since.
	entry, failed := l.inc.s.doSync(kv.Command{Op: kv.Get, Key: l.key})
	if failed == nil && entry.Value == nil {
		failed = lostPlace()
	}
	if failed != nil {
		l.Unlock()
		return 0, failed
	}
	return fence, nil
}

func lostPlace() *node.Failure {
	return newFailure(CodeLost, "this page has lost its place in the queue for the lock")
}

// waitUntilFirst is Wait without the confirmation.
func (l *Lock) waitUntilFirst(ctx context.Context, timeout time.Duration) (fence uint64, err error) {
	var late <-chan time.Time
	var behind <-chan struct{}
	switch {
	case timeout == 0:
		behind = l.behind
	case timeout > 0:
		late = time.After(timeout)
	}
	select {
	case <-l.held:
	case <-l.lost:
		return 0, lostPlace()
	case <-ctx.Done():
		return 0, lostPlace()
	case <-late:
	case <-behind:
	}
	select {
	case <-l.held:
		return l.fence, nil
	default:
		l.Unlock()
		return 0, newFailure(CodeTaken, "another page has the lock")
	}
}

// Forever is the timeout that never expires.
const Forever time.Duration = -1

// LockTimeout converts milliseconds from a script to a timeout; nil means Forever.
func LockTimeout(ms *float64) time.Duration {
	const most = 1e12
	if ms == nil {
		return Forever
	}
	return time.Duration(min(max(*ms, 0), most)) * time.Millisecond
}

// findLock returns the lock with the given key, or nil if it was unlocked.
func (s *Server) findLock(key string) *Lock {
	inc, _ := s.current()
	if inc == nil {
		return nil
	}
	inc.ephemeral.mu.Lock()
	defer inc.ephemeral.mu.Unlock()
	return inc.ephemeral.locks[key]
}

// WaitForLock is like Lock.Wait for the lock with the given key, but leaves the confirmation to the page: see
// www/src/client/lock.ts.
func (s *Server) WaitForLock(key string, timeout time.Duration) (fence uint64, err error) {
	if l := s.findLock(key); l != nil {
		return l.waitUntilFirst(context.Background(), timeout)
	}
	return 0, lostPlace()
}

// WaitForLoss waits until the lock with the given key is lost or released.
func (s *Server) WaitForLoss(key string) {
	if l := s.findLock(key); l != nil {
		<-l.lost
	}
}

// Unlock releases the lock with the given key.
func (s *Server) Unlock(key string) {
	if l := s.findLock(key); l != nil {
		l.Unlock()
	}
}

// lose marks the lock as lost. The caller holds ephemeralKeys.mu.
func (l *Lock) lose() {
	if !l.isLost {
		l.isLost = true
		close(l.lost)
	}
}

func (p *ephemeralKeys) add(l *Lock) {
	p.mu.Lock()
	if !p.isOpen {
		l.lose()
	}
	p.locks[l.key] = l
	p.mu.Unlock()
	p.checkSoon()
}

// updateLocks marks locks as held or lost, given all ephemeral keys in the order of their entries. It reports whether
// any locks remain to be checked again.
func (p *ephemeralKeys) updateLocks(now time.Duration, st node.Status, owned []kv.Owned) (again bool) {
	switch {
	case st.Leader != raft.None:
		p.leaderlessSince = 0
	case p.leaderlessSince == 0:
		p.leaderlessSince = now - p.inc.quiet.leaderLossDelay(now)
	}
	if at := p.leaderlessSince + lockDoubtAfter; p.leaderlessSince > 0 && at > now {
		p.checkAt(at)
	}
	doubt := p.leaderlessSince > 0 && now-p.leaderlessSince >= lockDoubtAfter || p.checkedAt > 0 &&
		now-p.checkedAt >= lockDoubtAfter
	p.checkedAt = now
	places, base := p.placesOfLocks(owned), p.fenceBase(st.Cluster)
	for _, l := range p.locks {
		if l.isLost {
			continue
		}
		switch place, isQueued := places[l]; {
		case !isQueued, l.fence > 0 && (doubt || l.base != base):
			l.lose()
		case place.isFirst && l.fence == 0 && !doubt:
			l.fence, l.base = base+place.since, base
			close(l.held)
		case !place.isFirst && !l.isBehind:
			l.isBehind = true
			close(l.behind)
		}
		again = again || !l.isLost
	}
	if !again {
		p.checkedAt = 0
	}
	return again
}

// queuePlace describes a lock's entry in its queue. since is the entry's log index.
type queuePlace struct {
	since   uint64
	isFirst bool
}

// placesOfLocks finds this server's locks in their queues. It makes a single pass over the ephemeral keys, because it
// runs at every handover. The local copy of the store suffices: if it has an entry, it has all earlier ones.
func (p *ephemeralKeys) placesOfLocks(owned []kv.Owned) map[*Lock]queuePlace {
	places, hasFirst := make(map[*Lock]queuePlace, len(p.locks)), map[string]bool{}
	for _, o := range owned {
		queue := o.Key[:strings.LastIndexByte(o.Key, 0)+1] // a lock's key without its ticket
		if l := p.locks[o.Key]; l != nil {
			places[l] = queuePlace{since: o.Since, isFirst: !hasFirst[queue]}
		}
		hasFirst[queue] = true
	}
	return places
}
