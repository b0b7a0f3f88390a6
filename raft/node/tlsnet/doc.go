// Package tlsnet is a node.Transport over TCP. Both ends of a connection show a certificate.
//
// Any two servers have one connection. A server connects to all whose addresses it has, and again when a
// connection has ended. So of two servers one needs the address of the other. Package server has all of this in one
// call.
//
// # Whom it trusts
//
// Whoever has a certificate of the cluster's CA is one of its servers, and Raft trusts servers. So the
// CA must sign nothing else: see Files. Everybody else can only try to connect. At most maxGuests do so at
// the same time, for helloWithin.
//
// # Protocol
//
// TLS 1.3 with the protocol "tabraft/1", and then records in both directions:
//
//	length 4 (of the body), kind 1, body
//
//	1 hello  from 8, to 8: ids; then Node.Traces. The first record of each side, and that of the caller comes first
//	2 frame  a frame of package wire
//	3 ping   Node.Traces; each second, if the last one was answered
//	4 pong   empty
//
// Each length is checked before memory is allocated. A connection ends if one read or write takes longer than
// silence.
package tlsnet
