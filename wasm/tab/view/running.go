package view

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/wasm/internal/mesh"
)

// This file diagnoses the problems of a running server. Each problem has a code for scripts, and an explanation that
// says what the user can do.

// StartupGrace is the grace period in which a newly started server may connect, join and elect a leader before any of
// that is reported as a problem.
const StartupGrace = 3 * time.Second

// settleTime is how long WebRTC may take to connect tabs before this counts as a problem.
const settleTime = 5 * time.Second

// problem returns the running server's most important problem, if any, and its explanation.
func (f *Facts) problem(s *State) (Problem, string) {
	r, st := f.Run, f.Node
	switch {
	case r.Isolated && s.Quorum.Needed > 0 && s.Quorum.Alive >= s.Quorum.Needed:
		return Isolated, "This server is cut off from all others."
	case r.Isolated:
		return Isolated, "This server is cut off from all others. It cannot commit anything until the partition heals."
	case st.StorageSilent > 0:
		return SlowStorage, explainSlowStorage(f.Kind)
	case len(OtherHistory(st)) > 0:
		return TwoClusters, explainTwoHistories(OtherHistory(st))
	case s.Role == RoleJoining && errors.Is(r.JoinError, node.ErrOtherCluster):
		anew := "open the link in another browser, or delete this site's data first."
		if f.Kind == signaling.KindNative {
			anew = "start it with a new directory."
		}
		return OtherCluster, "This server belongs to a different cluster, so the room's cluster rejects it: " +
			r.JoinError.Error() + ". To join as a new server, " + anew
	case s.Role == RoleJoining &&
		(errors.Is(r.JoinError, node.ErrFull) || refusal(r.Mesh.Refusal, signaling.CodeRoomFull) != ""):
		return f.joiningProblem() // report this even during StartupGrace, because waiting does not help
	case f.Now-r.Began < StartupGrace && (len(r.Conflicts) == 0 || s.Leader == raft.None):
		return "", ""
	case s.Role == RoleJoining:
		problem, reason := f.joiningProblem()
		if f.waitsForOwnTabs() && (problem == Alone || problem == Joining && f.leaderlessFor(GoneAfter)) {
			reason = "This browser has other servers of this room, but their tabs are closed or paused. " +
				"Reload this tab to run them here."
		}
		if problem == Joining && s.Leaving {
			reason = "This server is being removed from the cluster. It stops when it learns that this is committed."
		}
		return problem, reason
	case versionMismatch(r.Mesh.Refusal) != "":
		return Outdated, "The signaling server rejects this server: " + versionMismatch(r.Mesh.Refusal) + "."
	case s.Quorum.Alive < s.Quorum.Needed && len(s.Teaching.Groups) == 0 && f.meetsOtherVersion():
		// This precedes the advice to continue without the others, which would make a third version.
		return TwoClusters, conflictText + " This version has no quorum, so nothing can commit here."
	case len(st.Silent) > 0 && s.Quorum.Alive < s.Quorum.Needed:
		return NoQuorum, f.explainRecovery(s)
	case slices.Contains(st.Silent, f.ID):
		return NoLeader, f.explainRecovery(s)
	case s.Quorum.Alive < s.Quorum.Needed:
		return f.noQuorum(s)
	case f.isStuck():
		return NoLeader, "The connected servers have not been able to elect a leader" + f.SlowNetwork() +
			". Open the room on the other devices that had it."
	case s.Leader == raft.None:
		return NoLeader, "This server knows no leader at the moment" + f.SlowNetwork() +
			". Commands wait a few seconds for an election."
	case len(r.Conflicts) > 0:
		return TwoClusters, conflictText
	}
	return f.reachProblem()
}

// blockedAfter is how long a joining server tries to connect before the page suggests that a firewall is blocking it.
const blockedAfter = 20 * time.Second

// peerSummary summarizes the other servers that are online.
type peerSummary struct {
	present      int  // servers that signaling lists, or that are connected
	noWebRTC     int  // present servers that are unreachable because one of the two browsers has no WebRTC
	sameBrowser  int  // servers in other tabs of this browser
	viaBroadcast bool // a server in this browser has been connected by BroadcastChannel for settleTime
	viaWebRTC    bool // a server is connected by WebRTC
}

