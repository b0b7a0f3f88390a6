// Package environment lets a simulation run package server with its own disk, clock and network.
package environment

import (
	"context"
	"net"

	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// Environment is what a server runs on.
type Environment struct {
	// Disk returns the stores through which the server uses its open directory.
	Disk  func(*wal.Dir, *wal.Snapshots) (wal.Store, node.SnapshotStore)
	Clock node.Clock
	// Network, if set, takes the place of TLS over TCP.
	Network Network
	// Tune may change the node's settings just before it starts.
	Tune func(*node.Config)
	// Started, if set, gets the node.
	Started func(*node.Node)
}

// Network accepts and dials the connections of one server. They need no encryption.
type Network interface {
	net.Listener
	Dial(ctx context.Context, address string) (net.Conn, error)
}
