package raftapi_test

import (
	"fmt"

	"tabraft/raft/lab/raftapi"
)

// A service receives both commands and snapshots from Raft on one channel.
func Example() {
	applyCh := make(chan raftapi.ApplyMsg, 3) // the channel that the service passes to Make
	applyCh <- raftapi.ApplyMsg{CommandValid: true, Command: "x = 1", CommandIndex: 1}
	applyCh <- raftapi.ApplyMsg{SnapshotValid: true, Snapshot: []byte("x = 2"), SnapshotIndex: 5, SnapshotTerm: 3}
	applyCh <- raftapi.ApplyMsg{CommandValid: true, Command: "x = 3", CommandIndex: 6}
	close(applyCh)

	for m := range applyCh {
		switch {
		case m.CommandValid:
			fmt.Printf("%d: %v\n", m.CommandIndex, m.Command)
		case m.SnapshotValid:
			fmt.Printf("all up to %d: %s\n", m.SnapshotIndex, m.Snapshot)
		}
	}
	// Output:
	// 1: x = 1
	// all up to 5: x = 2
	// 6: x = 3
}
