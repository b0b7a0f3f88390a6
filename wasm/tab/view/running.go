package view

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
)

// running.go: the problems of a server that runs, in words for people and as a code for scripts. Each
// text says what its reader can do, if anything.

// CalmTime is how long a new run may connect, join and take part in an election before this counts
// as a problem.
const CalmTime = 3 * time.Second

// settleTime is how long WebRTC may take to connect tabs before this counts as a problem.
const settleTime = 5 * time.Second

// problem returns the problem of a server that runs, if it has one, and what people can do.
func (f *Facts) problem(s *State) (Problem, string) {
	r, st := f.Run, f.Node
	switch {
	case r.Isolated && s.Quorum.Needed > 0 && s.Quorum.Alive >= s.Quorum.Needed:
		return Isolated, "This server is cut off from all others."
	case r.Isolated:
		return Isolated, "This server is cut off from all others. It cannot commit anything until the cut is mended."
	case st.StorageSilent > 0:
		return SlowStorage, slowWords(f.Kind)
	case len(OtherHistory(st)) > 0:
		return TwoClusters, twoHistories(OtherHistory(st))
	case s.Role == RoleJoining && errors.Is(r.Trouble, node.ErrOtherCluster):
		anew := "open the link in another browser, or delete this site's data first."
		if f.Kind == signaling.KindNative {
			anew = "start it with a new directory."
		}
		return OtherCluster, "This server belongs to another cluster than this room's, which does not let it in: " + r.Trouble.Error() + ". To join as a new server, " + anew
	case s.Role == RoleJoining &&
		(errors.Is(r.Trouble, node.ErrFull) || refusal(r.Mesh.Refusal, signaling.CodeRoomFull) != ""):
		return f.joiningProblem() // waiting does not help
	case f.Now-r.Began < CalmTime:
		return "", ""
	case s.Role == RoleJoining:
		return f.joiningProblem()
	case otherVersion(r.Mesh.Refusal) != "":
		return Outdated, "The signaling server does not let this server in: " + otherVersion(r.Mesh.Refusal) + "."
	case len(st.Silent) > 0 && s.Quorum.Alive < s.Quorum.Needed:
		return NoQuorum, f.recovering(s)
	case slices.Contains(st.Silent, f.ID):
		return NoLeader, f.recovering(s)
	case s.Quorum.Alive < s.Quorum.Needed:
		return f.noMajority(s)
	case s.Leader == raft.None:
		return NoLeader, "This server knows no leader at the moment" + f.SlowNetwork() +
			". Commands wait some seconds for one."
	case len(st.Foreign) > 0:
		return TwoClusters, twoClusters(s.Cluster, st.Foreign)
	}
	return f.reachProblem()
}

// barredAfter is how long a new server tries to connect to others before its page says that the network may forbid it.
const barredAfter = 20 * time.Second

// neighbours are the other servers that are present.
type neighbours struct {
	present int  // listed by signaling, or connected
	beyond  int  // of these, those that cannot be connected, since one of the two browsers has no WebRTC
	near    int  // in tabs of this browser
	settled bool // one of them has been connected by BroadcastChannel for settleTime
	far     bool // a server is connected by WebRTC
}

func (f *Facts) neighbours() (n neighbours) {
	for _, k := range f.Run.Mesh.Links {
		if k.Listed || k.Transport != "" {
			n.present++
		}
		if k.Listed && k.State == "down" {
			n.beyond++
		}
		if k.SameBrowser {
			n.near++
		}
		n.far = n.far || k.Transport == mesh.WebRTC
		n.settled = n.settled || k.Transport == mesh.Broadcast && f.Now-k.Since >= settleTime
	}
	return n
}

// onlyNear reports whether a browser without WebRTC keeps this server from others.
func (f *Facts) onlyNear() bool {
	return f.Run.NoWebRTC && f.Run.Mesh.Signaling != mesh.SignalingNone
}

