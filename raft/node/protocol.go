package node

import (
	"errors"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
)

// protocol.go: tracks which servers understand sessions and external snapshots. Each server announces its protocol
// version in its storage reports (Node.StorageReport), where older programs ignore it.

// sessionProtocol is the protocol version of a server that understands raft.EntrySession and raft.Snapshot.External.
// Older servers announce no version.
const sessionProtocol = 2

var errNotConcurrent = errors.New("this cluster needs package server or node.StartConcurrent")

// noteProtocol records the protocol version that a peer has announced. It is kept after the peer has disconnected.
func (n *Node) noteProtocol(peer raft.ID, protocol int) {
	if n.protocols == nil || len(n.protocols) >= recovery.MaxServers {
		n.protocols = map[raft.ID]int{}
	}
	n.protocols[peer] = protocol
}

// outdatedMembers returns the members that have announced an older protocol than this server's. In a cluster that has
// commands but no sessions, a member that has announced nothing counts as old, too.
func (n *Node) outdatedMembers() (old []raft.ID) {
	presumedOld := n.executor.hasOnlyPlainCommands()
	for _, id := range n.core.Configuration().Members() {
		protocol, heard := n.protocols[id]
		announcedOld := heard && protocol < n.protocol
		announcedNothing := !heard && id != n.cfg.ID
		if announcedOld || announcedNothing && presumedOld {
			old = append(old, id)
		}
	}
	return old
}
