// Package lock implements locks on top of a key/value service.
package lock

import (
	"time"

	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/rpc"
)

// waitInterval is the pause before a client checks again whether the lock is
// free.
const waitInterval = 10 * time.Millisecond

// free is the value of a lock's key while nobody holds the lock.
const free = ""

// Lock is one client's handle on a lock. The lock is a key whose value
// identifies the holder.
type Lock struct {
	ck  kvtest.IKVClerk
	key string
	me  string
}

// MakeLock returns a handle on the lock that is stored under the key l.
func MakeLock(ck kvtest.IKVClerk, l string) *Lock {
	return &Lock{ck: ck, key: l, me: kvtest.RandValue(8)}
}

// Acquire blocks until this client holds the lock.
func (lk *Lock) Acquire() {
	for {
		holder, version, _ := lk.ck.Get(lk.key)
		if holder == lk.me {
			return // a Put that answered ErrMaybe was carried out
		}
		if holder == free && lk.ck.Put(lk.key, lk.me, version) == rpc.OK {
			return
		}
		time.Sleep(waitInterval)
	}
}

// Release releases the lock. Only the client that holds the lock may call it.
func (lk *Lock) Release() {
	for {
		holder, version, _ := lk.ck.Get(lk.key)
		if holder != lk.me || lk.ck.Put(lk.key, free, version) == rpc.OK {
			return
		}
	}
}
