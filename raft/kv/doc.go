// Package kv is a replicated key-value store with transactions, ephemeral keys and locks. Keys and values are text.
// Every server has a Map, a deterministic state machine, and applies the committed commands to it in log order, so
// commands are linearizable. Package raft explains how other modules import it.
//
// # Exactly once
//
// A command may be committed twice: a client that gets no reply retries it, while the first copy may still arrive. The
// map applies it once. For this, clients have sessions, as in section 6.3 of Ongaro's dissertation.
//
// A client opens a session by committing an OpenSession command. The log index of this command is
// the session's id. Each later command has the session's id, a sequence number (from 1), and Done, the lowest number
// without an answer. The map remembers the session's results from Done on. If a number is repeated, the map returns the
// remembered result. Several commands of one session may be unanswered at the same time, and may be applied in any
// order. The type Session implements the client's side.
//
// There are at most MaxSessions sessions, with at most MaxResults bytes of results. Beyond that,
// the session whose last command is the oldest in the log expires. A command of an unknown session
// is not applied, and gets SessionExpired. The client cannot know whether an earlier copy of the
// command was applied. It opens a new session for its next commands.
//
// # Transactions and ephemeral keys
//
// An Update checks the values of some keys and writes others, atomically. It can give keys to an owner, such as one
// open page. When the owner is permanently gone, one End command removes its keys: see update.go. Locks are built from
// transactions and ephemeral keys: see lock.go.
//
// An Append adds a value to a log within the map, in the order of the Raft log: see append.go.
//
// A cluster accepts Update, End and Append only after an upgrade entry: see version.go.
//
// # Formats
//
// uv is an unsigned varint in its shortest form. text is a uv length and that many bytes of UTF-8.
// The meaning of an op never changes, since old logs must stay readable. A command:
//
//	op  1
//	    1 OpenSession  nothing more
//	    the others:    session uv, seq uv, done uv
//	    2 to 5, and 8: key text, then
//	    2 Put          value text
//	    3 Get          nothing more
//	    4 CAS          expected 1 (0: no value, 1: the one following),
//	                   old text if expected is 1, value text
//	    5 Delete       nothing more
//	    6 Update       owner text (empty without owned keys)
//	                   checks uv, each: key text, then expected as in a CAS
//	                   writes uv, each: key text, kind 1 (0: delete, 1: set,
//	                   2: set, and it ends with owner), value text unless 0
//	    7 End          owner text
//	    8 Append       value text
//
// A result:
//
//	code 1, found 1 (0 or 1), value text
//
// A snapshot, the whole state of a Map:
//
//	version   1   of the commands that the map accepts
//	entries   uv  then each, in the order of the keys' bytes:
//	              key text, value text; from version 2 on also owner text and,
//	              if there is an owner, since uv
//	sessions  uv  then each, the least recently used one first:
//	              id uv, done uv, results uv, then each result, in the order
//	              of sequence numbers:
//	              seq uv (less done; after the first one: less the seq of the
//	              one before, less 1), a result as above
//
// A snapshot has everything that later commands depend on. So a server that restores it, and
// applies the log after it, is equal to a server that applied the whole log. A command that is
// repeated after a snapshot still takes effect once. Equal states have equal snapshots.
//
// This package is no API for other modules.
//
// # Adding an operation
//
// Logs store operations forever, so never renumber one or change what it does.
//
//  1. Raise Version in version.go, and say there what the version adds. A room then waits with the operation until no
//     connected server is too old for it.
//  2. In command.go, add the Op at the end, and its name and version to ops. If it has more than a key, extend
//     hasValue, or Check, AppendTo and DecodeCommand.
//  3. Give it a case in Map.run (map.go), which refuses it until then, and a test in TestEachCommand.
//  4. Describe it for the page's log in describe.go, and in writeOf of wasm/tab/view/log.go.
//  5. If it touches other keys than Key, add them to keys in wasm/tab/order.go, and to track in wasm/tab/presence.go.
//  6. Offer it as a JavaScript call (wasm/cmd/tab/doc.go). Run `make test PKG=./raft/kv` and
//     `make test PKG=./wasm/...`.
package kv
