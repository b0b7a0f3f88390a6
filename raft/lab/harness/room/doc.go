// Package room runs a student's Raft, or the key/value service on it, as one server of a room. The other
// servers run elsewhere, for example in other tabs. The program that makes the server transports its
// calls and stores its state.
//
//	Server    the student's server, and its visible state
//	peers     calls over frames, with the semantics of labrpc: at most once, may be lost
//	alone     a Raft alone, with a small service that keeps applied commands and takes snapshots
//	database  the student's service with its Raft, and what it holds
//	client    the student's Clerk. Its calls travel as those of the Raft do
//	shards    a service with shards: its groups, and the client that changes their configuration
//	store     the store of configurations, beside the server on seat 0
//
// A frame is a request or its reply. Integers are big-endian:
//
//	kind u8 | call u64 | term u32 | entries u8 | length of the method u8 | method | body
//
// The kinds are 1, a request with its arguments; 2, the reply; and 3, a refusal: no reply will come. The method of a
// call to the store of configurations begins with "store/". Arguments and replies are in labgob encoding. Term and
// entries are those of the request, if they can be read. They are for pictures only. The numbers of calls begin at a
// random number. So a late reply is not mistaken for the reply to a call after a restart.
package room
