//go:build !js

package tab

// This file records what really happens in a visitor's walk. It reads only each server's own saves and events, and
// neither the reports that servers exchange nor their records of elections.

import (
	"encoding/json"
	"fmt"
	"maps"
	"sync"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

type roomTruth struct {
	clock node.Clock

	mu       sync.Mutex
	servers  map[raft.ID]*serverTruth
	messages map[string]int // the number of events, by "sent|received FROM TO TYPE TERM"
}

type serverTruth struct {
	Name          string                `json:"name"`
	Roles         []roleTruth           `json:"roles"`
	Votes         map[uint64]raft.ID    `json:"votes"`  // by term
	Writes        map[uint64]writeTruth `json:"writes"` // by index, including the compacted ones
	SnapshotIndex uint64                `json:"snapshotIndex"`
	CommitIndex   uint64                `json:"commitIndex"` // the highest of all incarnations
	LastIndex     uint64                `json:"lastIndex"`
	Discarded     int                   `json:"discarded"` // the number of saves that have replaced entries
	// TaughtAt has the times at which it adopted other teaching settings, such as a partition.
	TaughtAt []int64 `json:"taughtAt"`
	// HeardAt has, by term, the time at which it last received an AppendEntries.
	HeardAt map[uint64]int64 `json:"heardAt"`
}

type roleTruth struct {
	AtMs int64  `json:"atMs"`
	Role string `json:"role"`
	Term uint64 `json:"term"`
}

type writeTruth struct {
	Text string `json:"text"`
	Term uint64 `json:"term"`
}

// serverPlace describes a server that has a tab.
type serverPlace struct {
	Tab     int  `json:"tab"`
	IsExtra bool `json:"isExtra"`
	Runs    bool `json:"runs"` // false if it has crashed
	// Voters and Outgoing are those of its own configuration. Outgoing is empty unless that is a joint one.
	Voters   []raft.ID `json:"voters"`
	Outgoing []raft.ID `json:"outgoing"`
}

func placeOf(s *testServer, tab int, isExtra bool) serverPlace {
	place := serverPlace{Tab: tab, IsExtra: isExtra, Runs: s.Err() == nil, Voters: []raft.ID{}, Outgoing: []raft.ID{}}
	if inc, _ := s.current(); inc != nil {
		conf := inc.node.Status().Configuration
		place.Voters, place.Outgoing = append(place.Voters, conf.Voters...), append(place.Outgoing, conf.Outgoing...)
	}
	return place
}

func newRoomTruth(clock node.Clock) *roomTruth {
	return &roomTruth{clock: clock, servers: map[raft.ID]*serverTruth{}, messages: map[string]int{}}
}

// server returns the record of a server. The caller holds mu.
func (r *roomTruth) server(id raft.ID) *serverTruth {
	if r.servers[id] == nil {
		joining := roleTruth{AtMs: r.clock.Now().Milliseconds(), Role: "joining"}
		r.servers[id] = &serverTruth{Name: view.Name(id), Roles: []roleTruth{joining}, Votes: map[uint64]raft.ID{},
			Writes: map[uint64]writeTruth{}, TaughtAt: []int64{}, HeardAt: map[uint64]int64{}}
	}
	return r.servers[id]
}

func (r *roomTruth) hasName(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.servers {
		if s.Name == name {
			return true
		}
	}
	return false
}

func (r *roomTruth) noteEvent(id raft.ID, e view.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.server(id)
	switch data := e.Data.(type) {
	case view.RoleEvent:
		s.Roles = append(s.Roles, roleTruth{r.clock.Now().Milliseconds(), data.Role, data.Term})
	case view.IndexEvent:
		s.CommitIndex = max(s.CommitIndex, data.Index)
	case view.PeerEvent:
		if data.Reason == "teaching" {
			s.TaughtAt = append(s.TaughtAt, r.clock.Now().Milliseconds())
		}
	case view.MessageEvent:
		from, to := id, data.Peer
		if data.Dir == "received" {
			from, to = to, from
			if data.Type == raft.AppendEntries.String() {
				s.HeardAt[data.Term] = r.clock.Now().Milliseconds()
			}
		}
		r.messages[fmt.Sprintf("%s %s %s %s %d", data.Dir, from, to, data.Type, data.Term)]++
	}
}

func (r *roomTruth) noteSave(id raft.ID, save *raft.Save) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := r.server(id)
	s.Votes[save.HardState.Term] = save.HardState.Vote
	if save.Snapshot != nil {
		s.SnapshotIndex = save.Snapshot.Index
	}
	if len(save.Entries) > 0 {
		if save.Snapshot == nil && save.Entries[0].Index <= s.LastIndex {
			s.Discarded++
		}
		s.LastIndex = save.Entries[len(save.Entries)-1].Index
		maps.DeleteFunc(s.Writes, func(index uint64, _ writeTruth) bool { return index >= save.Entries[0].Index })
	}
	for _, e := range save.Entries {
		if c, err := kv.DecodeCommand(e.Data); err == nil && e.Kind == raft.EntryCommand && c.Op == kv.Put {
			s.Writes[e.Index] = writeTruth{c.Key + " = " + c.Value, e.Term}
		}
	}
}

func (r *roomTruth) encode() json.RawMessage {
	r.mu.Lock()
	defer r.mu.Unlock()
	text, _ := json.Marshal(r.servers) // these types always marshal
	return text
}

func (r *roomTruth) countsOf(messages []string) map[string]int {
	r.mu.Lock()
	defer r.mu.Unlock()
	counts := map[string]int{}
	for _, m := range messages {
		counts[m] = r.messages[m]
	}
	return counts
}
