package view

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
)

// A claim is a status message, together with the condition that must hold whenever a page shows it.
type claim struct {
	says   string // a regular expression
	isTrue func(f *Facts) bool
}

var (
	errFull    = errors.New("the cluster is full: 64 servers")
	errRefused = &signaling.Error{Code: signaling.CodeRoomFull, Text: "the room is full: 64 peers"}
	errOld     = &signaling.Error{Code: signaling.CodeVersion, Text: "this page is older than its server: reload it"}
)

var claims = []claim{
	{"This server is cut off from all others.", func(f *Facts) bool { return f.Run.Isolated }},
	{"It cannot commit anything until the partition heals.", func(f *Facts) bool {
		return f.Run.Isolated &&
			!f.commits()
	}},
	{"The browser's storage is not responding. .*? open one again.",
		func(f *Facts) bool { return f.Node.StorageSilent > 0 }},
	{"This server's committed log differs from that of Calm Badger. .*? for a week.",
		func(f *Facts) bool { return f.Node.Foreign[2] == f.Node.Cluster }},
	{"This server belongs to a different cluster, so the room's cluster rejects it: .*? site's data first.",
		func(f *Facts) bool { return f.isNew() && errors.Is(f.Run.JoinError, node.ErrOtherCluster) }},

	{"This browser has no WebRTC, so only its own tabs can admit this server, and none has yet. If the room is " +
		"elsewhere, .*? another browser.",
		func(f *Facts) bool { return f.isNew() && f.Run.NoWebRTC }},
	{"Asking the other tabs of this browser to admit this server.", func(f *Facts) bool {
		return f.isNew() &&
			f.any(near)
	}},
	{`Asking the cluster to admit this server\.`, func(f *Facts) bool { return f.isNew() && f.any(connected) }},
	{"The servers that are online have no leader, so they cannot admit this one. .*? in the manual.",
		func(f *Facts) bool {
			leads := func(k mesh.LinkStatus) bool { return connected(k) && f.Run.Reports[k.Peer.ID].Leader != raft.None }
			return f.isNew() && f.any(connected) && !f.any(leads)
		}},
	{"Connecting to the room's other servers.",
		func(f *Facts) bool { return f.isNew() && f.any(present) && !f.any(connected) }},
	{"The room's other servers are here, but no connection to them succeeds. .*? open its port in its firewall, " +
		"over UDP and TCP.",
		func(f *Facts) bool {
			return f.isNew() && f.any(present) && !f.any(connected) && f.Now-f.Run.Began >= 20*time.Second
		}},
	{`Asking the cluster to admit this server \(slow network, 480 ms\).`,
		func(f *Facts) bool { return f.isNew() && len(f.Run.RoundTrips) > 0 }},
	{`This server is joining, and has received (3.2 of 10.0 MB of the snapshot|7 of 9 log entries)` +
		slowNetworkSuffix + `.`,
		func(f *Facts) bool {
			return f.isNew() && f.Node.Leader != raft.None && (f.Run.SnapshotSize == 10_000_000 || f.Node.LastIndex == 7)
		}},
	{"The other servers here are also waiting to join, and no member of the cluster is online. .*? address.",
		func(f *Facts) bool {
			inside := func(k mesh.LinkStatus) bool { return present(k) && f.Run.Reports[k.Peer.ID].Role != RoleJoining }
			return f.isNew() && f.any(present) && !f.any(inside)
		}},
	{"This device seems to be offline. It will reconnect automatically.", func(f *Facts) bool {
		isAlone := !f.any(func(k mesh.LinkStatus) bool { return k.Transport != "" && !k.SameBrowser })
		return !f.Run.LocalSignaling && isAlone && (f.Run.Offline || f.signals(mesh.SignalingOffline))
	}},
	{"Until then nothing can commit here.", func(f *Facts) bool { return !f.isNew() && !f.commits() }},
	{"The cluster keeps running in this browser, but no server from elsewhere can join until then. .*? not open again.",
		func(f *Facts) bool { return f.commits() && f.Run.Offline }},
	{"The signaling server still sees the others, and this server keeps trying to connect.",
		func(f *Facts) bool {
			lost := func(k mesh.LinkStatus) bool { return k.Listed && k.Transport == "" }
			return !f.commits() && f.signals(mesh.SignalingConnected) && f.any(lost)
		}},
	{"Not yet: the cluster is full: 64 servers.", func(f *Facts) bool { return f.isNew() && f.Run.JoinError == errFull }},
	{"The signaling server cannot be reached, so servers elsewhere cannot be found.",
		func(f *Facts) bool { return f.isNew() && f.signals(mesh.SignalingOffline) }},
	{"The signaling server cannot be reached, so this server cannot find the others. It keeps trying. .*make run.*",
		func(f *Facts) bool { return f.isNew() && f.signals(mesh.SignalingOffline) && !f.any(near) }},
	{"Connecting to the signaling server, to find the other servers.",
		func(f *Facts) bool { return f.isNew() && f.signals(mesh.SignalingConnecting) }},
	{"This page connects the tabs of one browser only, and no other tab of this browser is in this room. " +
		"Make a room .*? address.",
		func(f *Facts) bool { return f.isNew() && f.signals(mesh.SignalingNone) && !f.any(near) }},
	{"No server of this room is online with this link. .*? disk runs low, when site data is cleared, .*? address.",
		func(f *Facts) bool { return f.isNew() && f.signals(mesh.SignalingConnected) && !f.any(present) }},
	{"This browser has other servers of this room, but their tabs are closed or paused. Reload .*? here.",
		func(f *Facts) bool { return f.isNew() && len(f.Run.StoredHere) > 0 && !f.any(connected) }},
	{"All servers that are here now are in a browser without WebRTC, .*? in another browser.",
		func(f *Facts) bool {
			return f.isNew() && !f.Run.NoWebRTC && f.any(present) &&
				!f.any(func(k mesh.LinkStatus) bool { return k.State != "down" })
		}},
	{"The signaling server rejects this server: this page is older than its server: reload it.",
		func(f *Facts) bool { return f.Run.Mesh.Refusal == error(errOld) }},
	{"The signaling server rejects this server, which keeps retrying: .*?room-full.",
		func(f *Facts) bool { return !f.commits() && f.Run.Mesh.Refusal == error(errRefused) }},

	{"1 of 3 servers connected, 2 needed: nothing can commit here.",
		func(f *Facts) bool { return !f.commits() && f.reached() == 1 }},
	{"The network is partitioned.", func(f *Facts) bool { return len(f.Teaching.Groups) > 1 }},
	{"The signaling server cannot be reached, so other browsers cannot be found. This server keeps trying.",
		func(f *Facts) bool { return !f.commits() && f.signals(mesh.SignalingOffline) }},
	{"If a tab was closed, open the room again in its browser: each new tab brings one back.",
		func(f *Facts) bool { return !f.commits() && len(f.Teaching.Groups) == 0 }},
	{"It may be a removed server or a standby, so open tabs until enough are connected.",
		func(f *Facts) bool { return !f.commits() && slices.Contains(f.Run.StoredHere, removedServer) }},
	{"This browser has no WebRTC, so it cannot reach servers in other browsers.",
		func(f *Facts) bool { return f.Run.NoWebRTC }},
	{"If the others have made a new link, ask them for it and open it in this browser.",
		func(f *Facts) bool { // the other servers are in other browsers, and none could have announced a new link
			lastNews := max(f.Run.Began, f.Run.Reports[2].At, f.Run.Reports[3].At)
			return f.reached() == 1 && len(f.Run.StoredHere) < 2 && f.Now-lastNews >= time.Minute
		}},
	{"If the others are gone for good, continue without them.", func(f *Facts) bool {
		return !f.commits() && f.Now-f.Run.LeaderlessSince >= 10*time.Second &&
			!f.signals(mesh.SignalingOffline) && (f.Now-f.Run.LeaderlessSince >= 30*time.Second ||
			!f.any(func(k mesh.LinkStatus) bool { return k.Listed && k.Transport == "" }))
	}},
	{`This server knows no leader at the moment` + slowNetworkSuffix + `. Commands wait a few seconds for an election.`,
		func(f *Facts) bool { return f.Node.Leader == raft.None }},
	{"The connected servers have not been able to elect a leader" + slowNetworkSuffix + ". Open .*? had it.",
		func(f *Facts) bool {
			return f.Node.Leader == raft.None && f.Now-f.Run.LeaderlessSince >= 30*time.Second
		}},
	{"This room has two versions, .*? chooses one.", func(f *Facts) bool { return len(f.Run.Conflicts) > 0 }},
	{"This version has no quorum, so nothing can commit here.", func(f *Facts) bool { return !f.commits() }},
	{"The signaling server cannot be reached, and the browser blocks .*? Local Network Access .*? by itself.",
		func(f *Facts) bool { return f.Run.LocalNetworkDenied && f.signals(mesh.SignalingOffline) }},

	{"This browser has no WebRTC, so only its own tabs can take part. For others to join, .*? another browser.",
		func(f *Facts) bool { return f.Run.NoWebRTC }},
	{"The cluster works, but the signaling server rejects this server, which keeps retrying: .*?room-full.",
		func(f *Facts) bool { return f.commits() && f.Run.Mesh.Refusal == error(errRefused) }},
	{"The signaling server cannot be reached. The cluster keeps running without it, but no server from elsewhere " +
		"can join until it is back. If it also serves this page .*? not open again.",
		func(f *Facts) bool { return f.commits() && f.signals(mesh.SignalingOffline) }},
	{"The cluster works, but WebRTC has not connected this tab with others yet. Tabs of this browser use " +
		"BroadcastChannel instead. If this persists, .*? for this site.",
		func(f *Facts) bool {
			return f.commits() && f.any(func(k mesh.LinkStatus) bool { return k.Transport == mesh.Broadcast }) &&
				!f.any(func(k mesh.LinkStatus) bool { return k.Transport == mesh.WebRTC })
		}},
	{"Another tab of this browser has a newer version of this page. This server keeps running. .*? update it.",
		func(f *Facts) bool { return f.Outdated }},
}

