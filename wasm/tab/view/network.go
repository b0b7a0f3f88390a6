package view

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
)

// far.go: what a server knows of a network that is slow or gone, and of data that is still on its way.

// offlineWords are for people whose device has lost its network.
const offlineWords = "This device seems to be offline. It comes back by itself."

// isOffline reports whether this device has probably lost its network. Browsers do not always know. So this is
// also the case if neither the signaling server nor a server outside this browser can be reached.
func (f *Facts) isOffline() bool {
	r := f.Run
	if r.Near || r.Mesh.Refusal != nil || r.Mesh.Signaling == mesh.SignalingNone ||
		slices.ContainsFunc(r.Mesh.Links, func(k mesh.LinkStatus) bool { return k.Transport != "" && !k.SameBrowser }) {
		return false
	}
	return r.Offline || r.Mesh.Signaling == mesh.SignalingOffline
}

// missing counts the voters that cannot be reached: those that this browser has not stored, and those that the
// signaling server still lists, although they can be connected.
func (f *Facts) missing(members []Member) (elsewhere, listed int) {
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

// slowFrom is the round trip from which on people are told that the network is slow.
const slowFrom = 200 * time.Millisecond

// SlowNetwork names a slow network, with the round trip in which a majority answers this server. For a new
// server it is that of the nearest other one. It is empty if the network is fast.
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
	if last > len(trips) || trips[last-1] < slowFrom {
		return ""
	}
	return fmt.Sprintf(" (slow network, %d ms)", trips[last-1].Milliseconds())
}

// come returns how much of the room's data a leader has sent to this new server. It is empty if no leader does.
func (f *Facts) come() string {
	const mega = 1e6
	has, last := f.Node.LastIndex, uint64(0)
	for _, r := range f.Run.Reports {
		last = max(last, r.LastIndex)
	}
	switch {
	case f.Node.Leader == raft.None:
		return ""
	case f.Run.Arriving > 0:
		return fmt.Sprintf("%.1f of %.1f MB of its data", float64(f.Run.Arrived)/mega, float64(f.Run.Arriving)/mega)
	case 0 < has && has < last:
		return fmt.Sprintf("%d of %d entries of its log", has, last)
	}
	return ""
}

// onlyNewcomers reports whether all who are present have told that no cluster has let them in.
func (f *Facts) onlyNewcomers() bool {
	return !slices.ContainsFunc(f.Run.Mesh.Links, func(k mesh.LinkStatus) bool {
		return (k.Listed || k.Transport != "") && f.Run.Reports[k.Peer.ID].Role != RoleJoining
	})
}
