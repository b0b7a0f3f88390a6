package kv

import (
	"errors"
	"fmt"
)

// version.go: which commands a cluster may use.
//
// A server refuses a command that it cannot read, and changes nothing. If newer servers carried the
// same command out, the maps would differ from then on. So a Map begins with the commands that every
// released server knows, and refuses all others as an old server does. It takes newer ones after an
// Upgrade, which package node calls for a raft.EntryUpgrade. An old server refuses a log with such an
// entry, and so never applies what follows. Until then, snapshots can be read by old servers, too.

// Version is the newest version of the commands. Version 1 is the first one. Version 2 adds Update and
// End, and version 3 adds Append.
const Version = 3

// ErrVersion: this code does not know the version of the commands.
var ErrVersion = errors.New("written by a newer tabraft: update this program")

// Version returns the version of the commands that the map takes.
func (m *Map) Version() uint8 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.version
}

// Upgrade makes the map take the commands of a version. It never takes fewer again.
func (m *Map) Upgrade(version uint8) error {
	if version > Version {
		return fmt.Errorf("kv: commands of version %d: %w", version, ErrVersion)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.version = max(m.version, version)
	return nil
}

// Version returns the version in which the op appeared. A cluster needs no newer one to run the op.
func (o Op) Version() uint8 {
	switch {
	case o >= Append:
		return 3
	case o >= Update:
		return 2
	}
	return 1
}
