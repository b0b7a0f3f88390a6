package tab

import (
	"context"
	"slices"
	"strconv"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
)

// lock.go: locks. kv/lock.go says what holds.
//
// A server that runs learns from its own copy of the map that it holds a lock, and that it has lost it.
// It doubts its locks earlier if it has known no leader for pageDoubtAfter, or was suspended for so long:
// then others may have them by now.

// Lock is a server's place in the queue for a lock.
type Lock struct {
	run       *run
	name, key string
	// held is closed when this server holds the lock, and lost when it has lost the lock, or its place
	// in the queue.
	held, lost chan struct{}
	fence      uint64
	over       bool        // lost is closed
	lease      *time.Timer // unlocks a lock that is not renewed; nil without a lease
}

// Lock asks for a lock. It waits until the server is in the queue, which takes a majority.
func (s *Server) Lock(name string) (*Lock, *node.Failure) {
	if err := kv.CheckLock(name); err != nil {
		return nil, newFailure(CodeInvalid, err.Error())
	}
	r, stopped := s.running()
	if stopped != nil {
		return nil, stopped
	}
	ticket := r.pages.self + strconv.FormatUint(r.tickets.Add(1), 16)
	l := &Lock{run: r, name: name, key: kv.LockKey(name, ticket), held: make(chan struct{}), lost: make(chan struct{})}
	ask := kv.Command{Op: kv.Update, Batch: &kv.Batch{
		Checks: []kv.Check{{Key: l.key, Absent: true}},
		Writes: []kv.Write{{Key: l.key, Owned: true}},
	}}
	// After an uncertain answer the key may be in the map. Then a second attempt finds a mismatch.
	for {
		_, err := s.wait(ask)
		if err == nil || err.Code == CodeMismatch {
			break
		}
		if err.Code != CodeUncertain {
			return nil, err
		}
	}
	r.pages.add(l)
	return l, nil
}

// A lease ends a lock whose page is blocked, by a dialog or an endless loop, while its server runs.
const (
	// leaseTime is how long the page may be blocked.
	leaseTime = 10 * time.Second
	// renewEvery is how often the page shows that it is not.
	renewEvery = 2 * time.Second
)

// Lease unlocks l unless Server.Renew is called for it continually. Call it before anybody knows l.Key.
func (l *Lock) Lease() { l.lease = time.AfterFunc(renewEvery+leaseTime, l.Unlock) }

// Renew extends the lease of the lock with a key. It waits until the next renewal is due, so that the page
// needs no timer, which browsers slow down in hidden tabs. It returns false when the lock has ended.
func (s *Server) Renew(key string) bool {
	l := s.findLock(key)
	if l == nil || l.lease == nil {
		return false
	}
	l.lease.Reset(renewEvery + leaseTime)
	select {
	case <-l.lost:
		l.lease.Stop()
		return false
	case <-time.After(renewEvery):
		return true
	}
}

// Held returns a channel that is closed when this server holds the lock.
func (l *Lock) Held() <-chan struct{} { return l.held }

// Lost returns a channel that is closed when the lock was unlocked or may be lost. Then its holder
// should stop what it does, and unlock.
func (l *Lock) Lost() <-chan struct{} { return l.lost }

// Fence returns the fencing number of a held lock. Later holders have higher numbers.
func (l *Lock) Fence() uint64 { return l.fence }

// Key returns the key of this place in the queue.
func (l *Lock) Key() string { return l.key }

// Check returns a check for an Update, which then writes only if this server has the lock.
func (l *Lock) Check() kv.Check { return kv.LockCheck(l.key) }

// Unlock gives the lock back, or the place in the queue. It does not wait.
func (l *Lock) Unlock() {
	p := &l.run.pages
	p.mu.Lock()
	l.lose()
	delete(p.locks, l.key)
	p.mu.Unlock()
	l.giveBack()
}

