package node

import (
	"fmt"

	"tabraft/raft"
	"tabraft/raft/wire"
)

// foreign.go: detects that a room has two clusters. Clusters ignore each other's servers, so users would not know why a
// command in one cluster has no effect in the other. Therefore each member greets every connected server once with its
// cluster's id. Status.Foreign lists the servers of other clusters.

// greet sends this server's cluster id to a connected server, if this server is a member.
func (n *Node) greet(peer raft.ID) {
	if _, conf := n.view(); n.cluster != 0 && n.peers[peer] && conf.IsMember(n.cfg.ID) {
		n.cfg.Transport.Send(peer, wire.AppendGreet(nil, n.header()))
	}
}

func (n *Node) greetAll() {
	for peer := range n.peers {
		n.greet(peer)
	}
}

// checkCluster reports whether a frame belongs to this server's cluster. If not, it notes the other
// cluster.
func (n *Node) checkCluster(f *wire.Frame) bool {
	if f.Cluster == n.cluster {
		n.notForeign(f.From)
		return true
	}
	if f.Cluster == 0 {
		if f.Kind != wire.KindGreet {
			n.reject(f.From, fmt.Errorf("a %v frame without a cluster", f.Kind))
		}
		return false
	}
	if f.Kind != wire.KindGreet {
		n.reject(f.From, fmt.Errorf("it is of cluster %016x, this server of %016x", f.Cluster, n.cluster))
	}
	n.noteForeign(f.From, f.Cluster)
	return false
}

// noteForeign notes that a server belongs to another cluster, and greets it.
func (n *Node) noteForeign(peer raft.ID, cluster uint64) {
	if !n.peers[peer] || n.foreign[peer] == cluster {
		return
	}
	n.setForeign(peer, cluster)
	n.greet(peer)
}

// notForeign records that a server no longer counts as a member of another cluster.
func (n *Node) notForeign(peer raft.ID) {
	if n.foreign[peer] != 0 {
		delete(n.foreign, peer)
		n.emit(Event{Kind: EventForeign})
	}
}

// setForeign records the cluster of a foreign server, and notifies the observer.
func (n *Node) setForeign(peer raft.ID, cluster uint64) {
	if n.foreign == nil {
		n.foreign = map[raft.ID]uint64{}
	}
	n.foreign[peer] = cluster
	n.emit(Event{Kind: EventForeign})
}
