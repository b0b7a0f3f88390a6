// The program durable runs one server of tabraft's package server, with its default settings.
package main

import (
	"context"
	"io"

	"tabraft/raft"
	"tabraft/raft/bench/load/replica"
	"tabraft/raft/node"
	"tabraft/raft/server"
)

func main() {
	replica.Serve(func(cfg replica.Config, state *replica.State) (replica.Server, error) {
		s, err := server.Start(server.Config{
			ID: uint64(cfg.ID), Servers: cfg.Servers, Listen: cfg.Listen, Dir: cfg.Dir,
			Certificate: cfg.Certificate, Key: cfg.Key, Machine: machine{state: state}, Logger: node.NoLog{},
		})
		return contender{s}, err
	})
}

type contender struct{ server *server.Server }

func (c contender) Propose(command []byte) error {
	_, err := c.server.Propose(context.Background(), command)
	return err
}

func (c contender) Read() error { return c.server.View(func() {}) }
func (c contender) Leads() bool { return c.server.Status().Role == raft.Leader }

// machine is a node.Streamer. Snapshot and Restore are never called, so it leaves them to the embedded interface, whose
// signatures are those of the commit that it is built against.
type machine struct {
	node.StateMachine
	state *replica.State
}

func (m machine) Apply(_ uint64, command []byte) []byte { m.state.Apply(command); return nil }
func (m machine) SnapshotStream() func(io.Writer) error { return m.state.Capture() }
func (m machine) RestoreStream(r io.Reader) error       { return m.state.Restore(r) }
