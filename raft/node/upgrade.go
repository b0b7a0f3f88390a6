package node

import (
	"fmt"

	"tabraft/raft"
)

// upgrade.go: a cluster begins to use newer commands. A server that cannot read a command must not
// apply the log from there on, or its state would differ from that of the others. So a
// raft.EntryUpgrade comes first. Programs that do not know its version stop there, and go on when they
// are updated.

// Upgrade lets commands of a version follow, if this server leads. Otherwise it does nothing. The
// caller has to know that enough members are new enough: older ones do not count for a majority
// afterwards. The StateMachine must be an Upgrader.
func (n *Node) Upgrade(version uint8) {
	n.call(func() {
		_ = n.core.Upgrade(n.now(), version) // a server that does not lead cannot
	}, func(error) {})
}

// upgrade carries out a committed EntryUpgrade.
func upgrade(m StateMachine, e *raft.Entry) error {
	machine, ok := m.(Upgrader)
	err := fmt.Errorf("this state machine has no commands of version %d", e.Data[0])
	if ok {
		err = machine.Upgrade(e.Data[0])
	}
	if err != nil {
		return fmt.Errorf("entry %d: %w", e.Index, err)
	}
	return nil
}
