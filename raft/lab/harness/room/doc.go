// Package room runs a student's Raft, or a key/value service on it, as one server of a live cluster. The caller
// (wasm/cmd/labroom) transports the server's RPCs and stores its persistent state. A seat is a server's position in the
// room, from 0.
//
// Read the files in this order:
//
//	server.go    Server, and the Digest of its state that the page displays
//	peers.go     RPCs over frames, with labrpc's semantics: delivered at most once, and possibly lost
//	bare.go      a bare Raft, below a minimal state machine (service.go) that records commands
//	database.go  the student's key/value service
//	client.go    the student's Clerk, and the list of its operations
//	shards.go    a sharded service: its groups and its controller
//	store.go     the configuration store, which runs on seat 0
//
// A frame is a request or its reply. Integers are big-endian:
//
//	kind u8 | call u64 | term u32 | entries u8 | length of the method u8 | method | body
//
// The kinds are 1 (request), 2 (reply) and 3 (refusal: no reply will come). Methods of the configuration store have the
// prefix "store/". The body is encoded with labgob. Term and entries are copied from the request where possible, for
// display only. Call numbers start at a random value, so that a late reply cannot match a call made after a restart.
//
// This package is no API for other modules.
package room
