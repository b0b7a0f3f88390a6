package race

import (
	"runtime"
	"sync"
	"unsafe"
)

// maxObjects is the number of locks and channels at which the detector forgets them, and all accesses.
const maxObjects = 1 << 14

// An object is the state of a lock, a condition variable or a channel.
type object struct {
	clock   clock
	readers clock // what RUnlock has released
	// isOwn is set for a channel that only the student's code uses.
	isOwn bool
}

var objects map[unsafe.Pointer]*object

// A Locker may lead to any Mutex, for example if it is a struct that embeds one. So such a lock acquires what all locks
// have released, and all locks acquire what it has released.
var allLocks, unknownLocks clock

func objectAt(p unsafe.Pointer) *object {
	o := objects[p]
	if o == nil {
		if len(objects) >= maxObjects {
			clear(objects)
			clear(cells) // the forgotten clocks may have ordered these accesses
		}
		o = new(object)
		objects[p] = o
	}
	return o
}

// onLock is the hook by which package engine delays the student's calls of Lock.
//
//go:linkname onLock tabraft.onLock
var onLock func(pc uintptr, function string)

// delay lets the seed delay the student's call of a method of Mutex. The runtime sees only the call from this package.
func delay() {
	var pc [1]uintptr
	if hook := onLock; hook != nil && isInBubble() && runtime.Callers(3, pc[:]) == 1 {
		hook(pc[0], "student.Lock")
	}
}

func isInBubble() bool {
	bubble, _, _, _ := hooks.leave()
	hooks.rejoin(bubble)
	return bubble != nil
}

// A Mutex stands in for a *sync.Mutex, a *sync.RWMutex, or an interface with some of their methods.
type Mutex struct{ Of any }

func (m Mutex) Lock() {
	delay()
	defer m.locked(true)
	defer m.call()()
	m.Of.(interface{ Lock() }).Lock()
}

func (m Mutex) RLock() {
	delay()
	defer m.locked(false)
	defer m.call()()
	m.Of.(interface{ RLock() }).RLock()
}

func (m Mutex) TryLock() bool {
	defer m.locked(true)
	defer m.call()()
	return m.Of.(interface{ TryLock() bool }).TryLock()
}

func (m Mutex) TryRLock() bool {
	defer m.locked(false)
	defer m.call()()
	return m.Of.(interface{ TryRLock() bool }).TryRLock()
}

func (m Mutex) Unlock() {
	m.unlocking(true)
	defer m.call()()
	m.Of.(interface{ Unlock() }).Unlock()
}

func (m Mutex) RUnlock() {
	m.unlocking(false)
	defer m.call()()
	m.Of.(interface{ RUnlock() }).RUnlock()
}

// address returns the address of the lock, or nil if it is not one of package sync.
func (m Mutex) address() unsafe.Pointer {
	switch of := m.Of.(type) {
	case *sync.Mutex:
		return unsafe.Pointer(of)
	case *sync.RWMutex:
		return unsafe.Pointer(of)
	}
	return nil
}

// call starts a call of one of the lock's methods, and returns the function that ends it.
func (m Mutex) call() (end func()) {
	if m.address() != nil {
		return func() {}
	}
	return callForeign()
}

func (m Mutex) locked(isExclusive bool) {
	g := lock()
	defer unlock()
	if m.address() == nil {
		g.acquire(&allLocks)
		return
	}
	o := objectAt(m.address())
	g.acquire(&o.clock)
	g.acquire(&unknownLocks)
	if isExclusive {
		g.acquire(&o.readers)
	}
}

func (m Mutex) unlocking(isExclusive bool) {
	defer Enter().Exit() // Unlock may be all that a goroutine or a timer does
	g := lock()
	defer unlock()
	allLocks.merge(g.clock)
	switch {
	case m.address() == nil:
		g.release(&unknownLocks)
	case isExclusive:
		g.release(&objectAt(m.address()).clock)
	default:
		g.release(&objectAt(m.address()).readers)
	}
}

// A Cond stands in for a condition variable.
type Cond struct{ Of *sync.Cond }

func (c Cond) Wait() {
	m := Mutex{c.Of.L}
	m.unlocking(true)
	end := m.call()
	c.Of.Wait()
	end()
	m.locked(true)
	g := lock()
	defer unlock()
	g.acquire(c.clock())
}

func (c Cond) Signal() {
	c.signaling()
	c.Of.Signal()
}

func (c Cond) Broadcast() {
	c.signaling()
	c.Of.Broadcast()
}

func (c Cond) signaling() {
	defer Enter().Exit() // as in time.AfterFunc(d, cond.Broadcast)
	g := lock()
	defer unlock()
	allLocks.merge(g.clock)
	g.release(c.clock())
}

func (c Cond) clock() *clock { return &objectAt(unsafe.Pointer(c.Of)).clock }
