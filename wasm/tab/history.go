package tab

import (
	"encoding/json"
	"errors"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/lineage"
)

// This file derives the lineage.Record of a server from its log. conflict.go compares such records.

// historyKey holds a storedHistory as JSON. It is unset until there is something to record.
const historyKey = kv.Hidden + "history"

// maxRivals limits storedHistory.Rivals. Further conflicts are reported only while their servers are connected.
const maxRivals = 8

// storedHistory is what a cluster has recorded about itself. Its Last and Data are not used.
type storedHistory struct {
	lineage.Record
	// Rivals are the histories with which this one is in conflict, as they were last seen.
	Rivals []lineage.Record `json:"rivals,omitempty"`
	// WithoutHost is set from when a guest forces the cluster until the room's creator joins it.
	WithoutHost bool `json:"withoutHost,omitempty"`
	// Peers has the members that run outside a browser: see peers.go.
	Peers []raft.ID `json:"peers,omitempty"`
}

// decodeHistory reads the value of historyKey. A cluster that an older version has forced inherits the value of its
// predecessor, which says nothing about where it branched off.
func decodeHistory(text string, cluster uint64) (h storedHistory) {
	if text == "" || json.Unmarshal([]byte(text), &h) != nil || h.ID != cluster {
		return storedHistory{Record: lineage.Record{ID: cluster}}
	}
	return h
}

func (h storedHistory) encode() string {
	h.Last, h.Data = raft.Position{}, 0
	return string(jsonFrame(0, h)[1:])
}

// discard records that a person has chosen this history over the given ones.
func (h *storedHistory) discard(others []lineage.Record) {
	for _, other := range others {
		h.Record = h.Discarding(other)
		h.outrank(other)
		h.Rivals = slices.DeleteFunc(slices.Clone(h.Rivals), func(r lineage.Record) bool {
			return r.ID == other.ID || other.HasWritesOf(r)
		})
	}
}

// A logState is the result of applying a server's whole log. That includes the entries that it does not know to be
// committed, because other servers may have acknowledged them.
type logState struct {
	values *kv.Map
	last   raft.Position
}

// replay applies a stored log.
func replay(snapshot *raft.Snapshot, entries []raft.Entry) (logState, error) {
	s := logState{values: kv.NewMap()}
	if snapshot != nil {
		if err := s.values.Restore(snapshot.Data); err != nil {
			return s, err
		}
		s.last = raft.Position{Term: snapshot.Term, Index: snapshot.Index}
	}
	for _, e := range entries {
		switch s.last = (raft.Position{Term: e.Term, Index: e.Index}); e.Kind {
		case raft.EntryCommand:
			s.values.Apply(e.Index, e.Data)
		case raft.EntryUpgrade:
			if err := s.values.Upgrade(e.Data[0]); err != nil {
				return s, err
			}
		}
	}
	return s, nil
}

var errLogChanging = errors.New("the log is being replaced by a snapshot. Try again")

// logState returns a copy of the state of the running server. The node may apply entries in the meantime, but sessions
// make it harmless to apply them again.
func (inc *incarnation) logState() (logState, error) {
	st := inc.node.Status()
	tail := inc.node.Entries(st.LastApplied+1, st.LastIndex)
	if uint64(len(tail)) != st.LastIndex-st.LastApplied {
		return logState{}, errLogChanging
	}
	return replay(&raft.Snapshot{Index: st.LastIndex, Term: inc.lastPosition(st).Term, Data: inc.machine.Snapshot()},
		tail)
}

// history describes the state as one of the given cluster.
func (s logState) history(cluster uint64) storedHistory {
	text, _ := s.values.Get(historyKey)
	h := decodeHistory(text, cluster)
	h.Last, h.Data = s.last, dataSum(s.values)
	return h
}

// DurableEntries is like values.Prefixed, without the ephemeral keys.
func DurableEntries(values *kv.Map, prefix string) []kv.Entry {
	ephemeral := map[string]bool{}
	for _, o := range values.Owned(prefix) {
		ephemeral[o.Key] = true
	}
	return slices.DeleteFunc(values.Prefixed(prefix), func(e kv.Entry) bool { return ephemeral[e.Key] })
}

// dataSum returns a checksum of what applications have written, which is not 0. It leaves out what changes when a page
// merely opens the room: ephemeral keys, locks, the room's own keys, and a machine's snapshots, arrivals and
// departures. It must not change, because stored records contain it.
func dataSum(values *kv.Map) uint64 {
	ignored := map[string]bool{historyKey: true, quorumKey: true, linkKey: true}
	sum := fnv.New64a()
	for _, e := range slices.Concat(DurableEntries(values, kv.Hidden), DurableEntries(values, "")) {
		if strings.HasPrefix(e.Key, machineKeys) {
			if e.Value = lastAction(values, e); e.Value == "" {
				continue
			}
		}
		if !ignored[e.Key] {
			sum.Write([]byte(strconv.Itoa(len(e.Key)) + " " + strconv.Itoa(len(e.Value)) + " " + e.Key + e.Value))
		}
	}
	return sum.Sum64() | 1
}

// lastAction identifies the last action of the machine whose snapshot is in the given key. It returns "" for any other
// key, and for a machine without actions. www/src/client/machine/log.ts describes the layout.
func lastAction(values *kv.Map, head kv.Entry) string {
	var snapshot struct {
		At, Seq    uint64
		Deleted    bool
		LastAction *string
	}
	prefix, isHead := strings.CutSuffix(head.Key, "\x00snapshot")
	if !isHead || json.Unmarshal([]byte(head.Value), &snapshot) != nil || snapshot.Deleted {
		return ""
	}
	entry := func(n uint64) (id, actions string, found bool) {
		text, found := values.Get(kv.LogKey(prefix+"\x00log/", n))
		header, actions, _ := strings.Cut(text, "\n")
		_, header, _ = strings.Cut(header, " ")
		server, _, _ := strings.Cut(header, " ")
		return strconv.FormatUint(n, 10) + " " + server, actions, found
	}
	last := ""
	if snapshot.LastAction != nil {
		last = *snapshot.LastAction
	} else if snapshot.Seq > 0 { // an older page wrote the snapshot, so its last entry may have been an action
		last, _, _ = entry(snapshot.At)
	}
	for n := snapshot.At + 1; ; n++ {
		id, actions, found := entry(n)
		if !found {
			return last
		}
		if actions != "" {
			last = id
		}
	}
}
