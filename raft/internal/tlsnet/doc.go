// Package tlsnet is a node.Transport over TCP with mutual TLS.
//
// Any two servers share one connection. A server dials all servers whose addresses it has, and redials when a
// connection ends, so it is enough that one of two servers knows the other's address. Package server sets all this up
// in one call.
//
// A connection ends after the hellos if the peer has another history, if the cluster has admitted another machine
// under its id, or if its release cannot run beside this one.
//
// # Trust
//
// Whoever has a certificate of the cluster's CA is one of its servers, and Raft trusts its servers. So use a private CA
// that signs nothing else: see Files. Anybody else can only attempt a handshake. At most maxHandshakes are in progress
// at a time, each for at most handshakeTimeout.
//
// # Protocol
//
// TLS 1.3 with the protocol "tabraft/1", and then records in both directions:
//
//	length 4 (of the body), kind 1, body
//
//	1 hello  from 8, to 8: ids; then Node.StorageReport. The first record of each side, and the dialer sends first
//	2 frame  a frame of package wire
//	3 ping   Node.StorageReport; once per second, if the last one was answered
//	4 pong   empty
//
// Each length is checked before memory is allocated. A connection ends if one read or write takes longer than
// ioTimeout.
package tlsnet
