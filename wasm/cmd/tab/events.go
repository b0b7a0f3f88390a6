package main

// events.go: the events of on(). `go generate ./wasm/cmd/tab` writes these comments into www/src/client/api.ts and into
// the manual.

// frequent are the kinds of events that can come thousands of times a second. The page gets them only
// while it listens to them.
var frequent = map[string]bool{
	// state: State
	//
	// There is a newer state().

	// role: RoleEvent
	//
	// This server's role, its term or the leader that it knows has changed.

	// term: RoleEvent
	//
	// This server's term has changed.

	// leader: RoleEvent
	//
	// This server knows another leader, or none.

	// commit: { index: number }
	//
	// commitIndex rose to `index`.
	"commit": true,
	// apply: { from: number; index: number; term: number }
	//
	// The entries `from`..`index` were applied. `term` is that of the last one.
	"apply": true,
	// message: MessageEvent
	//
	// A message was sent to another server, or came from it.
	"message": true,
	// peer: PeerEvent
	//
	// The connection to another server has changed, or something in the room.

	// snapshot: SnapshotEvent
	//
	// A snapshot was taken. Or, if `restored` is true, a snapshot from storage or from the leader
	// replaced the map and the log.

	// storage: ErrorEvent
	//
	// The storage failed, and this server with it.

	// end: { message: string; details: string }
	//
	// The server has ended for good, after leave() or because its program failed. It answers no more
	// calls. `details` has the program's last output.

	// error: ErrorEvent
	//
	// Something was refused or failed.
}
