// The program database runs one server of tabraft's package server with its default settings, and its state in bbolt.
package main

import (
	"context"
	"io"

	"tabraft/raft"
	"tabraft/raft/bench/boltstate"
	"tabraft/raft/bench/load/replica"
	"tabraft/raft/node"
	"tabraft/raft/server"
)

func main() {
	replica.Serve(func(cfg replica.Config, state *replica.State) (replica.Server, error) {
		db, err := boltstate.Open(cfg, state)
		if err != nil {
			return nil, err
		}
		s, err := server.Start(server.Config{
			ID: uint64(cfg.ID), Servers: cfg.Servers, Listen: cfg.Listen, Dir: cfg.Dir,
			Certificate: cfg.Certificate, Key: cfg.Key, Machine: machine{db: db}, Logger: node.NoLog{},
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

// machine is a node.DiskMachine and a node.Streamer, so no method of the embedded interface is called.
type machine struct {
	node.StateMachine
	db *boltstate.DB
}

func (m machine) ApplyBatch(commands []node.Command, checkpoint []byte) ([][]byte, error) {
	all := make([][]byte, len(commands))
	for i, command := range commands {
		all[i] = command.Data
	}
	return make([][]byte, len(commands)), m.db.Apply(all, checkpoint)
}

func (m machine) Checkpoint() ([]byte, error)           { return m.db.Position() }
func (m machine) Reset() error                          { return m.db.Reset() }
func (m machine) SnapshotStream() func(io.Writer) error { return m.db.Capture() }
func (m machine) RestoreStream(r io.Reader) error       { return m.db.Restore(r) }
