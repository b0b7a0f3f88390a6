package main

import (
	"errors"
	"math/rand/v2"
	"time"

	"tabraft/raft"
	"tabraft/raft/bench/load"
)

// core.go: runs all Cores in one goroutine. When a sender's Ready returns a message, the receiver handles it at once.
// Saves complete immediately. Ready is called only for servers that have had an input.
//
// The leader sends its commit index with the next entries or, if there are none, with a heartbeat a little later. If
// every server must apply a command before the next one is proposed, the driver advances the clock to that heartbeat.
// The cost of these ticks and heartbeats is included in the measurement.

type core struct {
	servers []*coreServer
	now     time.Duration
}

type coreServer struct {
	core    *raft.Core
	store   *store
	machine *load.Machine
	applied uint64
	dirty   bool // the server has had an input since the last Ready
}

// limits gives the core the same flow control limits as etcd's driver: 1 MiB per message and 256 messages in
// flight.
var limits = raft.Config{
	MaxAppendBytes:      1 << 20,
	MaxInflightMessages: 256,
	MaxInflightBytes:    64 << 20,
}

// openCore starts a cluster of cores.
func openCore(machines []*load.Machine) (load.Core, error) {
	c := &core{}
	for i, m := range machines {
		cfg := limits
		cfg.ID, cfg.Rand = raft.ID(i+1), rand.New(rand.NewPCG(uint64(i), 1))
		s := &coreServer{store: bootstrap(len(machines)), machine: m, applied: 0}
		var err error
		if s.core, err = raft.New(cfg, s.store.load(), 0); err != nil {
			return nil, err
		}
		c.servers = append(c.servers, s)
	}
	leader := c.servers[0]
	for leader.core.View().Role != raft.Leader {
		c.tickLeader()
		if err := c.settle(); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// tickLeader advances the time to the next deadline of server 0, which leads or is about to lead.
func (c *core) tickLeader() {
	leader := c.servers[0]
	c.now = max(c.now, leader.core.NextDeadline())
	leader.core.Tick(c.now)
	leader.dirty = true
}

func (c *core) Propose(command []byte) error {
	leader := c.servers[0]
	leader.dirty = true
	_, _, err := leader.core.Propose(c.now, command)
	return err
}

func (c *core) Deliver(everywhere bool) error {
	if err := c.settle(); err != nil || !everywhere {
		return err
	}
	// One heartbeat tells the followers what is committed. A second one is necessary if the
	// leader's own save has committed the last entry.
	for range 3 {
		if c.everywhere() {
			return nil
		}
		c.tickLeader()
		if err := c.settle(); err != nil {
			return err
		}
	}
	return errors.New("a heartbeat did not bring what has committed")
}

func (c *core) everywhere() bool {
	for _, s := range c.servers[1:] {
		if s.applied != c.servers[0].applied {
			return false
		}
	}
	return true
}

// settle runs until no server has anything to do.
func (c *core) settle() error {
	for busy := true; busy; {
		busy = false
		for _, s := range c.servers {
			for s.dirty {
				s.dirty = false
				rd, ok := s.core.Ready()
				if !ok {
					break
				}
				busy = true
				if err := c.carryOut(s, &rd); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (c *core) carryOut(s *coreServer, rd *raft.Ready) error {
	for i := range rd.Messages {
		m := &rd.Messages[i]
		to := c.servers[m.To-1]
		to.dirty = true
		if err := to.core.Step(c.now, *m); err != nil {
			return err
		}
	}
	if rd.Save != nil {
		s.store.save(rd.Save)
		s.dirty = true
		if err := s.core.Saved(c.now, rd.Save.Seq); err != nil {
			return err
		}
	}
	for i := range rd.Committed {
		e := &rd.Committed[i]
		if e.Kind == raft.EntryCommand {
			s.machine.Apply(e.Data)
		}
		s.applied = e.Index
	}
	return nil
}

// Compact takes an empty snapshot on every server. The cost of a real snapshot
// depends on the state machine.
func (c *core) Compact() error {
	for _, s := range c.servers {
		s.dirty = true
		if err := s.core.Compact(s.applied, nil); err != nil {
			return err
		}
	}
	return c.settle()
}
