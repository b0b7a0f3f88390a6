package view

import (
	"math"
	"time"

	"tabraft/raft"
	"tabraft/wasm/internal/mesh"
)

// Roles beyond those of raft.Role.
const (
	RoleJoining = "joining"
	RoleLearner = "learner"
	RoleStandby = "standby" // a learner, while the cluster has all the voters that it may have
	RoleStopped = "stopped"
)

// state.go: the types of window.tabraft.state(). `go generate ./wasm/cmd/tab` copies them, with their comments, to
// www/src/client/api.ts. A trailing comment on a field overrides its TypeScript type.

// Standing is a server's role and the state of its log. Servers report it to one another.
type Standing struct {
	// A voter is "leader", "follower", "candidate" or "precandidate". A member without a vote is "learner", or
	// "standby" if the room has five voters. A "joining" server is no member, and a "stopped" one is not running.
	Role string `json:"role"` // Role
	// True if the server's tab is in the background.
	Hidden bool `json:"hidden"`
	// If the server's own tab is closed, the id of the server whose tab hosts it. Otherwise empty.
	Host raft.ID `json:"host"`
	// The server's current term.
	Term uint64 `json:"term"`
	// Id of the leader that it knows; empty if it knows no leader.
	Leader raft.ID `json:"leader"`
	// Id of the server that it voted for in its term; empty if it has not voted.
	VotedFor raft.ID `json:"votedFor"`
	// Index of the last entry that it knows to be committed.
	CommitIndex uint64 `json:"commitIndex"`
	// Index of the last entry that it has applied.
	LastApplied uint64 `json:"lastApplied"`
	// Index of the last entry in its log.
	LastIndex uint64 `json:"lastIndex"`
	// Index of the last entry that it has flushed to storage.
	DurableIndex uint64 `json:"durableIndex"`
	// Index of the last entry in its snapshot; 0 without a snapshot. The log may still have the newest
	// of these entries, for servers that are a little behind.
	SnapshotIndex uint64 `json:"snapshotIndex"`
}

