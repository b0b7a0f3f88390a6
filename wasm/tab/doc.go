// Package tab runs a server in a browser tab or in a native process. The server has an identity
// that survives reloads. It founds the room's cluster, or asks the cluster to let it in.
//
// The parts of a server, from the bottom up:
//
//	Home       its identity, and what it has stored: files of the browser, or a directory
//	mesh       frames to and from the room's other servers (package mesh)
//	faults     of the links between node and mesh, set by people: cut, slow, lossy
//	node       Raft itself (package node), and the map it replicates (package kv)
//	telemetry  what servers tell one another for people to look at. Raft never sees it
//
// All parts except the Home belong to one run. A crash ends the run and keeps the Home. A restart
// begins another run, with a new incarnation.
//
// What people see of a server is a function of what it knows: see package view.
//
// # Where to read
//
// Each file uses those below it:
//
//	open_js.go                                 the server of a page
//	lock.go, upgrade.go, room.go, teaching.go,
//	force_cluster.go, state.go, controls.go       what people and pages ask of a server
//	frames.go, hubs.go, incarnation.go                 one run, its frames, and a large room
//	commands.go, ephemeral.go, presence.go         the map's clients
//	lifecycle.go, stop_reasons.go, phases.go                one run after another, and why they end
//	server.go, codes.go                        a server's settings, and the codes of failed commands
//	home_js.go, home_native.go, home.go,
//	bootstrap.go, migrate_v2.go                    identity and storage
//	extras.go, diagnostics.go, telemetry.go,
//	slowmotion.go, lesson.go                   parts of a run
//
// # Identity
//
// A server's identity is a random 64-bit id, with the storage of that id. One tab at a time can
// open the storage (package disk), so one tab at a time is the server. A tab that opens becomes
//
//  1. the server that it was before a reload, or else
//  2. the server of this browser and room that was used last among those without a tab, or else
//  3. a server whose tab is closed, and which another page runs beside its own: see extras.go, or else
//  4. a new server.
//
// The first server in the browser that made the room's key founds the cluster, with itself as the
// only voter. Every other server asks to be let in (node/join.go). People can found the
// cluster anew: see force_cluster.go.
//
// Files ending in _js.go use the browser. Everything else also runs natively, and is tested there.
package tab
