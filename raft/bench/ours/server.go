package main

import (
	"fmt"
	"math/rand/v2"
	"time"

	"tabraft/raft"
	"tabraft/raft/bench/load"
	"tabraft/raft/node"
	"tabraft/raft/wire"
)

// server.go: servers of package node, each with its own goroutine. The transport puts encoded
// frames into the receiver's inbox. A node encodes and decodes every message, as for a network.
// etcd's driver does not.

const (
	clusterID    = 77
	startTimeout = 10 * time.Second
)

type servers struct {
	nodes []*node.Node
	disks []*memory
	done  []func(node.Result, error) // the ProposeFunc callback of each client
}

func openServers(variant string, machines []*load.Machine, answers *load.Answers) (load.Cluster, error) {
	if variant != "" {
		return nil, fmt.Errorf("there is no variant %q", variant)
	}
	c, clock := &servers{}, node.NewSystemClock()
	for client := range answers.Clients {
		c.done = append(c.done, func(_ node.Result, err error) {
			if err != nil {
				answers.Fail(err)
			}
			answers.Done(client)
		})
	}
	ports := make([]*port, len(machines))
	for i, m := range machines {
		id := raft.ID(i + 1)
		ports[i] = &port{id: id}
		c.disks = append(c.disks, newMemory(len(machines)))
		cfg := limits
		cfg.MaxAppendBytes = wire.MaxAppend // the most that fits into a frame
		// Server 0 becomes the leader, because the other servers have a much longer election timeout.
		cfg.ElectionTimeout = 2 * startTimeout
		if i == 0 {
			cfg.ElectionTimeout = startTimeout / 50
		}
		n, err := node.Start(node.Config{
			ID: id, Cluster: clusterID, Storage: c.disks[i], Transport: ports[i], Machine: newMachine(m),
			Clock: clock, Rand: rand.New(rand.NewPCG(uint64(id), 1)), Raft: cfg,
			Observer: func(e node.Event) {
				if e.Kind == node.EventApplied {
					m.Publish()
				}
			},
		})
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, n)
	}
	for i, p := range ports {
		nodes := c.nodes
		p.nodes.Store(&nodes)
		for j := range ports {
			if i != j {
				c.nodes[i].PeerUp(raft.ID(j + 1))
			}
		}
	}
	for deadline := time.Now().Add(startTimeout); c.nodes[0].Status().Role != raft.Leader; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			return nil, fmt.Errorf("no leader after %v", startTimeout)
		}
	}
	return c, nil
}

func (c *servers) Propose(client int, command []byte) {
	c.nodes[0].ProposeFunc(command, 0, c.done[client])
}

func (c *servers) Close() error {
	for i, n := range c.nodes {
		n.Stop()
		if err := c.disks[i].Close(); err != nil {
			return err
		}
	}
	return nil
}

// machine is a node.StateMachine.
type machine struct{ *load.Machine }

func (m machine) Apply(_ uint64, command []byte) []byte {
	m.Machine.Apply(command)
	return nil
}

func (m machine) Snapshot() ([]byte, error) { return m.State(), nil }

func (m machine) Restore(data []byte) error { return m.SetState(data) }

// baseMachine is the machine for a comparison with 2d06a34f or an earlier commit, whose Snapshot has no error.
type baseMachine struct{ machine }

func (m baseMachine) Snapshot() []byte { return m.State() }

func newMachine(m *load.Machine) node.StateMachine {
	if current, ok := any(machine{m}).(node.StateMachine); ok {
		return current
	}
	return any(baseMachine{machine{m}}).(node.StateMachine)
}
