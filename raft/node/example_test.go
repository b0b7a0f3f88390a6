package node_test

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
)

// poem is a state machine: the lines that were committed.
type poem struct {
	mu    sync.Mutex
	lines []string
}

func (p *poem) Apply(_ uint64, command []byte) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines = append(p.lines, string(command))
	return fmt.Appendf(nil, "line %d", len(p.lines))
}

func (p *poem) Snapshot() ([]byte, error) { return []byte(p.String()), nil }

func (p *poem) Restore(data []byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines = strings.Split(string(data), "\n")
	return nil
}

func (p *poem) String() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Join(p.lines, "\n")
}

// Server 1 bootstraps a cluster, and two others join it. Any server accepts commands.
func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	network := node.NewMemoryNetwork(time.Millisecond)
	clock := node.NewSystemClock()
	servers := make(map[raft.ID]*node.Node)
	poems := make(map[raft.ID]*poem)
	for id := raft.ID(1); id <= 3; id++ {
		storage, port := node.NewMemoryStorage(time.Millisecond), network.Port(id)
		config := node.Config{
			ID: id, Storage: storage, Transport: port, Machine: &poem{}, Clock: clock,
			Rand:     rand.New(rand.NewPCG(uint64(id), 0)),
			Admitted: func(uint64) error { return nil }, // a real server stores the cluster's id
		}
		if id == 1 {
			storage.Put(raft.Bootstrap(id))
			config.Cluster = 77
		}
		server, err := node.Start(config)
		if err != nil {
			log.Fatal(err)
		}
		defer server.Stop()
		port.Attach(server)
		servers[id], poems[id] = server, config.Machine.(*poem)
	}

	result, err := servers[3].Propose(ctx, []byte("Roses are red,"))
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", result.Value)
	// After Read returns, server 2 has applied everything that was committed before the call.
	if _, err := servers[2].Read(ctx); err != nil {
		log.Fatal(err)
	}
	fmt.Println(poems[2])

	// Output:
	// line 1
	// Roses are red,
}
