package view

// Problem is a machine-readable code for a problem. State.Reason has the explanation.
type Problem string

// The manual lists the problems with their comments: `go generate ./wasm/cmd/tab`.

// The problems of a running server.
const (
	// isolate(true) has cut all links of this server. isolate(false) restores them.
	Isolated Problem = "isolated"
	// The room is partitioned, and this side has no quorum. partition([]) heals it.
	Partition Problem = "partition"
	// The storage is not responding; the server resumes when it does. Close any tab that is paused in a debugger, or
	// check the disk.
	SlowStorage Problem = "slow-storage"
	// This server belongs to a different cluster than the room's. To join as a new server, open the link in another
	// browser or delete the site's data.
	OtherCluster Problem = "other-cluster"
	// The room has two histories, each with writes of its own: after found(), a copied profile or a restored backup.
	// state().conflicts lists the others. Compare them with read(), and call choose().
	TwoClusters Problem = "two-clusters"
	// This server has not joined yet. It keeps asking, or is receiving the cluster's data.
	Joining Problem = "joining"
	// No member is online to admit this server. Wait, ask for the room's current link, or make a new room: with #new
	// on tabraft's own page, and with the room "new" in join().
	Alone Problem = "alone"
	// This server cannot reach a quorum, so nothing commits. If the device is offline, wait. Otherwise reopen the other
	// servers' tabs or, if they are gone for good, call found(). This can also appear for a moment while
	// another tab reloads.
	NoQuorum Problem = "no-quorum"
	// This server knows no leader at the moment. Commands wait until one is elected.
	NoLeader Problem = "no-leader"
	// The signaling server is unreachable or rejects this server. The cluster keeps running, but new servers cannot
	// join.
	Signaling Problem = "signaling"
	// Only tabs of this browser are connected, since WebRTC is missing or finds no network. Allow
	// WebRTC, or wait for the network.
	Broadcast Problem = "broadcast"
	// There is a newer version of the page. Reload the tab.
	Outdated Problem = "outdated"
)

// The problems of a stopped server.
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
	// This server's storage was rolled back, as by restoring a backup. Reload the tab to join as a new server.
	Restored Problem = "restored"
	// Another cluster of this room has all of this server's writes. The page joins it as a new server.
	Replaced Problem = "replaced"
	// Somebody chose another history of this room. The page joins it, and state().kept has the previous one.
	Discarded Problem = "discarded"
	// This server is forcing a new cluster. If no new server starts, reload the tab.
	Founded Problem = "founded"
	// The page's link names no room. Ask for the link again, and copy all of it.
	BadLink Problem = "link"
)

// KeptSnapshot is the archive reason (Kept.Why) of a log that another server's snapshot has replaced.
const KeptSnapshot Problem = "snapshot"
