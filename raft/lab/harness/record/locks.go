package record

import (
	"reflect"
	"slices"
	"sync"
	"time"
	"unsafe"
)

// A lock is a sync.Mutex or sync.RWMutex of the student's code. If it has several readers, only the last is recorded.
type lock struct {
	address unsafe.Pointer
	owner   *root
	holder  *goroutine // nil if it is free
	taken   Line
	since   time.Duration
	leftAt  *Stack // the line at which the holder last returned from a function while it held the lock
	waiters []*goroutine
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
				return l.address != address && l.holder == nil && len(l.waiters) == 0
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

// Lock is called before Lock or RLock, with the address of the receiver.
func (f *File) Lock(pointer any) {
	hook(func(r *Recording, g *goroutine) {
		if l, _ := r.lockOf(g, pointer); l != nil && len(g.frames) > 0 {
			g.waitsFor, g.waitsSince, l.waiters = l, r.now, append(l.waiters, g)
		}
	})
}

// Wait is called before Wait, which releases a lock if the receiver is a condition variable.
func (f *File) Wait(pointer any) {
	hook(func(r *Recording, g *goroutine) {
		if l, isCond := r.lockOf(g, pointer); isCond && len(g.frames) > 0 {
			l.release()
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
		if l != nil {
			l.release()
			l.holder, l.taken, l.since = g, Line{g.top().Stack, r.stepOf(g)}, r.now
			l.waiters = slices.DeleteFunc(l.waiters, func(other *goroutine) bool { return other == g })
			g.waitsFor, g.cond, g.holds = nil, nil, append(g.holds, l)
		}
	})
}

// Unlock is called before Unlock or RUnlock.
func (f *File) Unlock(pointer any) {
	hook(func(r *Recording, g *goroutine) {
		if l, _ := r.lockOf(g, pointer); l != nil {
			if l.holder != nil && l.holder.waitsFor == l {
				l.taken.signals = true
			}
			l.release()
		}
	})
}

func (l *lock) release() {
	if g := l.holder; g != nil {
		g.holds, l.holder = slices.DeleteFunc(g.holds, func(held *lock) bool { return held == l }), nil
	}
}

// A Blockage is a lock that goroutines have been waiting for.
type Blockage struct {
	Server *Server
	// Taken is the line that took the lock at the time Since.
	Taken Line
	Since time.Duration
	// Holder is the line at which the holder is now or, if Returned is set, at which the holder left the student's
	// code.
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
		g := l.holder
		if g == nil || len(l.waiters) == 0 || l.owner == nil || l.owner.replaced || l.owner.server == nil ||
			l.taken.signals {
			continue
		}
		b := Blockage{Server: l.owner.server, Taken: l.taken, Since: l.since, Holder: Line{g.top().Stack, g.step},
			Twice: g.waitsFor == l, Locking: g.waitsFor != nil}
		if b.Returned = b.Holder.Stack == nil; b.Returned {
			b.Holder.Stack = l.leftAt
		}
		for _, waiter := range l.waiters {
			if waiter != g {
				b.Waiters = append(b.Waiters, waiter.top().Stack)
			}
		}
		if b.Twice || r.now-l.waiters[0].waitsSince >= atLeast && r.now-l.since >= atLeast {
			g.step.addToServer()
			all = append(all, b)
		}
	}
	return all
}
