package main

import (
	"encoding/json"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab"
)

// LinkFault is a change of the fault on the link to one server. Absent fields stay as they are.
type LinkFault struct {
	Block bool `json:"block,omitempty"`
	// Share of messages that are lost, from 0 to 1.
	Drop    float64 `json:"drop,omitempty"`
	DelayMs float64 `json:"delayMs,omitempty"`
	// The direction of the fault: "out" is what this server sends. The default is "both".
	Way string `json:"way,omitempty"` // "both" | "out" | "in"
}

// ways are the directions of a fault.
var ways = []string{node.BothWays: "both", node.WayOut: "out", node.WayIn: "in"}

// changeLink changes the fault on the link to a server. Without a change it removes the fault.
func changeLink(s *tab.Server, id raft.ID, change json.RawMessage) error {
	faults := s.Faults()
	if change == nil {
		faults.Set(id, node.Fault{})
		return nil
	}
	f := faults.Get(id)
	to := LinkFault{f.Block, f.Drop, float64(f.Delay) / float64(time.Millisecond), ways[f.Way]}
	if err := read(change, &to); err != nil {
		return err
	}
	way := slices.Index(ways, to.Way)
	if way < 0 {
		return invalid(`way is "both", "out" or "in"`)
	}
	faults.Set(id, node.Fault{Block: to.Block, Drop: to.Drop, Delay: time.Duration(to.DelayMs * float64(time.Millisecond)), Way: node.Way(way)})
	return nil
}
