package view

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
)

func TestProblems(t *testing.T) {
	full := &signaling.Error{Code: signaling.CodeRoomFull, Text: "the room is full: 64 peers"}
	oneBrowser := func(f *Facts) { f.inBrowser(2); f.inBrowser(3) }
	// The other servers are reachable only by WebRTC, which this browser lacks.
	beyond := func(f *Facts) {
		for i := range f.Run.Mesh.Links {
			f.Run.Mesh.Links[i].Transport, f.Run.Mesh.Links[i].State = "", "down"
		}
	}
	offline := func(f *Facts) {
		f.Run.Mesh.Signaling = mesh.SignalingOffline
		for i := range f.Run.Mesh.Links {
			f.Run.Mesh.Links[i].Listed = false
		}
	}
	// A joining server has seen the others listed for long, and is connected to none.
	blocked := func(f *Facts) {
		f.makeJoining()
		f.Run.LeaderlessSince = 0
		for i := range f.Run.Mesh.Links {
			f.Run.Mesh.Links[i].Transport = ""
		}
	}
	startsExtras := func(f *Facts) { f.closeTab(2, time.Second); f.closeTab(3, time.Second); f.Run.StartsExtras = true }
	const closedTab = "1 of 3 servers connected, 2 needed: nothing can commit here. " +
		"If a tab was closed, open the room again in its browser"
	for name, c := range map[string]struct {
		change   func(*Facts)
		problem  Problem
		contains string
		lacks    string
	}{
		"all is well":      {change: func(f *Facts) {}},
		"earlier trouble":  {change: func(f *Facts) { f.Run.JoinError = errors.New("a frame was refused") }},
		"leading":          {change: func(f *Facts) { f.Node.Role, f.Node.Leader = raft.Leader, 1 }},
		"connecting again": {change: func(f *Facts) { f.Run.Mesh.Signaling = mesh.SignalingConnecting }},
		"isolated": {func(f *Facts) { f.Run.Isolated, f.Run.Mesh.Refusal = true, full }, Isolated,
			"until the partition heals", ""},
		"slow storage": {func(f *Facts) { f.Node.StorageSilent = time.Minute }, SlowStorage, "is not responding", ""},
		"left just now": {func(f *Facts) {
			f.closeTab(2, time.Second)
			f.closeTab(3, time.Second)
		}, NoQuorum, closedTab, "link"},
		"alone for long": {func(f *Facts) {
			f.closeTab(2, time.Minute)
			f.closeTab(3, time.Minute)
		}, NoQuorum, "If the others have made a new link", ""},
		"extras start":   {change: func(f *Facts) { startsExtras(f); f.Run.StoredHere = []raft.ID{2} }},
		"extras all run": {startsExtras, NoQuorum, closedTab, ""},
		"no quorum of five": {func(f *Facts) {
			*f = *healthyFacts(5)
			f.closeTab(2, 1)
			f.closeTab(3, 1)
			f.closeTab(4, 1)
		}, NoQuorum, "2 of 5 servers connected, 3 needed", ""},
		"no quorum beside learners": {func(f *Facts) {
			*f = *healthyFacts(5)
			f.Node.Configuration = raft.Configuration{Voters: []raft.ID{1, 2, 3}, Learners: []raft.ID{4, 5}}
			f.closeTab(2, 1)
			f.closeTab(3, 1)
		}, NoQuorum, "1 of 3 voters connected, 2 needed", ""},
		"a partition": {func(f *Facts) { f.Teaching.Groups = [][]raft.ID{{1}, {2, 3}} }, Partition,
			"1 of 3 servers connected, 2 needed: nothing can commit here. The network is partitioned.", ""},
		"no leader": {func(f *Facts) { f.Node.Leader = raft.None }, NoLeader,
			"Commands wait a few seconds for an election", ""},
		"refused": {func(f *Facts) { f.Run.Mesh.Refusal = full }, Signaling,
			"The cluster works, but the signaling server rejects this server, which keeps retrying: signaling: the room " +
				"is full", ""},
		"older than its server": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Refusal = &signaling.Error{Code: signaling.CodeVersion, Text: "this page is older than its server: reload it"}
		},
			Outdated, "rejects this server: this page is older than its server: reload it", ""},
		"older than another tab": {func(f *Facts) { f.Outdated = true }, Outdated, "has a newer version of this page", ""},
		"offline":                {offline, Signaling, "do not reload now", ""},
		"offline, one browser":   {func(f *Facts) { oneBrowser(f); offline(f) }, Signaling, "no server from elsewhere can join", ""},
		"no network":             {oneBrowser, Broadcast, "WebRTC has not connected this tab with others yet", ""},
		"network for some":       {change: func(f *Facts) { f.inBrowser(2) }},
		"no WebRTC":              {func(f *Facts) { oneBrowser(f); f.Run.NoWebRTC = true }, Broadcast, "so only its own tabs can take part. For others to join", ""},
		"no WebRTC, offline":     {func(f *Facts) { oneBrowser(f); offline(f); f.Run.NoWebRTC = true }, Broadcast, "no WebRTC", ""},
		"no WebRTC, no server":   {change: func(f *Facts) { oneBrowser(f); f.Run.NoWebRTC, f.Run.Mesh.Signaling = true, mesh.SignalingNone }},
		"no WebRTC any more":     {func(f *Facts) { beyond(f); f.Run.NoWebRTC = true }, NoQuorum, "cannot reach servers in other browsers", ""},
		"two clusters": {func(f *Facts) { f.Run.Conflicts = []Conflict{{ID: 6}} }, TwoClusters,
			"This room has two versions", ""},
		"two histories": {func(f *Facts) { f.Node.Foreign = map[raft.ID]uint64{3: 5} }, TwoClusters,
			"This server's committed log differs from that of " + Name(3), ""},
		"a learner": {change: func(f *Facts) {
			f.Node.Configuration = raft.Configuration{Voters: []raft.ID{2, 3}, Learners: []raft.ID{1}}
		}},

		"joining without WebRTC": {func(f *Facts) { f.makeJoining(); beyond(f); f.Run.NoWebRTC = true }, Alone,
			"open the link in another browser", ""},
		"joining a room without WebRTC": {func(f *Facts) {
			f.makeJoining()
			beyond(f)
		}, Alone, "in a browser without WebRTC", ""},
		"joining, some without WebRTC": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links[0].Transport,
				f.Run.Mesh.Links[0].State = "", "down"
		}, Joining, "Asking the cluster", ""},
		"joining in one browser": {func(f *Facts) { f.makeJoining(); oneBrowser(f); offline(f) }, Joining,
			"Asking the other tabs of this browser to admit this server. The signaling", ""},
		"joining in one browser, refused": {func(f *Facts) {
			f.makeJoining()
			oneBrowser(f)
			offline(f)
			f.Run.JoinError = errors.New("no leader is known")
		}, Joining, "Not yet: no leader is known.", ""},
		"joining": {func(f *Facts) { f.makeJoining() }, Joining, "Asking the cluster", ""},
		"being removed": {func(f *Facts) { f.makeJoining(); f.Node.LeftOut = true }, Joining, "is being removed",
			"admit"},
		"joining a full one": {func(f *Facts) { f.makeJoining(); f.Run.JoinError = node.ErrFull }, Joining,
			"Not yet: the cluster is full: 64 servers", ""},
		"alone in an application": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links, f.InApplication = nil, true
		}, Alone,
			"make a new room.", "#new"},
		"alone in an application without signaling": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links, f.Run.Mesh.Signaling, f.InApplication = nil, mesh.SignalingNone, true
		}, Alone, "pass the option signal to join()", "Make a room"},
		"joining and alone": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links = nil
		}, Alone, "open the page with #new", ""},
		"joining a paused tab": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links, f.Run.StoredHere = nil, []raft.ID{2}
		}, Alone, "their tabs are closed or paused", "link"},
		"a guest's second tab": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links, f.Run.StoredHere, f.Guest = nil, []raft.ID{2}, true
		}, Alone, "If the room has a new link", "paused"},
		"joining suspended tabs": {func(f *Facts) {
			blocked(f)
			f.Run.StoredHere = []raft.ID{2, 3}
		}, Joining, "their tabs are closed or paused", "VPN"},
		"joining, blocked": {blocked, Joining, "Local Network permission", ""},
		"tabs, blocked":    {oneBrowser, Broadcast, "Local Network permission", ""},
		"joining, connecting": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Links, f.Run.Mesh.Signaling = nil, mesh.SignalingConnecting
		}, Joining, "Connecting to the signaling server", ""},
		"joining, offline": {func(f *Facts) {
			f.makeJoining()
			offline(f)
		}, Signaling, "Check that the signaling server runs", ""},
		"an app, offline": {func(f *Facts) {
			f.makeJoining()
			offline(f)
			f.InApplication = true
		}, Signaling, "cannot be reached", "make"},
		"joining, refused": {func(f *Facts) {
			f.makeJoining()
			f.Run.Mesh.Refusal = full
		}, Signaling, "the room is full", ""},
		"joining another cluster": {func(f *Facts) {
			f.makeJoining()
			f.Run.JoinError = fmt.Errorf("%w: this is 1",
				node.ErrOtherCluster)
		}, OtherCluster, "open the link in another browser", ""},
		"of another cluster, and isolated": {func(f *Facts) {
			f.makeJoining()
			f.Run.JoinError,
				f.Run.Isolated = node.ErrOtherCluster, true
		}, Isolated, "until the partition heals", ""},
	} {
		f := healthyFacts(3)
		c.change(f)
		s := f.State()
		if s.Problem != c.problem || (s.Reason == "") != (s.Problem == "") || !strings.Contains(s.Reason, c.contains) || c.lacks != "" && strings.Contains(s.Reason, c.lacks) {
			t.Errorf("%s: %q: %q", name, s.Problem, s.Reason)
		}
		checkDisplayable(t, s.Problem, s.Reason)
		// In the first seconds after a start, only definite problems are shown.
		f.Run.Began = f.Now - StartupGrace + 1
		certain := slices.Contains([]Problem{Isolated, SlowStorage, OtherCluster, TwoClusters}, s.Problem) ||
			f.Outdated ||
			s.Role == RoleJoining && strings.Contains(s.Reason, "is full")
		if s := f.State(); (s.Problem != "") != certain || (s.Reason != "") != certain {
			t.Errorf("%s, in the first seconds: %q: %q", name, s.Problem, s.Reason)
		}
	}
}

// Continuing without the missing servers would make a third version. That is the only way on if the other one is away.
func TestOtherVersionIsNamedWithoutAQuorum(t *testing.T) {
	for isOnline, want := range map[bool]Problem{true: TwoClusters, false: NoQuorum} {
		f := healthyFacts(3)
		f.closeTab(2, time.Minute)
		f.closeTab(3, time.Minute)
		f.Node.Leader, f.Run.LeaderlessSince = raft.None, f.Now-GoneAfter
		f.Run.Conflicts = []Conflict{{ID: 6, Online: isOnline}}
		if s := f.State(); s.Problem != want || !strings.Contains(s.Reason, "nothing can commit here") {
			t.Errorf("online %v: %q: %q", isOnline, s.Problem, s.Reason)
		}
	}
}
