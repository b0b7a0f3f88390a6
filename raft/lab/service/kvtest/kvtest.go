// Package kvtest provides the parts of the course's kvtest package that students' code has used since 2025.
package kvtest

import (
	"math/rand"

	"tabraft/raft/lab/service/rpc"
)

// An IKVClerk is a client of a key/value service.
type IKVClerk interface {
	// Get returns the value and the version of a key, or ErrNoKey.
	Get(key string) (string, rpc.Tversion, rpc.Err)
	// Put writes a value if the key's version matches. It returns OK, ErrNoKey, ErrVersion or ErrMaybe.
	Put(key string, value string, version rpc.Tversion) rpc.Err
}

// RandValue returns a random text of n letters.
func RandValue(n int) string {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	b := make([]byte, n)
	for i := range b {
		b[i] = letters[rand.Intn(len(letters))]
	}
	return string(b)
}