// joiningProblem tells why no cluster has let this server in yet.
func (f *Facts) joiningProblem() (Problem, string) {
	n, signals, refused, notYet := f.neighbours(), f.Run.Mesh.Signaling, f.Run.Mesh.Refusal, ""
	if t := f.Run.Trouble; t != nil && !errors.Is(t, node.ErrOutside) {
		notYet = " Not yet: " + t.Error() + "."
	}
	switch come := f.come(); {
	case come != "":
		return Joining, "The cluster lets this server in. " + come + " have come" + f.SlowNetwork() + "."
	case f.Run.Offline && f.isOffline():
		return Signaling, offlineWords
	case f.onlyNear():
		return Alone, "This browser has no WebRTC, so only its own tabs can let this server in, and none has done so yet. " +
			"If the room is elsewhere, allow WebRTC in the browser's settings and extensions, or open the link in another browser."
	case n.near > 0 && signals == mesh.SignalingOffline:
		return Joining, "Asking the other tabs of this browser to let this server in." + notYet + " The signaling server cannot be reached, so servers elsewhere cannot be found."
	case n.near > 0 && signals != mesh.SignalingConnected:
		return Joining, "Asking the other tabs of this browser to let this server in." + notYet
	case otherVersion(refused) != "":
		return Outdated, "The signaling server does not let this server in: " + otherVersion(refused) + "."
	case refused != nil:
		return Signaling, "The signaling server refuses this server, which keeps asking: " + refused.Error()
	case signals == mesh.SignalingOffline:
		return Signaling, "The signaling server cannot be reached, so this server cannot find the others. " +
			"It keeps trying. Check that the signaling server runs (make run). For an MQTT broker, check its address."
	case signals == mesh.SignalingConnecting:
		return Joining, "Connecting to the signaling server, to find the other servers."
	case n.near == 0 && signals == mesh.SignalingNone:
		return Alone, "This page connects the tabs of one browser only, and no other tab of this browser is in this room. Make a room of your own: open the page with #new at the end of its address."
	case n.present == 0 && n.near == 0:
		return Alone, "No server answers to this link. Either none is online: when one comes, this server joins by itself. Or the room has a new link: ask for it. Safari also deletes rooms that were not visited for seven days. If none can come back, make a new room: open the page with #new at the end of its address."
	case f.onlyNewcomers():
		return Alone, "The others who are here wait to be let in, too: no server of the cluster is here. " +
			"Open the room in a browser that has one. If there is none, make a new room: " +
			"open the page with #new at the end of its address."
	case n.beyond == n.present && n.near == 0:
		return Alone, "All servers that are here now are in a browser without WebRTC, so only tabs of that browser can join them. Ask their people to make a room in another browser."
	}
	switch isConnected := slices.ContainsFunc(f.Run.Mesh.Links, func(k mesh.LinkStatus) bool { return k.Transport != "" }); {
	case !isConnected && f.Now-f.Run.Began >= barredAfter:
		return Joining, "The room's other servers are here, but no connection to them succeeds. This server keeps trying. " +
			"A network, a VPN or an extension that hides the browser's addresses may forbid such connections. " +
			"Then the signaling server relays them. For that, let its own port through its firewall, over UDP and TCP."
	case !isConnected:
		return Joining, "Connecting to the room's other servers."
	}
	return Joining, "Asking the cluster to let this server in" + f.SlowNetwork() + "." + notYet
}

// noMajority says that this server reaches too few others. They may be well, and go on without it.
func (f *Facts) noMajority(s *State) (Problem, string) {
	q := s.Quorum
	reason := fmt.Sprintf("%d of %d servers connected, %d needed: nothing can commit here.", q.Alive, q.Voters, q.Needed)
	if len(s.Teaching.Groups) > 0 {
		return Partition, reason + " The room is cut into parts."
	}
	if f.Run.StartsExtras {
		return "", ""
	}
	switch elsewhere, listed := f.missing(s.Members); {
	case elsewhere > 0 && f.isOffline():
		return NoQuorum, offlineWords + " Until then nothing can commit here."
	case elsewhere > 0 && f.Run.Mesh.Refusal != nil:
		return NoQuorum, reason + " The signaling server refuses this server, which keeps asking: " +
			f.Run.Mesh.Refusal.Error()
	case q.Alive+listed >= q.Needed:
		return NoQuorum, reason + " The signaling server still sees the others, and this server goes on connecting to them."
	}
	reason += " If a tab was closed, open the room again in its browser: that brings the server back."
	if f.onlyNear() && f.neighbours().beyond > 0 {
		reason += " This browser has no WebRTC, so it cannot reach servers in other browsers."
	}
	if f.linkMayBeOld(s.Members) {
		reason += " If the others have made a new link, ask them for it and open it in this browser."
	}
	if len(s.Gone) > 0 {
		reason += " If the others are gone for good, go on without them."
	}
	return NoQuorum, reason
}

