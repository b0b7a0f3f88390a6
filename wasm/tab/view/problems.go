package view

// Problem is the code of a problem, for scripts. The words for it are State.Reason.
type Problem string

// The manual lists the problems with their comments: `go generate ./wasm/cmd/tab`.

// The problems of a server that runs.
const (
	// All links of this server are cut, by isolate(true). isolate(false) mends them.
	Isolated Problem = "isolated"
	// A lesson has cut the room into parts, and this part has no majority. partition([]) mends the
	// cut.
	Partition Problem = "partition"
	// The storage does not answer. The server goes on by itself when it does. Close a tab that a
	// debugger has stopped, or check the disk.
	SlowStorage Problem = "slow-storage"
	// This server belongs to another cluster than the room's. Open the link in another browser, or
	// delete the site's data, to join as a new server.
	OtherCluster Problem = "other-cluster"
	// The room has two clusters, or two histories of one, after a profile was copied or a backup
	// restored. Decide which one to keep, and call found() there.
	TwoClusters Problem = "two-clusters"
	// This server is not in the cluster yet. It goes on asking, or the room's data is on its way.
	Joining Problem = "joining"
	// Nobody is there who could let this server in. Wait for the others, ask them for the room's link,
	// or make a new room with #new.
	Alone Problem = "alone"
	// This server reaches no majority, so nothing commits. The device may be offline: then wait.
	// Otherwise open the tabs of the other servers again. If they are gone for good, call found().
	NoQuorum Problem = "no-quorum"
	// This server knows no leader at the moment. Commands wait until one is elected.
	NoLeader Problem = "no-leader"
	// The signaling server cannot be reached, or refuses this server. The cluster goes on, but new
	// servers cannot join. Check the signaling server.
	Signaling Problem = "signaling"
	// Only tabs of this browser are connected, since WebRTC is missing or finds no network. Allow
	// WebRTC, or wait for the network.
	Broadcast Problem = "broadcast"
	// There is a newer version of the page. Reload the tab.
	Outdated Problem = "outdated"
)

// The problems of a server that does not run.
const (
	// The server is starting.
	Starting Problem = "starting"
	// crash() was called. restart() starts the server again.
	Crashed Problem = "crashed"
	// The storage failed, and the server stopped as if it had crashed. state().storage.cause says why.
	Storage Problem = "storage"
	// The page is being closed, or leave() was called.
	Left Problem = "left"
	// The cluster removed this server. Reload the tab to join as a new one.
	Removed Problem = "removed"
	// This server runs in another browser, too, so its storage was copied. Reload the tab to join as a
	// new one.
	Copied Problem = "copied"
	// The storage of this server went back in time, as after the return to a backup. Reload the tab to
	// join as a new one.
	Restored Problem = "restored"
	// Others founded the room's cluster anew. Reload the tab to join it as a new server.
	Replaced Problem = "replaced"
	// The room's cluster is being founded anew from this server. If no new server begins, reload the
	// tab.
	Founded Problem = "founded"
	// The page's link names no room. Ask for the link again, and copy all of it.
	BadLink Problem = "link"
)

// KeptSnapshot is Kept.Why of a log that another server's snapshot has replaced.
const KeptSnapshot Problem = "snapshot"
