//go:build !js

package tab

import (
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
)

// Each command gets the full node.ProposeTimeout, even if it waits for a session that an earlier command is opening.
func TestEachCommandHasItsOwnDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := node.NewSystemClock()
		n, err := node.Start(node.Config{
			ID: 1, Storage: node.NewMemoryStorage(0), Transport: node.NewMemoryNetwork(0).Port(1),
			Machine: presentOnly{kv.NewMap()},
			Clock:   clock, Rand: rand.New(rand.NewPCG(1, 1)),
		})
		must.Succeed(t, err)
		defer n.Stop()
		q := newCommands(n)
		waited := make(chan time.Duration, 3)
		for range 3 {
			asked := clock.Now()
			q.do(kv.Command{Op: kv.Put, Key: "k", Value: "v"}, func(_ Result, err *node.Failure) {
				if err == nil || err.Code != CodeNoLeader {
					t.Errorf("it ended with %v", err)
				}
				waited <- clock.Now() - asked
			})
			time.Sleep(3 * time.Second)
		}
		for range 3 {
			if d := <-waited; d < node.ProposeTimeout || d > node.ProposeTimeout+time.Second/2 {
				t.Errorf("a command waited %v, want %v", d, node.ProposeTimeout)
			}
		}
	})
}
