package sim

import (
	"bytes"
	"slices"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// wire.go: with Settings.Wire, messages and saves are encoded and decoded, as in the servers of real tabs.

// wireCluster is the id of the cluster in the frames.
const wireCluster = 1

// roundTrip returns a message as its receiver gets it, after encoding and decoding.
func (w *world) roundTrip(m *raft.Message) *raft.Message {
	if !w.set.Wire {
		return m
	}
	f, err := wire.Decode(wire.AppendRaft(nil, wireCluster, []raft.Message{*m}))
	if err != nil || len(f.Messages) != 1 {
		w.fail(ruleWire, "%s cannot be decoded: %v", messageText(m), err)
	}
	came := &f.Messages[0]
	came.To = m.To // a frame does not name its receiver
	if came.From != m.From || fingerprint(came) != fingerprint(m) || !sameEntries(came.Entries, m.Entries) ||
		!sameChunk(came.Chunk, m.Chunk) {
		w.fail(ruleWire, "%s arrives as %s", messageText(m), messageText(came))
	}
	return came
}

func sameEntries(a, b []raft.Entry) bool {
	return slices.EqualFunc(a, b, func(x, y raft.Entry) bool { return sameEntry(&x, &y) })
}

func sameChunk(a, b *raft.Chunk) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Offset == b.Offset && a.Size == b.Size && bytes.Equal(a.Data, b.Data) &&
		a.ConfigurationIndex == b.ConfigurationIndex && bytes.Equal(a.Configuration, b.Configuration)
}

// replay encodes a save and applies the encoded form to disk.replayed.
func (w *world) replay(s *server, save *raft.Save) {
	if err := wire.ReplaySave(&s.disk.replayed, wire.AppendSave(nil, save)); err != nil {
		w.fail(ruleWire, "server %d: save %d cannot be replayed: %v", s.name(), save.Seq, err)
	}
}

// load returns the state from which a server restarts. With Settings.Wire, that state is decoded from the encoded
// saves, and must equal the state of the simulated disk.
func (w *world) load(s *server) raft.Stored {
	st := s.disk.stored()
	if !w.set.Wire || w.bug != noBug {
		return st
	}
	r := s.disk.replayed
	r.Entries = slices.Clone(r.Entries)
	if r.HardState != st.HardState || (r.Snapshot == nil) != (st.Snapshot == nil) || !sameEntries(r.Entries, st.Entries) {
		w.fail(ruleWire, "server %d: the records of its saves give %+v, its disk has %+v", s.name(), r, st)
	}
	return r
}
