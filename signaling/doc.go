// Package signaling introduces the servers of a room to one another, so that they can open WebRTC
// connections between themselves.
//
// It carries no Raft traffic and stores nothing. When it stops, established connections go on. When
// it starts again, its clients reconnect and their hellos tell it who is in which room.
//
// # What the server can and cannot do
//
// The server knows a room only by a token of 32 hex digits, derived from the room's name and key,
// which stay with the clients. The clients seal their signals with the room's key (package
// signaling/client). So this server can introduce peers and refuse them, but it cannot read or
// alter signals, or impersonate a peer. It trusts no input: every size, rate and count has a limit
// (limits.go). Every refusal gives its reason in an `error` message, and in the code and reason of
// the closing frame.
//
// Several servers can share their rooms over a [Bus], as if they were one: see cluster.go. There,
// too, any message may be lost.
//
// # Protocol, version 1
//
// A client names its room and itself in the request that opens a WebSocket at /signal: see [Hello].
// Then JSON text messages follow, each at most [MaxMessageBytes] bytes. Ids and incarnations are 16
// lower-case hex digits.
//
//	server  welcome  peers, ice               you are in the room, with these peers
//	server  joined   peer                     a peer came
//	server  left     peer                     a peer's last socket ended
//	server  ice      ice                      STUN and TURN servers to use from now on
//	client  signal   to, payload              relay this
//	server  signal   peer, payload            relayed from peer
//	client  ping                              are you there? (a page cannot see WebSocket pings)
//	server  pong                              yes
//	server  ping                              are you there? (the client was silent for a while)
//	client  pong                              yes
//	server  error    code, message            refused; after some codes the socket closes
//
// A client receives welcome before anything else, and then every joined and left in order. So the
// list in welcome, changed by each joined and left, is always the room as the server saw it. The
// list does not contain the client itself.
//
// Passwords of TURN servers end after [CredentialsLast]. The server gives them only to clients that
// are not alone in their room: in the welcome, or in an `ice` message before the first joined. It
// sends new ones before the old ones end.
//
// An id is not reserved. The server also admits a client whose id is in use already: by an earlier
// run whose socket has not ended yet, by a copy of a browser's profile, or by an impostor. It lists
// each of them, by id and incarnation, and relays a signal to every connection with the receiver's
// id. The signal is sealed, and names the incarnation that it is for. The peers find out among
// themselves which of them is genuine (package wasm/internal/mesh). A tab may reconnect before its old
// socket has ended. Its incarnation is then listed once, until its last socket has ended.
//
// # Classes
//
// A class is a star around its teacher (www/src/class). Its pages use the same protocol, with a token
// that is derived from the code of the class, and with the kinds teacher and student. Pages of the
// teacher meet only those of students, and the other way round: nobody else is in their lists, and
// nobody else gets their signals. All pages of one person have the same id, so each of them gets the
// person's signals. These are sealed between the teacher and the student.
package signaling