// removedServer is stored in the browser, but is not a member.
const removedServer raft.ID = 9

// slowNetworkSuffix matches the optional note about a slow network in a message.
const slowNetworkSuffix = `( \(slow network, 480 ms\))?`

func near(k mesh.LinkStatus) bool      { return k.SameBrowser }
func present(k mesh.LinkStatus) bool   { return k.Listed || k.Transport != "" }
func connected(k mesh.LinkStatus) bool { return k.Transport != "" }

func (f *Facts) any(such func(mesh.LinkStatus) bool) bool {
	return slices.ContainsFunc(f.Run.Mesh.Links, such)
}

func (f *Facts) signals(s mesh.SignalingState) bool { return f.Run.Mesh.Signaling == s }

// isNew reports whether the server is still waiting to be admitted to a cluster.
func (f *Facts) isNew() bool { return !f.Node.Configuration.IsMember(f.ID) }

// reached counts the voters that can exchange messages with this server, itself included.
func (f *Facts) reached() (n int) {
	for _, id := range f.Node.Configuration.Voters {
		up := f.any(func(k mesh.LinkStatus) bool { return k.Peer.ID == id && k.Transport != "" })
		sameSide := len(f.Teaching.Groups) == 0 || f.Teaching.group(id) == f.Teaching.group(f.ID)
		if id == f.ID || up && sameSide && !f.Run.Isolated && f.Node.Foreign[id] != f.Node.Cluster {
			n++
		}
	}
	return n
}

