package kv

import (
	"errors"
	"fmt"
)

// version.go: which commands a cluster may use.
//
// A server refuses a command that it cannot decode, and changes nothing. If newer servers executed the same command,
// the replicas would diverge. So a new Map accepts only the commands that every released server knows, and refuses the
// others as an old server would. It accepts newer commands after an Upgrade, which package node calls for a
// raft.EntryUpgrade. An old server rejects a log with such an entry, and so never applies what follows. Before an
// upgrade, old servers can also read the snapshots.

// Version is the newest version of the commands. Version 1 is the first one. Version 2 adds Update and
// End, and version 3 adds Append.
const Version = 3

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
func (o Op) Version() uint8 {
	switch {
	case o >= Append:
		return 3
	case o >= Update:
		return 2
	}
	return 1
}
