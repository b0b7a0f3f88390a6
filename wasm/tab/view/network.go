package view

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
)

// This file diagnoses a slow or missing network, and reports the progress of a joining server.

// offlineText is the explanation for a device that has lost its network.
const offlineText = "This device seems to be offline. It will reconnect automatically."

// localNetworkText is the explanation for a page that may not reach a signaling server at a private address.
const localNetworkText = "The signaling server cannot be reached, and the browser blocks this site's Local Network " +
	"Access permission. If that server is on this device or on your network, allow the permission in the site's " +
	"settings, beside the address. The page then connects by itself."

// isOffline reports whether this device has probably lost its network. Browsers do not always notice, so the device
// also counts as offline if neither the signaling server nor any server outside this browser is reachable.
func (f *Facts) isOffline() bool {
	r := f.Run
	if r.LocalSignaling || r.Mesh.Refusal != nil || r.Mesh.Signaling == mesh.SignalingNone || f.reachesOtherDevice() {
		return false
	}
	return r.Offline || r.Mesh.Signaling == mesh.SignalingOffline
}

// countMissingVoters counts two kinds of unreachable voters. The result elsewhere counts those whose data is not stored
// in this browser. The result listed counts those that the signaling server still lists and to which a connection is
// being attempted.
func (f *Facts) countMissingVoters(members []Member) (elsewhere, listed int) {
	isSeen := f.Run.Mesh.Signaling == mesh.SignalingConnected
	for _, m := range members {
		if m.Reachable || !m.Voter {
			continue
		}
		if !slices.Contains(f.Run.StoredHere, m.ID) {
			elsewhere++
		}
		if k := LinkTo(m.ID, f.Run.Mesh.Links); k.Listed && k.State != "down" && isSeen {
			listed++
		}
	}
	return elsewhere, listed
}

// slowRoundTrip is the round-trip time at which the network is reported as slow.
const slowRoundTrip = 200 * time.Millisecond

// SlowNetwork returns a parenthetical note with the round-trip time to a quorum, or for a joining server to the nearest
// peer. It is empty if the network is fast.
func (f *Facts) SlowNetwork() string {
	conf, trips := &f.Node.Configuration, []time.Duration{}
	if f.Run == nil {
		return ""
	}
	for id, trip := range f.Run.RoundTrips {
		if len(conf.Voters) == 0 || conf.IsVoter(id) {
			trips = append(trips, trip)
		}
	}
	slices.Sort(trips)
	last := max(1, len(conf.Voters)/2)
	if last > len(trips) || trips[last-1] < slowRoundTrip {
		return ""
	}
	return fmt.Sprintf(" (slow network, %d ms)", trips[last-1].Milliseconds())
}

// transferProgress describes how much of the snapshot or log this joining server has received. It is empty if no leader
// is sending.
func (f *Facts) transferProgress() string {
	const mega = 1e6
	has, last := f.Node.LastIndex, uint64(0)
	for _, r := range f.Run.Reports {
		last = max(last, r.LastIndex)
	}
	switch {
	case f.Node.Leader == raft.None:
		return ""
	case f.Run.SnapshotSize > 0:
		return fmt.Sprintf("%.1f of %.1f MB of the snapshot",
			float64(f.Run.SnapshotReceived)/mega, float64(f.Run.SnapshotSize)/mega)
	case 0 < has && has < last:
		return fmt.Sprintf("%d of %d log entries", has, last)
	}
	return ""
}

// onlyNewcomers reports whether every other server in the room is also still waiting to join.
func (f *Facts) onlyNewcomers() bool {
	return !slices.ContainsFunc(f.Run.Mesh.Links, func(k mesh.LinkStatus) bool {
		return (k.Listed || k.Transport != "") && f.Run.Reports[k.Peer.ID].Role != RoleJoining
	})
}
