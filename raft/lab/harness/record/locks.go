package record

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// A lock is a sync.Mutex or sync.RWMutex of the student's code.
type lock struct {
	address unsafe.Pointer
	owner   *root
	holds   []hold // one for each reader, the oldest first
	waiters []*goroutine
}

// A hold lasts from Lock or RLock until the lock is released.
type hold struct {
	by    *goroutine
	taken Line
	since time.Duration
	// due is the line that took the lock in the function that must release it, and depth is the depth of that call.
	due   *Stack
	depth int
	left  Line // the line at which that function returned without unlocking, if it has
}

// lockOf returns the lock behind a pointer to a mutex, to a struct that embeds a mutex, or to a condition variable. It
// returns nil for other values. A lock is tracked only while it is held or waited for.
func (r *Recording) lockOf(g *goroutine, pointer any) (l *lock, isCond bool) {
	for v := reflect.ValueOf(pointer); v.IsValid(); {
		switch t := v.Type(); {
		case v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface:
			v = v.Elem()
		case t == reflect.TypeFor[sync.Cond]():
			v, isCond = v.FieldByName("L"), true
		case (t == reflect.TypeFor[sync.Mutex]() || t == reflect.TypeFor[sync.RWMutex]()) && v.CanAddr():
			address := v.Addr().UnsafePointer()
			r.locks = slices.DeleteFunc(r.locks, func(l *lock) bool {
				return l.address != address && len(l.holds) == 0 && len(l.waiters) == 0
			})
			i := slices.IndexFunc(r.locks, func(l *lock) bool { return l.address == address })
			if i < 0 {
				i, r.locks = len(r.locks), append(r.locks, &lock{address: address, owner: g.top().owner})
			}
			return r.locks[i], isCond
		case v.Kind() == reflect.Struct:
			v = embeddedLock(v)
		default:
			return nil, false
		}
	}
	return nil, false
}

// embeddedLock returns the mutex that a struct embeds, or the zero Value.
func embeddedLock(v reflect.Value) reflect.Value {
	for _, name := range []string{"Mutex", "RWMutex"} {
		if field, ok := v.Type().FieldByName(name); ok && field.Anonymous {
			embedded, _ := v.FieldByIndexErr(field.Index) // the zero Value if an embedded pointer is nil
			return embedded
		}
	}
	return reflect.Value{}
}

// Lock is called before Lock, with the address of the receiver.
func (f *File) Lock(pointer any) { await(pointer, false) }

// RLock is called before RLock.
func (f *File) RLock(pointer any) { await(pointer, true) }

func await(pointer any, reads bool) {
	hook(func(r *Recording, g *goroutine) {
		if l, _ := r.lockOf(g, pointer); l != nil && len(g.frames) > 0 {
			g.waitsFor, g.waitsSince, g.reads, l.waiters = l, r.now, reads, append(l.waiters, g)
		}
	})
}

// Wait is called before Wait, which releases a lock if the receiver is a condition variable.
func (f *File) Wait(pointer any) {
	hook(func(r *Recording, g *goroutine) {
		if l, isCond := r.lockOf(g, pointer); isCond && l != nil && len(g.frames) > 0 {
			l.release(g)
			g.cond, g.stepEnded = pointer, true
		}
	})
}

// Locked is called when Lock, RLock or Wait has returned.
func (f *File) Locked() {
	hook(func(r *Recording, g *goroutine) {
		l := g.waitsFor
		if g.cond != nil {
			l, _ = r.lockOf(g, g.cond)
		}
		if l == nil {
			return
		}
		if !g.reads {
			l.holds = l.holds[:0]
		}
		l.holds = append(l.holds,
			hold{by: g, taken: g.line(r.stepOf(g)), since: r.now, due: g.top().Stack, depth: len(g.frames)})
		l.waiters = slices.DeleteFunc(l.waiters, func(other *goroutine) bool { return other == g })
		g.waitsFor, g.cond, g.reads = nil, nil, false
	})
}

// Unlock is called before Unlock or RUnlock.
func (f *File) Unlock(pointer any) {
	hook(func(r *Recording, g *goroutine) {
		if l, _ := r.lockOf(g, pointer); l != nil {
			l.release(g)
		}
	})
}

// release ends g's latest hold or, if g has none, the oldest hold of another goroutine.
func (l *lock) release(g *goroutine) {
	i := len(l.holds) - 1
	for i > 0 && l.holds[i].by != g {
		i--
	}
	if i < 0 {
		return
	}
	if h := l.holds[i]; h.by.waitsFor == l {
		h.taken.signals = true
	}
	l.holds = slices.Delete(l.holds, i, i+1)
}

// returnWithLocks is called when g returns from a function. A function without a later Unlock, such as a wrapper around
// Lock, passes its locks on to its caller.
func (r *Recording) returnWithLocks(g *goroutine) {
	for _, l := range r.locks {
		for i := range l.holds {
			h := &l.holds[i]
			if h.by != g || h.depth != len(g.frames) || h.left.Stack != nil {
				continue
			}
			unlocks := func(s *Site) bool { return s.Position > h.due.Position && s.Unlocks() }
			if h.depth == 1 || h.due.InFunction(unlocks) != nil {
				h.left = g.line(g.step)
			} else {
				h.due, h.depth = h.due.Caller, h.depth-1
			}
		}
	}
}

// Unlocks reports whether a site calls Unlock, RUnlock, or a wrapper with such a name.
func (s *Site) Unlocks() bool {
	return s.Has(func(o *Operand) bool { return o.Kind == Call && strings.Contains(strings.ToLower(o.Name), "unlock") })
}

// A Blockage is a lock that goroutines have been waiting for.
type Blockage struct {
	Server *Server
	// Taken is the line that took the lock at the time Since.
	Taken Line
	Since time.Duration
	// Holder is the line at which the holder is now or, if Returned is set, at which it returned without unlocking.
	Holder   Line
	Returned bool
	// Twice is set if the holder itself waits for the lock, and Locking if it waits for any lock.
	Twice, Locking bool
	// Waiters has the lines of the other waiting goroutines, starting with the one that has waited longest.
	Waiters []*Stack
}

// Blockages returns the locks of running servers that a goroutine has been waiting for during at least the given
// duration, or whose holder is waiting to lock them again.
func (r *Recording) Blockages(atLeast time.Duration) (all []Blockage) {
	for _, l := range r.locks {
		if len(l.holds) == 0 || len(l.waiters) == 0 || l.owner == nil || l.owner.replaced || l.owner.server == nil ||
			l.holds[0].taken.signals {
			continue
		}
		h, g := l.holds[0], l.holds[0].by
		b := Blockage{Server: l.owner.server, Taken: h.taken, Since: h.since, Holder: g.line(g.step),
			Twice: g.waitsFor == l, Locking: g.waitsFor != nil}
		b.Returned = h.left.Stack != nil
		if b.Returned {
			b.Holder = h.left
		}
		for _, waiter := range l.waiters {
			if waiter != g {
				b.Waiters = append(b.Waiters, waiter.top().Stack)
			}
		}
		if b.Twice || r.now-l.waiters[0].waitsSince >= atLeast && r.now-h.since >= atLeast {
			b.Holder.Step.addToServer()
			all = append(all, b)
		}
	}
	return all
}
