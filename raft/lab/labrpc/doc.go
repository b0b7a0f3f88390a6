// Package labrpc is the network of the Raft labs. It carries remote procedure calls between servers
// in one process, and can lose, delay and reorder them.
//
// # Calls
//
// A server's methods are found by reflection: exported methods of the form
//
//	func (rf *Raft) RequestVote(args *RequestVoteArgs, reply *RequestVoteReply)
//
// A client calls such a method as "Raft.RequestVote", through a [ClientEnd] (args may also be a
// value):
//
//	ok := peer.Call("Raft.RequestVote", &args, &reply)
//
// Arguments and replies are encoded with labgob, so the two sides share no memory. A call is executed at most once. It
// may be slow, and replies may arrive out of order. If Call returns false, the request or the reply was lost, or the
// server is down, slow or disconnected. The caller cannot tell which, and the server may have executed the call. Every
// call returns eventually, unless its handler never does. [Network] sets the delays and loss rates.
//
// # Time and randomness
//
// All waiting uses package time, so a network that was created inside a testing/synctest bubble runs in virtual time,
// and only that bubble may use it. A call's delays and losses depend only on the network's seed, the order in which
// MakeEnd created the ends, and the number of earlier calls through the same end. They do not depend on the order in
// which goroutines of different servers run.
//
// In virtual time, a program can do any amount of work in no time. [Config].Cost limits this: a
// server needs that long for each RPC, and handles one after another.
//
// Virtual time does not pass while a goroutine waits for a lock of package sync, and a call takes time. So making a
// call while holding a contended lock stops virtual time, whereas in real time it would only be slow.
//
// # Observing
//
// [Config].Observe is called for each step of each call, with arguments and reply.
//
// # Other transports
//
// A ClientEnd encodes calls and gives them to a [Transport], which moves bytes. The Network is such
// a transport. Others only have to carry a request and return its reply:
//
//	end := labrpc.NewClientEnd(transport)            // the caller's side
//	reply, err := server.Handle(method, args)        // the callee's side
//
// Here, server is a [Server] to which the services were added. A message-based transport numbers each request and waits
// for the reply with that number. It returns false after a deadline or when its connection closes.
package labrpc
