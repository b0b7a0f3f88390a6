package view

import (
	"tabraft/raft"
	"tabraft/raft/kv"
)

// Event is something that happened. Listeners of window.tabraft.on get its Data.
type Event struct {
	Kind string // role, term, leader, commit, apply, message, peer, storage, error
	Data any
}

// The data of Events.
type (
	// RoleEvent has what this server is now. leader is empty if no leader is known.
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
		// Keys are those that the entries have written. They are valid during the Observer's call only.
		Keys []string `json:"-"`
		// Map has their values. It does not change during the Observer's call.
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
		// The last log index that it refers to.
		Index uint64 `json:"index"`
		// Number of entries in it.
		Entries int `json:"entries"`
		// How long the message travels in slow motion, in milliseconds: after "sent", and from
		// "coming" to "received". Otherwise 0.
		TravelMs int64 `json:"travelMs"`
		// True if the message is lost because its link was cut on purpose.
		Lost bool `json:"lost"`
	}
	// PeerEvent is a change between this server and a peer, or in the room.
	//
	// With a peer: the connection came up, moved to another transport or went down, or this leader
	// removes the peer because it was away.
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
	// SnapshotEvent is a snapshot that was taken. Or, if restored is true, a snapshot from storage or from
	// the leader replaced the map and the log. index is that of the last entry in the snapshot.
	SnapshotEvent struct {
		Index    uint64 `json:"index"`
		Bytes    int    `json:"bytes"`
		Restored bool   `json:"restored"`
	}
	// ErrorEvent is something that was refused or failed. peer is absent if no other server caused it.
	ErrorEvent struct {
		Message string  `json:"message"`
		Peer    raft.ID `json:"peer,omitempty"`
	}
)
