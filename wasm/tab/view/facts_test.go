package view

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
)

// healthyFacts returns the facts of server 1, which follows server 2 in a healthy cluster of n tabs on different
// computers.
func healthyFacts(n int) *Facts {
	f := &Facts{Now: time.Minute, ID: 1, Kind: signaling.KindTab, Room: client.RandomRoom(), Settings: DefaultSettings, Teaching: DefaultTeaching,
		Storage: "files", Node: node.Status{Status: raft.Status{ID: 1}, Cluster: 5, Now: time.Minute},
		Run: &Run{Mesh: mesh.Status{Signaling: mesh.SignalingConnected, Started: true}, LeaderlessSince: -1,
			Reports: map[raft.ID]Report{}}}
	f.Node.Leader, f.Node.Term, f.Node.CommitIndex, f.Node.LastIndex = 2, 3, 9, 9
	for id := range raft.ID(n + 1) {
		if id > 0 {
			f.Node.Configuration.Voters = append(f.Node.Configuration.Voters, id)
		}
		if id > 1 {
			f.Run.Mesh.Links = append(f.Run.Mesh.Links, mesh.LinkStatus{Peer: mesh.Peer{ID: id}, Listed: true,
				Transport: mesh.WebRTC, State: "open"})
			f.Run.Reports[id] = Report{At: f.Now - time.Second,
				Standing: Standing{Role: "follower", Leader: f.Node.Leader, LastIndex: 9}}
		}
	}
	return f
}

// closeTab simulates closing the tab of server id. ago is the time since that server's last report.
func (f *Facts) closeTab(id raft.ID, ago time.Duration) {
	f.Run.Mesh.Links = slices.DeleteFunc(f.Run.Mesh.Links, func(k mesh.LinkStatus) bool { return k.Peer.ID == id })
	f.Run.Reports[id] = Report{At: f.Now - ago}
	if f.Node.Leader == id {
		f.Node.Leader, f.Run.LeaderlessSince = raft.None, f.Now-ago
	}
}

// makeJoining turns this server into a new one that has not been admitted yet. Its links to the others stay.
func (f *Facts) makeJoining() {
	f.Node, f.Run.LeaderlessSince = node.Status{Status: raft.Status{ID: 1}, Now: f.Now}, 0
}

// inBrowser moves a server to another tab of this browser.
func (f *Facts) inBrowser(id raft.ID) {
	for i := range f.Run.Mesh.Links {
		if k := &f.Run.Mesh.Links[i]; k.Peer.ID == id {
			k.SameBrowser, k.Transport = true, mesh.Broadcast
		}
	}
}

// checkDisplayable checks that a message is fit for display: complete, and on one line.
func checkDisplayable(t *testing.T, problem Problem, reason string) {
	t.Helper()
	if strings.Contains(reason, "%!") || strings.Contains(reason, "\n") || strings.Contains(reason, "<nil>") || len(reason) > 500 ||
		strings.ToLower(string(problem)) != string(problem) || strings.Contains(string(problem), " ") {
		t.Errorf("%q: %q", problem, reason)
	}
}
