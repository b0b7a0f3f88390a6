// Package mesh connects a server with the other servers of its room, and carries frames between
// them.
//
//	m := mesh.Open(mesh.Config{...})                 // begins to look for the others
//	n, err := node.Start(node.Config{Transport: m})
//	go m.Run(func(e mesh.Event) { ... })             // Up, Frame, Frame, Down
//
// # How two servers meet
//
//	signaling     lists who is in the room, and carries sealed signals       room.go
//	   |
//	in a large room: is one of the two a hub?                                hubs.go
//	   |
//	offer, answer, candidates -> a WebRTC connection, made again if it ends  dial.go, pion.go
//	   |
//	a line: a channel to one peer over one wire. Is the peer there?          line.go
//	   |
//	the peer is up: its frames go by one of its lines                        peer.go
//	   |
//	a line, too: the tabs of one browser meet by themselves                  broadcast.go
//
// Signaling only introduces servers. An open line does not need it. When signaling reports that a
// peer has left, the mesh pings the peer, and the peer is down if it does not answer at once. If the
// browser tells that the peer's tab has ended, the peer is down without a ping.
//
// A pair of tabs in one browser has two lines. The WebRTC line carries the frames. If nothing is
// received on it, the BroadcastChannel takes over within half a second, until WebRTC answers again.
// Some browsers have no WebRTC, or their users switch it off. Such a browser's tabs are connected
// with one another only, and the other servers learn why they cannot connect to them.
//
// # Runs of a server
//
// After a reload or a restart a server has a new run, with a new incarnation. If there are lines to
// several runs of a server, one of the runs is up, and stays up while it answers. So servers that
// are connected to an original ignore its copy, made with its browser's profile, for example.
// copy.go tells how the copy finds out that it is one.
//
// # Messages on a line
//
// At most 16 KiB, in order; integers are big-endian. A WebRTC connection has two data channels. The second,
// which keeps no order, carries heartbeats, votes and other short frames to far servers: there they would
// wait behind large frames, and behind lost packets.
//
//	frame  0 | a frame
//	ping   2 | number u32, with the highest bit set
//	pong   3 | the same without that bit, after all messages before the ping are handled
//	bye    4 | 0 u32: this run is over
//	part   5 | size of the frame u32 | place of the part in it u32 | a part of a larger frame
//
// A BroadcastChannel has no connection. If one tab gives up a line and opens it again, the line of
// the other tab goes on, or has missed some messages. So each part tells its place in the frame. Halves of
// different frames are never joined, and what is left of a lost frame is dropped.
//
// Older pages answer a ping with the same number. They have no second channel. They send and receive a large
// frame as parts of kind 1, which have no place, and a last part of kind 0.
//
// Pings show whether the peer runs, how long a message travels, and how many of the sent bytes the
// peer has handled. That limits how much is under way: see sending.go. Any other message ends the
// line.
//
// # Signals
//
// JSON, sealed by signaling/client, from one run to another: {"to": INCARNATION, "kind": KIND,
// "number": N, "text": TEXT}
//
//	offer      a session description: a new connection, with a higher number than any before
//	answer     the same, to the offer of this number
//	candidate  an address for the connection of this number
//	request    asks for an offer: no offer came, the connection is lost, or only the sender needs it
//	unable     answers an offer or a request: the sender cannot make WebRTC connections
//	prove      a question that only an older run of the same server can answer
//	proof      the answer to that question
package mesh
