package tab

import (
	"slices"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
)

// This file tells the node which members are peers, so that they keep their majority: see node.Config.AlwaysOn. A
// leader may never have met a peer that is down, so the peers are recorded in the log.

// minRecordedPeers is the smallest number of peers that is a majority of a room's voters.
const minRecordedPeers = node.DefaultVoters/2 + 1

// alwaysOn implements node.Config.AlwaysOn.
func (inc *incarnation) alwaysOn() []raft.ID {
	if peers := inc.peers.Load(); peers != nil {
		return *peers
	}
	return nil
}

// updatePeers finds the members that are peers, and records new ones.
func (inc *incarnation) updatePeers() {
	st := inc.node.Status()
	if !st.Configuration.IsMember(st.ID) {
		return
	}
	text, _ := inc.machine.Get(historyKey)
	stored := decodeHistory(text, st.Cluster)
	known := slices.Clone(stored.Peers)
	if inc.s.cfg.Kind == signaling.KindNative {
		known = append(known, st.ID)
	}
	for _, k := range inc.mesh.Status().Links {
		if k.Peer.Kind == signaling.KindNative && k.Transport != "" {
			known = append(known, k.Peer.ID)
		}
	}
	peers := slices.DeleteFunc(st.Configuration.Members(), func(id raft.ID) bool { return !slices.Contains(known, id) })
	inc.peers.Store(&peers)
	if st.Role == raft.Leader && len(peers) >= minRecordedPeers && !slices.Equal(peers, stored.Peers) {
		stored.Peers = peers
		inc.writeHistory(text, stored)
	}
}
