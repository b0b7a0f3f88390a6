package main

import (
	"encoding/json"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab"
)

// LinkFault changes the injected fault on the link to one server. Omitted fields are unchanged.
type LinkFault struct {
	Block bool `json:"block,omitempty"`
	// Fraction of messages that are dropped, from 0 to 1.
	Drop    float64 `json:"drop,omitempty"`
	DelayMs float64 `json:"delayMs,omitempty"`
	// Direction of the fault; "out" affects what this server sends. The default is "both".
	Way string `json:"way,omitempty"` // "both" | "out" | "in"
}

// ways are the directions of a fault.
var ways = []string{node.BothWays: "both", node.WayOut: "out", node.WayIn: "in"}

// changeLink changes the fault on the link to a server, or removes it if change is nil.
func changeLink(s *tab.Server, id raft.ID, change json.RawMessage) error {
	faults := s.Faults()
	if change == nil {
		faults.Set(id, node.Fault{})
		return nil
	}
	f := faults.Get(id)
	to := LinkFault{f.Block, f.Drop, float64(f.Delay) / float64(time.Millisecond), ways[f.Way]}
	if err := decodeStrict(change, &to); err != nil {
		return err
	}
	way := slices.Index(ways, to.Way)
	if way < 0 {
		return invalid(`way is "both", "out" or "in"`)
	}
	faults.Set(id, node.Fault{Block: to.Block, Drop: to.Drop,
		Delay: time.Duration(to.DelayMs * float64(time.Millisecond)), Way: node.Way(way)})
	return nil
}
