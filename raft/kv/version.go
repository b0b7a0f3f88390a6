package kv

import (
	"errors"
	"fmt"
	"slices"
)

// version.go: which commands a cluster may use.
//
// A server refuses a command that it cannot decode, and changes nothing. If newer servers executed the same command,
// the replicas would diverge. So a new Map accepts only the commands that every released server knows, and refuses the
// others as an old server would. It accepts newer commands after an Upgrade, which package node calls for a
// raft.EntryUpgrade. An old server rejects a log with such an entry, and so never applies what follows. Before an
// upgrade, old servers can also read the snapshots.

// Version is the newest version of the commands. Version 1 is the first one. Version 2 adds Update and
// End, and version 3 adds Append. Version 4 keeps Update and Append atomic on a nearly full map: see Map.VersionFor.
const Version = 4

// atomicVersion is the first version in which only the net growth of a command counts toward MaxMap. Earlier versions
// also skip a write that does not fit until a later write of the same command has freed space, and still return OK.
// That is a bug, but a map must reproduce it until it is upgraded, because old servers and stored logs have it.
const atomicVersion = 4

// ErrVersion: this code does not know the version of the commands.
var ErrVersion = errors.New("written by a newer tabraft: update this program")

// Version returns the newest version of commands that the map accepts.
func (m *Map) Version() uint8 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.version
}

// Upgrade makes the map accept the commands of a version. The version never decreases.
func (m *Map) Upgrade(version uint8) error {
	if version > Version {
		return fmt.Errorf("kv: commands of version %d: %w", version, ErrVersion)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.version = max(m.version, version)
	return nil
}

// Version returns the version that introduced the op, which is the version that a cluster needs to execute it.
// For an unknown op it is higher than Version.
func (o Op) Version() uint8 {
	if !o.known() {
		return Version + 1
	}
	return ops[o].version
}

// VersionFor returns the version to which the cluster should be upgraded before a valid command is proposed. That is
// the version of its op, unless the command has several writes and the map is more than half full: before version 4,
// such a command can lose a write when the map is nearly full. The margin is wide because this replica may be stale,
// and other commands may be committed first. Smaller maps need no upgrade, which would exclude older servers.
func (m *Map) VersionFor(c *Command) uint8 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.bytes > MaxMap/2 && c.writesAfterSet() {
		return atomicVersion
	}
	return c.Op.Version()
}

// writesAfterSet reports whether the command sets a key and then writes another one.
func (c *Command) writesAfterSet() bool {
	if c.Op != Update {
		return c.Op == Append
	}
	first := slices.IndexFunc(c.Batch.Writes, func(w Write) bool { return !w.Delete })
	return first >= 0 && first < len(c.Batch.Writes)-1
}