func (f *Facts) summarizePeers() (n peerSummary) {
	for _, k := range f.Run.Mesh.Links {
		if k.Listed || k.Transport != "" {
			n.present++
		}
		if k.Listed && k.State == "down" {
			n.noWebRTC++
		}
		if k.SameBrowser {
			n.sameBrowser++
		}
		n.viaWebRTC = n.viaWebRTC || k.Transport == mesh.WebRTC
		n.viaBroadcast = n.viaBroadcast || k.Transport == mesh.Broadcast && f.Now-k.Since >= settleTime
	}
	return n
}

// limitedToBrowser reports whether the lack of WebRTC restricts this server to tabs of its own browser.
func (f *Facts) limitedToBrowser() bool {
	return f.Run.NoWebRTC && f.Run.Mesh.Signaling != mesh.SignalingNone
}

// waitsForOwnTabs reports whether this browser has made the room and stores other servers of it, while none is
// connected and nobody else is online. A phone pauses its first tab, which may not have admitted the second yet.
func (f *Facts) waitsForOwnTabs() bool {
	mayAdmit := func(k mesh.LinkStatus) bool {
		return k.Transport != "" || k.Listed && !slices.Contains(f.Run.StoredHere, k.Peer.ID)
	}
	return !f.Guest && !f.InApplication && len(f.Run.StoredHere) > 0 && !slices.ContainsFunc(f.Run.Mesh.Links, mayAdmit)
}

// joiningProblem explains why this server has not been admitted yet.
func (f *Facts) joiningProblem() (Problem, string) {
	n, signals, refused, notYet := f.summarizePeers(), f.Run.Mesh.Signaling, f.Run.Mesh.Refusal, ""
	if t := f.Run.JoinError; t != nil && !errors.Is(t, node.ErrOutside) {
		notYet = " Not yet: " + t.Error() + "."
	}
	switch received := f.transferProgress(); {
	case received != "":
		return Joining, "This server is joining, and has received " + received + f.SlowNetwork() + "."
	case f.Run.Offline && f.isOffline():
		return Signaling, offlineText
	case f.limitedToBrowser():
		return Alone, "This browser has no WebRTC, so only its own tabs can admit this server, and none has yet. " +
			"If the room is elsewhere, allow WebRTC in the browser's settings and extensions, or open the link " +
			"in another browser."
	case n.sameBrowser > 0 && signals == mesh.SignalingOffline:
		return Joining, "Asking the other tabs of this browser to admit this server." + notYet +
			" The signaling server cannot be reached, so servers elsewhere cannot be found."
	case n.sameBrowser > 0 && signals != mesh.SignalingConnected:
		return Joining, "Asking the other tabs of this browser to admit this server." + notYet
	case versionMismatch(refused) != "":
		return Outdated, "The signaling server rejects this server: " + versionMismatch(refused) + "."
	case refused != nil:
		return Signaling, "The signaling server rejects this server, which keeps retrying: " + refused.Error()
	case signals == mesh.SignalingOffline:
		reason := "The signaling server cannot be reached, so this server cannot find the others. It keeps trying."
		if !f.InApplication { // an application's users do not run the server
			reason += " Check that the signaling server runs (make run). For an MQTT broker, check its address."
		}
		return Signaling, reason
	case signals == mesh.SignalingConnecting:
		return Joining, "Connecting to the signaling server, to find the other servers."
	case n.sameBrowser == 0 && signals == mesh.SignalingNone:
		advice := "Make a room of your own" + f.howToCreateRoom()
		if f.InApplication {
			advice = "To reach other devices, pass the option signal to join() on each of them."
		}
		return Alone, "This page connects the tabs of one browser only, and no other tab of this browser is in " +
			"this room. " + advice
	case n.present == 0 && n.sameBrowser == 0:
		return Alone, "No server of this room is online with this link. This server joins automatically when one " +
			"appears. If the room has a new link, ask for it. A browser can also delete its rooms: when the disk " +
			"runs low, when site data is cleared, or in Safari after seven days without a visit. " +
			"If no server can come back, make a new room" + f.howToCreateRoom()
	case f.onlyNewcomers():
		return Alone, "The other servers here are also waiting to join, and no member of the cluster is online. " +
			"Open the room in a browser that has one. If there is none, make a new room" + f.howToCreateRoom()
	case n.noWebRTC == n.present && n.sameBrowser == 0:
		return Alone, "All servers that are here now are in a browser without WebRTC, so only tabs of that " +
			"browser can join them. Ask the room's owner to create it in another browser."
	}
	members, withLeader := f.countConnectedMembers()
	switch isConnected := slices.ContainsFunc(f.Run.Mesh.Links,
		func(k mesh.LinkStatus) bool { return k.Transport != "" }); {
	case !isConnected && f.Now-f.Run.Began >= blockedAfter:
		return Joining,
			"The room's other servers are here, but no connection to them succeeds. This server keeps trying. " +
				"A network, a VPN or an extension that hides the browser's addresses may block direct connections, " +
				"and so may the browser if this site lacks its Local Network permission. " +
				"The signaling server can relay them if you open its port in its firewall, over UDP and TCP."
	case !isConnected:
		return Joining, "Connecting to the room's other servers."
	case members > 0 && withLeader == 0 && f.leaderlessFor(GoneAfter):
		return Joining, "The servers that are online have no leader, so they cannot admit this one. " +
			"Open the room on its other devices. If those have lost it, continue without them on a device that is " +
			`online, or see "Get a room back from a peer" in the manual.` + notYet
	}
	return Joining, "Asking the cluster to admit this server" + f.SlowNetwork() + "." + notYet
}

