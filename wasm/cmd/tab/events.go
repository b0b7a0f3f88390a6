package main

// This file documents the events of on(). `go generate ./wasm/cmd/tab` copies these comments into
// www/src/client/api.ts and the manual.

// frequent marks the events that can occur thousands of times per second. They are sent only while the page has a
// listener for them.
var frequent = map[string]bool{
	// state: State
	//
	// state() has been updated.

	// role: RoleEvent
	//
	// This server's role, term or known leader has changed.

	// term: RoleEvent
	//
	// This server's term has changed.

	// leader: RoleEvent
	//
	// The known leader has changed, or was lost.

	// commit: { index: number }
	//
	// commitIndex advanced to `index`.
	"commit": true,
	// apply: { from: number; index: number; term: number }
	//
	// The entries `from`..`index` were applied. `term` is that of the last one.
	"apply": true,
	// message: MessageEvent
	//
	// A Raft message was sent or received.
	"message": true,
	// peer: PeerEvent
	//
	// A connection to another server, or something else in the room, has changed.

	// snapshot: SnapshotEvent
	//
	// A snapshot was taken or, if `restored` is true, was restored from storage or installed by the leader.

	// storage: ErrorEvent
	//
	// The storage failed, which stopped this server.

	// end: { message: string; details: string }
	//
	// The server has stopped permanently, after leave() or because its program failed. `details` has the program's
	// last output.

	// error: ErrorEvent
	//
	// A message was refused, or an operation failed.
}
