package tab

import "tabraft/wasm/tab/view"

// This file refuses the pages and peers of releases that cannot run beside this one: see wire.CheckProtocol.

// roomProtocol is the number of the protocol between the servers of a room, which is in each digest.
const roomProtocol = 2

// protocol returns the protocol of a digest's sender. Protocol 1 has no number in its digests, and neither have the
// older ones, which count as 0. They are recognized by what they lack: atomic transactions, the IDs of clusters, or
// choices that count as writes. The last shows only while two histories meet, which is also the only time it matters.
func (d digest) protocol() int {
	const atomicCommands = 4 // the value of kv.Version in protocol 1
	lacksCluster := d.Cluster == 0 && d.Role != view.RoleJoining
	ignoresChoices := d.History != nil && !d.CountsChoices
	switch {
	case d.Protocol != 0:
		return d.Protocol
	case d.Version < atomicCommands, lacksCluster, ignoresChoices:
		return 0
	}
	return 1
}