// reachProblem returns what keeps others from a cluster that works.
func (f *Facts) reachProblem() (Problem, string) {
	n, signals := f.neighbours(), f.Run.Mesh.Signaling
	switch {
	case f.onlyNear():
		return Broadcast, "This browser has no WebRTC, so only its own tabs can take part. " +
			"For others to join, allow WebRTC in its settings and extensions, or make the room in another browser."
	case f.Run.Offline && f.isOffline():
		return Signaling, offlineWords + " The cluster goes on in this browser, " +
			"but no server from elsewhere can join until then. " +
			"Do not reload the tab now: the page would not open again."
	case f.Run.Mesh.Refusal != nil:
		return Signaling, "The cluster works, but the signaling server refuses this server, which keeps asking: " + f.Run.Mesh.Refusal.Error()
	case signals == mesh.SignalingOffline:
		return Signaling, "The signaling server cannot be reached. The cluster goes on without it, but no server from elsewhere can join until it is back. " +
			"If it also sends this page, do not reload the tab now: the page would not open again."
	case signals != mesh.SignalingNone && n.settled && !n.far:
		return Broadcast, "The cluster works, but WebRTC has not connected this tab with others yet. So they talk inside this browser, over BroadcastChannel. " +
			"If this lasts, servers elsewhere cannot take part: check the network."
	}
	return "", ""
}

// nobodyAfter is how long a server hears no other before its page says that the others may have made
// a new link.
const nobodyAfter = time.Minute

// linkMayBeOld reports whether others may have made a new link, which this server does not know: it has
// heard nobody for nobodyAfter, and a server is missing that this browser has not stored.
func (f *Facts) linkMayBeOld(members []Member) bool {
	elsewhere := false
	for _, m := range members {
		if m.Self {
			continue
		}
		if m.Reachable || m.AgeMs != nil && *m.AgeMs < nobodyAfter.Milliseconds() {
			return false
		}
		elsewhere = elsewhere || !slices.Contains(f.Run.StoredHere, m.ID)
	}
	return elsewhere && f.Now-f.Run.Began >= nobodyAfter
}

// otherVersion returns the words of a signaling server that is older or newer than this program, or
// an empty text.
func otherVersion(refused error) string { return refusal(refused, signaling.CodeVersion) }

// refusal returns what the signaling server says if it refuses this server for the reason code.
func refusal(refused error, code signaling.Code) string {
	var said *signaling.Error
	if errors.As(refused, &said) && said.Code == code {
		return said.Text
	}
	return ""
}

// recovering explains that servers do not vote after a loss of storage, and what people can do.
func (f *Facts) recovering(s *State) string {
	r := f.Node.Recovery
	text := "The storage of " + Names(f.Node.Silent) + " may have lost changes. " +
		"Such a server does not vote until it has heard from all other voters."
	if r.Phase == node.PhaseMajorityLost {
		text = "A majority of the servers has lost changes, so they do not vote."
	}
	if len(r.Waiting) > 0 {
		text += " This server waits for " + Names(r.Waiting) + "."
	}
	switch {
	case f.Kind == signaling.KindNative && r.Phase != node.PhaseNormal:
		text += " To go on although acknowledged changes may be lost, start it once with -accept-loss."
	case len(s.Gone) > 0:
		text += " If the others are gone for good, go on without them."
	}
	return text
}

// twoClusters explains why a room has two clusters, and what people can do.
func twoClusters(own string, foreign map[raft.ID]uint64) string {
	other := slices.Min(slices.Collect(maps.Keys(foreign)))
	return fmt.Sprintf("This room has two clusters: this server's, %s, and %016x, with %s. Neither sees what the other one stores. "+
		"This happens when a browser's profile or storage was copied, restored or deleted. "+
		"Decide which cluster to keep, and press the button in one of its tabs. The servers of the other one then join as new ones. What they stored is kept aside for a week.",
		own, foreign[other], Name(other))
}

// OtherHistory returns the connected servers of this cluster that have committed other entries than
// this one.
func OtherHistory(st node.Status) (ids []raft.ID) {
	for id, cluster := range st.Foreign {
		if cluster == st.Cluster {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// twoHistories explains why servers of one cluster have committed different entries, and what people
// can do.
func twoHistories(others []raft.ID) string {
	return fmt.Sprintf("This server has committed other changes than %s. "+
		"This happens when the storage of a server goes back in time: a backup was restored, or a computer resets itself at night. "+
		"Decide which changes to keep, and press the button in a tab that has them. The other servers then join as new ones. What they stored is kept aside for a week.",
		Names(others))
}