// commits reports whether the server is in a cluster, and reaches a majority.
func (f *Facts) commits() bool { return !f.isNew() && 2*f.reached() > len(f.Node.Configuration.Voters) }

// randomFacts returns random facts of server 1 in a room of three.
func randomFacts(r *rand.Rand) *Facts {
	f := healthyFacts(3)
	one := func(of int) bool { return r.IntN(of) == 0 }
	f.Run.Began = f.Now - []time.Duration{time.Second, 10 * time.Second, 2 * time.Minute}[r.IntN(3)]
	f.Run.Mesh.Signaling = []mesh.SignalingState{
		mesh.SignalingConnected, mesh.SignalingConnected, mesh.SignalingConnecting, mesh.SignalingOffline,
		mesh.SignalingNone,
	}[r.IntN(5)]
	f.Run.NoWebRTC = one(5)
	for _, id := range []raft.ID{2, 3} {
		k := &f.Run.Mesh.Links[id-2]
		k.Since = f.Now - time.Duration(r.IntN(10))*time.Second
		k.Listed = !one(4) && (f.signals(mesh.SignalingConnected) || f.signals(mesh.SignalingConnecting))
		switch {
		case one(3): // the peer is in this browser
			k.SameBrowser, k.Transport = true, mesh.Broadcast
			if !f.Run.NoWebRTC && one(2) {
				k.Transport = mesh.WebRTC
			}
		case f.Run.NoWebRTC || one(4): // one of the two browsers has no WebRTC
			k.Transport, k.State = "", "down"
		case one(2):
			k.Transport, k.State = "", "connecting"
		}
		if one(3) {
			f.closeTab(id, []time.Duration{time.Second, 30 * time.Second, 90 * time.Second}[r.IntN(3)])
			f.Run.Mesh.Links = append(f.Run.Mesh.Links, mesh.LinkStatus{}) // keeps the index id-2 in range
		}
	}
	f.Run.Mesh.Links = slices.DeleteFunc(f.Run.Mesh.Links,
		func(k mesh.LinkStatus) bool { return k.Peer.ID == raft.None || !k.Listed && k.Transport == "" })
	if one(3) {
		f.Node.Leader, f.Run.LeaderlessSince = raft.None, f.Now-time.Duration(r.IntN(40))*time.Second
	}
	if one(4) {
		f.makeJoining()
		f.Run.JoinError = []error{nil, errFull, node.ErrOutside, fmt.Errorf("%w: this is 6", node.ErrOtherCluster)}[r.IntN(4)]
		switch r.IntN(4) {
		case 0:
			f.Run.SnapshotReceived, f.Run.SnapshotSize, f.Node.Leader = 3_210_000, 10_000_000, 2
		case 1:
			f.Node.LastIndex, f.Node.Leader = 7, 2
		case 2:
			f.markNew(2)
			f.markNew(3)
		case 3:
			for id, report := range f.Run.Reports {
				if one(2) {
					report.Leader = raft.None
					f.Run.Reports[id] = report
				}
			}
		}
	}
	if one(4) {
		f.slowNetwork()
	}
	f.Run.Offline, f.Run.LocalSignaling, f.Run.LocalNetworkDenied = one(5), one(4), one(6)
	if one(6) {
		f.Run.Mesh.Refusal = []error{errOld, errRefused}[r.IntN(2)]
	}
	if one(8) && !f.isNew() {
		f.Node.Foreign = map[raft.ID]uint64{2: 5 + uint64(r.IntN(2))}
		f.Run.Conflicts = []Conflict{{ID: 6, Online: one(2)}}
	}
	if one(8) && !f.isNew() {
		f.Teaching.Groups = [][]raft.ID{{1}, {2, 3}}
	}
	if one(3) {
		f.Run.StoredHere = []raft.ID{2, 3}
		if one(2) {
			f.Run.StoredHere = append(f.Run.StoredHere, removedServer)
		}
	}
	f.Run.Isolated, f.Run.StartsExtras, f.Outdated = one(12), one(6), one(8)
	if one(12) {
		f.Node.StorageSilent = time.Minute
	}
	return f
}

// For any facts, every message that the page shows is true. Each message is also shown at least once.
func TestEveryStatusMessageIsTrue(t *testing.T) {
	said := make([]int, len(claims))
	begins := make([]*regexp.Regexp, len(claims))
	for i, c := range claims {
		begins[i] = regexp.MustCompile("^" + c.says + " ?")
	}
	for seed := range uint64(50_000) {
		f := randomFacts(rand.New(rand.NewPCG(seed, 0)))
		s := f.State()
		checkDisplayable(t, s.Problem, s.Reason)
		for rest := s.Reason; rest != ""; {
			i := slices.IndexFunc(begins, func(b *regexp.Regexp) bool { return b.MatchString(rest) })
			if i < 0 {
				t.Fatalf("seed %d: nothing tells when this is true: %s", seed, rest)
			}
			said[i]++
			if !claims[i].isTrue(f) {
				t.Fatalf("seed %d: it says %q, with these facts:\n%+v\n%+v", seed, rest, f.Node, f.Run)
			}
			rest = rest[len(begins[i].FindString(rest)):]
		}
	}
	for i, n := range said {
		if n == 0 {
			t.Errorf("never said: %s", claims[i].says)
		}
	}
}
