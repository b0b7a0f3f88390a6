package view

import (
	"tabraft/raft"
	"tabraft/raft/kv"
)

// Event is a notification for listeners of window.tabraft.on, which receive its Data.
type Event struct {
	Kind string // role, term, leader, commit, apply, message, peer, storage, error
	Data any
}

// The data of Events.
type (
	// RoleEvent is the server's new role. leader is empty if no leader is known.
	RoleEvent struct {
		Role   string  `json:"role"` // Role
		Term   uint64  `json:"term"`
		Leader raft.ID `json:"leader"`
	}
	IndexEvent struct {
		Index uint64 `json:"index"`
	}
	AppliedEvent struct {
		From  uint64 `json:"from"`
		Index uint64 `json:"index"`
		Term  uint64 `json:"term"`
		// Keys are the keys that the entries wrote. They are valid only during the Observer's call.
		Keys []string `json:"-"`
		// Map is the key-value store, which does not change during the Observer's call.
		Map *kv.Map `json:"-"`
	}
	// MessageEvent is a message between this server and a peer.
	MessageEvent struct {
		// In slow motion a message is "coming" before it is "received".
		Dir string `json:"dir"` // "sent" | "coming" | "received"
		// Name of the RPC. The names of replies end in "Reply".
		Type string `json:"type"`
		// Id of the other server.
		Peer raft.ID `json:"peer"`
		Term uint64  `json:"term"`
		// The last log index that the message refers to.
		Index uint64 `json:"index"`
		// Number of log entries in the message.
		Entries int `json:"entries"`
		// How long the message travels in slow motion, in milliseconds: after "sent", and from
		// "coming" to "received". Otherwise 0.
		TravelMs int64 `json:"travelMs"`
		// True if the message is lost because its link was cut on purpose.
		Lost bool `json:"lost"`
	}
	// PeerEvent reports a change in the connection to a peer, or in the room.
	//
	// With a peer: the connection came up, changed its transport or went down, or this leader is removing the peer
	// because it has been unreachable.
	//
	// Without a peer, reason says what changed: "members", "signaling" (the connection to the signaling
	// server), "settings", "link" (the room's link), "teaching" (by teach() in any tab), or "clusters"
	// (servers of another cluster came or went).
	PeerEvent struct {
		Peer      raft.ID `json:"peer"`
		Up        bool    `json:"up"`
		Transport string  `json:"transport"` // Transport
		Reason    string  `json:"reason"`
	}
	// SnapshotEvent reports that a snapshot was taken or, if restored is true, that one from storage or from the leader
	// has replaced the store and the log. index is the snapshot's last entry.
	SnapshotEvent struct {
		Index    uint64 `json:"index"`
		Bytes    int    `json:"bytes"`
		Restored bool   `json:"restored"`
	}
	// ErrorEvent reports a rejected message or a failure. peer is absent unless another server caused it.
	ErrorEvent struct {
		Message string  `json:"message"`
		Peer    raft.ID `json:"peer,omitempty"`
	}
)
