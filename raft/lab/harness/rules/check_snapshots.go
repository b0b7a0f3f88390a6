package rules

import (
	"hash/maphash"
	"slices"
)

// A snapshotChecker compares the snapshots that servers apply and save with those that their services have created. It
// reports nothing until the test has rejected a snapshot, because the tests of 2021 let a Raft wrap or discard one.
type snapshotChecker struct {
	*cluster
	created []createdSnapshot
	// wrongApply is a draft finding for the last applied snapshot that no service had created with that index.
	wrongApply *Finding
}

type createdSnapshot struct {
	index int
	hash  uint64
}

// hashBytes returns a hash of a snapshot or of a saved state. It is 0 if there are no bytes.
func hashBytes(b []byte) uint64 { return maphash.Bytes(hashSeed, b) ^ maphash.Bytes(hashSeed, nil) }

var hashSeed = maphash.MakeSeed()

func (k *snapshotChecker) onCreated(index int, hash uint64) {
	k.created = append(k.created, createdSnapshot{index, hash})
}

// indexOf returns the index for which a service has created the bytes with a hash, or 0.
func (k *snapshotChecker) indexOf(hash uint64) int {
	if i := slices.IndexFunc(k.created, func(c createdSnapshot) bool { return c.hash == hash }); i >= 0 {
		return k.created[i].index
	}
	return 0
}

// onApplied is called when s has applied a snapshot. It must follow that event.
func (k *snapshotChecker) onApplied(s *server, index int, hash uint64) {
	if slices.Contains(k.created, createdSnapshot{index, hash}) {
		return
	}
	draft := func(format string, args ...any) {
		k.wrongApply = new(k.draft(SnapshotContent, assumeNothing, s.id, format, args...))
	}
	switch createdFor := k.indexOf(hash); {
	case hash == 0:
		draft("applied a snapshot for index %d that has no bytes", index)
	case createdFor > 0:
		k.events.at(k.events.next - 1).hasWrongIndex = true
		draft("applied a snapshot for index %d, but a service had created those bytes for index %d", index, createdFor)
	default:
		draft("applied a snapshot for index %d that differs from the one the service created", index)
	}
}

// onRejected is called when the test has failed because of a snapshot. The tester has either received that snapshot on
// applyCh, or read it from a Persister for a restart.
func (k *snapshotChecker) onRejected() {
	if len(k.created) == 0 { // the lab does not see this Raft's Snapshot
		return
	}
	if k.wrongApply != nil {
		k.add(*k.wrongApply)
		return
	}
	for _, s := range k.servers {
		i := k.events.lastBefore(k.events.next, func(e *event) bool { return e.kind == saved && int(e.server) == s.id })
		if i >= 0 && k.events.at(i).hasSnapshot && k.indexOf(k.events.at(i).snapshotHash) == 0 {
			f := k.draft(SnapshotLost, assumeNothing, s.id, "saved a snapshot that no service had created")
			f.At, f.position = k.events.at(i).at, i+1
			k.add(f)
			return
		}
	}
}
