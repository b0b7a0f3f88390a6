package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"tabraft/raft/bench/load"
)

// core.go: runs all RawNodes in one goroutine. Each message that Ready returns is passed to the receiver's Step at
// once. Ready is called only for servers that have had an input. These alternatives were no faster: queues between the
// servers, sending before appending, one Ready for several rounds of messages.
//
// With 256 messages in flight, every Propose sends a separate message to every follower at once. This is how the
// library works, and the benchmark's performance goal is measured against this setting. With one message in flight
// (window1), the rest of a batch waits for the first answer and then leaves in one message. window1 is faster if
// messages take no time, but on a network it adds a round trip.

type core struct {
	servers []*coreServer
}

type coreServer struct {
	node    *raft.RawNode
	storage *raft.MemoryStorage
	machine *load.Machine
	applied uint64
	dirty   bool // the server has had an input since the last Ready
	async   bool
}

func openCore(variant string, machines []*load.Machine) (load.Core, error) {
	c := &core{}
	for i, m := range machines {
		node, storage, err := newNode(i+1, len(machines), variant)
		if err != nil {
			return nil, err
		}
		c.servers = append(c.servers, &coreServer{node: node, storage: storage, machine: m, async: variant == "async"})
	}
	c.servers[0].dirty = true
	if err := c.servers[0].node.Campaign(); err != nil {
		return nil, err
	}
	return c, c.Deliver(true)
}

func (c *core) Propose(command []byte) error {
	c.servers[0].dirty = true
	return c.servers[0].node.Propose(command)
}

func (c *core) ProposeBatch(commands [][]byte) error {
	entries := make([]pb.Entry, len(commands))
	for i := range commands {
		entries[i].Data = commands[i]
	}
	c.servers[0].dirty = true
	return c.servers[0].node.Step(pb.Message{Type: pb.MsgProp, From: 1, Entries: entries})
}

// Deliver runs until no server has anything to do. It ignores its parameter, because etcd's leader announces each
// commit at once, so all servers apply every command anyway.
func (c *core) Deliver(bool) error {
	for busy := true; busy; {
		busy = false
		for _, s := range c.servers {
			if !s.dirty {
				continue
			}
			s.dirty = false
			for s.node.HasReady() {
				busy = true
				rd := s.node.Ready()
				var err error
				if s.async {
					err = c.carryOutAsync(s, rd)
				} else {
					err = c.carryOut(s, rd)
				}
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

func (c *core) carryOut(s *coreServer, rd raft.Ready) error {
	if err := s.save(rd.HardState, rd.Entries); err != nil {
		return err
	}
	for i := range rd.Messages {
		if err := c.step(&rd.Messages[i]); err != nil {
			return err
		}
	}
	s.apply(rd.CommittedEntries)
	s.node.Advance(rd)
	return nil
}

func (c *core) carryOutAsync(s *coreServer, rd raft.Ready) error {
	for i := range rd.Messages {
		m := &rd.Messages[i]
		switch m.To {
		case raft.LocalAppendThread:
			hard := pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}
			if err := s.save(hard, m.Entries); err != nil {
				return err
			}
		case raft.LocalApplyThread:
			s.apply(m.Entries)
		default:
			if err := c.step(m); err != nil {
				return err
			}
		}
		for j := range m.Responses {
			if err := c.step(&m.Responses[j]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *core) step(m *pb.Message) error {
	to := c.servers[m.To-1]
	to.dirty = true
	return to.node.Step(*m)
}

func (s *coreServer) save(hard pb.HardState, entries []pb.Entry) error {
	if !raft.IsEmptyHardState(hard) {
		if err := s.storage.SetHardState(hard); err != nil {
			return err
		}
	}
	return s.storage.Append(entries)
}

func (s *coreServer) apply(entries []pb.Entry) {
	for i := range entries {
		if len(entries[i].Data) > 0 { // an empty entry is the leader's no-op
			s.machine.Apply(entries[i].Data)
		}
		s.applied = entries[i].Index
	}
}

func (c *core) Compact() error {
	for _, s := range c.servers {
		if err := s.storage.Compact(s.applied); err != nil {
			return err
		}
	}
	return nil
}
