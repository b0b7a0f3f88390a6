package wal

import (
	"context"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

// echoMachine is a state machine that answers each command with itself.
type echoMachine struct{}

func (echoMachine) Apply(_ uint64, command []byte) []byte { return command }
func (echoMachine) Snapshot() ([]byte, error)             { return nil, nil }
func (echoMachine) Restore([]byte) error                  { return nil }

// The server that bootstraps a cluster becomes its leader on the first start.
func TestBootstrappedServerLeadsAtTheFirstStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := open(t, newMemory(nil).store())
		defer l.Close()
		const id, cluster = raft.ID(7), 77
		if err := saveNow(l, *raft.Bootstrap(id)); err != nil {
			t.Fatal(err)
		}
		if err := l.SetMeta(Meta{ID: id, Cluster: cluster}); err != nil {
			t.Fatal(err)
		}
		port := node.NewMemoryNetwork(time.Millisecond).Port(id)
		n, err := node.Start(node.Config{ID: id, Cluster: l.Meta().Cluster, Storage: l, Transport: port,
			Machine: echoMachine{}, Clock: node.NewSystemClock(), Rand: rand.New(rand.NewPCG(1, 1))})
		if err != nil {
			t.Fatal(err)
		}
		defer n.Stop()
		if r, err := n.Propose(context.Background(), []byte("x")); err != nil || string(r.Value) != "x" {
			t.Errorf("%q, %v", r.Value, err)
		}
	})
}
