package seeds

import (
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
)

// habits is a file of a Raft that does what students do, and what could depend on the computer or on chance.
const habits = `package raft

import (
	crand "crypto/rand"
	"log"
	"math/big"
	"math/rand/v2"
	"os"
	"time"
)

func jitter() time.Duration {
	if os.Getenv("TABRAFT_QUIET") == "" {
		log.Printf("the timer is reset")
	} else {
		time.Now() // like the print, this advances virtual time by a nanosecond
	}
	n, _ := crand.Int(crand.Reader, big.NewInt(10))
	ms := int(n.Int64()) + rand.IntN(10)
	for key := range map[int]bool{0: true, 1: true, 2: true} {
		ms += key
		break
	}
	return time.Duration(ms) * time.Millisecond
}
`

// withHabits returns a checkout whose election timeouts depend on the function jitter in a file such as habits.
func withHabits(t *testing.T, file string) sample.Files {
	t.Helper()
	files := sample.Checkout(t, root, "").Replace(t, "time.Now().Add(timeout)", "time.Now().Add(timeout + jitter())")
	files["src/raft/habits.go"] = file
	return files
}