// State is the state of a server at one moment. The object never changes.
type State struct {
	Standing
	// Id of this server.
	ID raft.ID `json:"id"`
	// The generated name of this server.
	Name string `json:"name"`
	// Id of this device: 16 hex digits that all tabs of this browser share. Unlike id, it is the same after every
	// reload and in every room of one storage, until the site's data is deleted.
	Device raft.ID `json:"device"`
	// The room, and its invitation.
	Room RoomState `json:"room"`
	// Id of the cluster; empty before this server is in a cluster.
	Cluster string `json:"cluster"`
	// Id of the server to which this leader is handing leadership. Otherwise empty.
	Transfer raft.ID `json:"transfer"`
	// The votes of this server's election; null unless it is a candidate or pre-candidate.
	Votes *Votes `json:"votes"`
	// The last change of leader since this server started; null if there was none.
	Election *Election `json:"election"`
	// Index of the oldest entry that log() returns. Earlier entries are in the snapshot only.
	FirstIndex uint64 `json:"firstIndex"`
	// Which servers vote, and which only learn.
	Configuration ConfigurationState `json:"configuration"`
	// The servers of the cluster, as this one sees them.
	Members []Member `json:"members"`
	// null while this server is a member and knows a leader, so that commands can commit. Unlike problem, it is set
	// without delay, also during an election. While it is set, the page shows its stored data, which may be stale.
	Waiting *Waiting `json:"waiting"`
	// Ids of the members that found() would drop. Empty unless there has been no quorum for a while and they are
	// probably gone for good.
	Gone []raft.ID `json:"gone"`
	// The other histories of this room that have writes which this one lacks. They stay until choose().
	Conflicts []Conflict `json:"conflicts"`
	// True from a guest's found() until the browser that created the room shares this history.
	WithoutHost bool `json:"withoutHost,omitempty"`
	// True if this server's log has its removal, which may not be committed yet. Its role is "joining" meanwhile.
	Leaving bool `json:"leaving,omitempty"`
	// The servers archived in this browser, newest first.
	Kept []Kept `json:"kept"`
	// When this server was last started before the current start, in milliseconds since 1970; 0 for a new server.
	LastOpened float64 `json:"lastOpened"`
	// The last message that this server refused because it was forged, damaged or impossible, or came from a release
	// that cannot work with this one: its sender, and the reason. Empty if there was no such message.
	Refused string `json:"refused"`
	// The server's running timer.
	Timer TimerState `json:"timer"`
	// The connection to the signaling server: "connected", "connecting" or "offline". With "none", the site has no
	// signaling server, and connects only the tabs of one browser.
	Signaling mesh.SignalingState `json:"signaling"` // "connected" | "connecting" | "offline" | "none"
	// How many voters are alive, how many are needed, and how many there are.
	Quorum Quorum `json:"quorum"`
	// The room's kind of quorum, and its host.
	Voting Voting `json:"voting"`
	// The current values of settings().
	Settings Settings `json:"settings"`
	// The room's slow motion, partition and optional rules, as teach() and partition() set them.
	Teaching Teaching `json:"teaching"`
	// Where the log is stored, and the failure that stopped this server, if any.
	Storage StorageState `json:"storage"`
	// An explanation of the current problem and what to do about it. Empty if there is none.
	Reason string `json:"reason"`
	// A short code for the same problem, for scripts. It is empty if nothing is wrong, and for the seconds in which a
	// problem usually goes away by itself.
	Problem Problem `json:"problem"`
	// What keeps this server from the rest of its room, once that is known. Choose what you tell your users by it.
	// The status of a machine or a React hook has such a sentence in its `reason`.
	Cause Cause `json:"cause,omitempty"` // "network" | "disconnected" | "other-tab" | "alone" | "paused"
}

// RoomState is the room that this server belongs to.
type RoomState struct {
	// The generated name of the room.
	Name string `json:"name"`
	// The invitation. Everyone who opens it joins the room.
	Link string `json:"link"`
	// True if the room was created in another browser or for a class. The page's plain URL does not open such a room.
	Guest bool `json:"guest"`
	// True if two histories of the room have each called newLink(), so that one may have invited somebody whom the other
	// has excluded. Another newLink() resets it.
	NeedsNewLink bool `json:"needsNewLink"`
}

// Voting is the room's rule for choosing voters, as far as this server has applied the log.
type Voting struct {
	// "fixed", "dynamic" or "host", as the option of join() has set it.
	Quorum QuorumKind `json:"quorum"` // "fixed" | "dynamic" | "host"
	// The device that is preferred as a voter; empty if the quorum is fixed.
	Host raft.ID `json:"host"`
}

// QuorumKind says how a room chooses its voters.
type QuorumKind string

// The kinds of quorums.
const (
	QuorumFixed   QuorumKind = "fixed"   // every server votes, up to five
	QuorumDynamic QuorumKind = "dynamic" // an odd number of the devices that are present vote
	QuorumHost    QuorumKind = "host"    // only the host votes
)

// Waiting says why commands cannot commit at the moment. state().reason explains it in words.
type Waiting struct {
	// Ids of the voters that this server cannot reach.
	Missing []raft.ID `json:"missing"`
	// True if the wait may still end by itself, as during an election.
	Helps bool `json:"helps"`
}

// Conflict is another history of the room.
type Conflict struct {
	// The argument for read() and choose().
	ID raft.ID `json:"id"`
	// True if a device that has it is connected. Only then can this page read or choose it.
	Online bool `json:"online"`
}

