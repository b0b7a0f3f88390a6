package main

import (
	"encoding/binary"
	"io"

	"github.com/hashicorp/raft"

	"tabraft/raft/bench/boltstate"
)

// databaseMachine is a raft.BatchingFSM that stores each batch and its last index in one transaction.
type databaseMachine struct{ db *boltstate.DB }

func (m databaseMachine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

func (m databaseMachine) ApplyBatch(logs []*raft.Log) []any {
	commands := make([][]byte, 0, len(logs))
	for _, l := range logs {
		if l.Type == raft.LogCommand {
			commands = append(commands, l.Data)
		}
	}
	if err := m.db.Apply(commands, binary.BigEndian.AppendUint64(nil, logs[len(logs)-1].Index)); err != nil {
		panic(err) // an FSM cannot return an error
	}
	return make([]any, len(logs))
}

func (m databaseMachine) Snapshot() (raft.FSMSnapshot, error) { return captured(m.db.Capture()), nil }
func (m databaseMachine) Restore(r io.ReadCloser) error       { return m.db.Restore(r) }