// howToCreateRoom returns the end of a sentence that suggests creating a room. Only tabraft's own pages support #new.
func (f *Facts) howToCreateRoom() string {
	if f.InApplication {
		return "."
	}
	return ": open the page with #new at the end of its address."
}

// noQuorum explains that this server cannot reach a quorum. The other servers may still form a quorum without it.
func (f *Facts) noQuorum(s *State) (Problem, string) {
	q, counted := s.Quorum, "servers"
	if slices.ContainsFunc(s.Members, func(m Member) bool { return !m.Voter }) {
		counted = "voters"
	}
	reason := fmt.Sprintf("%d of %d %s connected, %d needed: nothing can commit here.", q.Alive, q.Voters, counted,
		q.Needed)
	switch s.Voting.Quorum {
	case QuorumDynamic:
		reason = "This room is paused until its last voters return. Missing: " + Names(missingVoters(s.Members)) + "."
	case QuorumHost:
		reason = "This room is paused until its host returns."
	}
	if len(s.Teaching.Groups) > 0 {
		return Partition, reason + " The network is partitioned."
	}
	isAway := func(id raft.ID) bool { return LinkTo(id, f.Run.Mesh.Links).Transport == "" }
	if f.Run.StartsExtras && slices.ContainsFunc(f.Run.StoredHere, isAway) {
		return "", "" // a server that is still starting may restore the quorum
	}
	switch elsewhere, listed := f.countMissingVoters(s.Members); {
	case elsewhere > 0 && f.isOffline():
		return NoQuorum, offlineText + " Until then nothing can commit here."
	case elsewhere > 0 && f.Run.Mesh.Refusal != nil:
		return NoQuorum, reason + " The signaling server rejects this server, which keeps retrying: " +
			f.Run.Mesh.Refusal.Error()
	case elsewhere > 0 && f.Run.Mesh.Signaling == mesh.SignalingOffline:
		return NoQuorum, reason + " The signaling server cannot be reached, so other browsers cannot be found. " +
			"This server keeps trying."
	case q.Alive+listed >= q.Needed:
		return NoQuorum, reason +
			" The signaling server still sees the others, and this server keeps trying to connect."
	}
	reason += " If a tab was closed, open the room again in its browser: each new tab brings one back."
	isOfNoHelp := func(id raft.ID) bool { return isAway(id) && !f.Node.Configuration.IsVoter(id) }
	if slices.ContainsFunc(f.Run.StoredHere, isOfNoHelp) {
		reason += " It may be a removed server or a standby, so open tabs until enough are connected."
	}
	if f.limitedToBrowser() && f.summarizePeers().noWebRTC > 0 {
		reason += " This browser has no WebRTC, so it cannot reach servers in other browsers."
	}
	if f.linkMayBeOld(s.Members) {
		reason += " If the others have made a new link, ask them for it and open it in this browser."
	}
	if len(s.Gone) > 0 {
		reason += " If the others are gone for good, continue without them."
	}
	return NoQuorum, reason
}