// Member is a server of the cluster, as this server knows it. It also has the fields of state() from `role` to
// `snapshotIndex`, as it has last reported them. Before its first report, only `role` is known of these.
type Member struct {
	Standing
	// Id of the server: 16 hex digits. Each tab is a server, so count people by device.
	ID raft.ID `json:"id"`
	// Its generated name.
	Name string `json:"name"`
	// Its state().device. Empty before its first report.
	Device raft.ID `json:"device"`
	// False for a learner and for a standby. They do not count for a majority.
	Voter bool `json:"voter"`
	// True for this server.
	Self bool `json:"self"`
	// True if this server can reach it now. A member stays in the list for a while after it has gone.
	Reachable bool `json:"reachable"`
	// Index of the last entry that this leader knows it to have; null if this server does not lead.
	MatchIndex *uint64 `json:"matchIndex"`
	// Index of the next entry that this leader sends to it; null if this server does not lead.
	NextIndex *uint64 `json:"nextIndex"`
	// How this leader replicates to it; null if this server does not lead.
	Progress *Progress `json:"progress"`
	// Milliseconds until this leader removes the member for being unreachable. Otherwise null.
	RemovalMs *int64 `json:"removalMs"`
	// Round-trip time of the last answered ping, in milliseconds; null before the first one.
	RTTMs *float64 `json:"rttMs"`
	// State of the connection over `transport` or, if there is none, of the WebRTC connection attempt: "waiting"
	// before an attempt, "connecting", "open", "probing" while a keepalive is overdue, or "down" if the member is not
	// in the room or either side lacks WebRTC. It is "self" for this server.
	Link string `json:"link"` // Link
	// "webrtc", "broadcast" between the tabs of one browser, or empty without a connection.
	Transport string `json:"transport"` // Transport
	// Id of the server that forwards the member's reports, as between the learners of a large room. `link` and
	// `transport` then describe the connection to that server. Otherwise empty.
	Via raft.ID `json:"via"`
	// True if link(), isolate() or partition() cuts the link, in one direction or in both. A partition
	// does not stop the reports of the servers.
	Blocked bool `json:"blocked"`
	// Milliseconds since its last report; 0 for this tab and in a quiet room, null before the first report.
	AgeMs *int64 `json:"ageMs"`
	// True if the member's last report is more than 5 s old.
	Stale bool `json:"stale"`
	// Entries that it applies per second; 0 for this tab, and while the rate is not known.
	AppliedPerSecond float64 `json:"appliedPerSecond"`
}

// Progress is the state of the leader's replication to a member.
type Progress struct {
	// "probe": the leader looks for the last entry that both logs have. "replicate": it sends entries
	// without waiting for answers. "snapshot": it sends a snapshot, since its log no longer has the
	// entries that the member lacks.
	State string `json:"state"` // "probe" | "replicate" | "snapshot"
	// Number of unacknowledged AppendEntries messages.
	Inflight int `json:"inflight"`
	// Last index of the snapshot that is being sent; 0 without one.
	SnapshotIndex uint64 `json:"snapshotIndex"`
	// Bytes of that snapshot that have arrived.
	SnapshotReceived uint64 `json:"snapshotReceived"`
	// Size of that snapshot in bytes.
	SnapshotSize uint64 `json:"snapshotSize"`
}

// Votes are the answers to a candidate or pre-candidate.
type Votes struct {
	// Ids of the servers that have granted their vote.
	Granted []raft.ID `json:"granted"`
	// Ids of those that have refused it.
	Refused []raft.ID `json:"refused"`
}

// ConfigurationState is the configuration in force.
type ConfigurationState struct {
	// Index of its log entry.
	Index uint64 `json:"index"`
	// True if that entry is committed.
	Committed bool `json:"committed"`
	// Ids of the voters.
	Voters []raft.ID `json:"voters"`
	// Ids of the old voters while the configuration is joint. Otherwise empty.
	Outgoing []raft.ID `json:"outgoing"`
	// Ids of the members that do not vote.
	Learners []raft.ID `json:"learners"`
	// The majorities that it requires, in words.
	Text string `json:"text"`
}

