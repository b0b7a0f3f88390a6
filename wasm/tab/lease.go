package tab

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
)

// This file has the locks of lead(), which should be held by a page that can do its job. Their lease ends
//
//   - if the page is blocked, by a dialog or an endless loop, while its server keeps running;
//   - if the page is hidden while a visible one waits behind it, because browsers run a hidden page's timers as rarely
//     as once a minute. The page then asks again, at the end of the queue.

const (
	// leaseTime is how long the page may be blocked.
	leaseTime = 10 * time.Second
	// renewEvery is how often the page renews the lease.
	renewEvery = 2 * time.Second
	// giveWayAfter is how long a visible page waits behind a hidden one, so that a look at another tab restarts no job.
	giveWayAfter = 15 * time.Second
)

type lease struct {
	expiry *time.Timer
	// inTheWay counts the consecutive renewals at which the page was hidden, and ahead of a visible one.
	inTheWay int
}

// Lease makes l expire unless Server.Renew is called for it continually. Call Lease before passing l.Key to another
// goroutine or to the page.
func (l *Lock) Lease() { l.lease = &lease{expiry: time.AfterFunc(renewEvery+leaseTime, l.Unlock)} }

// Renew extends the lease of the lock with the given key. It blocks until the next renewal is due, so that the page
// needs no timer, which browsers throttle in hidden tabs. It returns false once the lock is lost or released.
func (s *Server) Renew(key string) bool {
	l := s.findLock(key)
	if l == nil || l.lease == nil {
		return false
	}
	l.lease.expiry.Reset(renewEvery + leaseTime)
	if l.givesWay() {
		l.Unlock()
	}
	select {
	case <-l.lost:
		l.lease.expiry.Stop()
		return false
	case <-time.After(renewEvery):
		return true
	}
}

// givesWay reports whether l should leave its place to a visible page. It is called at each renewal.
func (l *Lock) givesWay() bool {
	visible := -1
	if l.inc.s.isHidden() {
		visible = slices.IndexFunc(l.waitersBehind(), l.inc.isOfVisiblePage)
	}
	if visible < 0 {
		l.lease.inTheWay = 0
		return false
	}
	l.lease.inTheWay++
	// A holder lets the hidden pages behind it give way first, or each of them would start the job in turn.
	waitsForOthers := visible > 0 && isClosed(l.held)
	return time.Duration(l.lease.inTheWay-1)*renewEvery >= giveWayAfter && !waitsForOthers
}

// waitersBehind returns the entries that follow l in its queue.
func (l *Lock) waitersBehind() []kv.Owned {
	queue := l.inc.machine.LockQueue(l.name)
	if own := slices.IndexFunc(queue, func(o kv.Owned) bool { return o.Key == l.key }); own >= 0 {
		return queue[own+1:]
	}
	return nil
}

// isOfVisiblePage reports whether an ephemeral key belongs to another server, which has said that its page is visible.
func (inc *incarnation) isOfVisiblePage(o kv.Owned) bool {
	id, _ := raft.ParseID(o.Owner[:min(idLength, len(o.Owner))])
	report := inc.telemetry.reportOf(id)
	return report.at > 0 && !report.digest.Hidden
}

func (s *Server) isHidden() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.page.Hidden
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
