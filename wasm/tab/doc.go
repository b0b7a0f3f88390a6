// Package tab runs a server in a browser tab or a native process. The server's identity survives reloads. It either
// bootstraps the room's cluster, or asks to join it.
//
// The layers of a server, from the bottom up:
//
//	Store      its identity and log: in the browser's storage, or in a directory
//	mesh       frames to and from the room's other servers (package mesh)
//	faults     partitions, delays and losses that users inject between node and mesh
//	node       Raft itself (package node), and the key-value store that it replicates (package kv)
//	telemetry  status digests that servers exchange: for display, and to notice rollbacks, choose voters, gate
//	           upgrades and compare histories
//
// Everything except the Store belongs to one incarnation. A crash ends the incarnation, and a restart creates a new
// one from the Store. Package view computes everything that users see.
//
// # Reading order
//
//	server.go, incarnation.go, frames.go       a server, and how an incarnation connects the layers
//	watch.go                                   the loop that reacts to changes of the room
//	lifecycle.go, phases.go, stop_reasons.go   starting, crashing and stopping
//	commands.go, order.go,
//	codes.go, upgrade.go                       key-value commands
//	ephemeral.go, presence.go,
//	lock.go, lease.go, fence.go                ephemeral keys and locks
//	present.go                                 what a new member gets
//	store.go, store_js.go, store_native.go     persistent state; migrate_v2.go reads old directories
//	open_js.go, extras.go, memory_js.go        starting servers in a page
//	takeover.go                                reads while another tab may have taken the server over
//	controls.go, room.go, force_cluster.go,
//	forced_storage.go                          administration: membership, key rotation, disaster recovery
//	history.go, conflict.go, choose.go,
//	read_history.go, rotations.go              a room with several histories
//	quorum.go, resign.go                       a dynamic quorum: devices, the host, and graceful departure
//	peers.go                                   a fixed quorum with always-on peers
//	quiet.go                                   fewer messages in a room that nobody sees or uses
//	grace.go                                   no unplanned elections in the browser tests
//	state.go, telemetry.go, hubs.go,
//	diagnostics.go, elections.go,
//	election_record.go                         state for display
//	teaching.go, lesson.go, slowmotion.go      lessons
//
// # Identity
//
// A server's identity is a random 64-bit ID together with its storage. Only one tab at a time can open that storage
// (package disk). A new tab runs the first of these that exists:
//
//  1. the server that it ran before a reload;
//  2. this browser's most recently used server of the room that has no tab;
//  3. a server that another page runs as an extra: see extras.go;
//  4. a new server.
//
// An application's page wants the newest data, so it prefers the idle server with the highest commit index to all of
// these. It may also switch to one of its extras later.
//
// The first server in the browser that created the room bootstraps the cluster, with itself as the only voter. Every
// other server asks to join (node/join.go).
//
// Files ending in _js.go use the browser. Everything else also runs natively, and is tested there.
//
// This package is no API for other modules.
//
// # Adding a room setting
//
// A teaching setting is a field of Teaching (view/teaching.go), applied in teaching.go and shown in
// www/src/room/elements/teaching-panel.ts. It changes without a quorum and ends with the room's last tab. Tabs of the
// previous release ignore it, so its zero value must mean their behavior. A durable setting is a hidden key of the
// store, like the room's link (room.go).
package tab