// TimerState is the timer of a server's core.
type TimerState struct {
	// "election", "heartbeat" or "none".
	Kind string `json:"kind"` // "election" | "heartbeat" | "none"
	// Milliseconds until it fires.
	RemainingMs int64 `json:"remainingMs"`
	// Its whole duration in milliseconds.
	TotalMs int64 `json:"totalMs"`
}

// Quorum is the count of the voters.
type Quorum struct {
	// Voters that this server can reach, including itself.
	Alive int `json:"alive"`
	// Voters that a commit needs.
	Needed int `json:"needed"`
	// All voters.
	Voters int `json:"voters"`
}

// StorageState is the state of the server's storage.
type StorageState struct {
	// "file", "IndexedDB" or, in tests, "memory".
	Kind string `json:"kind"`
	// The failure that stopped this server, or null.
	Error *string `json:"error"`
	// The kind of that failure: "full", "cleared", "taken" (by another tab), "closed", "denied", "newer" (written by a
	// newer page), "busy" (not responding; the server retries), "damaged" or "other". Empty without a failure.
	Cause string `json:"cause"`
}

// LogEntry is one entry of a server's log.
type LogEntry struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Kind  string `json:"kind"` // "command" | "noop" | "configuration"
	Text  string `json:"text"`
	// Set if the entry is a write that a user asked for. It is absent for Raft's and the room's own entries, and for a
	// retry that is known to have had no effect.
	Write *LogWrite `json:"write,omitempty"` // LogWrite
}

// LogWrite is the write in a log entry.
type LogWrite struct {
	// The same for all retries of a write, and different for all other writes of the cluster.
	ID string `json:"id"`
	Op string `json:"op"` // "put" | "cas" | "delete" | "update" | "append"
	// The arguments of a put, cas or delete, and otherwise empty. old is null if a cas expects no value. Of both values,
	// only the first 40 characters are given. An update of a single key gives that key.
	Key   string  `json:"key"`
	Value string  `json:"value"`
	Old   *string `json:"old"`
	// Set if value has only the beginning of a longer value.
	ValueTruncated bool `json:"valueTruncated,omitempty"`
	// The same for old.
	OldTruncated bool `json:"oldTruncated,omitempty"`
}

// Kept is a server of this room whose data is archived in this browser.
type Kept struct {
	// Id of the server, and the argument for read() and found().
	ID raft.ID `json:"id"`
	// Its generated name.
	Name string `json:"name"`
	// "removed": the cluster removed it. "replaced": another history had all of its writes. "discarded": somebody chose
	// another history. "founded": this browser forced a new cluster. "copied": it also ran in another browser.
	// "restored": its storage was rolled back. "snapshot": this is a copy of a log, made before a snapshot from an
	// unknown server replaced it.
	Why Problem `json:"why"`
	// When it was archived, in milliseconds since 1970.
	At float64 `json:"at"`
	// When it will be deleted, a week later.
	Until float64 `json:"until"`
	// Index of the last entry in its log.
	LastIndex uint64 `json:"lastIndex"`
}

// Settings are the options that can be changed while a server runs.
type Settings struct {
	// A leader removes a server that is unreachable for this many milliseconds; a voter only to lower the quorum.
	// 0 means never, and 1 to 999 count as 1000. Unless the quorum is fixed, it keeps the ones that left last.
	RemoveAfterMs int64 `json:"removeAfterMs"`
	// If true, a leader hands over leadership when its tab is closed.
	HandOver bool `json:"handOver"`
}

// DefaultSettings are the settings of a new server.
var DefaultSettings = Settings{RemoveAfterMs: time.Minute.Milliseconds(), HandOver: true}

// RemoveAfter returns RemoveAfterMs as a time.Duration.
func (s Settings) RemoveAfter() time.Duration {
	return time.Duration(min(s.RemoveAfterMs, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
}
