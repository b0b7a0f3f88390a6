package view

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
)

// dialAll puts every link into the state "connecting". The signaling server still lists the peers.
func (f *Facts) dialAll() {
	for i := range f.Run.Mesh.Links {
		f.Run.Mesh.Links[i].Transport, f.Run.Mesh.Links[i].State = "", "connecting"
	}
}

// disconnectAll closes all connections, including the one to the signaling server.
func (f *Facts) disconnectAll() {
	f.closeTab(2, time.Second)
	f.closeTab(3, time.Second)
	f.Run.Mesh.Signaling = mesh.SignalingOffline
}

// slowNetwork sets a round-trip time of 480 ms for each connected server in another browser.
func (f *Facts) slowNetwork() {
	f.Run.RoundTrips = map[raft.ID]time.Duration{}
	for _, k := range f.Run.Mesh.Links {
		if k.Transport != "" && !k.SameBrowser {
			f.Run.RoundTrips[k.Peer.ID] = 480 * time.Millisecond
		}
	}
}

// markNew makes another server report that it is waiting to join.
func (f *Facts) markNew(id raft.ID) {
	f.Run.Reports[id] = Report{Standing: Standing{Role: RoleJoining}}
}

// offline makes the browser report that it is offline.
func (f *Facts) offline() { f.Run.Offline = true }

// Checks the status messages for a slow or missing network, and for the download of a room's data.
func TestMessagesForDistantServers(t *testing.T) {
	type facts = func(*Facts)
	const offline = "This device seems to be offline. It will reconnect automatically."
	outside := func(f *Facts) { f.Run.JoinError = node.ErrOutside }
	joins, far, lost := (*Facts).makeJoining, (*Facts).slowNetwork, (*Facts).disconnectAll
	connecting, noNetwork := (*Facts).dialAll, (*Facts).offline
	for name, c := range map[string]struct {
		facts           []facts
		problem         Problem
		contains, lacks string
	}{
		"the network is gone":          {[]facts{lost}, NoQuorum, offline, "open the room again"},
		"the browser knows it at once": {[]facts{connecting, noNetwork}, NoQuorum, offline, "open the room again"},
		"nobody knows it yet":          {[]facts{connecting}, NoQuorum, "still sees the others", "open the room again"},
		"the server was on this device": {[]facts{lost, func(f *Facts) { f.Run.LocalSignaling = true }},
			NoQuorum, "The signaling server cannot be reached", "open the room again"},
		"one browser goes on": {[]facts{func(f *Facts) { f.inBrowser(2); f.inBrowser(3) }, noNetwork},
			Signaling, offline + " The cluster keeps running in this browser", ""},
		"a new server without a network": {[]facts{joins, connecting, noNetwork}, Signaling, offline, ""},

		"the signaling server refuses its address": {[]facts{joins, func(f *Facts) {
			f.Run.Mesh.Refusal = &signaling.Error{Code: signaling.CodeOrigin,
				Text: "start it with -origin X to let this page in"}
		}}, Signaling, "rejects this server, which keeps retrying: signaling: start it with -origin X", "cannot be reached"},

		"no leader": {[]facts{func(f *Facts) { f.Node.Leader = raft.None }, far},
			NoLeader, "no leader at the moment (slow network, 480 ms). Commands", ""},
		"10 MB come": {[]facts{joins, far, func(f *Facts) {
			f.Node.Leader, f.Run.SnapshotReceived, f.Run.SnapshotSize = 2, 3_210_000, 10_000_000
		}}, Joining, "3.2 of 10.0 MB of the snapshot (slow network, 480 ms).", "Asking"},
		"a log comes": {[]facts{joins, func(f *Facts) { f.Node.Leader, f.Node.LastIndex = 2, 4 }},
			Joining, "4 of 9 log entries.", "Asking"},

		"two join at once": {[]facts{joins, outside, func(f *Facts) { f.markNew(2) }},
			Joining, "Asking the cluster to admit this server.", "#new"},
		"only new ones are here": {[]facts{joins, outside, func(f *Facts) { f.markNew(2); f.markNew(3) }},
			Alone, "are also waiting to join", ""},
		"no connection yet": {[]facts{joins, connecting, func(f *Facts) { f.Run.Began = f.Now - 5*time.Second }},
			Joining, "Connecting to the room's other servers.", "Asking"},
		"no connection at all": {[]facts{joins, connecting}, Joining, "no connection to them succeeds", "Asking"},
	} {
		f := healthyFacts(3)
		for _, change := range c.facts {
			change(f)
		}
		s := f.State()
		isWrong := c.lacks != "" && strings.Contains(s.Reason, c.lacks)
		if s.Problem != c.problem || !strings.Contains(s.Reason, c.contains) || isWrong {
			t.Errorf("%s: %q: %q", name, s.Problem, s.Reason)
		}
		checkDisplayable(t, s.Problem, s.Reason)
	}
}