// giveBack deletes the key before any later command of this server, which may ask for the same lock.
func (l *Lock) giveBack() {
	l.run.s.Do(kv.Command{Op: kv.Delete, Key: l.key}, func(_ Result, err *node.Failure) {
		if err == nil || l.run.node.Err() != nil {
			return // without this run the key ends with its owner
		}
		go func() {
			l.run.pause(retryPause)
			l.giveBack()
		}()
	})
}

// Wait waits until this server holds the lock, and returns the fencing number. If another one still has the
// lock after patience, Wait gives the place in the queue back. patience may be 0, or [Forever].
func (l *Lock) Wait(ctx context.Context, patience time.Duration) (fence uint64, err error) {
	var late <-chan time.Time
	switch {
	case patience == 0 && !l.isFirst():
		late = time.After(0)
	case patience > 0:
		late = time.After(patience)
	}
	select {
	case <-l.held:
		return l.fence, nil
	case <-l.lost:
	case <-ctx.Done():
	case <-late:
		l.Unlock()
		return 0, newFailure(CodeTaken, "another page has the lock")
	}
	return 0, newFailure(CodeLost, "this page has lost its place in the queue for the lock")
}

// Forever is the patience of who waits as long as it takes.
const Forever time.Duration = -1

// Patience returns milliseconds from a script as a patience. nil stands for Forever.
func Patience(ms *float64) time.Duration {
	const most = 1e12
	if ms == nil {
		return Forever
	}
	return time.Duration(min(max(*ms, 0), most)) * time.Millisecond
}

// isFirst reports whether the lock is this server's, as far as its copy of the map knows. The copy has this
// place in the queue, and all that came before.
func (l *Lock) isFirst() bool {
	queue := l.run.machine.LockQueue(l.name)
	return len(queue) > 0 && queue[0].Key == l.key
}

// find returns the lock with a key that was not unlocked, or nil.
func (s *Server) findLock(key string) *Lock {
	r, _ := s.current()
	if r == nil {
		return nil
	}
	r.pages.mu.Lock()
	defer r.pages.mu.Unlock()
	return r.pages.locks[key]
}

// WaitForLock does what Lock.Wait does, for the lock with a key.
func (s *Server) WaitForLock(key string, patience time.Duration) (fence uint64, err error) {
	if l := s.findLock(key); l != nil {
		return l.Wait(context.Background(), patience)
	}
	return 0, newFailure(CodeLost, "this page has lost its place in the queue for the lock")
}

// WaitForLoss waits until this server has lost the lock with a key, or has unlocked it.
func (s *Server) WaitForLoss(key string) {
	if l := s.findLock(key); l != nil {
		<-l.lost
	}
}

// Unlock unlocks the lock with a key.
func (s *Server) Unlock(key string) {
	if l := s.findLock(key); l != nil {
		l.Unlock()
	}
}

// lose is called with pages.mu.
func (l *Lock) lose() {
	if !l.over {
		l.over = true
		close(l.lost)
	}
}

func (p *pages) add(l *Lock) {
	p.mu.Lock()
	if !p.runs {
		l.lose()
	}
	p.locks[l.key] = l
	p.mu.Unlock()
	p.soon()
}

// lookAtLocks tells the owners of locks what has changed. It reports whether there are locks to look at
// again.
func (p *pages) lookAtLocks(now time.Duration, st node.Status) (again bool) {
	switch {
	case st.Leader != raft.None:
		p.leaderless = 0
	case p.leaderless == 0:
		p.leaderless = now
	}
	doubt := p.leaderless > 0 && now-p.leaderless >= pageDoubtAfter || p.lookedAt > 0 && now-p.lookedAt >= pageDoubtAfter
	p.lookedAt = now
	for _, l := range p.locks {
		if l.over {
			continue
		}
		queue := p.run.machine.LockQueue(l.name)
		index := slices.IndexFunc(queue, func(o kv.Owned) bool { return o.Key == l.key })
		switch {
		case index < 0 || doubt && l.fence > 0:
			l.lose()
		case index == 0 && l.fence == 0 && !doubt:
			l.fence = queue[0].Since
			close(l.held)
		}
		again = again || !l.over
	}
	if !again {
		p.lookedAt = 0
	}
	return again
}
