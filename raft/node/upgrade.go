package node

// upgrade.go: switches a cluster to a newer version of commands. A server that cannot decode a command must stop
// applying the log, or its state would diverge. So a raft.EntryUpgrade precedes such commands. Programs that do not
// know its version stop at that entry, and resume when they are updated.

// Upgrade appends an entry that allows commands of a newer version, if this server is the leader, and otherwise does
// nothing. The caller must know that a majority understands the version, because older members no longer count toward a
// quorum afterwards. The StateMachine must be an Upgrader.
func (n *Node) Upgrade(version uint8) {
	n.call(func() {
		_ = n.core.Upgrade(n.now(), version) // fails only if this server is not the leader
	}, func(error) {})
}
