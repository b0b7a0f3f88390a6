package kv

import (
	"fmt"
	"strings"
)

// lock.go: a lock is a queue of owned keys.
//
// A client requests a lock with an Update that adds its own key to the lock's queue. The client with the first key
// holds the lock. The key is removed when the client unlocks or is permanently gone, and the next client then holds the
// lock without another command.
//
//	queue of "printer":  entry 12  owner A     holds the lock, with the fencing token 12
//	                     entry 15  owner B     is next
//
// A server that has applied the entry of a key has applied all entries before it, too. So a key that is first in its
// queue on any replica, however stale, stays first until it is deleted.
//
// A holder that was suspended may keep running after its key was removed, without knowing it. So two holders can run
// at the same time, and there are two ways to fence off the old one:
//
//   - The index of the key's entry is the fencing token. Later holders have higher numbers. Whatever the
//     lock protects should refuse a number lower than one it has seen.
//   - An Update that checks the holder's key (LockCheck) writes only while the holder has the lock.

const lockPrefix = Hidden + "lock/"

// MaxLockName is the longest name of a lock, in bytes. The rest of MaxKey is reserved for the prefix and the ticket.
const MaxLockName = 960

var errLockNameTooLarge = fmt.Errorf("the name is too long, at most %d bytes", MaxLockName)

// LockKey returns the key with which a client waits for a lock, and then holds it. ticket must be unique for each
// attempt. name and ticket must not contain a NUL character.
func LockKey(name, ticket string) string { return lockPrefix + name + "\x00" + ticket }

// LockCheck returns a check that makes an Update succeed only while the lock's key still exists.
func LockCheck(key string) Check { return Check{Key: key} }

// LockQueue returns a lock's queue: the keys that were written with LockKey. The first key holds the lock, and its
// Since is the fencing token.
func (m *Map) LockQueue(name string) []Owned { return m.Owned(LockKey(name, "")) }

// CheckLock returns an error if there can be no lock of this name.
func CheckLock(name string) error {
	switch {
	case name == "":
		return fmt.Errorf("kv: %w", ErrEmptyKey)
	case strings.Contains(name, "\x00"):
		return fmt.Errorf("kv: the name of a lock: %w", ErrMalformed)
	}
	return checkText("name of a lock", name, MaxLockName, errLockNameTooLarge)
}