// reachProblem explains why servers on other devices cannot join a cluster that otherwise works.
func (f *Facts) reachProblem() (Problem, string) {
	n, signals := f.summarizePeers(), f.Run.Mesh.Signaling
	switch {
	case f.limitedToBrowser():
		return Broadcast, "This browser has no WebRTC, so only its own tabs can take part. " +
			"For others to join, allow WebRTC in its settings and extensions, or make the room in another browser."
	case f.Run.Offline && f.isOffline():
		return Signaling, offlineText + " The cluster keeps running in this browser, " +
			"but no server from elsewhere can join until then. " +
			"Over plain http, do not reload now: the page would not open again."
	case f.Run.Mesh.Refusal != nil:
		return Signaling, "The cluster works, but the signaling server rejects this server, which keeps " +
			"retrying: " + f.Run.Mesh.Refusal.Error()
	case signals == mesh.SignalingOffline:
		return Signaling, "The signaling server cannot be reached. The cluster keeps running without it, but no " +
			"server from elsewhere can join until it is back. " +
			"If it also serves this page over plain http, do not reload now: the page would not open again."
	case signals != mesh.SignalingNone && n.viaBroadcast && !n.viaWebRTC:
		return Broadcast, "The cluster works, but WebRTC has not connected this tab with others yet. " +
			"Tabs of this browser use BroadcastChannel instead. " +
			"If this persists, servers elsewhere cannot take part: check the network, and the browser's Local Network " +
			"permission for this site."
	}
	return "", ""
}

// linkOutdatedAfter is how long a server hears from no peer before the page suggests that the room's link may have
// changed.
const linkOutdatedAfter = time.Minute

// linkMayBeOld reports whether the room's link may have been replaced without this server's knowledge: it has heard
// from no peer for linkOutdatedAfter, and a missing member's data is not in this browser.
func (f *Facts) linkMayBeOld(members []Member) bool {
	elsewhere := false
	for _, m := range members {
		if m.Self {
			continue
		}
		if m.Reachable || m.AgeMs != nil && *m.AgeMs < linkOutdatedAfter.Milliseconds() {
			return false
		}
		elsewhere = elsewhere || !slices.Contains(f.Run.StoredHere, m.ID)
	}
	return elsewhere && f.Now-f.Run.Began >= linkOutdatedAfter
}

// versionMismatch returns the signaling server's message if it rejects this program's version, and "" otherwise.
func versionMismatch(refused error) string { return refusal(refused, signaling.CodeVersion) }

// refusal returns the signaling server's message if it rejected this server with the given code, and "" otherwise.
func refusal(refused error, code signaling.Code) string {
	var said *signaling.Error
	if errors.As(refused, &said) && said.Code == code {
		return said.Text
	}
	return ""
}

// explainRecovery explains that servers abstain from voting after losing storage, and what the user can do.
func (f *Facts) explainRecovery(s *State) string {
	r := f.Node.Recovery
	text := "The storage of " + Names(f.Node.Silent) + " may have lost changes. " +
		"Such a server does not vote until the others have shown it what it may have lost."
	if r.Phase == node.PhaseMajorityLost {
		text = "A majority of the servers may have lost data, so they do not vote."
	}
	if len(r.Waiting) > 0 {
		text += " This server waits for " + Names(r.Waiting) + "."
	}
	switch {
	case f.Kind == signaling.KindNative && r.Phase != node.PhaseNormal:
		text += " To continue although acknowledged writes may be lost, start it once with -accept-loss."
	case len(s.Gone) > 0:
		text += " If the others are gone for good, continue without them."
	}
	return text
}

// conflictText explains a conflict to people who know nothing of clusters.
const conflictText = "This room has two versions, because people worked in it while they were not connected. " +
	"Both are kept until somebody chooses one."

// meetsOtherVersion reports whether a server of a conflicting history is connected.
func (f *Facts) meetsOtherVersion() bool {
	for _, c := range f.Run.Conflicts {
		if c.Online {
			return true
		}
	}
	return false
}

// OtherHistory returns the connected servers of this cluster whose committed log diverges from this server's.
func OtherHistory(st node.Status) (ids []raft.ID) {
	for id, cluster := range st.Foreign {
		if cluster == st.Cluster {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// explainTwoHistories explains why servers of one cluster have committed different entries, and what the user can do.
func explainTwoHistories(others []raft.ID) string {
	return fmt.Sprintf("This server's committed log differs from that of %s. "+
		"This happens when a server's storage is rolled back: a backup was restored, or a computer resets itself "+
		"at night. "+
		"Decide which changes to keep, and press the button in a tab that has them. The other servers then join "+
		"as new members, and their old data is archived for a week.",
		Names(others))
}
