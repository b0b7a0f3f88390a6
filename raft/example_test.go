package raft_test

import (
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	"tabraft/raft"
)

// Three servers elect a leader and agree on a command. Here messages and saves take no
// time; package node is a driver for real networks and disks.
func Example() {
	members := raft.Configuration{Voters: []raft.ID{1, 2, 3}}
	stored := raft.Stored{
		HardState: raft.HardState{Term: 1},
		Entries:   []raft.Entry{{Index: 1, Term: 1, Kind: raft.EntryConfiguration, Data: members.Encode()}},
	}
	servers := make(map[raft.ID]*raft.Core)
	for _, id := range members.Voters {
		core, err := raft.New(raft.Config{ID: id, Rand: rand.New(rand.NewPCG(uint64(id), 0))}, stored, 0)
		if err != nil {
			log.Fatal(err)
		}
		servers[id] = core
	}

	// run processes the servers' output until there is none left.
	var now time.Duration
	run := func() {
		for busy := true; busy; {
			busy = false
			for _, id := range members.Voters {
				ready, some := servers[id].Ready()
				busy = busy || some
				if ready.Save != nil { // a real driver would write ready.Save to disk first
					if err := servers[id].Saved(now, ready.Save.Seq); err != nil {
						log.Fatal(err)
					}
				}
				for _, m := range ready.Messages {
					_ = servers[m.To].Step(now, m) // a refused message counts as lost
				}
				for _, e := range ready.Committed {
					if e.Kind == raft.EntryCommand {
						fmt.Printf("server %d applies %q, entry %d\n", uint64(id), e.Data, e.Index)
					}
				}
			}
		}
	}

	// wait advances the time to server 1's next deadline.
	wait := func() {
		now = servers[1].NextDeadline()
		servers[1].Tick(now)
		run()
	}

	wait() // server 1's election timeout expires
	fmt.Println("server 1 is", servers[1].View().Role, "of term", servers[1].View().Term)
	if _, _, err := servers[1].Propose(now, []byte("hello")); err != nil {
		log.Fatal(err)
	}
	run()
	wait() // the next heartbeat tells the followers that the entry is committed

	// Output:
	// server 1 is leader of term 2
	// server 1 applies "hello", entry 3
	// server 2 applies "hello", entry 3
	// server 3 applies "hello", entry 3
}
