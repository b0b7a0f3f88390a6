package node

import (
	"fmt"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/wire"
)

// protocol.go: refuses the servers of releases that cannot run beside this one. Each server announces its protocol in
// its storage reports.

// checkProtocol returns an error that names the peer, if this server must refuse it.
func checkProtocol(peer raft.ID, protocol int) error {
	if err := wire.CheckProtocol(recovery.Protocol, protocol); err != nil {
		return fmt.Errorf("server %d is refused, because %w", peer, err)
	}
	return nil
}

// noteProtocol records the protocol that a peer has announced.
func (n *Node) noteProtocol(peer raft.ID, protocol int) {
	if n.protocols == nil || len(n.protocols) >= recovery.MaxServers {
		n.protocols = map[raft.ID]int{}
	}
	n.protocols[peer] = protocol
}

// isIncompatible reports whether the frames of a peer must be ignored because of its protocol.
func (n *Node) isIncompatible(peer raft.ID) bool {
	protocol, heard := n.protocols[peer]
	return heard && wire.CheckProtocol(recovery.Protocol, protocol) != nil
}

// outdatedMembers returns the members that last announced an older protocol than this server's.
func (n *Node) outdatedMembers() (old []raft.ID) {
	for _, id := range n.core.Configuration().Members() {
		if protocol, heard := n.protocols[id]; heard && protocol < recovery.Protocol {
			old = append(old, id)
		}
	}
	return old
}
